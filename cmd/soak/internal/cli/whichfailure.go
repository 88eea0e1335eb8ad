package cli

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"soak/checkers"
)

// chooseFailure resolves --failure: a position from 1 among the verdict's failures, or an identity.
// Without the flag it chooses the worst failure, which is nil if the run has none.
func chooseFailure(r *checkers.Report, which string) (*checkers.Failure, error) {
	all := r.Failures()
	if which == "" && len(all) == 0 {
		return nil, nil
	}
	var ids []string
	for _, f := range all {
		ids = append(ids, f.ID)
	}
	formerly := slices.IndexFunc(all, func(f checkers.Failure) bool {
		return f.Broad != nil && f.Broad.ID == which || slices.Contains(f.Aliases(), which)
	})
	if formerly >= 0 && !slices.Contains(ids, which) {
		return &all[formerly], nil
	}
	i, err := failureIndex("run", ids, cmp.Or(which, "1"))
	if err != nil {
		return nil, err
	}
	return &all[i], nil
}

// chooseRepeatable is chooseFailure for the commands that make further runs. It passes over unsafe
// settings, and refuses if there is nothing else.
func chooseRepeatable(r *checkers.Report, which string) (*checkers.Failure, error) {
	isAvoided := func(f checkers.Failure) bool { return f.Root.Checker == checkers.KnownBugs }
	if others := slices.DeleteFunc(r.WithoutSettings().Failures(), isAvoided); which == "" && len(others) > 0 {
		which = others[0].ID
	}
	f, err := chooseFailure(r, which)
	if f != nil && f.IsSetting() {
		return nil, usage(f.ID+" is in your files, so there is nothing to repeat", "soak inspect --config FILE shows it without a run")
	}
	if f != nil && isAvoided(*f) {
		return nil, usage("the run has avoided "+f.Root.Facts.KnownFlaw+", so there is nothing to repeat", "docs/kafka-bugs.md has the command that shows it")
	}
	return f, err
}

// failureIndex finds a position or an identity among the failures of a run or of a gate.
func failureIndex(owner string, ids []string, which string) (int, error) {
	if i := slices.Index(ids, which); i >= 0 {
		return i, nil
	}
	if n, err := strconv.Atoi(which); err == nil && n >= 1 && n <= len(ids) {
		return n - 1, nil
	}
	var numbered []string
	for i, id := range ids {
		numbered = append(numbered, strconv.Itoa(i+1)+" ("+id+")")
	}
	has := "it has " + cmp.Or(strings.Join(numbered, ", "), "none")
	return 0, usage("the "+owner+" has no failure "+quoted(which), didYouMean(which, ids, has))
}
