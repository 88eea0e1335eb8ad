package bugs

import (
	"slices"
	"testing"
)

func TestNoBugIsSilentlyOff(t *testing.T) {
	var all []string
	for i, e := range Catalogue {
		all = append(all, e.Name)
		if s, err := Parse([]string{e.Name}); err != nil || e.Bug != Bug(i) || !slices.Equal(s.Names(), []string{e.Name}) {
			t.Errorf("%s, number %d at %d, gives %v, %v", e.Name, e.Bug, i, s.Names(), err)
		}
	}
	if s, err := Parse(all); err != nil || !slices.Equal(s.Names(), all) {
		t.Errorf("all bugs together give %v, %v", s.Names(), err)
	}
}
