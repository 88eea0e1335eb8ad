package campaign

import (
	"testing"
	"time"

	"soak/checkers"
	"soak/internal/testkit/longtest"
)

// The bounds leave room for chance: about one seed in 16 is inconclusive, and a seed has 28 faults.
func TestLongMostDrawnSeedsCanBeJudged(t *testing.T) {
	longtest.Mark(t)
	const seeds = 50
	tally := NewTally(nil)
	for seed := range uint64(seeds) {
		tally.Add(Simulate(Job{Seed: seed + 1, Observe: true}))
	}
	if o := tally.Outcomes(); o.Violated > 0 || o.Inconclusive > seeds/5 || tally.Faults < 22*seeds {
		t.Errorf("%+v; %d faults", o, tally.Faults)
		for _, s := range tally.Reasons() {
			t.Logf("%d seeds, as %d: %s", s.Runs, s.Seed, s.What)
		}
	}
}

func TestADrawnSeedOfACampaignEndsAtItsFirstViolation(t *testing.T) {
	o := options(t.TempDir(), Here{})
	o.Seeds, o.Workers, o.Bugs = 1, 1, []string{"startup-gate-has-leader"}
	tally, err := Run(o)
	if err != nil {
		t.Fatal(err)
	}
	groups := tally.Rows()
	if len(groups) == 0 || tally.Virtual > 10*time.Second {
		t.Fatalf("%d groups in %s", len(groups), tally.Virtual)
	}
	if g := groups[0]; g.Checker != checkers.SingleLeaderProposing || g.Place != "start" || g.Hash != 0 {
		t.Errorf("%+v", g)
	}
}
