package hunt

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/results"
	"soak/results/gate"
	"soak/results/huntreport"
)

func TestANewEntryAcceptsACheckThatTheNextProbeMisses(t *testing.T) {
	for versions, want := range map[string]huntreport.Section{"[4]": huntreport.SectionAccepted, "[3]": huntreport.SectionOpen} {
		s := newFakeServer(t)
		s.bugs[probePart] = []huntreport.Finding{ofProbe}
		s.change = func(_ *Task, o *Outcome) {
			if len(o.Findings) > 0 {
				o.Wrong = []gate.ProbeResult{{Name: "fetch", Versions: []int16{4}}}
			}
		}
		s.hunt(10 * time.Minute)
		file := "known_failures: [{probe: fetch, versions: " + versions + ", owner: ana, expires: 2026-04-01}]"
		s.known = must[*gate.Plan](t)(gate.ParseKnown("known.yaml", []byte(file), s.now))
		s.bugs[probePart] = nil
		if got := s.hunt(10 * time.Minute).Failures[0].Section(); got != want {
			t.Errorf("with the versions %s, the check is %s", versions, got)
		}
	}
}

func TestAHuntAcceptsFailuresAndGapsApart(t *testing.T) {
	const file = "known_failures: [{failure: records-lost, owner: ana, expires: 2030-01-01}, {gap: search, owner: ana, expires: 2030-01-01}]"
	loss := checkers.Verdict{Checker: checkers.AckedRecords, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "lost-tail"}}}
	holds := checkers.Verdict{Checker: checkers.Coverage, Outcome: checkers.Holds}
	short := checkers.Verdict{Checker: checkers.Coverage, Reason: "faults 1 of 9"}
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		report checkers.Report
		want   huntreport.Verdict
	}{
		"a loss":                  {checkers.Report{Verdicts: []checkers.Verdict{loss, holds}}, huntreport.Violated},
		"a loss, too few faults":  {checkers.Report{Verdicts: []checkers.Verdict{loss, short}}, huntreport.Inconclusive},
		"the accepted gap":        {checkers.Report{Verdicts: []checkers.Verdict{holds}, Gaps: []history.Gap{{Name: "search"}}}, huntreport.Holds},
		"a gap that has no entry": {checkers.Report{Verdicts: []checkers.Verdict{holds}, Gaps: []history.Gap{{Name: "settings"}}}, huntreport.Inconclusive},
	} {
		p := &Plan{Options: Options{Dir: t.TempDir(), Known: must[*gate.Plan](t)(gate.ParseKnown("known.yaml", []byte(file), now))}}
		p.now = func() time.Time { return now }
		folder := must[*results.Folder](t)(results.Create(p.Dir, "fake", &history.Run{ID: results.NewID()}))
		c.report.Outcome = checkers.Decide(c.report.Harm(), c.report.AllGaps())
		text := must[[]byte](t)(json.Marshal(c.report))
		if err := os.WriteFile(filepath.Join(folder.Path(), results.VerdictFile), text, 0o600); err != nil {
			t.Fatal(err)
		}
		o := outcomeOf(folder, &c.report, false)
		o.Blocked = false
		if p.accept(&o); o.Verdict != c.want {
			t.Errorf("%s: %s: %s", name, o.Verdict, o.Why)
		}
	}
}
