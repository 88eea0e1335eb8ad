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

// releaseOf is higher for a kind that came later.
func releaseOf(s failure.Signature) int {
	if release, isListed := firstReleases()[s.Checker+"/"+s.Kind]; isListed {
		return release
	}
	return math.MaxInt
}

func (e *Entry) hasKind(s failure.Signature) bool { return e.Checker == s.Checker && e.Kind == s.Kind }

func (e *Entry) matches(s failure.Signature) bool {
	return e.hasKind(s) && (e.Place == "" || e.Place == s.Place)
}

// decideBySignatures accepts a finding if entries accept each of its signatures.
func (f *File) decideBySignatures(x *failure.Finding, scenario string, now time.Time) Decision {
	var entries []string
	var accepted, rest []failure.Signature
	refused := ""
	for _, s := range x.Signatures {
		entry, why := firstWithin(f.valid(now, func(e *Entry) bool { return e.matches(s) }), x, scenario)
		if entry == nil {
			rest = append(rest, s)
			refused = cmp.Or(refused, why)
			continue
		}
		accepted = append(accepted, s)
		if !slices.Contains(entries, entry.Words()) {
			entries = append(entries, entry.Words())
		}
	}
	if accepted == nil {
		return Decision{Refused: refused}
	}
	if why := f.uncovered(accepted, rest); why != "" {
		return Decision{Refused: cmp.Or(refused, why)}
	}
	return Decision{By: entries[0], Entries: entries}
}

// uncovered says why the accepted signatures of a failure do not stand for all of it; "" if they
// do. They also stand for kinds that their author could not know, if those do no worse harm.
func (f *File) uncovered(accepted, rest []failure.Signature) string {
	newest, worst := 0, failure.Rank(0)
	for _, s := range accepted {
		if s.HasMore {
			return tooManyViolations
		}
		newest, worst = max(newest, releaseOf(s)), max(worst, s.Rank)
	}
	for _, s := range rest {
		isNamed := slices.ContainsFunc(f.All(), func(e Entry) bool { return e.hasKind(s) })
		switch {
		case s.Kind == "":
			return tooManyViolations
		case isNamed, releaseOf(s) <= newest, s.Rank > worst:
			return "no entry accepts " + signatureWords(s)
		}
	}
	return ""
}
