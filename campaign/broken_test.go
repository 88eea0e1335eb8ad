package campaign

import (
	"fmt"
	"slices"
	"testing"
)

func TestRunsAreGroupedByTheFirstGuaranteeBroken(t *testing.T) {
	f := func(checker, kind string, at int64) Failure { return Failure{Class: Class{checker, kind}, At: at} }
	tally := NewTally(nil)
	for _, a := range []*Answer{
		{Seed: 1, Faults: 5, Failures: []Failure{f("order", "a", 9), f("order", "b", 8), f("acked", "a", 7)}},
		{Seed: 2, Faults: 4, Failures: []Failure{f("order", "a", 0), f("acked", "b", 20), f("acked", "c", 30)}},
		{Seed: 3, Faults: 1, Failures: []Failure{f("acked", "a", 2), f("order", "a", 1), f(Determinism, "a", 0)}},
		{Seed: 4},
	} {
		tally.Add(a)
	}
	var got []string
	for _, b := range tally.Broken() {
		got = append(got, fmt.Sprintf("%s: %d, seed %d, %v", b.Class, b.Count, b.Seed, b.Also))
	}
	want := []string{"acked/b: 2, seed 2, map[order:2]", Determinism + "/a: 1, seed 3, map[]", "order/a: 1, seed 3, map[acked:1]"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
