package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/chaos/scenario"
	"soak/internal/testkit/longtest"
	"soak/workloads/workload"
)

// TestDrawnScenariosAreScenarios: each drawn scenario is the same when it is written and read
// again. They differ in everything that a seed draws, and at least half of them are busy.
func TestDrawnScenariosAreScenarios(t *testing.T) {
	longtest.Medium(t)
	kinds, nodes, segments, intervals := map[string]int{}, map[int]int{}, map[int64]int{}, map[time.Duration]int{}
	busy, quiet, wire, cores, idempotent, lives, retain := 0, 0, 0, 0, 0, 0, 0
	const seeds = 300
	for seed := range uint64(seeds) {
		s := Draw(seed, SwarmOptions{})
		again, err := scenario.Parse("again.yaml", s.YAML())
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, s.YAML())
		}
		if diff := cmp.Diff(s, again); diff != "" {
			t.Fatalf("seed %d reads differently (-drawn +read):\n%s", seed, diff)
		}
		if diff := cmp.Diff(s, Draw(seed, SwarmOptions{})); diff != "" {
			t.Fatalf("seed %d drawn twice:\n%s", seed, diff)
		}
		for _, f := range s.Faults {
			kinds[f.Kind]++
		}
		if w := s.Workloads.Consume; w.Readers != s.Sim.Readers || w.StaleEpochs != (w.Readers > 0) {
			t.Errorf("seed %d: %d consumers, and the workload %+v", seed, s.Sim.Readers, w)
		}
		nodes[s.Nodes]++
		segments[s.Sim.SegmentBytes>>12]++
		intervals[s.ElectionInterval]++
		switch {
		case len(s.Faults) >= 20:
			busy++
		case len(s.Faults) == 0:
			quiet++
		}
		if s.Sim.Wire {
			wire++
		}
		if s.Liveness.On() {
			cores++
		}
		if slices.ContainsFunc(s.Topics, func(t scenario.Topic) bool { return t.Retention > 0 || t.RetentionBytes > 0 }) {
			retain++
		}
		if p := s.Workloads.Produce; p.Idempotent {
			idempotent++
			if p.Lifetime > 0 {
				lives++
			}
		}
	}
	drawn := Capabilities().Kinds()
	if len(kinds) != len(drawn) || len(nodes) != 2 || len(segments) < 4 || len(intervals) < 4 {
		t.Errorf("too little varies: kinds %v, nodes %v, segments %v, intervals %v", kinds, nodes, segments, intervals)
	}
	if idempotent < seeds/2 || idempotent > 3*seeds/4 || lives < idempotent/2 {
		t.Errorf("of %d seeds %d have idempotent producers, %d that come and go", seeds, idempotent, lives)
	}
	if retain < seeds/8 || retain > seeds/3 {
		t.Errorf("of %d seeds %d have topics with retention", seeds, retain)
	}
	if busy < seeds/2 || quiet < seeds/50 || wire < seeds/20 || cores < seeds/3 || cores > 2*seeds/3 {
		t.Errorf("of %d seeds %d are busy, %d quiet, %d with the real encoding, %d with a core", seeds, busy, quiet, wire, cores)
	}
}

func hasPipeline(c workload.Configured) bool {
	return c.Name == "transactions" && slices.Contains(c.Requires(), workload.Groups)
}

// Whether a seed has retention changes nothing else that it draws: stored seeds keep their meaning.
func TestRetentionLeavesTheRestOfASeedAlone(t *testing.T) {
	drawn, all := map[string]int{}, 0
	for seed := range uint64(200) {
		plain, with := Draw(seed, SwarmOptions{}), Draw(seed, SwarmOptions{Retain: true})
		if plain.RetentionCheck > 0 { // one that has it anyway
			if diff := cmp.Diff(plain, with); diff != "" {
				t.Fatalf("seed %d (-as it is +asked for):\n%s", seed, diff)
			}
			continue
		}
		retaining, inputRetains := 0, with.Topics[0].Retention > 0 || with.Topics[0].RetentionBytes > 0
		for i := range with.Topics {
			topic := &with.Topics[i]
			switch {
			case topic.Retention > 0 && topic.RetentionBytes > 0:
				drawn["both"]++
			case topic.Retention > 0:
				drawn["age"]++
			case topic.RetentionBytes > 0:
				drawn["size"]++
			default:
				continue
			}
			retaining++
			topic.Retention, topic.RetentionBytes, topic.SegmentBytes = 0, 0, 0
		}
		if retaining == 0 || with.RetentionCheck == 0 {
			t.Fatalf("seed %d has no retention:\n%s", seed, with.YAML())
		}
		if retaining == len(with.Topics) {
			all++
		}
		if inputRetains && slices.ContainsFunc(plain.Workloads.Active(), hasPipeline) {
			continue // retention takes its pipeline, and so the requests that faults can hit
		}
		with.RetentionCheck = 0
		with.Sim.SyncMax = plain.Sim.SyncMax // bounded: each segment takes its syncs
		if diff := cmp.Diff(plain, with); diff != "" {
			t.Fatalf("seed %d (-without +with):\n%s", seed, diff)
		}
	}
	if drawn["age"] < 20 || drawn["size"] < 20 || drawn["both"] < 20 || all < 50 {
		t.Errorf("too little varies: %v, %d seeds of which all topics have it", drawn, all)
	}
}

func TestOnlyTheKindsAskedFor(t *testing.T) {
	for seed := range uint64(50) {
		s := Draw(seed, SwarmOptions{Kinds: []string{"kill", "pause"}, Nodes: 4, Length: 20 * time.Second})
		for _, f := range s.Faults {
			if !slices.Contains([]string{"kill", "pause"}, f.Kind) {
				t.Errorf("seed %d has a %s", seed, f.Kind)
			}
			if f.At.Fixed >= 20*time.Second {
				t.Errorf("seed %d has a fault at %s", seed, f.At)
			}
		}
		if s.Nodes != 4 || time.Duration(s.Intervals)*s.ElectionInterval > 20*time.Second {
			t.Errorf("seed %d: %d nodes, %d intervals of %s", seed, s.Nodes, s.Intervals, s.ElectionInterval)
		}
	}
}

// Many partitions change nothing else that a seed draws, but which partition's leader a fault is aimed at.
func TestManyPartitionsOnlyAddATopic(t *testing.T) {
	anyway := 0
	for seed := range uint64(200) {
		plain, with := Draw(seed, SwarmOptions{Nodes: 3}), Draw(seed, SwarmOptions{Nodes: 3, Many: true})
		last := len(with.Topics) - 1
		if topic := with.Topics[last]; topic.Partitions != 240 || topic.Idle == 0 {
			t.Fatalf("seed %d: the last topic is %+v", seed, topic)
		}
		if plain.Partitions() >= 240 {
			anyway++
			continue
		}
		plain.Topics = append(slices.DeleteFunc(plain.Topics, func(t scenario.Topic) bool { return t.Idle > 0 }), with.Topics[last])
		for _, s := range []*scenario.Scenario{plain, with} {
			for i := range s.Faults {
				s.Faults[i].Target, _, _ = strings.Cut(s.Faults[i].Target, "(")
			}
		}
		if diff := cmp.Diff(plain, with); diff != "" {
			t.Fatalf("seed %d (-as it is +asked for):\n%s", seed, diff)
		}
	}
	if anyway < 5 || anyway > 25 {
		t.Errorf("%d of 200 seeds have many partitions anyway", anyway)
	}
}

// death tells the faults of Drawer.Death from those of Drawer.Transition.
func death(f scenario.Fault) bool {
	moments := []string{scenario.WhenCatchingUp, scenario.WhenISRShrunk, scenario.WhenTopicCreated, scenario.WhenTopicDeleted}
	return slices.Contains(moments, f.When) && f.After == (scenario.Delay{}) && !strings.HasPrefix(f.Target, "event-")
}

// Aimed faults come on top of what a seed draws. Some seeds have nothing else; others stay without any fault.
func TestSomeSeedsAim(t *testing.T) {
	among, alone, none := 0, 0, 0
	whens := map[string]int{}
	const seeds = 600
	for seed := range uint64(seeds) {
		aims, others := 0, 0
		for _, f := range Draw(seed, SwarmOptions{}).Faults {
			if f.AimedAt() != "" && !death(f) {
				continue
			}
			if f.When == "" {
				others++
				continue
			}
			aims++
			whens[f.When]++
		}
		switch {
		case aims+others == 0:
			none++
		case aims > 0 && others <= 2*aims:
			alone++
		case aims > 0:
			among++
		}
	}
	if among < seeds/6 || alone < seeds/40 || none < seeds/40 || len(whens) != 4 {
		t.Errorf("of %d seeds %d aim among other faults, %d do nothing else, %d have no fault; events %v", seeds, among, alone, none, whens)
	}
	for seed := range uint64(20) {
		if s := Draw(seed, SwarmOptions{Aimed: true}); s.Flush != scenario.FlushNone || len(s.Faults) == 0 {
			t.Errorf("seed %d, asked to aim at unsynced records:\n%s", seed, s.YAML())
		}
	}
}

func TestSomeSeedsHaveCoordinators(t *testing.T) {
	const seeds = 400
	have := map[string]int{}
	for seed := range uint64(seeds) {
		s := Draw(seed, SwarmOptions{})
		if s.MayTear() {
			t.Errorf("seed %d may tear transactions on a correct broker:\n%s", seed, s.YAML())
		}
		for _, role := range s.Workloads.Coordinators() {
			have[string(role)]++
		}
		if s.OlderTransactions() {
			have["older"]++
		}
		for _, f := range s.Faults {
			have["target "+f.Target]++
			have[string(f.Request)]++
		}
	}
	for what, least := range map[string]int{
		scenario.TargetGroupCoordinator: seeds / 5, scenario.TargetTransactionCoordinator: seeds / 6, "older": seeds / 40,
		"target " + scenario.TargetGroupCoordinator: seeds / 2, "target " + scenario.TargetTransactionCoordinator: seeds / 4,
		"EndTxn": 10, "OffsetCommit": 10, "Produce": 10, "JoinGroup": 5, "TxnOffsetCommit": 1,
	} {
		if have[what] < least {
			t.Errorf("%s: %d in %d seeds, want %d", what, have[what], seeds, least)
		}
	}
}
