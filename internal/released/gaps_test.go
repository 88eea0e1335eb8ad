package released

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"soak/checkers"
	"soak/results/huntreport"
	"soak/results/known"
	"soak/results/report"
	"soak/results/upgradereport"
)

func TestTheRunWithWeakAcksKeepsItsLossesAndItsOutage(t *testing.T) {
	f := open(t, tenth, "shaped")
	r := opensWhole(t, f)
	records := r.Verdicts[slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checkers.AckedRecords })]
	if !slices.Contains(records.Measures, checkers.Measure{Name: checkers.MeasureWeakLost, Seen: 20}) {
		t.Errorf("its measures are %v", records.Measures)
	}
	run, err := f.Run()
	if err != nil {
		t.Fatal(err)
	}
	// The leader that was cut off went on acknowledging the writes with acks=1.
	facts, err := report.ReadFacts(f.Path(), run)
	if err != nil || facts.Outage.Length() < run.SessionTimeout {
		t.Errorf("its longest outage is %+v: %v", facts.Outage, err)
	}
}

func TestTheKnownFileAcceptsTheGapOfItsRun(t *testing.T) {
	now := time.Date(2027, 1, 8, 0, 0, 0, 0, time.UTC)
	file, err := known.Load(filepath.Join(tenth, "known.yaml"), now)
	if err != nil {
		t.Fatal(err)
	}
	gaps := opensWhole(t, open(t, tenth, "gap")).Gaps
	if len(gaps) != 1 || file.AcceptGap(gaps[0].Name, "gap", now) == "" {
		t.Errorf("its gaps are %v", gaps)
	}
}

func TestTheAnswersOfAHuntAndOfAnUpgradeAreReadWhole(t *testing.T) {
	for name, answer := range map[string]any{"hunt-black-box/hunt.json": new(huntreport.Result), "upgrade.json": new(upgradereport.Report)} {
		stored := contents(t, tenth, name)
		if err := json.Unmarshal(stored, answer); err != nil {
			t.Fatal(err)
		}
		isWhole(t, stored, answer)
	}
}
