package sim_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/workloads/gen"
)

func aimedScenario(t *testing.T, duration, faults string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("aimed.yaml", []byte(`
election_interval: 1s
steady: 0
duration: `+duration+`
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 30, batch: 1}}
faults: [`+faults+`]`))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func byID(faults []history.Fault) []history.Fault {
	return slices.SortedFunc(slices.Values(faults), func(a, b history.Fault) int { return a.ID - b.ID })
}

func coverageOf(r *checkers.Report) checkers.Verdict {
	return r.Verdicts[slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checkers.Coverage })]
}

const inTransit = `
  {kind: kill, target: n2, at: 2s, for: 300ms, brief: true},
  {kind: kill, target: event-node, at: 2s, when: starting, after: 1ms..20ms, for: 300ms, brief: true, overlap: true},
  {kind: stop, target: n3, at: 6s, for: 3s, brief: true},
  {kind: power-loss, target: event-node, at: 6s, when: shutting_down, for: 300ms, brief: true, overlap: true}`

func TestFaultsStrikeNodesThatStartOrShutDown(t *testing.T) {
	s := aimedScenario(t, "12s", inTransit)
	var starts []int64 // of n2
	r, report, faults := judgedWith(t, sim.Options{Scenario: s, Seed: 1, RunHash: 1, Observe: func(record any) {
		if e, is := record.(*history.Event); is && e.Node == 2 && e.Body.Kind() == "started" {
			starts = append(starts, e.Time)
		}
	}})
	clean(t, s, 1, r, report)
	faults = byID(faults)
	for _, f := range faults {
		if !f.Proven() || f.Error != "" || f.Healed == 0 {
			t.Fatalf("%+v", f)
		}
	}
	second, stop, loss := faults[1], faults[2], faults[3]
	if len(starts) != 2 || starts[1] < second.HealAsked {
		t.Errorf("n2 started at %v, although it was killed at %d while it was starting", starts, second.Asked)
	}
	if drawn := r.Executed.Faults[1].After; drawn.Low != drawn.High || time.Duration(second.Asked-second.After.Time) != drawn.Low {
		t.Errorf("the executed schedule has the delay %s of %+v", drawn, second)
	}
	if !slices.Equal(loss.Nodes, stop.Nodes) || loss.Asked >= stop.Effective || stop.Healed > loss.HealAsked {
		t.Errorf("the loss of power did not take over from the stop:\n%+v\n%+v", stop, loss)
	}
	if said := strings.Join(coverageOf(report).Situations, "; "); !strings.Contains(said, "shutting_down, starting") {
		t.Errorf("coverage says %q", said)
	}
}

func TestAnExecutedScheduleStrikesTheSameMoments(t *testing.T) {
	first, _, want := judged(t, aimedScenario(t, "12s", inTransit), 1)
	executed, err := scenario.Parse("executed.yaml", first.Executed.YAML())
	if err != nil {
		t.Fatal(err)
	}
	for _, exact := range []bool{true, false} {
		_, _, got := judgedWith(t, sim.Options{Scenario: executed, Seed: 1, RunHash: 1, Exact: exact})
		for i, f := range byID(got) {
			if w := byID(want)[i]; f.Asked != w.Asked || !slices.Equal(f.Nodes, w.Nodes) || f.AimWords() != w.AimWords() {
				t.Errorf("exact: %t:\n%+v %s, was\n%+v %s", exact, f, f.AimWords(), w, w.AimWords())
			}
		}
		if len(got) != len(want) {
			t.Errorf("exact: %t: %d faults of %d", exact, len(got), len(want))
		}
	}
}

func TestATransitionThatDoesNotCome(t *testing.T) {
	const waits = `{kind: kill, target: event-node, at: 1s, when: truncating, overlap: true`
	r, report, faults := judged(t, aimedScenario(t, "14s", waits+`, optional: true}, {kind: pause, target: n1, at: 2s, for: 100ms, brief: true}`), 1)
	if v := coverageOf(report); len(faults) != 1 || v.Outcome != checkers.Holds || len(v.Situations) > 0 {
		t.Errorf("an optional fault: %+v, coverage %+v", faults, v)
	}
	if notes := strings.Join(r.Notes, "\n"); !strings.Contains(notes, "left out: truncating") || r.Executed.Faults[0].At.Fixed != 2*time.Second {
		t.Errorf("notes %q, executed %+v", notes, r.Executed.Faults)
	}
	_, report, _ = judged(t, aimedScenario(t, "14s", waits+"}"), 1)
	if v := coverageOf(report); v.Outcome != checkers.Inconclusive {
		t.Errorf("a fault that is not optional: coverage %+v", v)
	}
}

// Each drawn group must provoke its transition, or a campaign would spend its time on set-ups.
func TestDrawnGroupsMeetTheirTransitions(t *testing.T) {
	longtest.Medium(t)
	base, err := scenario.Parse("groups.yaml", []byte(`
election_interval: 1s
steady: 0
duration: 1m
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 30, batch: 1}, metadata: {rate: 10}, groups: {flavours: [eager], topics: 1, members: 2}}
sim: {snapshot_entries: 10}
thresholds: {trailing_entries: 1}`))
	if err != nil {
		t.Fatal(err)
	}
	kinds := []string{chaos.Kill, chaos.Stop, chaos.PowerLoss, chaos.Pause, chaos.Partition, chaos.Delay}
	for _, name := range []history.Transition{
		history.NodeStarting, history.NodeRegistered, history.NodeStarted, history.CatchingUp, history.ISRJoined, history.Truncating,
		history.BecameLeader, history.RaftLeaderChanged, history.CoordinatorLoading, history.LeaderReturned, history.TakingSnapshot,
		history.InstallingSnapshot, history.CreatingReplicas, history.DeletingReplicas, history.ShuttingDown,
	} {
		met := false
		for seed := uint64(0); seed < 4 && !met; seed++ {
			s := base.WithFaults(nil)
			p := s.NewDrawer(gen.NewRand(seed), scenario.Policy{Kinds: kinds, Only: []history.Transition{name}, Simulated: true})
			s.Duration, s.Intervals = p.Lay(3*time.Second, p.Transition())+2*time.Second, 0
			if name == history.CreatingReplicas || name == history.DeletingReplicas {
				s.Sim.SnapshotEntries = 0 // or the backlog would come as a snapshot
			}
			r, report, got := judged(t, s, seed)
			clean(t, s, seed, r, report)
			met = slices.ContainsFunc(got, func(f history.Fault) bool { return slices.Contains(f.Struck(), name) })
		}
		if !met {
			t.Errorf("no group has met %s", name)
		}
	}
}
