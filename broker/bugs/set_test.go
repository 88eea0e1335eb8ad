package bugs

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestASetHoldsExactlyItsBugsInAnyOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for range 500 {
		chosen := random.Perm(bitBugs + random.IntN(0xff-bitBugs))[:random.IntN(mostListed+1)]
		var forwards, backwards Set
		for i, b := range chosen {
			forwards, backwards = forwards.With(Bug(b)), backwards.With(Bug(chosen[len(chosen)-1-i]))
		}
		if forwards != backwards {
			t.Fatalf("%v gives %#x, and reversed %#x", chosen, forwards, backwards)
		}
		for b := range 256 {
			if got := forwards.Has(Bug(b)); got != slices.Contains(chosen, b) {
				t.Fatalf("%v: Has(%d) = %v", chosen, b, got)
			}
		}
	}
}

func TestReleasedValuesKeepTheirMeaning(t *testing.T) {
	all := (^Set(0)).Names()
	if len(all) != len(Catalogue) {
		t.Fatalf("all bits name %d of %d bugs", len(all), len(Catalogue))
	}
	if s, err := Parse(all[:bitBugs]); err != nil || s != 1<<bitBugs-1 {
		t.Errorf("the first %d bugs: %#x, %v", bitBugs, s, err)
	}
}

func TestNoBugIsSilentlyOff(t *testing.T) {
	for i, e := range Catalogue {
		if s, err := Parse([]string{e.Name}); err != nil || e.Bug != Bug(i) || !slices.Equal(s.Names(), []string{e.Name}) {
			t.Errorf("%s, number %d at %d, gives %v, %v", e.Name, e.Bug, i, s.Names(), err)
		}
	}
	if _, err := Parse((^Set(0)).Names()); err == nil || !strings.Contains(err.Error(), "at most 7") {
		t.Errorf("more bugs than fit: %v", err)
	}
}
