package suite

import (
	"testing"

	"soak/campaign/internal/series"
	"soak/history/failure"
	"soak/protocol/search"
	"soak/results/scoreboard"
)

// scheduleAgainst has all built-in tests. The baseline passes each, but for the given tries.
func scheduleAgainst(ofBaseline ...failure.Try) *runSchedule {
	g := &gateRun{
		Options: Options{Build: &Build{}, Base: &Build{}},
		board:   &scoreboard.Board{Baseline: "the base", CanTryBase: true},
		tests:   map[string]*Test{}, byName: map[string]*scoreboard.Test{},
	}
	g.Say = func(string, ...any) {}
	for _, t := range BuiltIn() {
		g.addTest(&t)
		g.byName[t.Name].Base = []failure.Try{{Test: t.Name, Outcome: failure.Passes}}
	}
	for _, try := range ofBaseline {
		g.byName[try.Test].Base = []failure.Try{try}
	}
	return &runSchedule{gate: g, underWay: map[*Test]bool{}}
}

func countAlone(batches []batch) (count int) {
	for _, b := range batches {
		if b.needsMachineAlone() {
			count++
		}
	}
	return count
}

func TestOnlyLargeWavesHaveTheMachineAlone(t *testing.T) {
	if alone := countAlone(scheduleAgainst().due()); alone != 2 {
		t.Errorf("%d runs have the machine alone, want the plain sequences and those that kill all nodes", alone)
	}
	stopped := failure.Try{Test: search.SideBySide}
	stopped.Add(failure.Symptom{Finding: failure.Finding{Name: failure.Name{ID: "stopped-serving:cluster:stopped"}, Rank: failure.Stop}})
	if alone := countAlone(scheduleAgainst(stopped).due()); alone != 0 {
		t.Errorf("%d runs have the machine alone, although their sequences play in turn", alone)
	}
}

func TestEachTestBeginsOnceAndARepeatComesFirst(t *testing.T) {
	s := scheduleAgainst()
	probe, _, _ := s.Next()
	failed := failure.Try{Test: probe.tests[0].Name}
	failed.Add(failure.Symptom{Finding: failure.Finding{Rank: failure.Hang}, Place: "Fetch"})
	tries := []failure.Try{failed}
	for _, test := range probe.tests[1:] {
		tries = append(tries, failure.Try{Test: test.Name, Outcome: failure.Passes})
	}
	if err := s.Record(probe, timedTries{tries: tries}, series.Crowd{}); err != nil {
		t.Fatal(err)
	}
	if repeat, _, _ := s.Next(); repeat.phase != repeating || repeat.name() != failed.Test {
		t.Errorf("after a difference come %s of %s", repeat.phase, repeat.name())
	}
	begun := map[*Test]bool{}
	for next, isDue, _ := s.Next(); isDue; next, isDue, _ = s.Next() {
		for _, test := range next.tests {
			if begun[test] {
				t.Fatalf("%s begins twice", test.Name)
			}
			begun[test] = true
		}
	}
	if len(begun) == 0 {
		t.Error("no other test begins beside the repeat")
	}
}
