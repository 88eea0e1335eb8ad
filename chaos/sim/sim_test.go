package sim

import (
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/testkit/longtest"
)

func quick(t *testing.T) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Load("quick")
	if err != nil {
		t.Fatal(err)
	}
	s, err = s.Resolve(scenario.Flags{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestLongQuickRuns(t *testing.T) {
	longtest.Mark(t)
	start := time.Now()
	faults := 0
	r, err := Run(Options{Scenario: quick(t), Seed: 1, RunHash: 1, Observe: func(rec any) {
		if f, ok := rec.(*history.Fault); ok {
			faults++
			t.Logf("fault %d %s %v effective %v error %q", f.ID, f.Kind, f.Nodes, f.Effective-Epoch, f.Error)
		}
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%v in %v\n%+v\nproblem %q notes %v", r.Virtual, time.Since(start), r.Status, r.Problem, r.Notes)
	for _, p := range r.Phases {
		t.Logf("%s %v-%v", p.Name, time.Duration(p.Start-Epoch), time.Duration(p.End-Epoch))
	}
	again, err := Run(Options{Scenario: quick(t), Seed: 1, RunHash: 1})
	if err != nil {
		t.Fatal(err)
	}
	if again.Hash != r.Hash {
		t.Fatal("the same seed gave two different runs")
	}
}

// Live checkers keep them.
func TestEventsStayAsTheyWereShown(t *testing.T) {
	var kept []*history.Event
	var shown []history.Event
	_, err := Run(Options{Scenario: load(20, 2*time.Second, time.Second), Seed: 1, Observe: func(record any) {
		if e, is := record.(*history.Event); is {
			kept, shown = append(kept, e), append(shown, *e)
		}
	}})
	if err != nil || len(kept) == 0 {
		t.Fatalf("%d events, error %v", len(kept), err)
	}
	for i, e := range kept {
		if *e != shown[i] {
			t.Fatalf("event %d was %+v, and is %+v", i, shown[i], *e)
		}
	}
}
