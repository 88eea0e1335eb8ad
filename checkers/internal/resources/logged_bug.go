package resources

import (
	"fmt"
	"slices"
	"strings"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/node/logbug"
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
	logged, faulted := c.allReports()
	for _, e := range c.loggedBugs {
		line := e.Body.(*history.LogLine)
		if c.crashedNear(line.Of, e.Time) {
			continue
		}
		facts := factsOfBug(line)
		facts.Logged, facts.ControllerFault = logged[line.CodePlace], faulted[line.CodePlace]
		sentence := fmt.Sprintf("n%d logged a programming error, %s: %s", line.Of, line.CodePlace, line.Line)
		anomaly := judge.Anomaly{Violation: judge.ShownBy(judge.KindLoggedBug, []int32{line.Of}, facts, sentence, e)}
		if isDeadlock(line) {
			c.dateDeadlock(&anomaly.Violation)
		}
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

// maxLoggings bounds the reports that a violation lists. It is enough for 3 nodes over 15 minutes.
const maxLoggings = 300

func factsOfBug(line *history.LogLine) judge.Facts {
	facts := judge.Facts{Symptom: logbug.StableName(line.CodePlace, line.Line), CodePlace: logbug.PlaceOfName(line.CodePlace)}
	if facts.Symptom != line.CodePlace {
		facts.FormerSymptom = line.CodePlace
	}
	return facts.By(line.Of)
}

// allReports gives the facts that all reports of each programming error show together.
func (c *noCrash) allReports() (logged map[string][]judge.Logging, faulted map[string]bool) {
	logged, faulted = map[string][]judge.Logging{}, map[string]bool{}
	for _, e := range c.loggedBugs {
		line := e.Body.(*history.LogLine)
		if name := line.CodePlace; len(logged[name]) < maxLoggings {
			logged[name] = append(logged[name], judge.Logging{Node: line.Of, Time: e.Time})
		}
		if line.What == history.LoggedBug && logbug.IsControllerFault(line.Line) {
			faulted[line.CodePlace] = true
		}
	}
	return logged, faulted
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
	if instant := (judge.Window{From: at, To: at}); line.What == history.LoggedState && !c.isSteady(instant) {
		why := "a start, a fault, a stall or a change of leader was near"
		all = append(all, judge.Grounds{Excuse: judge.ExcuseUnsteady, Place: judge.NodeName(line.Of), Window: instant, Why: why})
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
		k := chaos.KindOf(f.Kind)
		losesData, failsDisk := k.LosesData(), k.FailsReads || k.Class == chaos.Failing
		if slices.Contains(f.Nodes, line.Of) && (losesData || failsDisk) || losesData && ofInvariant {
			add(w, fmt.Sprintf("fault %d (%s) had hit the data of %s", f.ID, f.Kind, judge.NodeNames(f.Nodes)))
		}
	}
	return all
}

// isSteady reports whether the cluster had no reason to start, stop or move anything.
func (c *noCrash) isSteady(w judge.Window) bool {
	_, isStarved := c.StarvedBefore(w)
	return !isStarved && judge.Inside(c.Calm(judge.ForMetadata).Until(c.LoadEnd()), w)
}
