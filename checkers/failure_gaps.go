package checkers

import (
	"regexp"
	"slices"
	"strings"
)

// A failure can keep the checkers from their evidence: the final read cannot pass a transaction
// that hangs. Whoever accepts the failure could never have a passing run, unless that gap goes with
// it. This file says which gaps a failure causes. Any other gap stays one.

// blockages has the words of each such gap, with the defects that cause it.
var blockages = []struct {
	words  []string
	causes func(*part) bool
	// isExclusive says that no later row explains a gap with these words.
	isExclusive bool
}{
	{
		words:       []string{"open transaction"},
		causes:      named("transaction-hangs", "timeout-missed"),
		isExclusive: true,
	},
	{
		words:  []string{"was not read to its end"},
		causes: named("transaction-hangs"),
	},
	{
		words: []string{
			"was never read", "read back", "replicas read to their end", "was not read to its end",
			"could not be read", "nodes described", unrecovered, "had not recovered", "never injected: no node was",
			"the final read of",
		},
		causes: (*part).keepsNodeFromServing,
	},
	{
		words:  []string{"offsets may have been used again"},
		causes: named("records-lost"),
	},
}

// unrecovered is in the gap of a fault after which a node did not come back.
const unrecovered = "not seen to recover"

// lacksFaults matches the gaps of a schedule that did not come to its end.
var lacksFaults = regexp.MustCompile(`^faults [a-z ]*[0-9]+ of [0-9]+$|never injected`)

// restOfList stands for the gaps beyond those that a verdict lists. It goes with the listed ones.
var restOfList = regexp.MustCompile(`^and [0-9,]+ more$`)

func named(names ...string) func(*part) bool {
	return func(p *part) bool { return slices.Contains(names, p.Name) }
}

func (p *part) keepsNodeFromServing() bool {
	isStuck := named("no-recovery", "role-not-taken", "follower-stuck", "replica-stays-out")
	breaksMetadata := p.causes == everywhere
	return p.Harm == HarmCrash || p.isStop() || isStuck(p) || breaksMetadata
}

// IsOfFailure reports whether one of the report's failures explains a gap. None does in a run that
// Soak itself has not completed.
func (r *Report) IsOfFailure(gap Gap) bool {
	if r.Outcome != Violated || r.HarnessError != "" || gap.Name != "" {
		return false
	}
	isAbout := func(words string) bool { return strings.Contains(gap.What, words) }
	if isAbout("interrupted") {
		return false
	}
	if r.isUndecidedRepeat(gap) {
		return true
	}
	if lacksFaults.MatchString(gap.What) { // the schedule waits in vain for a node that stays down
		staysDown := func(other Gap) bool { return strings.Contains(other.What, unrecovered) }
		if slices.ContainsFunc(r.AllGaps(), staysDown) && slices.ContainsFunc(r.parts(), (*part).keepsNodeFromServing) {
			return true
		}
	}
	isRestOfList := restOfList.MatchString(gap.What)
	for _, b := range blockages {
		isBlocked := slices.ContainsFunc(b.words, isAbout)
		if (isBlocked || isRestOfList) && slices.ContainsFunc(r.parts(), b.causes) {
			return true
		}
		if isBlocked && b.isExclusive {
			return false
		}
	}
	return false
}

// isUndecidedRepeat reports whether a gap is a further case of an outage that the run has proved
// elsewhere. It would be accepted if it were a violation.
func (r *Report) isUndecidedRepeat(gap Gap) bool {
	for _, v := range r.Verdicts {
		for _, x := range v.Excused {
			isGap := x.Ruling == RulingInconclusive && x.Example != "" && strings.HasPrefix(gap.What, x.Example)
			isProved := v.Totals.Kinds[x.Kind] > 0
			if isGap && isProved && defectOf(partKey{checker: v.Checker, kind: x.Kind}).Harm == HarmOutage {
				return true
			}
		}
	}
	return false
}
