package reproduce

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results/again"
	"soak/results/narrate"
	"soak/results/observe"
)

// judged is what a try has left.
type judged struct {
	plan   *scenario.Scenario // nil for an application
	run    *history.Run
	report *checkers.Report
	faults []history.Fault
}

func (t judged) reached(s history.Situation) bool {
	return slices.ContainsFunc(observe.VerdictOf(t.report, checkers.Coverage).Measures, func(m checkers.Measure) bool { return m.Name == string(s) && m.Seen > 0 })
}

// judge gives a try its outcome. compare is nil unless two builds are compared. Then other failures
// count only if they may hide the stored one, or nothing could be decided on a build with bugs.
func (c *Case) judge(t judged, compare *Comparison) (Outcome, string) {
	mayHide, unreached := c.mayHide, c.unreached
	if compare != nil {
		mayHide, unreached = c.mayHideInComparison, c.unreachedInComparison
	}
	failures := t.report.Failures()
	var others []string
	for _, f := range failures {
		if c.isSought(t, &f) && (compare == nil || compare.Counts(&f, t.report, t.faults)) {
			return Shown, narrate.Deed(f.Root.Violation)
		}
		others = append(others, f.ID)
	}
	if compare != nil && c.isSeenOnce(t) {
		return Shown, c.finding().Sentence
	}
	if slices.ContainsFunc(failures, func(f checkers.Failure) bool { return !c.isSought(t, &f) && mayHide(t, &f) }) {
		return Other, strings.Join(others, ", ")
	}
	switch why := cmp.Or(t.report.HarnessError, unreached(t)); {
	case why != "" && others != nil:
		return Other, strings.Join(others, ", ")
	case why != "":
		return Undecided, why
	}
	return Clean, strings.Join(others, ", ")
}

// isSought reports whether a try's failure is the stored one again. It widens failure.Shows, and
// may do so only for tries of one stored run. How a report splits failures varies with the seed,
// so another part of the same broad failure counts too, if it has the stored root's violation. So
// do c.roots, the failures that shrinking has found to cause the stored one.
func (c *Case) isSought(t judged, f *checkers.Failure) bool {
	if slices.Contains(c.roots, f.ID) || failure.Shows(observe.AnyForm(t.report, f), observe.AnyForm(c.report, c.failure)) {
		return true
	}
	root := c.failure.Root
	return broad(f).ID == broad(c.failure).ID && f.Has(root.Checker, root.Violation)
}

// broad returns the failure from which f was split off, when a report made one failure for each
// affected object, such as a topic. It returns f itself if there was no such split.
func broad(f *checkers.Failure) *checkers.Failure { return cmp.Or(f.Broad, f) }

// isNew reports whether the stored run lacked a try's failure.
func (c *Case) isNew(t judged, f *checkers.Failure) bool {
	sought := observe.AnyForm(t.report, f)
	return !slices.ContainsFunc(c.report.Failures(), func(stored checkers.Failure) bool {
		return failure.Shows(observe.AnyForm(c.report, &stored), sought) || failure.Shows(observe.AnyForm(c.report, broad(&stored)), sought)
	})
}

// mayHide reports whether another failure is new, or has violated the stored root's checker. The
// others were in the stored run too, and hid nothing there.
func (c *Case) mayHide(t judged, other *checkers.Failure) bool {
	return slices.Contains(other.Checkers, c.failure.Root.Checker) || (c.isNew(t, other) && c.isNew(t, broad(other)))
}

// deeper is a failure of a try that would have the stored run's root among its consequences; nil if
// there is none. That run may have seen only a weak and rare sign of its bug. An outage is no such
// sign, as nearly everything can cause one.
func (c *Case) deeper(t judged) *checkers.Failure {
	root := c.failure.Root
	both := checkers.Report{Verdicts: append(slices.Clone(t.report.Verdicts), checkers.Verdict{Checker: root.Checker, Violations: []checkers.Violation{*root.Violation}})}
	if c.failure.Harm == checkers.HarmOutage {
		both = *t.report
	}
	for _, f := range both.Failures() {
		if f.Has(root.Checker, root.Violation) && c.isNew(t, &f) {
			return &f
		}
	}
	return nil
}

// lacks says what would keep a try from holding without the failure. What the failed run lacked too
// is put down to the failure, and so is an early end.
func (c *Case) lacks(t judged) string {
	if !again.Whole(t.run) || t.plan == nil {
		return ""
	}
	then := observe.VerdictOf(c.report, checkers.Coverage)
	for _, m := range observe.VerdictOf(t.report, checkers.Coverage).Measures {
		if m.Name == string(history.Failover) && !slices.ContainsFunc(t.plan.Faults, func(f scenario.Fault) bool { return f.Until == history.Failover }) {
			continue // see cluster.Do
		}
		if m.Seen < m.Needed && !slices.ContainsFunc(then.Measures, func(o checkers.Measure) bool { return o.Name == m.Name && o.Seen == 0 }) {
			return fmt.Sprintf("%s %d of %d", m.Name, m.Seen, m.Needed)
		}
	}
	for _, v := range t.report.Verdicts {
		if v.Checker != checkers.Coverage && v.Outcome == checkers.Inconclusive && observe.VerdictOf(c.report, v.Checker).Outcome == checkers.Holds {
			return v.Checker + ": " + v.Reason
		}
	}
	return ""
}
