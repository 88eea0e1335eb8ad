package hunt

import (
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/results/huntreport"
	"soak/results/narrate"
	"soak/results/words"
)

// Many bugs lose records, and all get one name. So that a new loss cannot hide under an old one, a
// hunt with a baseline follows each kind of fault that is blamed as a finding of its own.

const betweenFaults = " or "

// blamedCause is one kind of fault, or several that a violation leaves open.
type blamedCause struct {
	faults string
	first  checkers.Sighting
}

// causesOf lists those of a run's loss. It is empty for any other failure, and for a known bug,
// which has a name of its own.
func causesOf(f *checkers.Failure, r *checkers.Report, faults []history.Fault) (causes []blamedCause) {
	if f.Harm != checkers.HarmLoss || f.Root.Facts.Sequence != nil || f.Worst.Facts.KnownFlaw != "" {
		return nil
	}
	var all []blamedCause
	for _, verdict := range narrate.Only(r, f).Verdicts {
		for i := range verdict.Violations {
			v := &verdict.Violations[i]
			if kinds := blamedKinds(v, faults); kinds != "" {
				all = append(all, blamedCause{kinds, checkers.Sighting{Checker: verdict.Checker, Violation: v}})
			}
		}
	}
	if all == nil {
		return []blamedCause{{huntreport.UnknownCause, f.Worst}}
	}
	// A fault that is certain in one violation explains those that leave it open.
	slices.SortStableFunc(all, func(a, b blamedCause) int {
		return strings.Count(a.faults, betweenFaults) - strings.Count(b.faults, betweenFaults)
	})
	for _, cause := range all {
		if !slices.ContainsFunc(causes, func(known blamedCause) bool { return shareFault(known.faults, cause.faults) }) {
			causes = append(causes, cause)
		}
	}
	return causes
}

func blamedKinds(v *checkers.Violation, faults []history.Fault) string {
	var kinds []string
	for _, f := range faults {
		if v.Facts.Blames(f.ID) {
			kinds = append(kinds, f.Kind)
		}
	}
	slices.Sort(kinds)
	return strings.Join(slices.Compact(kinds), betweenFaults)
}

// shareFault reports whether two causes may be the same.
func shareFault(a, b string) bool {
	inB := strings.Split(b, betweenFaults)
	return slices.ContainsFunc(strings.Split(a, betweenFaults), func(kind string) bool { return slices.Contains(inB, kind) })
}

func hasOnlyFaultsOf(cause, other string) bool {
	inOther := strings.Split(other, betweenFaults)
	return !slices.ContainsFunc(strings.Split(cause, betweenFaults), func(kind string) bool { return !slices.Contains(inOther, kind) })
}

func byCause(whole huntreport.Finding, causes []blamedCause) (split []huntreport.Finding) {
	if len(causes) == 0 {
		return []huntreport.Finding{whole}
	}
	for _, cause := range causes {
		found := whole
		found.Cause = cause.faults
		if len(causes) > 1 {
			own := (&checkers.Failure{Root: cause.first}).Facts()
			found.Sentence = words.Shorten(narrate.Deed(cause.first.Violation), sentenceLength)
			found.Facts.Object = own.Object
			found.Facts.Sent, found.Facts.Received = own.Sent, own.Received
		}
		split = append(split, found)
	}
	return split
}
