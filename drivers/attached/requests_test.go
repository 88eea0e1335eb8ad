package attached

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/history"
)

func planOf(t *testing.T, more string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("s.yaml", []byte("election_interval: 1s\ntopics: [{name: orders, partitions: 3}]\nworkloads: {produce: {}, groups: {}}\n"+more))
	if err == nil {
		s, _, err = s.Attached(scenario.AttachedFlags{})
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// newTapped is a run without leave to break brokers. Nothing meets its faults of Fetch.
func newTapped(t *testing.T, d time.Duration, faults string) *run {
	r := newRun(t, d)
	r.l.c.Plan = planOf(t, "faults:\n"+faults)
	r.l.requests = requestFaults(r.l.c.Plan)
	r.inject = func(s chaos.Spec) {
		in := runloop.FaultInjected{ID: s.ID}
		if s.Request == history.RequestFetch {
			in.Err = errors.New("nothing met it")
		}
		r.l.Step(r.now, in)
	}
	r.heal = func(id int) { r.l.Step(r.now, runloop.FaultHealed{ID: id}) }
	return r
}

func (r *run) coordinates(broker int32) {
	r.l.Step(r.now, runloop.Acted{Op: &history.Operation{Node: broker, Invoke: r.now, Outcome: history.OK, Tagged: &history.Tagged{Payload: &history.OffsetCommitOp{}}}})
}

func TestFaultsOfRequestsFollowTheirSchedule(t *testing.T) {
	r := newTapped(t, 30*time.Second, `  - {kind: request-late, request: Produce, by: 1s, at: 2, for: 10s}
  - {kind: request-drop, request: OffsetCommit, target: group-coordinator, at: 3, for: 2s, overlap: true}
  - {kind: answer-drop, request: Fetch, at: 4}
  - {kind: answer-drop, request: Produce, at: 5, for: 1h}
  - {kind: request-drop, request: Produce, at: 6}
`)
	r.pass(8 * time.Second)
	if active := r.l.Status().Active; len(active) != 1 || !slices.Equal(active[0].Nodes, []int32{0, 5, 1001}) {
		t.Fatalf("before a coordinator is known: %+v", active)
	}
	r.coordinates(0)
	r.pass(time.Minute)
	if !r.done || len(r.faults) != 5 {
		t.Fatalf("ended %t with %+v", r.done, r.faults)
	}
	commits, late, unmet, long, unreached := r.faults[0], r.faults[1], r.faults[2], r.faults[3], r.faults[4]
	if !slices.Equal(commits.Nodes, []int32{0}) || !commits.Proven() || commits.Healed > late.HealAsked || late.Lasted() < 10*second {
		t.Errorf("%+v was to come during %+v", commits, late)
	}
	if unmet.Proven() || unmet.Asked < late.Healed || unmet.Healed == 0 || unmet.Error == "" {
		t.Errorf("the fault that nothing met: %+v", unmet)
	}
	if unreached.Asked != 0 || unreached.ID == 0 || !strings.Contains(unreached.Error, "the load was over") {
		t.Errorf("the fault that was never due: %+v", unreached)
	}
	if drain := r.l.Phases()[3]; !long.Proven() || long.Healed == 0 || drain.Start < long.Healed+loadAfter {
		t.Errorf("%+v was to end with the load, and before %+v", long, drain)
	}
}

func TestAFaultOfRequestsThatTheEndCutsToAMomentHasLapsed(t *testing.T) {
	for _, c := range []struct {
		window string
		load   time.Duration
		lapsed bool
	}{{"26s", 4 * time.Second, true}, {"26s", 20 * time.Second, false}, {"10s", 14 * time.Second, false}} {
		r := newTapped(t, c.load, "  - {kind: request-late, request: Produce, by: 1s, at: 2, for: "+c.window+"}\n")
		if r.pass(2 * time.Minute); len(r.faults) != 1 || !r.faults[0].Proven() || (r.faults[0].Lapsed != 0) != c.lapsed {
			t.Errorf("for %s, in a load of %s: %+v", c.window, c.load, r.faults)
		}
	}
}

func TestTheCoordinatorsBrokerIsBrokenFirst(t *testing.T) {
	can := map[int32][]string{0: {chaos.Kill}, 5: {chaos.Kill}, 1001: nil}
	for _, coordinator := range []int32{0, 5, 1001} {
		b := newBreaker(t, 3*time.Minute, can)
		b.l.breaking.aims = aimsOf(Config{Workloads: planOf(t, "").Workloads})
		b.see(&history.TopicsSeen{})
		b.pass(12 * time.Second)
		if len(b.injects) > 0 {
			t.Fatalf("broken before a coordinator could show itself: %+v", b.injects)
		}
		b.coordinates(coordinator)
		b.pass(4 * time.Minute)
		hit := map[int32]bool{}
		for _, f := range b.faults {
			hit[f.Nodes[0]] = true
		}
		if len(hit) != 2 || hit[1001] {
			t.Fatalf("brokers %v were broken, want the two that the guards allow", hit)
		}
		first, allowed := b.faults[0], can[coordinator] != nil
		if (first.Nodes[0] == coordinator) != allowed || (first.Target == scenario.TargetGroupCoordinator) != allowed {
			t.Errorf("broker %d coordinates, and the first fault is %s", coordinator, first.Plain())
		}
	}
}

func TestBrokersAreBrokenThoughNoCoordinatorShows(t *testing.T) {
	b := newBreaker(t, time.Minute, everything)
	b.l.breaking.aims = aimsOf(Config{Workloads: planOf(t, "").Workloads})
	b.see(&history.TopicsSeen{})
	if b.pass(time.Minute); len(b.injects) == 0 {
		t.Error("nothing was broken")
	}
}
