package track

import (
	"testing"

	"soak/history/failure"
)

func lossAfter(cause failure.Cause, records int64) failure.Finding {
	return failure.Finding{
		Name: failure.Name{ID: "records-lost", Cause: cause}, Rank: failure.Loss, Folder: "run",
		Damage: failure.Damage{Losses: records},
	}
}

func TestALossWithAnotherCauseIsOldOnlyIfTheBaselinesCauseVaries(t *testing.T) {
	for name, c := range map[string]struct {
		lost       int64
		repeats    []bool // on the hunted build: whether each has shown it
		onBaseline []failure.Cause
		elsewhere  bool // the baseline's runs are of another scenario
		isOld      bool
	}{
		"the cause varies":              {lost: 6, repeats: []bool{false}, onBaseline: []failure.Cause{"stop", "pause"}, isOld: true},
		"the baseline has one cause":    {lost: 6, repeats: []bool{false}, onBaseline: []failure.Cause{"stop", "pause or stop"}},
		"the baseline had one run":      {lost: 6, repeats: []bool{false}, onBaseline: []failure.Cause{"stop"}},
		"it was not repeated":           {lost: 6, onBaseline: []failure.Cause{"stop", "pause"}},
		"it recurs after its fault":     {lost: 6, repeats: []bool{false, true}, onBaseline: []failure.Cause{"stop", "pause"}},
		"it is ten times as large":      {lost: 20, repeats: []bool{false}, onBaseline: []failure.Cause{"stop", "pause"}},
		"the baseline had other faults": {lost: 6, repeats: []bool{false}, onBaseline: []failure.Cause{"stop", "pause"}, elsewhere: true},
	} {
		loss := lossAfter("kill", c.lost)
		book := bookWith(loss)
		for _, isShown := range c.repeats {
			book.Add(repeatOf(loss, "bad", night(1), isShown))
		}
		for _, cause := range c.onBaseline {
			run := repeatOf(lossAfter(cause, 2), "", night(1), true)
			if c.elsewhere {
				run.Judged.Repeated = "another run"
			}
			book.Add(run)
		}
		record := book.Records()[0]
		trial := record.Trial(&record.Own[0], Baseline{Files: "files of "}, func(*Sighting) bool { return false })
		if isOld := trial.Comparison() == Old; isOld != c.isOld {
			t.Errorf("%s: it is %s: %+v", name, trial.Comparison(), trial)
		}
	}
}
