package gate

import (
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/results/known"
)

func TestHarmAndGapsAreAcceptedApart(t *testing.T) {
	const (
		ofGap  = "  - {gap: \"fault:power-loss\", owner: ana, expires: 2030-01-01}\n"
		ofLoss = "  - {failure: records-lost, after: unknown, owner: ben, expires: 2030-01-01}\n"
		other  = "  - {gap: \"fault:kill\", owner: ana, expires: 2030-01-01}\n"
	)
	gap := []history.Gap{{Name: "fault:power-loss", What: "the fault power-loss was left out"}}
	holds := checkers.Verdict{Checker: checkers.AckedRecords, Outcome: checkers.Holds}
	loss := losing(1, "kill").Verdicts[0]
	unread := loss
	unread.Missing = []string{"a replica was not read"}
	for name, c := range map[string]struct {
		entries string
		verdict checkers.Verdict
		gaps    []history.Gap
		want    checkers.Outcome
		left    string
	}{
		"a gap by its name":        {ofGap, holds, gap, checkers.Holds, ""},
		"another gap":              {other, holds, gap, checkers.Inconclusive, `{gap: "fault:power-loss"`},
		"a loss beside a gap":      {ofLoss, loss, gap, checkers.Inconclusive, `{gap: "fault:power-loss"`},
		"a gap beside a loss":      {ofGap, loss, gap, checkers.Violated, "{failure: records-lost"},
		"both":                     {ofGap + ofLoss, loss, gap, checkers.Holds, ""},
		"a loss, and a read lacks": {ofLoss, unread, nil, checkers.Inconclusive, ""},
	} {
		now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
		file, err := known.Parse("known.yaml", []byte("known_failures:\n"+c.entries), now)
		if err != nil {
			t.Fatal(err)
		}
		report := &checkers.Report{Verdicts: []checkers.Verdict{c.verdict}, Gaps: c.gaps}
		report.Outcome = checkers.Decide(report.Harm(), report.AllGaps())
		got := Single(file, "disk", Done{Run: &history.Run{}, Report: report}, now)
		if got.Outcome != c.want || !strings.Contains(got.Entries, c.left) {
			t.Errorf("%s: %s (%s), with the entries %q", name, got.Outcome, got.Why, got.Entries)
		}
		junit, _ := got.JUnit()
		if c.gaps != nil && strings.Contains(string(junit), "<failure") == (c.want == checkers.Holds) {
			t.Errorf("%s: %s", name, junit)
		}
	}
}
