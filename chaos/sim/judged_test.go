package sim_test

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// judged runs a scenario and has every checker judge it.
func judged(t *testing.T, s *scenario.Scenario, seed uint64, planted ...bugs.Set) (*sim.Result, *checkers.Report, []history.Fault) {
	t.Helper()
	o := sim.Options{Scenario: s, Seed: seed, RunHash: seed}
	for _, set := range planted {
		o.Bugs = set
	}
	return judgedWith(t, o)
}

// judgedWith is judged with options of the simulator; Observe, if there is one, is shown what the checkers are.
func judgedWith(t *testing.T, o sim.Options) (*sim.Result, *checkers.Report, []history.Fault) {
	t.Helper()
	s, seed, also := o.Scenario, o.Seed, o.Observe
	run := &history.Run{
		Format: history.FormatVersion, Scenario: s.Name, Driver: "sim", Seed: seed, RunHash: seed, Nodes: s.Nodes,
		ElectionInterval: int64(s.ElectionInterval), SessionTimeout: int64(s.SessionTimeout), Minimums: s.Minimums, Payloads: s.Workloads.Payloads(),
		Contract: history.Contract{Acks: -1, MinISR: 2, Flush: cmp.Or(s.Flush, "sync")},
	}
	var nodes []int32
	for id := range int32(s.Nodes) {
		nodes = append(nodes, id+1)
	}
	run.Contract.ValueBytes, run.Contract.LossPPM = s.Workloads.Produce.ValueBytes, s.Sim.DropPPM
	if s.Sim.DropPPM > 0 {
		run.Noise = []string{"messages are lost"}
	}
	for _, topic := range s.Topics {
		run.RecordTopics = append(run.RecordTopics, topic.Info(nodes))
		run.Contract.MinISR = min(run.Contract.MinISR, int(topic.MinInsyncReplicas))
	}
	feed := checkers.NewFeeder(run)
	var faults []history.Fault
	o.Observe = func(record any) {
		if also != nil {
			also(record)
		}
		switch x := record.(type) {
		case *history.Event:
			c := *x
			feed.Event(&c)
		case *history.Operation:
			c := *x
			feed.Operation(&c)
		case *history.Fault:
			c := *x
			faults = append(faults, c)
			feed.Fault(&c)
		}
	}
	r, err := sim.Run(o)
	if err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
	run.Phases, run.Notes, run.Liveness, run.RecordTopics = r.Phases, r.Notes, r.Liveness, r.Topics
	return r, feed.Report(), faults
}

// clean reports everything that is wrong with a run, with how to see it again.
func clean(t *testing.T, s *scenario.Scenario, seed uint64, r *sim.Result, report *checkers.Report) {
	t.Helper()
	var wrong []string
	if r.Problem != "" {
		wrong = append(wrong, r.Problem)
	}
	if r.Unrecovered != "" {
		wrong = append(wrong, r.Unrecovered)
	}
	for _, v := range report.Verdicts {
		for i, x := range v.Violations {
			if i == 3 {
				wrong = append(wrong, fmt.Sprintf("%s: and %d more", v.Checker, len(v.Violations)-i))
				break
			}
			wrong = append(wrong, fmt.Sprintf("%s/%s: %s", v.Checker, x.Kind, x.Sentence))
		}
	}
	if len(wrong) > 0 {
		t.Errorf("seed %d (%d nodes, interval %s, session %s, %d faults):\n  %s", seed, s.Nodes, s.ElectionInterval, s.SessionTimeout, len(s.Faults), strings.Join(wrong, "\n  "))
	}
}

// TestLongSwarmSeedsAreClean: under randomly drawn faults the unmodified broker keeps all its
// guarantees. With -run Swarm, SOAK_SWARM_SEEDS=FROM-TO takes other seeds.
func TestLongSwarmSeedsAreClean(t *testing.T) {
	longtest.Mark(t)
	from, to := uint64(0), uint64(20)
	if text := os.Getenv("SOAK_SWARM_SEEDS"); text != "" {
		low, high, _ := strings.Cut(text, "-")
		var err1, err2 error
		from, err1 = strconv.ParseUint(low, 10, 64)
		to, err2 = strconv.ParseUint(high, 10, 64)
		if err1 != nil || err2 != nil {
			t.Fatalf("SOAK_SWARM_SEEDS=%q: want FROM-TO", text)
		}
	}
	asked, proven := map[string]int{}, map[string]int{}
	for seed := from; seed < to; seed++ {
		s := sim.Draw(seed, sim.SwarmOptions{})
		r, report, faults := judged(t, s, seed)
		clean(t, s, seed, r, report)
		for _, f := range faults {
			asked[f.Kind]++
			if f.Proven() {
				proven[f.Kind]++
			}
		}
	}
	t.Logf("asked %v\nproven %v", asked, proven)
}

// TestRetentionIsClean: if all topics have retention, records are deleted under randomly drawn
// faults, and none too early.
func TestRetentionIsClean(t *testing.T) {
	longtest.Medium(t)
	var moves, gone int64
	for seed := range uint64(8) {
		s := sim.Draw(seed, sim.SwarmOptions{Retain: true, Length: 30 * time.Second})
		r, report, _ := judged(t, s, seed)
		clean(t, s, seed, r, report)
		for _, v := range report.Verdicts {
			for _, m := range v.Measures {
				switch m.Name {
				case checkers.MeasureStartsMoved:
					moves += m.Seen
				case checkers.MeasureGone:
					gone += m.Seen
				}
			}
		}
	}
	if moves < 100 || gone < 1000 {
		t.Errorf("log starts moved %d times, and %d records went: too little to show anything", moves, gone)
	}
}

// Operations that are still under way when the run ends are recorded with an unknown outcome: a record of one that is in the logs is nobody's phantom.
func TestLongOperationsUnderWayAtTheEndAreRecorded(t *testing.T) {
	longtest.Mark(t)
	s, err := scenario.Load("quick")
	if err != nil {
		t.Fatal(err)
	}
	// With answers that come seconds late, some are awaited in vain, though not with every seed.
	var report *checkers.Report
	shown := false
	for seed := uint64(1); !shown; seed++ {
		if seed > 30 {
			t.Fatal("all operations ended with every seed, so that this shows nothing")
		}
		var r *sim.Result
		r, report, _ = judged(t, s, seed, bugs.Set{}.With(bugs.LostWakeup))
		shown = slices.ContainsFunc(r.Notes, func(n string) bool { return strings.Contains(n, "operations had not ended") })
	}
	for _, v := range report.Verdicts {
		if v.Checker == checkers.AckedRecords && v.Outcome != checkers.Holds || v.Checker == "latency-quiet" && v.Outcome != checkers.Violated {
			t.Errorf("%s: %s: %s", v.Checker, v.Outcome, v.Reason)
		}
	}
}

// Leaders refuse the epochs that consumers ask for on purpose, where the scenario wants that.
func TestLongOldEpochsAreRefused(t *testing.T) {
	longtest.Mark(t)
	s, err := scenario.Load("quick")
	if err != nil {
		t.Fatal(err)
	}
	for _, on := range []bool{true, false} {
		s.Workloads.Consume.StaleEpochs = on
		_, report, _ := judged(t, s, 5)
		for _, v := range report.Verdicts {
			for _, m := range v.Measures {
				if m.Name == "stale fetches refused" && (m.Seen >= 10) != on {
					t.Errorf("stale_epochs: %v: %d fetches were refused; %s: %s", on, m.Seen, v.Outcome, v.Reason)
				}
			}
			if v.Outcome == checkers.Violated {
				t.Errorf("stale_epochs: %v: %s: %s", on, v.Checker, v.Reason)
			}
		}
	}
}
