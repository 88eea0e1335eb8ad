package known

import (
	"cmp"
	_ "embed"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"soak/history/failure"
)

//go:embed kinds.txt
var releasedKinds string

// firstReleases has, for each "checker/kind", the position of its paragraph in kinds.txt.
var firstReleases = sync.OnceValue(func() map[string]int {
	first := map[string]int{}
	for release, paragraph := range strings.Split(releasedKinds, "\n\n") {
		for line := range strings.Lines(paragraph) {
			checker, kinds, _ := strings.Cut(line, ":")
			for kind := range strings.FieldsSeq(kinds) {
				first[checker+"/"+kind] = release
			}
		}
	}
	return first
})

// releaseOf numbers the release of Soak that introduced a signature's kind of violation. A later
// release has a higher number, and a kind that is not released yet has the highest.
func releaseOf(s failure.Signature) int {
	if release, isListed := firstReleases()[s.Checker+"/"+s.Kind]; isListed {
		return release
	}
	return math.MaxInt
}

func (e *Entry) hasKind(s failure.Signature) bool { return e.Checker == s.Checker && e.Kind == s.Kind }

// matches reports whether the entry names a signature. An entry without a place matches any place.
func (e *Entry) matches(s failure.Signature) bool {
	return e.hasKind(s) && (e.Place == "" || e.Place == s.Place)
}

// decideBySignatures decides on a finding by the entries for its signatures (checker, kind and
// place). At least one signature needs an entry. whyUncovered decides whether the rest may go
// without.
func (f *File) decideBySignatures(x *failure.Finding, scenario string, now time.Time) Decision {
	var accepted, unaccepted []failure.Signature
	var usedEntries []string
	firstRefusal := ""
	for _, s := range x.Signatures {
		matching := f.unexpired(now, func(e *Entry) bool { return e.matches(s) })
		entry, refusal := firstAccepting(matching, x, scenario)
		if entry == nil {
			unaccepted = append(unaccepted, s)
			firstRefusal = cmp.Or(firstRefusal, refusal)
			continue
		}
		accepted = append(accepted, s)
		if !slices.Contains(usedEntries, entry.Words()) {
			usedEntries = append(usedEntries, entry.Words())
		}
	}
	if accepted == nil {
		return Decision{Refused: firstRefusal}
	}
	if why := f.whyUncovered(accepted, unaccepted); why != "" {
		return Decision{Refused: cmp.Or(firstRefusal, why)}
	}
	return Decision{By: usedEntries[0], Entries: usedEntries}
}

// whyUncovered says why a failure is refused although some of its signatures are accepted; "" if it
// is not. An upgrade of Soak must not break a file. So an unaccepted signature is tolerated if its
// kind is too new for the file's author to have known it, and it does no worse harm than the
// accepted ones. Violations that were not stored are never tolerated.
func (f *File) whyUncovered(accepted, unaccepted []failure.Signature) string {
	newestAcceptedRelease, worstAcceptedRank := 0, failure.Rank(0)
	for _, s := range accepted {
		if s.HasMore { // more violations of this kind were counted than stored
			return tooManyViolations
		}
		newestAcceptedRelease = max(newestAcceptedRelease, releaseOf(s))
		worstAcceptedRank = max(worstAcceptedRank, s.Rank)
	}
	for _, s := range unaccepted {
		if s.Kind == "" { // it stands for violations that were not stored
			return tooManyViolations
		}
		isKindInFile := slices.ContainsFunc(f.All(), func(e Entry) bool { return e.hasKind(s) })
		authorCouldKnow := isKindInFile || releaseOf(s) <= newestAcceptedRelease
		if authorCouldKnow || s.Rank > worstAcceptedRank {
			return "no entry accepts " + signatureWords(s)
		}
	}
	return ""
}
