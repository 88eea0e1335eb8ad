package liveness

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
)

// backlogged is a missed bound that a broker's backlog of deleted topics explains.
type backlogged struct {
	judge.Anomaly
	backlog judge.Backlog
}

// backlogBehind finds the broker's backlog of deleted topics that explains a late recovery. Only
// deletions before the wait count: if later ones keep a broker behind for ever, the cluster does
// not recover. Only servers with a metadata log have such backlogs.
func (c *recovery) backlogBehind(a judge.Anomaly) (judge.Backlog, bool) {
	if !c.Traits().MetadataLog || !slices.Contains(judge.KindsOfBacklog, a.Kind) {
		return judge.Backlog{}, false
	}
	for _, backlog := range c.Timeline().Backlogs(a.During.From) {
		if backlog.Explains(a.During.From, a.Facts) {
			return backlog, true
		}
	}
	return judge.Backlog{}, false
}

// ruleOnBacklogs reports the late recoveries that a backlog of deleted topics explains. Each gets
// that backlog as its excuse, unless a recovery in an overlapping backlog never ended. Then the
// delay was not temporary, and they are reported without the excuse.
func (c *recovery) ruleOnBacklogs() {
	var unended []judge.Window
	for _, late := range c.backlogged {
		// The facts of left-out do not say whether it has ended.
		neverEnded := late.Facts.Unfinished && late.Kind != judge.KindLeftOut
		if neverEnded && c.Unexcused(late.Anomaly) {
			unended = append(unended, late.backlog.Window)
		}
	}
	for _, late := range c.backlogged {
		overlaps := func(w judge.Window) bool { return w.From < late.backlog.To && late.backlog.From < w.To }
		if slices.ContainsFunc(unended, overlaps) {
			c.Suspect(late.Anomaly)
		} else {
			excused := late.Plead(late.grounds())
			c.Suspect(excused)
		}
	}
}

// grounds is the evidence for excusing the late recovery: which broker was behind, and for how long
// after the wait began.
func (b backlogged) grounds() judge.Grounds {
	rest := judge.Window{From: b.During.From, To: b.backlog.To}
	behind := time.Duration(rest.Length()).Round(time.Second)
	return judge.Grounds{
		Excuse: judge.ExcuseDeletion, Place: judge.NodeName(b.backlog.Node), Window: rest,
		Why: fmt.Sprintf("it was %s behind with deleted topics, as it alone had been in sync with %s", behind, judge.OffsetsLog),
	}
}
