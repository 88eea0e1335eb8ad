package resources

import (
	"fmt"
	"slices"
	"strings"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

const (
	// nearCrash is how far from a crash the node's log reports that crash, and no other bug.
	nearCrash = 10 * judge.NanosOfSecond
	// afterDamage is how long a healed node may take to meet its damage, and to repair it.
	afterDamage = 60 * judge.NanosOfSecond
)

// judgeLoggedBugs reports the programming errors that the nodes have survived. It needs all faults
// of the run. Each place is one violation.
func (c *noCrash) judgeLoggedBugs() {
	reported := map[string]bool{}
	for _, e := range c.loggedBugs {
		line := e.Body.(*history.LogLine)
		if c.crashedNear(line.Of, e.Time) {
			continue
		}
		facts := judge.Facts{}.By(line.Of)
		facts.Symptom = line.CodePlace
		sentence := fmt.Sprintf("n%d logged a programming error, %s: %s", line.Of, line.CodePlace, line.Line)
		anomaly := judge.Anomaly{Violation: judge.ShownBy(judge.KindLoggedBug, []int32{line.Of}, facts, sentence, e)}
		anomaly = anomaly.Plead(c.lawfulCauses(line, e.Time)...)
		stands := c.Unexcused(anomaly)
		if stands && reported[line.CodePlace] {
			continue
		}
		reported[line.CodePlace] = reported[line.CodePlace] || stands
		c.Suspect(anomaly)
	}
	c.loggedBugs = nil
}

func (c *noCrash) crashedNear(node int32, at int64) bool {
	return slices.ContainsFunc(c.ends, func(x crash) bool {
		return x.node == node && max(at, x.event.Time)-min(at, x.event.Time) <= nearCrash
	})
}

// lawfulCauses are the stop of the node, and the faults that have damaged its data. Data that
// another node has lost can break an invariant here, but explains no null pointer.
func (c *noCrash) lawfulCauses(line *history.LogLine, at int64) (all []judge.Grounds) {
	add := func(w judge.Window, why string) {
		all = append(all, judge.Grounds{Excuse: judge.ExcuseStopOrDamage, Place: judge.NodeName(line.Of), Window: w, Why: why})
	}
	if line.What == history.LoggedBugInStop {
		add(judge.Window{From: at, To: at}, "it was shutting down")
	}
	ofInvariant := strings.HasPrefix(line.CodePlace, "IllegalStateException")
	for _, f := range c.Faults() {
		w := judge.Window{From: f.Asked, To: judge.Never}
		if f.Healed != 0 {
			w.To = f.Healed + afterDamage
		}
		if f.Asked == 0 || at < w.From || at > w.To {
			continue
		}
		losesData := f.Kind == chaos.DiskLoss || chaos.KindOf(f.Kind).LosesUnsynced || chaos.Does(f.Kind, chaos.Rotting)
		failsDisk := f.Kind == chaos.ReadError || chaos.Does(f.Kind, chaos.Failing)
		if slices.Contains(f.Nodes, line.Of) && (losesData || failsDisk) || losesData && ofInvariant {
			add(w, fmt.Sprintf("fault %d (%s) had hit the data of %s", f.ID, f.Kind, judge.NodeNames(f.Nodes)))
		}
	}
	return all
}
