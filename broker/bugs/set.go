package bugs

import (
	"fmt"
	"slices"
	"strings"
)

// Set is a set of bugs. The zero value is the unmodified broker. Equal sets have equal values.
//
// The first 62 bugs have one bit each. A set with a later bug is a list instead: its two highest
// bits are 10, and its seven low bytes hold each bug's number plus one, in descending order from
// the lowest byte.
type Set uint64

const (
	bitBugs    = 62
	listTag    = 0b10
	mostListed = 7
)

// Has reports whether b is switched on.
func (s Set) Has(b Bug) bool {
	if s>>bitBugs != listTag {
		return s&(1<<min(b, bitBugs)) != 0 // so all bits still mean all bugs
	}
	for i := range mostListed {
		if uint(s>>(8*i)&0xff) == uint(b)+1 {
			return true
		}
	}
	return false
}

// With returns s with b switched on. It panics if the list is full; Parse returns an error instead.
func (s Set) With(b Bug) Set {
	with, err := s.with(b)
	if err != nil {
		panic("bugs: " + err.Error())
	}
	return with
}

func (s Set) with(b Bug) (Set, error) {
	switch {
	case s.Has(b):
		return s, nil
	case s>>bitBugs != listTag && b < bitBugs:
		return s | 1<<b, nil
	case b == 0xff:
		return 0, fmt.Errorf("no bug can have the number %d", b)
	}
	list, count := Set(0), 0
	for each := range Bug(0xff) {
		if each == b || s.Has(each) {
			list, count = list<<8|Set(each+1), count+1
		}
	}
	if count > mostListed {
		return 0, fmt.Errorf("at most %d bugs can be on together with %s or a later one of the catalogue", mostListed, Bug(bitBugs).Name())
	}
	return listTag<<bitBugs | list, nil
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
			known := (^Set(0)).Names()
			slices.Sort(known)
			return 0, fmt.Errorf("unknown bug %q (known: %s)", n, strings.Join(known, ", "))
		}
		if s, err = s.with(Catalogue[i].Bug); err != nil {
			return 0, err
		}
	}
	return s, nil
}
