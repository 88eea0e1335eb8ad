package clusters

import (
	"testing"

	"soak/campaign"
	"soak/campaign/child"
	"soak/checkers"
	"soak/history"
	"soak/results"
)

// killedRun stores a run of a campaign's seed that has no verdict.
func killedRun(t *testing.T, out string, seed uint64, crashed bool) string {
	t.Helper()
	const start = 1_000e9
	f, err := results.Create(out, "swarm", &history.Run{
		Format: history.FormatVersion, Scenario: "swarm", Driver: "process", Seed: seed, Nodes: 3, ElectionInterval: 2e9, SessionTimeout: 1e9,
		Command: []string{"soak", "run", campaign.SeedFile(out, seed), "--out", out, "--json"}, Phases: []history.Phase{{Name: "start", Start: start}},
	})
	if err != nil {
		t.Fatal(err)
	}
	rec, err := history.NewRecorder(f.Path())
	if err != nil {
		t.Fatal(err)
	}
	rec.Event(history.Event{Time: start, Body: &history.Exit{Of: 1, Code: 1, Asked: !crashed}})
	if err := rec.Close(); err != nil {
		t.Fatal(err)
	}
	return f.Name()
}

func TestAViolationCountsAlthoughItsRunWasKilled(t *testing.T) {
	out := t.TempDir()
	p := &profileRuns{ctx: t.Context(), child: child.Runner{Out: out}}
	crashed := killedRun(t, out, 1, true)
	killedRun(t, out, 2, false)

	if _, folder := p.uncounted(job{Seed: 1}); folder == nil || folder.Name() != crashed {
		t.Errorf("the run with a crash: got %v, want %s", folder, crashed)
	}
	if report, _ := p.uncounted(job{Seed: 1, Kept: []string{crashed}}); report != nil {
		t.Error("a run that the journal has was counted again")
	}
	if report, _ := p.uncounted(job{Seed: 2}); report != nil {
		t.Errorf("the run without a crash was counted: %s", report.Sentence)
	}
}

func TestAnUnsafeSettingIsTalliedAndFailsNoSeed(t *testing.T) {
	report := checkers.OfSettings([]history.UnsafeSetting{{Setting: "min.insync.replicas=1"}})
	report.Verdicts = append(report.Verdicts, checkers.Verdict{Checker: checkers.Coverage, Outcome: checkers.Holds})
	tally := newTally(campaign.Known{})
	tally.add(new(judgedResult("", &history.Run{}, report, nil)))
	if len(tally.Unsafe) != 1 || tally.Runs[Held] != 1 {
		t.Errorf("got %+v", tally)
	}
}
