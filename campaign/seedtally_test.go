package campaign

import (
	"fmt"
	"slices"
	"testing"

	"soak/checkers"
	"soak/history/failure"
)

func TestRunsAreGroupedByTheirFailures(t *testing.T) {
	f := func(checker, kind string, at int64) Failure { return Failure{Class: Class{checker, kind}, At: at} }
	const order, acked = "record-order", "acked-records"
	tally := NewTally(nil)
	for _, a := range []*Answer{
		{Seed: 1, Faults: 5, Failures: []Failure{f(order, "real-time-order", 9), f(order, "nonmonotonic-send", 8), f(acked, "lost-tail", 7)}},
		{Seed: 2, Faults: 4, Failures: []Failure{f(order, "real-time-order", 0), f(acked, "lost-middle", 20), f("balance", "placement", 30)}},
		{Seed: 3, Faults: 9, Failures: []Failure{f(acked, "lost-tail", 2), f(order, "real-time-order", 1), f(Determinism, "a", 0)}},
		{Seed: 4},
	} {
		tally.Add(a)
	}
	var got []string
	for _, b := range tally.Rows() {
		got = append(got, fmt.Sprintf("%s: %d, seed %d, %v", b.ID, len(b.Seeds), b.Seed, b.Also))
	}
	want := []string{"records-lost: 3, seed 2, map[record-order:3]", Determinism + "/a: 1, seed 3, map[]", "placement: 1, seed 2, map[]"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestARareLossStandsBeforeAFrequentError(t *testing.T) {
	tally := NewTally(nil)
	refusal := Failure{Class: Class{checkers.Responses, "fatal-error"}, Rank: failure.FailingRequest}
	loss := Failure{Class: Class{checkers.AckedRecords, "lost-tail"}, Rank: failure.Loss}
	for seed, f := range []Failure{refusal, refusal, loss} {
		tally.Add(&Answer{Seed: uint64(seed), Failures: []Failure{f}})
	}
	if first := tally.Rows()[0].ID; first != "records-lost" {
		t.Errorf("%s is first", first)
	}
}

func TestPossibleHarmKeepsACampaignFromHoldingUntilItsSeedIsJudged(t *testing.T) {
	tally := NewSeedTally(Known{})
	for seed := range uint64(9) {
		tally.AddRun(Example{Seed: seed}, &Observed{})
	}
	tally.AddRun(Example{Seed: 9}, &Observed{Gap: Gap{checkers.Coverage, "intervals 7 of 10"}})
	if got := tally.Decide(nil).ExitCode(); got != 0 {
		t.Errorf("a missed minimum gives the exit code %d", got)
	}
	stuck := []failure.Finding{{Name: failure.Name{ID: "group-stuck"}, Sentence: "a group stalled"}}
	tally.AddRun(Example{Seed: 10}, &Observed{Gap: Gap{"group-progress", "a group stalled"}, Stalls: stuck})
	if got := tally.Decide(nil).ExitCode(); got != 3 || !slices.Equal(tally.UndecidedSeeds(), []uint64{10}) {
		t.Errorf("a stuck group gives the exit code %d, and the seeds %v to repeat", got, tally.UndecidedSeeds())
	}
	tally.AddRun(Example{Seed: 10}, &Observed{})
	if got := tally.Decide(nil).ExitCode(); got != 0 {
		t.Errorf("after a clean repeat, the exit code is %d", got)
	}
}
