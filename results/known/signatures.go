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

// decideBySignatures looks for an entry for each signature (checker, kind and place) of a finding.
// It accepts the finding if some signatures are accepted, and whyUncovered objects to none of the
// rest.
func (f *File) decideBySignatures(x *failure.Finding, scenario string, now time.Time) Decision {
	var entryWords []string
	var accepted, rest []failure.Signature
	firstRefusal := ""
	for _, s := range x.Signatures {
		matching := f.unexpired(now, func(e *Entry) bool { return e.matches(s) })
		entry, why := firstAccepting(matching, x, scenario)
		if entry == nil {
			rest = append(rest, s)
			firstRefusal = cmp.Or(firstRefusal, why)
			continue
		}
		accepted = append(accepted, s)
		if !slices.Contains(entryWords, entry.Words()) {
			entryWords = append(entryWords, entry.Words())
		}
	}
	if accepted == nil {
		return Decision{Refused: firstRefusal}
	}
	if why := f.whyUncovered(accepted, rest); why != "" {
		return Decision{Refused: cmp.Or(firstRefusal, why)}
	}
	return Decision{By: entryWords[0], Entries: entryWords}
}

// whyUncovered says why the accepted signatures of a failure do not cover all of it; "" if they do.
// So that an upgrade of Soak does not break a file, they also cover a kind of violation from a
// later release, if it does no worse harm and the file does not name it.
func (f *File) whyUncovered(accepted, rest []failure.Signature) string {
	newestRelease, worstRank := 0, failure.Rank(0)
	for _, s := range accepted {
		if s.HasMore {
			return tooManyViolations
		}
		newestRelease = max(newestRelease, releaseOf(s))
		worstRank = max(worstRank, s.Rank)
	}
	for _, s := range rest {
		if s.Kind == "" { // it stands for violations that were not stored
			return tooManyViolations
		}
		isInFile := slices.ContainsFunc(f.All(), func(e Entry) bool { return e.hasKind(s) })
		authorCouldKnow := isInFile || releaseOf(s) <= newestRelease
		if authorCouldKnow || s.Rank > worstRank {
			return "no entry accepts " + signatureWords(s)
		}
	}
	return ""
}
