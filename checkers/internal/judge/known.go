package judge

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"sync"

	"soak/chaos"
	"soak/history"
	"soak/history/kafkabugs"
	"soak/history/traffic"
)

// NameKnown names the violations that have the sign of a bug that the run's server is known to
// have. It changes no outcome. Call it once all checkers have finished.
func (s *Shared) NameKnown(verdicts []Verdict) {
	always := knownBugs(s.Run)
	beforeUpgrade := slices.Concat(always, formerBugs(s.Run))
	run := &inquest{Shared: s, verdicts: verdicts, refusedCopies: sync.OnceValue(s.refusedCopies), changes: sync.OnceValue(s.changesByTopic)}
	for _, verdict := range verdicts {
		for i := range verdict.Violations {
			x := exhibit{run, &verdict.Violations[i]}
			found, bugs := x.finding(), always
			if x.precedesUpgrade() {
				bugs = beforeUpgrade
			}
			isShown := func(b kafkabugs.Bug) bool { return x.shows(b.Sign) || x.logs(b) || b.ShownBy(found) }
			if k := slices.IndexFunc(bugs, isShown); k >= 0 {
				x.Facts.KnownFlaw = bugs[k].ID
			}
		}
	}
	nameStop(verdicts)
}

// precedesUpgrade reports whether the nodes at fault have only run their first release. If they are
// not known, that must be true of all. An upgrade takes effect when the old process has ended.
func (x exhibit) precedesUpgrade() bool {
	atFault := x.Facts.AtFault
	return !slices.ContainsFunc(x.in.Faults(), func(f *history.Fault) bool {
		mayBeAtFault := len(atFault) == 0 || len(Except(atFault, f.Nodes)) < len(atFault)
		return chaos.KindOf(f.Kind).Upgrades() && mayBeAtFault && cmp.Or(f.Effective, f.Asked) <= x.Time
	})
}

// nameStop gives a cluster's stop the known bug that the stalls after it show.
func nameStop(verdicts []Verdict) {
	for _, verdict := range verdicts {
		at := slices.IndexFunc(verdict.Violations, func(v Violation) bool { return v.Facts.Stop != nil })
		if at < 0 {
			continue
		}
		stop := &verdict.Violations[at]
		for _, v := range verdict.Violations {
			if v.Time >= stop.Time {
				stop.Facts.KnownFlaw = cmp.Or(stop.Facts.KnownFlaw, v.Facts.KnownFlaw)
			}
		}
	}
}

// inquest is what signs need of the whole run.
type inquest struct {
	*Shared
	verdicts      []Verdict
	refusedCopies func() map[copyKey][]refusedCopy
	changes       func() map[string][]ISRAt
}

// exhibit is a violation that is searched for signs.
type exhibit struct {
	in *inquest
	*Violation
}

// shows looks for a sign in a finding's own steps, or else in the load's records.
func (x exhibit) shows(sign kafkabugs.Sign) bool {
	if sign == "" {
		return false
	}
	if x.Facts.Sequence == nil {
		return signs[sign](x)
	}
	s, has := searchSigns[sign]
	f := x.Facts.Sequence
	inAlias := slices.ContainsFunc(f.Aliases, func(alias string) bool { return strings.Contains(alias, ":"+s.signature) })
	named := inAlias || strings.HasPrefix(f.Signature, s.signature)
	isUnplaced := f.Facts.Place == "" // only a symptom of the table knows places
	if !has || !isUnplaced {
		return false
	}
	return named && s.steps(strings.Join(f.Steps, "\n"))
}

func (x exhibit) is(kinds ...string) bool { return slices.Contains(kinds, x.Kind) }

// operation reports whether the evidence has such an operation.
func (x exhibit) operation(such func(*history.Operation) bool) bool {
	return slices.ContainsFunc(x.Evidence, func(line string) bool {
		op, err := history.ParseOperation([]byte(line))
		return err == nil && such(op)
	})
}

// exchange reports whether the evidence has such a request with its response.
func (x exhibit) exchange(such func(*traffic.Exchange) bool) bool {
	return slices.ContainsFunc(x.Evidence, func(line string) bool {
		var r traffic.Record
		return json.Unmarshal([]byte(line), &r) == nil && r.Exchange != nil && such(r.Exchange)
	})
}

// item reports whether the evidence has such a part of a response.
func (x exhibit) item(such func(*traffic.Exchange, traffic.Item) bool) bool {
	return x.exchange(func(e *traffic.Exchange) bool {
		return slices.ContainsFunc(e.Items, func(it traffic.Item) bool { return such(e, it) })
	})
}

// after reports whether such a fault was confirmed before the violation.
func (x exhibit) after(such func(*history.Fault) bool) bool {
	return slices.ContainsFunc(x.in.Faults(), func(f *history.Fault) bool { return f.Proven() && f.Asked <= x.Time && such(f) })
}

// beside reports whether any checker has found such a violation.
func (x exhibit) beside(such func(exhibit) bool) bool {
	for _, verdict := range x.in.verdicts {
		for i := range verdict.Violations {
			if such(exhibit{x.in, &verdict.Violations[i]}) {
				return true
			}
		}
	}
	return false
}

// changesByTopic are the committed states of all partitions, in the order of the metadata log.
func (s *Shared) changesByTopic() map[string][]ISRAt {
	out := map[string][]ISRAt{}
	s.Entries().InOrder(func(_ *history.Event, a *history.Apply) {
		for i := range a.Changes {
			ch := &a.Changes[i]
			out[ch.Topic] = append(out[ch.Topic], ISRAt{PartitionChange: ch, Index: a.Index, Time: s.Entries().Time(a.Index)})
		}
	})
	return out
}

// Circumstance is something about an anomaly that its checker knows, and its evidence does not
// show. It says nothing of servers or releases.
type Circumstance int

// The circumstances.
const (
	LedAfterPowerLoss Circumstance = iota // the last replica in sync lost the records, and led again
	BehindOthersOnly                      // the node itself had shown no higher offset
	WrongOnce                             // no later fetch got that offset of the group
	BlankAtCommitter                      // the node that acknowledged the commit gave no offset
	BeforeStoredStart                     // a share group under latest has acknowledged no lower offset of the partition
)

// observation is the place of an anomaly that has a circumstance.
type observation struct {
	group, subject string
	offsets        Range
	time           int64
}

// observations come from checkers that may finish side by side.
type observations struct {
	sync.Mutex
	of map[Circumstance][]observation
}

// maxObservations leaves room for those of excused anomalies.
const maxObservations = 4 * MaxViolations

// Observe notes a circumstance of an anomaly. It also counts for other checkers' violations about
// the same offsets.
func (s *Shared) Observe(c Circumstance, v Violation) {
	o := &s.observed
	o.Lock()
	defer o.Unlock()
	if o.of == nil {
		o.of = map[Circumstance][]observation{}
	}
	if v.Facts.Offsets != nil && len(o.of[c]) < maxObservations {
		o.of[c] = append(o.of[c], observation{v.Facts.Group, v.Facts.Subject(), *v.Facts.Offsets, v.Time})
	}
}

// has reports whether a circumstance was observed at the violation's offsets. A loss lasts. The
// others are about one response.
func (x exhibit) has(c Circumstance) bool {
	all, at, subject := &x.in.observed, x.Facts.Offsets, x.Facts.Subject()
	all.Lock()
	defer all.Unlock()
	return at != nil && slices.ContainsFunc(all.of[c], func(o observation) bool {
		return o.subject == subject && o.offsets.First <= at.Last && at.First <= o.offsets.Last &&
			(c == LedAfterPowerLoss || o.group == x.Facts.Group && o.time == x.Time)
	})
}
