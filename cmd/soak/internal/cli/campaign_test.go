package cli

import (
	"strings"
	"testing"

	"soak/campaign"
	"soak/chaos"
	"soak/cmd/soak/internal/show"
)

func TestTheCoverageTableFits80Columns(t *testing.T) {
	rows := hyphenated(append([]string{""}, campaign.States()...))
	for _, kind := range chaos.KindNames() {
		row := []string{kind}
		for range campaign.States() {
			row = append(row, "123456")
		}
		rows = append(rows, row)
	}
	if !show.Fits(show.Style{Columns: 80}, rows) {
		t.Errorf("too wide: %q", rows[:2])
	}
}

func TestTheHeadlineSetsAllThousandsApart(t *testing.T) {
	tally := campaign.NewTally(nil)
	for seed := range uint64(30_000) {
		a := campaign.Answer{Seed: seed, Outcome: "holds", Faults: 2}
		a.LeftOut = seed < 1164
		if seed%3 == 0 {
			a.Outcome = "inconclusive"
		}
		tally.Add(&a)
	}
	tally.Rechecked = 1500
	var out strings.Builder
	e := &env{stdout: &out, getenv: noEnv}
	e.campaignEnd(campaignSummary{env: e, seeds: &tally.SeedTally, verdict: tally.Decide(tally.TooFewJudged())}, &campaignFlags{}, tally, nil)
	const want = `
HOLDS  Of 30,000 seeds, 10,000 were inconclusive and 20,000 held.
clients      Soak saw no broken guarantee.
gap          10,000 runs had no verdict for this reason (see seed 0): coverage: the journal does not say what is missing
left out     1,164 seeds left out faults of the scenario.
tested       In 0 s, Soak simulated 0 s of the reference broker, with 60,000 faults.
what to do   This campaign has found nothing to fix.
`
	if !strings.HasPrefix(out.String(), want) {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
}
