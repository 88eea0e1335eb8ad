package coverage

import (
	"fmt"
	"slices"
	"strings"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// fewestIntervals is required of every run, whatever its minimums are. The bug behind this project
// (docs/architecture.md) passed a test that had seen a single interval.
const fewestIntervals = 10

// Rows that other servers count in their own way.
const (
	rowIntervals = "intervals"
	rowFaults    = "faults"
	rowReplicas  = "replicas read to their end"
)

// CoverageID is the id in verdicts.
const CoverageID = "coverage"

// Coverage is a line of the table of checkers.
var Coverage = &judge.Entry{
	Info: judge.Info{
		ID: CoverageID, Family: CoverageID,
		Short: "the run covers enough",
		What:  "a run must be long enough, and have enough faults and load, to support a verdict",
	},
	New: coverageChecker,
}

// coverage checks whether the run saw enough to judge it. It never reports a violation: what is
// missing makes the run inconclusive.
type coverage struct {
	judge.Base
	checks  []int64         // times of the periodic checks by the raft leader, in the highest term seen so far
	term    uint64          // highest seen in any event
	reached map[string]bool // injected bugs that changed a decision
	meta    map[string][]*history.Operation

	payloads     payloadCounts
	coordination coordination
	answered     int64
	situations   situations
	pairs        pairs
}

func coverageChecker(b judge.Base) judge.Checker {
	if b.Traits().NodeEvents {
		return newCoverage(b)
	}
	return newAttachedCoverage(b)
}

func newCoverage(b judge.Base) *coverage {
	return &coverage{
		Base: b, situations: situations{of: b.Shared},
		reached: map[string]bool{}, meta: map[string][]*history.Operation{}, payloads: payloadCounts{},
	}
}

func (c *coverage) Event(e *history.Event) {
	c.situations.see(e)
	c.term = max(c.term, e.Term())
	switch b := e.Body.(type) {
	case *history.LeaderCheck:
		// Only checks in the highest term count. A deposed leader that still checks is no proof.
		if b.Cause == history.CauseInterval && b.Role == history.RoleLeader && b.Term == c.term {
			c.checks = append(c.checks, e.Time)
		}
	case *history.Bug:
		c.reached[b.Name] = c.reached[b.Name] || b.Decisions > 0
	}
}

func (c *coverage) Operation(op *history.Operation) {
	c.payloads.add(op)
	c.pairs.add(op)
	c.coordination.add(op)
	if judge.OfMetadataWorkload(op) && op.Outcome == history.OK {
		c.answered++
		c.meta[op.Meta.Name] = append(c.meta[op.Meta.Name], op)
	}
}

func (c *coverage) Finish() judge.Verdict {
	started := c.Run.Phase("start").End
	ok := started != 0
	var missing []string
	switch {
	case c.Run.HarnessError != "":
		missing = append(missing, "the harness failed: "+c.Run.HarnessError)
	case c.Run.Interrupted != "":
		missing = append(missing, "the run was interrupted: "+c.Run.Interrupted)
	case ok && judge.Unfinished(c.Run):
		missing = append(missing, fmt.Sprintf("the run got no further than its phase %q, because its runner ended", c.Run.Phases[len(c.Run.Phases)-1].Name))
	}
	if !ok {
		missing = append(missing, "the cluster was never ready: the run did not get past its start")
	}
	found, measures := c.situations.search(), c.measures(started, ok)
	missing = append(missing, found.missing...)
	for _, m := range measures {
		if m.Seen < m.Needed {
			missing = append(missing, fmt.Sprintf("%s %d of %d", m.Label(), m.Seen, m.Needed))
		}
	}
	missing = slices.Concat(missing, unproven(c.Faults()), unhealed(c.Faults()))
	unshown, lacks := c.unshown()
	missing = append(missing, unshown...)
	if c.Run.Minimums.AckedRecords > 0 && len(c.Drains().Wanted()) == 0 {
		missing = append(missing, "the run names no topic to read back")
	}
	missing = append(missing, c.Shortfalls()...)
	measures = append(measures, found.rows...)
	v := c.Verdict(int64(len(measures)), "minimums", found.holds(), missing)
	v.Situations = found.shown
	v.Measures, v.Lacks = measures, lacks
	c.countPairs(&v)
	return v
}

// unshown says why injected bugs could not show, in sentences and in a few words.
func (c *coverage) unshown() (sentences, words []string) {
	for _, bug := range c.Run.Bugs {
		if !c.reached[bug] {
			sentences = append(sentences, fmt.Sprintf("the injected bug %s was never reached", bug))
			words = append(words, "never reached")
		}
	}
	for _, kind := range c.Run.Needs {
		if !slices.ContainsFunc(c.Faults(), func(f *history.Fault) bool { return f.Kind == kind && f.Proven() }) {
			sentences = append(sentences, fmt.Sprintf("an injected bug shows only after a fault of the kind %s, and there was none", kind))
			words = append(words, "no "+kind)
		}
	}
	return sentences, slices.Compact(words)
}

// measures are the rows of the report, each with its minimum.
func (c *coverage) measures(started int64, ready bool) []judge.Measure {
	m := c.Run.Minimums
	var intervals int64
	end := c.Run.Phase("steady").End
	if faults := c.Run.Phase("faults"); faults.Name != "" {
		end = faults.End
	}
	for _, at := range c.checks {
		if ready && at > started && (end == 0 || at <= end) {
			intervals++
		}
	}
	var proven, long, onLeader int64
	for _, f := range c.Faults() {
		if f.Idle {
			m.Faults, m.LongFaults = oneLess(m.Faults), oneLess(m.LongFaults)
		}
		if f.Idle && f.OnRaftLeader {
			m.LeaderFaults, m.LeaderChanges = oneLess(m.LeaderFaults), oneLess(m.LeaderChanges)
		}
		// Late messages are drawn by the dozen. They must not stand in for faults that never came.
		drawnBeside := chaos.Does(f.Kind, chaos.Holding) && c.Run.Schedule != nil && slices.Contains(c.Run.Schedule.Optional, f.ID)
		if !f.Proven() || drawnBeside {
			continue
		}
		proven++
		long += int64(judge.Btoi(f.Request == "" && !chaos.KindOf(f.Kind).SparesNodes() && f.Lasted() > c.Run.SessionTimeout+c.Run.ElectionInterval))
		onLeader += int64(judge.Btoi(f.OnRaftLeader))
	}
	drained, replicas := c.Drains().Counts()
	return append([]judge.Measure{
		{Name: rowIntervals, Seen: intervals, Needed: int64(max(fewestIntervals, m.Intervals))},
		{Name: rowFaults, Seen: proven, Needed: int64(m.Faults)},
		{Name: "long faults", Seen: long, Needed: int64(m.LongFaults)},
		{Name: "faults on the raft leader", Seen: onLeader, Needed: int64(m.LeaderFaults)},
		{Name: "raft leader changes", Seen: c.leaderChanges(started, ready), Needed: int64(m.LeaderChanges)},
		{Name: RowAcked, Seen: c.Operations().Records(history.OK), Needed: int64(m.AckedRecords)},
		{Name: "metadata operations", Seen: c.answered, Needed: int64(m.MetaOps)},
		{Name: "overlapping metadata operations", Seen: c.overlapping(), Needed: int64(m.MetaOverlaps)},
		{Name: "topics auto-created through followers", Seen: c.throughFollowers(), Needed: int64(m.AutoCreated)},
		{Name: rowReplicas, Seen: drained, Needed: replicas},
	}, slices.Concat(c.coordination.rows(c.Run), c.payloads.rows(c.Run))...)
}

// oneLess lowers a minimum for a fault that met idle links. The run still needs one that did not.
func oneLess(minimum int) int { return max(minimum-1, min(minimum, 1)) }

// unproven names each fault that was not confirmed, or that ended early.
func unproven(faults []*history.Fault) []string {
	var out []string
	for _, f := range faults {
		text := fmt.Sprintf("fault %d, %s, was not confirmed", f.ID, f.Plain())
		switch {
		case f.Lapsed != 0:
			text = fmt.Sprintf("fault %d, %s, ended before it was to be healed", f.ID, f.Plain())
		case chaos.KindOf(f.Kind).Fate == history.FateLate && f.Proven() && slices.ContainsFunc(f.Evidence, func(e history.Evidence) bool { return e.Phase == "after" && e.Count == 0 }):
			text = fmt.Sprintf("fault %d, %s, held requests back, but no broker answered one of them", f.ID, f.Plain())
		case f.Proven(), f.Idle && f.Healed != 0:
			continue
		}
		if f.Error != "" {
			text += ": " + f.Error
		}
		out = append(out, text)
	}
	return out
}

// unhealed names each of Soak's own faults whose end was not seen. For the checkers of time it
// lasts until the run ends, so they have judged nothing after it, not even whether its nodes came
// back. On an attached cluster, that end is when the topics of others are well again too.
func unhealed(faults []*history.Fault) (out []string) {
	for _, f := range faults {
		if f.Proven() && f.Healed == 0 && !f.Observed {
			out = append(out, strings.TrimSuffix(fmt.Sprintf("the cluster was not seen to recover from fault %d, %s: %s", f.ID, f.Plain(), f.Error), ": "))
		}
	}
	return out
}

// leaderChanges counts the terms since the end of start that have another raft leader than the term
// before.
func (c *coverage) leaderChanges(started int64, ready bool) int64 {
	if !ready {
		return 0
	}
	terms := c.Leaders().Terms()
	var changes int64
	for i, term := range terms {
		e := c.Leaders().Elected(term)
		if i > 0 && e.Time >= started && e.Node != c.Leaders().Elected(terms[i-1]).Node {
			changes++
		}
	}
	return changes
}

// overlapping counts the pairs of answered operations on one name that ran at the same time.
func (c *coverage) overlapping() int64 {
	var count int64
	for _, ops := range c.meta {
		times := make([]judge.Window, 0, len(ops))
		for _, op := range ops {
			times = append(times, judge.Window{From: op.Invoke, To: max(op.Complete, op.Invoke)})
		}
		count += judge.Overlaps(times)
	}
	return count
}

// throughFollowers counts the topics whose creation was requested from a node that was not the raft
// leader.
func (c *coverage) throughFollowers() int64 {
	topics := map[string]bool{}
	c.Entries().InOrder(func(_ *history.Event, a *history.Apply) {
		created := a.Command == judge.CreateTopicCommand && a.Outcome == history.Applied && strings.HasPrefix(a.Cause, "auto_create")
		if leader := c.Leaders().Leader(a.Term); created && a.Via != 0 && leader != 0 && leader != a.Via {
			topics[a.Key] = true
		}
	})
	return int64(len(topics))
}
