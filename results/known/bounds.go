package known

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history/failure"
	"soak/history/kafkabugs"
)

// A report files violations under a failure that may have caused them, and so it may file those of
// a new bug under an accepted one. This file keeps an entry to the harm and the kinds of violation
// that it was written for.

// worstAccepted is the rank of the worst harm that the entry accepts of a finding. If the entry
// states none, that is the harm of what it names, whatever has followed from that.
func (e *Entry) worstAccepted(x *failure.Finding) failure.Rank {
	acceptsLosses := e.After != "" || (e.MaxLost != nil && *e.MaxLost > 0)
	namesOneThing := e.Failure == "" && e.KnownBug == "" // a signature or a check has no consequences
	switch {
	case e.Rank != 0:
		return e.Rank
	case acceptsLosses, namesOneThing, e.Kinds != nil:
		return failure.Loss
	case e.Defect != nil:
		return e.Defect.Rank
	}
	ownRank := cmp.Or(x.OwnRank, x.Rank)
	if e.KnownBug != "" {
		return max(ownRank, kafkabugs.HarmOf(x.KnownBug))
	}
	return ownRank
}

// whyMoreHarm says that a finding does more harm than the entry accepts; "" if it does not.
func (e *Entry) whyMoreHarm(x *failure.Finding) string {
	worst := e.worstAccepted(x)
	if x.Rank <= worst {
		return ""
	}
	return fmt.Sprintf("its entry is for %s, and this is %s", worst.Words(), x.Rank.Words())
}

// whyOtherKinds names those of a finding's kinds of violation that the accepting entry was not
// written for; "" if there are none. Entries add up: the kinds of all entries for the same failure
// count, and so do those of any other entry whose limits the finding keeps.
func (f *File) whyOtherKinds(accepting *Entry, kinds []string, x *failure.Finding, scenario string, now time.Time) string {
	if accepting.Kinds == nil {
		kinds = accepting.unimpliedKinds(x)
	}
	listed := []string{checkers.HasKnownBug} // whoever accepts a bug's harm accepts that it is there
	for _, e := range f.unexpired(now, func(e *Entry) bool { return e.Scenario == "" || e.Scenario == scenario }) {
		if e.Name() == accepting.Name() || e.whyRefused(x, scenario) == "" {
			listed = append(listed, e.Kinds...)
		}
	}
	others := slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return slices.Contains(listed, kind) })
	if len(others) == 0 {
		return ""
	}
	return "its entry is not for " + strings.Join(others, ", ")
}

// unimpliedKinds lists the consequences of a finding that an entry without kinds does not accept.
// An entry with a rank has stated its bound.
func (e *Entry) unimpliedKinds(x *failure.Finding) []string {
	if e.Rank != 0 {
		return nil
	}
	return checkers.UnimpliedKinds(x)
}

// whyRefused says why the entry's scope or limits do not allow a finding; "" if they do.
func (e *Entry) whyRefused(x *failure.Finding, scenario string) string {
	return cmp.Or(e.whyOutOfScope(x, scenario), e.whyBeyondLimits(x))
}

// forSplitOff returns the entries that may accept a finding by the name of the failure that it has
// split off from.
func (f *File) forSplitOff(x *failure.Finding) *File {
	isUnfit := func(e Entry) bool { return !e.mayAcceptSplitOff(x) }
	return &File{Entries: slices.DeleteFunc(slices.Clone(f.All()), isUnfit)}
}

// mayAcceptSplitOff is strict, because the report has found x to be a failure of its own. The entry
// must name the kinds of violation, unless one hang may just have held up something else.
func (e *Entry) mayAcceptSplitOff(x *failure.Finding) bool {
	isSignature := e.Checker != ""
	switch {
	case e.Kinds != nil:
		isBesideLoss := x.Rank == failure.WrongData && e.Rank == failure.Loss
		return !isBesideLoss // the limits of a loss are far too wide for other harm to data
	case isSignature:
		return x.Rank < failure.WrongData
	}
	return x.Rank == failure.Hang && x.Broad.Rank == failure.Hang
}
