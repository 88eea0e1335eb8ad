package liveness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// progressSlack is the time that clients may lose, beside what the cluster needs, while a fault
// lasts. They may ask the faulty node first, and run into more than one time-out of 3 s. The
// resulting bound is generous: in simulated faults of 22 s the longest time without a write was
// below 3 s.
const progressSlack = 2 * judge.ClientSlack

// ProgressID is the id in verdicts.
const ProgressID = "progress"

// Progress is a line of the table of checkers.
var Progress = &judge.Entry{
	Info: judge.Info{
		ID: ProgressID, Family: ProgressID,
		Short: "work does not stand still",
		What:  "without a fault, no client waits too long; during a fault, writes continue if a majority of the nodes is healthy",
	},
	Kinds: judge.Kinds{
		judge.KindNoWrites:   "partition bound took cause",
		judge.KindStandstill: "partition bound took",
		judge.KindNoProgress: "bound took symptom",
		judge.KindStopped:    "bound took symptom stop",
	},
	New: newProgress,
}

// progress checks that the healthy side keeps working. While a fault takes a minority of the nodes
// away, every record partition keeps acknowledging writes. recovery judges how soon another node
// leads; progress judges whether it then serves, as long as the fault lasts. Without a fault, all
// kinds of work must go on (waits.go).
//
// On the reference broker, no-writes has the bound of a failover + max(session, 1 s) + 12 s.
type progress struct {
	recovery // knows faults, stalls, writes and ISRs
	work     *workload

	slowest time.Duration
	short   int64          // partitions in faults that were too short; those without attempts are counted in cut
	calm    int64          // partitions judged in lulls (standstill.go)
	told    []judge.Window // times without a write that were reported for the current partition
}

func newProgress(b judge.Base) judge.Checker {
	c := &progress{recovery: *newRecovery(b), work: newWorkload(b.Shared)}
	c.leading = nil // progress does not need to know who led
	return c
}

// Operation implements Checker.
func (c *progress) Operation(op *history.Operation) { c.work.add(op) }

// bound is the longest allowed time without a write: another leader is elected, a lagging replica
// is removed from the ISR, and clients find the new leader.
func (c *progress) bound() time.Duration {
	b := c.Traits().Bounds
	return b.Failover + b.Shrink + progressSlack + b.Client
}

// boundOf is the bound for a fault. One that harms topics of others is healed early, and would always
// be too short for the usual bound.
func (c *progress) boundOf(f *history.Fault) time.Duration {
	if slices.ContainsFunc(c.suffered, func(at int64) bool { return at >= f.Effective && at <= f.HealAsked }) {
		return c.writeBound()
	}
	return c.bound()
}

// judge looks for a time without an acknowledged write to one partition while a fault lasted.
func (c *progress) judge(f *history.Fault, p judge.Partition, states []judge.ISRAt) {
	o, bound := c.overlapOf(f, history.PlainWrite()...), c.boundOf(f)
	full := c.Traits().FaultsAwaitSync && c.takesWrites(p.Topic, c.Topic(p.Topic).ReplicasOf(p.Partition), f.Nodes)
	if c.Traits().ClientsOnly {
		full = c.owesWrites(f, p)
	}
	for _, s := range states {
		if s.Time <= f.Asked {
			full = s.Full() && c.takesWrites(p.Topic, s.ISR, f.Nodes)
		}
	}
	for _, s := range c.stretches(o, c.failoverBound()) {
		switch {
		case !s.alone:
			for _, w := range timesWith(c.hasMinISR, c.statesOf(p, o.nodes()), s.Window, s.away) {
				c.judgeWindow(f, p, w, bound, states)
			}
		case full: // else standstills allows for the time in which the ISR grows
			c.judgeWindow(f, p, s.Window, bound, states)
		}
	}
	if o.others == nil || o.active.Length() <= int64(bound) {
		return
	}
	for _, silence := range c.silences(o.active) {
		if silence.Length() > int64(bound) && !c.reported(silence) {
			c.gap(f, p, silence, bound, states, c.blameOthers(o, p, c.hasMinISR, silence, bound)...)
		}
	}
}

// judgeWindow judges a part of a fault in which a partition has to take writes.
func (c *progress) judgeWindow(f *history.Fault, p judge.Partition, w judge.Window, bound time.Duration, states []judge.ISRAt) {
	if w.To-w.From < int64(bound) {
		c.short++
		return
	}
	whole := true
	for _, silence := range c.silences(w) {
		switch took := silence.To - silence.From; {
		case took <= int64(bound):
			c.slowest = max(c.slowest, time.Duration(took))
		case c.reported(silence) || c.gap(f, p, silence, bound, states):
			c.judged++
			return
		default:
			whole = false
		}
	}
	if !whole {
		c.cut++
		return
	}
	c.judged++
}

// takesWrites reports whether enough of a partition's replicas are left without the broken nodes.
// With fewer replicas than nodes, a minority of the nodes may hold most of them.
func (c *recovery) takesWrites(topic string, replicas, broken []int32) bool {
	left := 0
	for _, id := range replicas {
		left += judge.Btoi(!slices.Contains(broken, id))
	}
	return left >= max(1, cmp.Or(c.Topic(topic).MinISR, c.Run.Contract.MinISR))
}

// silences are the times between acknowledged writes in a window.
func (c *progress) silences(w judge.Window) []judge.Window {
	if len(c.acks) == 0 { // a night has hundreds of windows
		c.acks = slices.Grow(c.acks, len(c.writes))
		for i := range c.writes {
			if op := &c.writes[i]; op.ok {
				c.acks = append(c.acks, op.complete)
			}
		}
		slices.Sort(c.acks)
	}
	first, _ := slices.BinarySearch(c.acks, w.From)
	var out []judge.Window
	for _, to := range c.acks[first:] {
		if to > w.To {
			break
		}
		out = append(out, judge.Window{From: w.From, To: to})
		w.From = to
	}
	return append(out, w)
}

// gap reports a time without a write and returns true, if clients tried to write early enough. From
// the first refusal on, too few replicas were in sync, which excuses the rest.
func (c *progress) gap(f *history.Fault, p judge.Partition, g judge.Window, bound time.Duration, states []judge.ISRAt, pleas ...judge.Grounds) bool {
	limit := g.From + int64(bound) - int64(progressSlack)
	ops := c.from(g.From)
	if i := slices.IndexFunc(ops, func(op write) bool { return op.refused }); i >= 0 {
		g.To = min(g.To, ops[i].invoke)
	}
	if len(ops) == 0 || ops[0].invoke > limit || g.To-g.From <= int64(bound) {
		return false
	}
	throttled := c.waits.Explain(p, g, bound)
	if throttled == nil && pleas == nil {
		c.told = append(c.told, g)
	}
	took := time.Duration(g.To - g.From).Round(time.Millisecond)
	facts := lateAfter(f, p, bound, g.From, g.To)
	facts.Unfinished = !c.ackedAt(g.To)
	pleas = slices.Concat(pleas, throttled, c.starvedOut(f, states, g.From+int64(bound)))
	c.late(judge.KindNoWrites, g.From, facts, f.Nodes,
		fmt.Sprintf("%s: no write was acknowledged for %s, above %s, while %s left a majority healthy", p, took, bound, theFault(f)), []string{c.line(ops[0])}, pleas...)
	return throttled == nil
}

// starvedOut pleads for a partition whose healthy replicas all left the ISR while the machine was
// starved. None of them may lead until the fault ends, however idle the machine is by then.
func (c *progress) starvedOut(f *history.Fault, states []judge.ISRAt, due int64) []judge.Grounds {
	var since int64
	for _, s := range states {
		switch {
		case s.Time > due:
		case len(judge.Except(s.ISR, f.Nodes)) > 0:
			since = 0
		case since == 0:
			since = s.Time
		}
	}
	if g, starved := c.StarvedBefore(judge.Window{From: since, To: since}); since != 0 && starved {
		return []judge.Grounds{g}
	}
	return nil
}

// Finish implements Checker.
func (c *progress) Finish() judge.Verdict {
	c.sortLives()
	hasBounds := judge.OutageBounds.In(c.Run)
	if hasBounds || slices.ContainsFunc(c.Faults(), c.HampersDisk) {
		var calm, all []lull
		if hasBounds {
			calm, all = c.lulls(true), c.lulls(false)
		}
		for p := range c.Partitions() {
			c.load(p)
			states := c.Timeline().Log(p)
			c.told = c.told[:0]
			for _, f := range c.Faults() {
				switch {
				case c.HampersDisk(f):
					c.underBadDisk(f, p, states)
				case hasBounds && f.Proven() && (c.leavesMajority(f) || judge.MovesReplicas(f)):
					c.judge(f, p, states)
				}
			}
			c.standstills(p, calm, all)
		}
	}
	c.judgeStop()
	watched := c.judgeWaits()
	var missing []string
	if c.work.lost > 0 {
		missing = []string{fmt.Sprintf("%d more waits were found than can be judged", c.work.lost)}
	}
	c.EarliestFirst()
	holds := cmp.Or(c.whyNoFault(), "writes went on in every partition while a majority was healthy, "+judge.Plural(c.judged+c.calm, "time"))
	checked, what := c.judged+c.calm, "partitions in lasting faults"
	if watched > 0 {
		holds = fmt.Sprintf("no work waited too long without a fault; %s", strings.TrimPrefix(holds, notEnoughData))
		checked, what = checked+watched, "partitions, groups and producers"
	}
	v := c.Verdict(checked, what, holds, missing)
	switch {
	case v.Outcome != judge.Holds:
	case !hasBounds:
		return judge.Verdict{Checker: v.Checker, Outcome: judge.NotApplicable, Reason: judge.OutageBounds.Lack, Excused: v.Excused}
	case checked == 0:
		v.Outcome = judge.NotApplicable
	}
	v.Measures = append(v.Measures, judge.Measure{Name: "longest time without a write in a lasting fault", Seen: c.slowest.Milliseconds(), Unit: "ms"},
		judge.Measure{Name: "partitions in faults too short to judge", Seen: c.short})
	return v
}

const notEnoughData = "not enough data: "

// whyNoFault says why no lasting fault was judged, "" if one was.
func (c *progress) whyNoFault() string {
	switch {
	case c.judged+c.calm > 0:
		return ""
	case c.cut > 0:
		return notEnoughData + "in no partition did clients try to write early and often enough in a lasting fault, or writes were refused because too few replicas were in sync"
	}
	return notEnoughData + fmt.Sprintf("no fault that leaves a healthy majority lasted for %s on its own", c.bound())
}
