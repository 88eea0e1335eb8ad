package reproduce

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/results/again"
	"soak/results/observe"
)

// This file decides whether a try has reached a stored failure, which means that it could have
// shown it. Plain soak reproduce takes its answer directly from these functions. Only a hunt turns
// that answer into failure.Scope.Reached, from which Observation.Says then decides.

// unreached says why a try could not have shown the failure. It returns "" if the try reached it.
func (c *Case) unreached(t judged) string {
	return cmp.Or(c.uncovered(t), observe.WhyUnjudged(t.report, c.failure), c.unstruck(t), c.unloaded(t))
}

// unreachedInComparison says why a try that compares two builds could not have shown the failure.
// It returns "" if the try reached it. A build that lacks the failure's feature cannot get any
// nearer, so there a try that came to its end counts as reached.
func (c *Case) unreachedInComparison(t judged) string {
	lacksFeature := c.notOffered(t) != ""
	switch {
	case t.run.OnlySearches():
		return unreachedBySearch(t, lacksFeature)
	case !again.Whole(t.run): // it did not come to its end
		return cmp.Or(t.report.Sentence, "the run ended early")
	case lacksFeature:
		return ""
	}
	missedCoverage := c.uncovered(t)
	unjudgedChecker := observe.WhyUnjudged(t.report, c.failure)
	missedFault := c.unstruck(t)
	return cmp.Or(missedCoverage, unjudgedChecker, missedFault)
}

// unreachedBySearch says why a try that only searched, without load or faults, could not have shown
// the failure. It returns "" if the try reached it. The search must have come to its end, and it
// may be inconclusive only on a build that lacks the failure's feature.
func unreachedBySearch(t judged, lacksFeature bool) string {
	whyCutShort := t.run.Search.Cut
	switch {
	case whyCutShort != "":
		return whyCutShort
	case t.run.Search.End == 0:
		return "the run ended early"
	case t.report.Outcome == checkers.Inconclusive && !lacksFeature:
		return t.report.Sentence
	}
	return ""
}

// uncovered says what a try has missed. A minimum that the failed run missed too does not count, if
// the try got nearly as far: the failure did not need it.
func (c *Case) uncovered(t judged) string {
	lacksEvidence := slices.ContainsFunc(t.report.AllGaps(), func(g checkers.Gap) bool { return g.Name == "" })
	if t.report.Outcome != checkers.Violated && !lacksEvidence { // unstruck and unloaded judge what was left out
		return ""
	}
	now, then := observe.VerdictOf(t.report, checkers.Coverage), observe.VerdictOf(c.report, checkers.Coverage)
	whole := t.run.App == nil && again.Whole(t.run)
	if whole && now.Outcome == checkers.Holds && t.report.Outcome == checkers.Violated { // by another failure
		return ""
	}
	if !whole || now.Outcome == checkers.Holds {
		return cmp.Or(t.report.Sentence, "the run ended early")
	}
	missing := slices.Clone(now.Missing)
	if missing == nil {
		missing = []string{now.Reason}
	}
	for _, m := range now.Measures {
		if slices.ContainsFunc(then.Measures, func(o checkers.Measure) bool { return o.Name == m.Name && o.Seen < o.Needed && 10*m.Seen >= 9*o.Seen }) {
			missing = slices.DeleteFunc(missing, func(text string) bool {
				return text == fmt.Sprintf("%s %d of %d", m.Name, m.Seen, m.Needed) || m.Name == "disturbances" && text == "nothing was disturbed"
			})
		}
	}
	return strings.Join(missing, "; ")
}

// unstruck names a fault that the try should have had. A run holds without those that its server or
// driver cannot have, and without an optional one.
func (c *Case) unstruck(t judged) string {
	if s := t.run.Schedule; s != nil && t.plan != nil && s.LeftOut > t.plan.LeftOut.Faults {
		return "the run had " + t.report.LeftOut
	}
	for _, f := range c.faults {
		planned := t.plan == nil || slices.Contains(t.plan.FaultKinds(), f.Kind)
		if c.cameWith(f) && planned && f.Proven() && !slices.ContainsFunc(t.faults, func(o history.Fault) bool { return o.Kind == f.Kind && o.Proven() }) {
			return "the failure came with a " + f.Kind + ", and the run had none"
		}
	}
	return ""
}

// cameWith reports whether the failure's root names a fault.
func (c *Case) cameWith(f history.Fault) bool {
	root := c.failure.Root
	return slices.Contains(root.Faults, f.ID) || root.Facts.Blames(f.ID)
}

// unloaded names what the server no longer offers. A run holds without that, too.
func (c *Case) unloaded(t judged) string {
	if missing := c.newlyMissing(t); len(missing) > 0 {
		return "this server does not offer " + missing[0]
	}
	return ""
}

func (c *Case) newlyMissing(t judged) []string {
	wasMissing := func(what string) bool { return slices.Contains(c.run.NotOffered, what) }
	return slices.DeleteFunc(slices.Clone(t.run.NotOffered), wasMissing)
}
