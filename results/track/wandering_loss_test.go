package track

import (
	"cmp"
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
	type causes = []failure.Cause
	varying := causes{"stop", "pause"}
	for name, c := range map[string]struct {
		onBaseline       causes
		baselineSchedule string // "": that of the loss
		lost             int64  // 0: a few
		missingRepeats   int
		recursIn         string // a schedule
		isOld            bool
	}{
		"the cause varies":              {onBaseline: varying, isOld: true},
		"the baseline has one cause":    {onBaseline: causes{"stop", "pause or stop"}},
		"it has mostly one cause":       {onBaseline: causes{"stop", "stop", "pause"}},
		"its other cause is unknown":    {onBaseline: causes{"stop", failure.UnknownCause}},
		"the baseline had one run":      {onBaseline: causes{"stop"}},
		"the baseline had other faults": {onBaseline: varying, baselineSchedule: "seed 2"},
		"it had too few repeats":        {onBaseline: varying, missingRepeats: 1},
		"it recurs":                     {onBaseline: varying, recursIn: "seed 1"},
		"it recurs with another seed":   {onBaseline: varying, recursIn: "seed 2"},
		"it is ten times as large":      {onBaseline: varying, lost: 20},
	} {
		book := new(Book)
		add := func(f failure.Finding, build, schedule string, isShown bool) {
			run := repeatOf(f, build, night(1), isShown)
			run.Judged.Repeated, run.Judged.Schedule = "", schedule
			book.Add(run)
		}
		loss := lossAfter("kill", cmp.Or(c.lost, 6))
		add(loss, "bad", "seed 1", true)
		for range RareAfter - c.missingRepeats {
			add(loss, "bad", "seed 1", false)
		}
		if c.recursIn != "" {
			add(loss, "bad", c.recursIn, true)
		}
		for _, cause := range c.onBaseline {
			add(lossAfter(cause, 2), "", cmp.Or(c.baselineSchedule, "seed 1"), true)
		}
		record := book.Records()[0]
		trial := record.Trial(&record.Own[0], Baseline{Files: "files of "}, func(*Sighting) bool { return false })
		if isOld := trial.Comparison() == Old; isOld != c.isOld {
			t.Errorf("%s: it is %s: %+v", name, trial.Comparison(), trial)
		}
	}
}
