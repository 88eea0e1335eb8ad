package gate

import (
	"cmp"
	_ "embed"
	"math"
	"slices"
	"strings"
	"sync"

	"soak/checkers"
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

// claim is a violation, with the entry that accepts it.
type claim struct {
	checkers.Sighting
	by    string // as Known.Words; "": none
	newer bool   // the entry is for an older kind
}

// release is higher for a kind that came later.
func (c claim) release() int {
	if release, listed := firstReleases()[c.Checker+"/"+c.Kind]; listed {
		return release
	}
	return math.MaxInt
}

// acceptNewer lets the signatures that accept a part of a failure accept the rest, if that is of
// kinds which their author could not know, and does no worse harm. Otherwise it returns the
// signature that is missing.
func (p *Plan) acceptNewer(claims []claim) (missing string) {
	entry, release, harm := "", 0, checkers.Harm(0)
	for _, c := range claims {
		if c.by != "" {
			entry, release, harm = cmp.Or(entry, c.by), max(release, c.release()), max(harm, c.Harm())
		}
	}
	if entry == "" {
		return ""
	}
	for _, c := range claims {
		named := slices.ContainsFunc(p.Known, func(k Known) bool { return k.Checker == c.Checker && k.Kind == c.Kind })
		if c.by == "" && (named || c.release() <= release || c.Harm() > harm) {
			return c.Signature().String()
		}
	}
	for i := range claims {
		if c := &claims[i]; c.by == "" {
			c.by, c.newer = entry, true
		}
	}
	return ""
}

// hidesMore reports whether a verdict has dropped violations that no signature may accept. Those of
// a newer kind are accepted in any place.
func hidesMore(v *checkers.Verdict, claims []claim) bool {
	unkept := v.Unkept()
	for kind, total := range v.Totals.Kinds {
		kept := int64(0)
		for _, c := range claims {
			if c.newer && c.Checker == v.Checker && c.Kind == kind {
				kept++
			}
		}
		if kept > 0 {
			unkept -= total - kept
		}
	}
	return unkept > 0
}
