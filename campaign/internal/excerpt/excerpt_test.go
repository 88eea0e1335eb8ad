package excerpt

import (
	"slices"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/history"
)

func sourceOf(t *testing.T, name string, share float64) *Source {
	t.Helper()
	p, err := scenario.Load(name)
	if err != nil {
		t.Fatal(err)
	}
	p = p.Drawn(1)
	v := &checkers.Violation{Time: int64(share * float64(Length(p))), Evidence: []string{`{"id":"transactions.7","client":"txn-1"}`}}
	return Of(p, &history.Run{Server: &history.Server{}}, nil, []*checkers.Violation{v})
}

func TestEveryExcerptIsAScenario(t *testing.T) {
	for _, name := range scenario.All() {
		if p, err := scenario.Load(name); err == nil && p.OnlySearches() { // it has no load to cut
			continue
		}
		for _, share := range []float64{0.001, 0.6} {
			s := sourceOf(t, name, share)
			for _, p := range append(s.Guesses(), s.Before(3*time.Minute)) {
				if len(p.Faults) > 20 {
					continue // they differ only in number, and parse slowly
				}
				if _, err := scenario.Parse(name, p.YAML()); err != nil || len(p.Faults) == 0 {
					t.Fatalf("%v:\n%s", err, p.YAML())
				}
			}
		}
	}
}

func TestTheSeventhHourIsRepeatedInMinutes(t *testing.T) {
	if p := sourceOf(t, "nightly", 0.85).Before(3 * time.Minute); Length(p) > 6*time.Minute || Calm(p) {
		t.Errorf("%s:\n%s", Length(p), p.YAML())
	}
}

func TestAFaultDoesNotWaitForOneThatIsGone(t *testing.T) {
	s := sourceOf(t, "full", 0.65)
	both := s.Guesses()[0]
	if len(both.Faults) != 2 || !s.Names("transactions") || s.Names("groups") {
		t.Fatalf("%v:\n%s", s.named, both.YAML())
	}
	for i, until := range []history.Situation{history.LastReplica, ""} {
		p := both.WithFaults(slices.Clone(both.Faults[i : i+1]))
		if s.Fit(p, FrameOf(both), 1); p.Faults[0].Until != until || p.Faults[0].When != "" {
			t.Errorf("%+v", p.Faults[0])
		}
	}
}
