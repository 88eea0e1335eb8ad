package campaign

import (
	"fmt"
	"slices"
	"testing"

	"soak/checkers"
)

func TestEachSeedIsCountedByItsOutcome(t *testing.T) {
	short := func(seed uint64) *Answer {
		return &Answer{Seed: seed, Outcome: "inconclusive", Observed: Observed{Gap: Gap{"coverage", fmt.Sprintf("intervals %d of 10", seed)}}}
	}
	o := Options{From: 1, Dir: t.TempDir()}
	m, err := Merge(o)
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range []*Answer{
		{Seed: 1, Outcome: "holds", Observed: Observed{Caveats: Caveats{LeftOut: true, Excused: []checkers.Excuse{"quota", "stall"}}}}, short(3), short(2), short(4), short(3),
		// As older journals have them.
		{Seed: 5, Outcome: "inconclusive"}, {Seed: 6, Outcome: "inconclusive", Inconclusive: []string{"recovery"}},
		// Another pod's run of a seed.
		{Seed: 4, Outcome: "violated", Failures: []Failure{{Class: Class{"acked-records", "lost"}}}},
	} {
		if _, err := m.Add(a); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	resumed, err := Merge(o)
	if err != nil {
		t.Fatal(err)
	}
	defer resumed.Close()
	want := []string{
		"{Holds:1 Violated:1 Inconclusive:4 Accepted:0 LeftOut:1 Excused:1 ByExcuse:map[quota:1 stall:1]}",
		"3, as 2: coverage: intervals 2 of 10", // these are runs, so the first of seed 4 counts
		"1, as 5: coverage: the journal does not say what is missing",
		"1, as 6: recovery: the journal does not say what is missing",
	}
	for _, tally := range []*Tally{m.Tally(), resumed.Tally()} {
		got := []string{fmt.Sprintf("%+v", tally.Outcomes())}
		for _, r := range tally.Reasons() {
			got = append(got, fmt.Sprintf("%d, as %d: %s: %s", r.Runs, r.Seed, r.Checker, r.What))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
