package campaign

import (
	"testing"

	"soak/chaos/scenario"
	"soak/internal/testkit/longtest"
	"soak/run"
)

// Kills lose nothing that was not synced, so no client sees this bug in quick. The simulator sees
// it on the disks.
func TestLongAMissingFsyncIsFoundWithoutALossOfPower(t *testing.T) {
	longtest.Mark(t)
	src, ok := scenario.Source(scenario.Names()[0])
	if !ok {
		t.Fatal("there is no embedded scenario")
	}
	for _, c := range []struct {
		bugs    []string
		outcome string
	}{
		{nil, "holds"},
		{[]string{"ack-before-fsync"}, "violated"},
	} {
		a, err := workers(t, 1).Do(Job{Seed: 1, Scenario: string(src), Bugs: c.bugs, Observe: true})
		if err != nil {
			t.Fatal(err)
		}
		roots := a.Findings
		if a.Outcome != c.outcome || len(roots) != len(c.bugs) || len(roots) > 0 && roots[0].Checker != "replication" {
			t.Errorf("%v: %s, want %s: %+v", c.bugs, a.Outcome, c.outcome, roots)
		}
		for _, b := range c.bugs {
			if a.Decisions[b] == 0 {
				t.Errorf("%s was never reached, which would be another reason", b)
			}
		}
	}
	if desc := run.Describe(run.Options{Plan: busy(t), Driver: run.Simulated, Bugs: []string{"ack-before-fsync", "torn-tail-fatal", "cached-is-leader"}}); len(desc.Needs) != 1 || desc.Needs[0] != "power-loss" {
		t.Errorf("needs %v", desc.Needs)
	}
}
