package liveness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// liveness judges a core of nodes that had to serve while the others stayed broken. The run loop
// observed it, and recorded what was missing.
func (c *recovery) liveness() {
	l := c.Run.Liveness
	switch {
	case l == nil || l.From == 0:
	case l.Served != 0:
		c.judged++
	case len(l.Missing) > 0:
		c.judged++
		sentence := fmt.Sprintf("the core %s did not serve within %s of its healing while the others were broken (%s): %s",
			judge.NodeNames(l.Core), time.Duration(l.Bound), l.Others, strings.Join(l.Missing, "; "))
		c.late(judge.KindCoreNotServing, l.From, judge.Facts{}.Overdue(time.Duration(l.Bound), l.Bound), l.Core, sentence, l.Missing)
	}
}

// atTheEnd judges a cluster that was not healthy when the run ended. The run loop waited for it, and
// recorded what was missing.
func (c *recovery) atTheEnd() {
	u := c.Run.Unrecovered
	if u == nil || len(c.Run.Phases) == 0 {
		return
	}
	wait := c.Run.Phases[len(c.Run.Phases)-1] // of a cluster that never became ready
	if p := c.Run.Phase("recover"); p.Name != "" {
		wait = p
	}
	if c.stuckAtEnd || slices.ContainsFunc(c.Found, func(v judge.Violation) bool { return v.Time >= wait.Start }) {
		return // a missed bound of the last fault says more, and so does a move that never completed
	}
	c.judged++
	lasts := slices.IndexFunc(c.ClusterFaults(), func(f *history.Fault) bool { return f.Asked != 0 && f.Healed == 0 })
	var pleas []judge.Grounds
	unhealed := func(why string) {
		pleas = append(pleas, judge.Grounds{Excuse: judge.ExcuseUnhealed, Place: "the cluster", Window: judge.Window{From: wait.Start, To: wait.End}, Why: why})
	}
	if u.Because != "" {
		unhealed(u.Because)
	}
	if lasts >= 0 {
		f := c.ClusterFaults()[lasts]
		unhealed(strings.TrimSuffix(fmt.Sprintf("%s was not healed: %s", theFault(f), f.Error), ": "))
	}
	// The phase's end belongs to the next one.
	c.late(judge.KindUnrecovered, wait.Start, judge.Facts{}.Overdue(time.Duration(wait.End-wait.Start-1), wait.End-wait.Start), nil, u.What, []string{u.What}, pleas...)
}
