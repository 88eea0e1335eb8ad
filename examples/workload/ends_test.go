package ends_test

import (
	"slices"
	"testing"
	"time"

	"example.org/ends"

	"soak/chaos"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/soaktest"
)

func TestMain(m *testing.M) {
	ends.Register()
	soaktest.Main(m)
}

// failover cuts a partition's leader off from its peers, so that another node takes over.
const failover = `
name: failover
election_interval: 500ms
session_timeout: 2s
intervals: 14
steady: 3
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100}
  ends: {every: 100ms}
faults: [{kind: partition, target: leader(orders-0), at: 3, for: 4s}]
`

func TestItHoldsInTheSimulator(t *testing.T) {
	for seed := range uint64(3) {
		soaktest.Run(t, failover, soaktest.Options{Driver: "sim", Seed: seed + 1}).Check("end-offsets")
	}
}

func TestItHoldsInDrawnScenarios(t *testing.T) {
	o := sim.SwarmOptions{
		Length: 10 * time.Second, Nodes: 3, Workloads: []string{"ends"},
		Kinds: []string{chaos.Kill, chaos.Pause, chaos.Partition}, // none destroys data
	}
	for seed := uint64(1); seed <= 10; seed++ {
		drawn := sim.Draw(seed, o)
		soaktest.Run(t, string(drawn.YAML()), soaktest.Options{Driver: "sim", Seed: seed}).Check("end-offsets")
	}
}

func TestItHoldsOnProcesses(t *testing.T) {
	t.Parallel()
	soaktest.Run(t, failover, soaktest.Options{}).Check("end-offsets")
}

// With this bug, a leader reports records that no follower has. Its successor then ends earlier.
func TestItFindsAHighWatermarkThatIsTooHigh(t *testing.T) {
	for seed := range uint64(3) {
		r := soaktest.Run(t, failover, soaktest.Options{Driver: "sim", Seed: seed + 1, Bugs: []string{"hw-is-leader-leo"}})
		i := slices.IndexFunc(r.Report.Verdicts, func(v checkers.Verdict) bool { return v.Checker == "end-offsets" })
		v := r.Report.Verdicts[i]
		wentBack := slices.ContainsFunc(v.Violations, func(v checkers.Violation) bool { return v.Kind == "end-went-back" })
		if v.Outcome != checkers.Violated || !wentBack {
			t.Errorf("seed %d: it is %s, and found %+v", seed+1, v.Outcome, v.Violations)
		}
	}
}
