package sim_test

import (
	"math"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// TestRepeatsAreCountedAndTheVerdictIsTheSame: with a controller that elects a dead leader without end, nodes report a small part of it, and the checkers
// find in that what they find in all of it.
func TestRepeatsAreCountedAndTheVerdictIsTheSame(t *testing.T) {
	longtest.Medium(t)
	s, err := scenario.Parse("flood.yaml", []byte(`
nodes: 3
election_interval: 1s
duration: 12s
steady: 1
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 40, batch: 2}, metadata: {rate: 4}}
faults:
  - {kind: kill, target: n1, at: 3s, for: 6s}
`))
	if err != nil {
		t.Fatal(err)
	}
	set, err := bugs.Parse([]string{"elect-isr0-blind"})
	if err != nil {
		t.Fatal(err)
	}
	judge := func(reported uint64) (verdicts []string, events int, most uint64) {
		_, report, _ := judgedWith(t, sim.Options{Scenario: s, Seed: 4, RunHash: 4, Bugs: set, Repeats: reported, Observe: func(record any) {
			if e, ok := record.(*history.Event); ok {
				events++
				if a, ok := e.Body.(*history.Apply); ok {
					most = max(most, a.Repeats)
				}
			}
		}})
		for _, v := range report.Verdicts {
			verdicts = append(verdicts, v.Checker+": "+v.Outcome.String())
		}
		for _, f := range report.Findings() {
			verdicts = append(verdicts, f.Signature.String()+": "+f.Sentence)
		}
		return verdicts, events, most
	}
	all, flood, none := judge(math.MaxUint64)
	counted, events, most := judge(0)
	if d := cmp.Diff(all, counted); d != "" {
		t.Errorf("the verdict with all repeats (-), and with most of them counted (+):\n%s", d)
	}
	if !slices.Contains(counted, "balance: VIOLATED") || none != 0 || most == 0 || flood < 30_000 || events > 10_000 {
		t.Errorf("%d events, %d with all repeats; at most %d were left out in a row, %d with all of them", events, flood, most, none)
	}
}
