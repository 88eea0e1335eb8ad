package bugs

import (
	"fmt"
	"slices"
	"strings"
)

// Set is a set of bugs, with one bit for each. The zero value is the unmodified broker.
type Set [2]uint64

// Has reports whether b is switched on.
func (s Set) Has(b Bug) bool { return s[b/64]&(1<<(b%64)) != 0 }

// With returns s with b switched on.
func (s Set) With(b Bug) Set {
	s[b/64] |= 1 << (b % 64)
	return s
}

// Names of the bugs that are on, in catalogue order.
func (s Set) Names() []string {
	var out []string
	for _, e := range Catalogue {
		if s.Has(e.Bug) {
			out = append(out, e.Name)
		}
	}
	return out
}

// Parse turns names into a set. An unknown name is an error that tells the known ones.
func Parse(names []string) (s Set, err error) {
	for _, n := range names {
		i := slices.IndexFunc(Catalogue, func(e Entry) bool { return e.Name == n })
		if i < 0 {
			var known []string
			for _, e := range Catalogue {
				known = append(known, e.Name)
			}
			slices.Sort(known)
			return Set{}, fmt.Errorf("unknown bug %q (known: %s)", n, strings.Join(known, ", "))
		}
		s = s.With(Catalogue[i].Bug)
	}
	return s, nil
}
