package groups

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

const (
	// stallSlack and two sessions bound a stall under load, in time without any disturbance.
	stallSlack = int64(time.Minute)
)

// GroupProgressID is the id in verdicts.
const GroupProgressID = "group-progress"

// GroupProgress is a line of the table of checkers.
var GroupProgress = &judge.Entry{
	Info: judge.Info{
		ID: GroupProgressID, Family: GroupProgressID,
		Short: "groups keep consuming after healing",
		What:  "without faults, the cluster lets every group consume and commit what was written",
	},
	Needs: judge.RecordsOf(history.KindGroupEnd),
	Kinds: judge.Kinds{
		judge.KindGroupStuck:   "group partition bound took",
		judge.KindGroupRefused: "group partition bound took",
		judge.KindUnassigned:   "group partition bound took",
	},
	Logs:    []string{judge.OffsetsLog},
	Instant: true,
	New:     newGroupProgress,
}

// groupProgress looks for groups that stop consuming. It needs evidence to blame the cluster, and
// evidence to blame a client. A stall without either is inconclusive.
type groupProgress struct {
	judge.Base
	groups map[string]*groupCourse

	machine []judge.Window // stalls
	calm    []judge.Window // quiet time
	clients []string       // what clients did wrong
	missing []string
}

func newGroupProgress(b judge.Base) judge.Checker {
	return &groupProgress{Base: b, groups: map[string]*groupCourse{}}
}

func (c *groupProgress) Operation(op *history.Operation) {
	if m, ok := op.Payload().(*history.MemberOp); ok && c.groups[m.Group] == nil {
		c.groups[m.Group] = newGroupCourse(op, m)
	}
	g := c.groups[groupOf(op)]
	if g == nil {
		return
	}
	if op.Attempt() != nil {
		g.asked(op)
	}
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		g.member(op, p)
	case *history.AssignmentOp:
		if op.Outcome == history.OK {
			g.assigned(op, p)
		}
	case *history.DeliveryOp:
		g.delivered(op, p)
	case *history.GroupEndOp:
		if p.Replaced {
			g.second = op
		} else {
			g.first = op
			g.noteSlowness(op, p)
		}
	}
}

// groupOf is the group that an operation is about, "" if none.
func groupOf(op *history.Operation) string {
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		return p.Group
	case *history.GroupRequestOp:
		return p.Group
	case *history.AssignmentOp:
		return p.Group
	case *history.DeliveryOp:
		return p.Group
	case *history.OffsetCommitOp:
		return p.Group
	case *history.OffsetFetchOp:
		return p.Group
	case *history.GroupEndOp:
		return p.Group
	}
	return ""
}

func (c *groupProgress) Finish() judge.Verdict {
	c.machine, c.calm = c.StallTimes(), c.Quiet()
	for _, g := range c.groups {
		for p := range c.Partitions() {
			if slices.Contains(g.topics, p.Topic) {
				g.partition(p)
			}
		}
		g.close(c.LastAnswer())
	}
	for _, name := range slices.Sorted(maps.Keys(c.groups)) {
		g := c.groups[name]
		c.atTheEnd(g)
		c.underLoad(g)
	}
	switch {
	case attemptsMissing(c.Shared):
		c.missing = append([]string{endsEarly}, c.missing...)
	case len(c.groups) == 0:
		c.missing = append(c.missing, "no group had a member")
	}
	holds := fmt.Sprintf("%s committed all that was written", judge.Plural(int64(len(c.groups)), "group"))
	if len(c.clients) > 0 {
		holds += "; but " + judge.Listed(c.clients)
	}
	c.EarliestFirst()
	v := c.Verdict(int64(len(c.groups)), "groups", holds, c.missing)
	v.Measures = append(v.Measures, judge.Measure{Name: "stalls of clients", Seen: int64(len(c.clients))})
	return v
}

// outside is how much of a time is left without some others.
func outside(w judge.Window, cuts ...[]judge.Window) int64 {
	return judge.LengthOf(judge.Without([]judge.Window{w}, slices.Concat(cuts...)))
}

// underLoad judges the stalls of a group in quiet time. Its partitions mostly stall together, so it
// reports only the longest stall that nothing excuses, and names only a client's longest.
func (c *groupProgress) underLoad(g *groupCourse) {
	var worst, byClient judge.Anomaly
	for _, p := range slices.SortedFunc(maps.Keys(g.partitions), state.ComparePartitions) {
		for _, s := range g.partitions[p].past {
			for _, a := range c.anomalies(g, p, s) {
				switch {
				case c.Unexcused(a):
					if a.Facts.Took > worst.Facts.Took {
						worst = a
					}
				default:
					if c.Suspect(a); blamesClient(a) && a.Facts.Took > byClient.Facts.Took {
						byClient = a
					}
				}
			}
		}
	}
	if byClient.Kind != "" {
		c.clients = append(c.clients, byClient.Sentence)
	}
	if worst.Kind != "" {
		c.Suspect(worst)
	}
}

func blamesClient(a judge.Anomaly) bool {
	return slices.ContainsFunc(a.Pleas, func(g judge.Grounds) bool { return g.Excuse == judge.ExcuseClient })
}

// anomalies judges the parts of a stall in which an acknowledged record waited, and no fault was
// active.
func (c *groupProgress) anomalies(g *groupCourse, p judge.Partition, s groupStall) (all []judge.Anomaly) {
	due := firstAckedFrom(c.Shared, p, s.next)
	if due == nil {
		return nil
	}
	var parts []judge.Window
	for _, quiet := range c.calm {
		w := s.Within(quiet).Within(judge.Window{From: due.To, To: judge.Never})
		if w.Length() > 0 {
			parts = append(parts, w)
		}
		if w.Length() < notableStall {
			continue
		}
		if a, found := c.classify(g, p, s, w); found {
			all = append(all, a)
		}
	}
	if len(parts) > 1 && !slices.ContainsFunc(all, func(a judge.Anomaly) bool { return !blamesClient(a) }) {
		all = append(all, c.inParts(g, p, s, judge.Without(parts, blamedTimes(all)))...)
	}
	return all
}

// blamedTimes are the times for which there is evidence against a client.
func blamedTimes(all []judge.Anomaly) (out []judge.Window) {
	for _, a := range all {
		out = append(out, a.Pleas[0].Window)
	}
	return out
}

// inParts finds a stall that reaches its bound only if the times between faults are added up. Each
// fault may have made the group begin anew, so that accuses nobody.
func (c *groupProgress) inParts(g *groupCourse, p judge.Partition, s groupStall, parts []judge.Window) []judge.Anomaly {
	bound := g.stallBound()
	refused := g.refusals.find(func(request history.Request, r failureRun) bool {
		meanwhile := judge.Without(parts, []judge.Window{{From: 0, To: r.Within(s.Window).From}, {From: r.Within(s.Window).To, To: 0}})
		return judge.LengthOf(judge.Without(meanwhile, g.exceptedFor(request))) >= bound
	})
	if refused == nil && judge.LengthOf(judge.Without(parts, g.troubled)) < bound {
		return nil
	}
	w := judge.Window{From: parts[0].From, To: parts[len(parts)-1].To}
	v := judge.Violation{Kind: judge.KindGroupStuck, Facts: judge.AboutGroup(g.name, p).Missed(time.Duration(bound), judge.LengthOf(parts))}
	v.Sentence = fmt.Sprintf("group %s got no new record of %s for %s between faults, from %s on", g.name, p, roughly(judge.LengthOf(parts)), c.Clock(w.From))
	a := judge.Anomaly{Violation: judge.Evidenced(v, s.last)}
	a.Time = w.To
	return []judge.Anomaly{a.Plead(judge.Grounds{Excuse: judge.ExcuseLittleCalm, Place: "group " + g.name, Window: w, Why: "no time between two faults was as long as the bound"})}
}

func (g *groupCourse) stallBound() int64 { return stallSlack + 2*g.session }

// exceptedFor are the times in which the workload itself may keep a request from succeeding. A
// coordinator answers the waiting joins within the rebalance timeout, whoever else is away.
func (g *groupCourse) exceptedFor(request history.Request) []judge.Window {
	if request == history.RequestJoinGroup {
		return g.empty
	}
	return g.troubled
}

func roughly(nanos int64) time.Duration { return time.Duration(nanos).Round(time.Second) }

// classify judges such a part w of a stall. The time in which the workload had taken a member away
// does not count.
func (c *groupProgress) classify(g *groupCourse, p judge.Partition, s groupStall, w judge.Window) (a judge.Anomaly, found bool) {
	bound := g.stallBound()
	v := judge.Violation{Kind: judge.KindGroupStuck, Facts: judge.AboutGroup(g.name, p).Missed(time.Duration(bound), w.Length())}
	v.Sentence = fmt.Sprintf("group %s got no new record of %s for %s without a fault, from %s on", g.name, p, roughly(w.Length()), c.Clock(w.From))
	by, lost, excepted := []*history.Operation{s.last}, w, g.troubled
	var pleas []judge.Grounds
	refusal := g.refusals.find(func(request history.Request, r failureRun) bool {
		excepted = g.exceptedFor(request)
		return outside(r.Within(w), excepted) >= bound
	})
	if refusal == nil {
		excepted = g.troubled
	}
	switch free := outside(w, g.troubled); {
	case refusal != nil:
		v.Kind, v.Nodes, lost = judge.KindGroupRefused, judge.KnownNodes(refusal.first, refusal.last), refusal.Within(w)
		v.Facts, by = v.Facts.By(v.Nodes...), append(by, refusal.first, refusal.last)
		v.Sentence += ": " + refusal.words()
	case g.protocol == history.ProtocolConsumer && outside(s.unowned.Within(w), g.troubled) >= bound:
		v.Kind, lost = judge.KindUnassigned, s.unowned.Within(w)
		v.Sentence += ": the coordinator assigned it to nobody, while the members committed other partitions"
	case s.owner != nil && 2*s.owned.Within(w).Length() >= w.Length() && free >= notableStall && !g.hindered(w) && c.readByOthers(g, p, s, w):
		why := "no request kept failing, and another group read on"
		v.Sentence += fmt.Sprintf(", although %s had the partition, %s: that points to the client", memberName(s.owner), why)
		pleas = []judge.Grounds{{Excuse: judge.ExcuseClient, Place: memberName(s.owner), Window: w, Why: why}}
	case free >= bound:
		pleas = []judge.Grounds{unknownCause(g, w)}
	default:
		return a, false
	}
	a = judge.Anomaly{Violation: judge.Evidenced(v, by...), Written: s.From}
	a.Time = lost.To
	a = a.Plead(pleas...).Plead(c.limited(g, lost, excepted, bound)...)
	return a.Plead(c.slowMachine(lost, excepted, bound, &g.pace)...).Plead(unrecorded(c.Shared, lost.To)...), true
}

func (r *failureRun) words() string {
	last := r.last.Attempt()
	if last.Code == 0 {
		return fmt.Sprintf("the cluster did not serve %s of its members, and left the last, %s, unanswered", judge.Plural(r.count, "request"), last.Request)
	}
	return fmt.Sprintf("the cluster refused %s of its members, the last with %s", judge.Plural(r.count, "request"), r.last.Error)
}

func unknownCause(g *groupCourse, w judge.Window) judge.Grounds {
	return judge.Grounds{Excuse: judge.ExcuseUnknownCause, Place: "group " + g.name, Window: w, Why: "the history does not show whether the cluster or a client caused that"}
}

// slowMachine are the machine's grounds for a time that reached a bound. Stalls count only if it
// would not have without them: a group's bounds are long, and most stalls short.
func (c *groupProgress) slowMachine(w judge.Window, excepted []judge.Window, bound int64, pace *judge.Pace) (all []judge.Grounds) {
	if stall := judge.StallIn(c.StallWindows(), w); stall != nil && outside(w, excepted, c.machine) < bound {
		all = append(all, c.StallGrounds(stall.Event))
	}
	if g, starved := c.StarvedWork(w, pace); starved {
		all = append(all, g)
	}
	if g, locked := c.LockedOut(w); locked {
		all = append(all, g)
	}
	return all
}

// readByOthers reports whether the partition's leader served others during a stall: one group got
// past its offset, and none stalled as well. Fetches are not recorded, so only this clears the
// leader.
func (c *groupProgress) readByOthers(g *groupCourse, p judge.Partition, s groupStall, w judge.Window) (read bool) {
	for _, other := range c.groups {
		there := other.partitions[p]
		if other == g || there == nil {
			continue
		}
		if slices.ContainsFunc(there.past, func(s groupStall) bool { return s.Within(w).Length() >= notableStall }) {
			return false
		}
		read = read || other.fetchesLike(g) && other.started.Complete <= w.From && there.stall.next > s.next
	}
	return read
}

// fetchesLike reports whether a leader that serves this group can serve the other one. A pipeline
// waits for the last stable offset, which others do not.
func (g *groupCourse) fetchesLike(other *groupCourse) bool { return g.pipeline || !other.pipeline }
