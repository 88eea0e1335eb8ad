package checkers

import (
	"slices"
	"time"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/failure"
)

// beforeNoticed is how long before Soak noticed a full disk a node may have met it.
const beforeNoticed = int64(2 * time.Second)

// judgeUntilFull judges a run that met a full disk. What the run had proved by then stands. Nothing
// holds, and nothing later counts: the run's files are cut off at different points, and nodes that
// could not write may have failed, so a healthy server would be accused.
func judgeUntilFull(dir string, run *history.Run) *Report {
	r := &Report{Format: ReportFormat, Run: run.ID, HarnessError: run.HarnessError}
	if all, err := judgeWhatIsLeft(dir, run); err == nil { // else the full disk has damaged the records
		for _, v := range all.Verdicts {
			if v = provedBeforeFull(v, run.DiskFullAt); len(v.Violations) > 0 {
				r.Verdicts = append(r.Verdicts, v)
			}
		}
		r.Unsafe = all.Unsafe
	}
	reason := "a disk of this machine was full, so only the harm that came before is judged"
	r.Verdicts = append(r.Verdicts, Verdict{Checker: Coverage, Outcome: Inconclusive, Reason: reason})
	r.conclude()
	return r
}

// judgeWhatIsLeft has the checkers read all records that were written. It keeps them in memory if
// there is no room for a temporary file.
func judgeWhatIsLeft(dir string, run *history.Run) (*Report, error) {
	recorded := *run
	if run.HarnessError == history.DiskWasFull && !judge.Unfinished(run) { // it had ended by then
		recorded.HarnessError = ""
	} else {
		recorded.HistoryCut = true
	}
	r, _, err := judgeOn(dir, judge.NewIntake(&recorded, index.NewBuilder(&recorded, storageFor(dir, inMemoryUpTo))))
	if err != nil {
		r, _, err = judgeOn(dir, judge.NewIntake(&recorded, index.NewBuilder(&recorded, nil)))
	}
	return r, err
}

// provedBeforeFull reduces a verdict to the violations from before the disk was full. Where either
// time is unknown, only harm to data stays, as no full disk excuses that.
func provedBeforeFull(v Verdict, fullAt int64) Verdict {
	mayBeLater := func(x Violation) bool {
		if x.Time != 0 && fullAt != 0 && v.Checker != Sequences {
			return x.Time >= fullAt-beforeNoticed
		}
		isOfServer := v.Checker == SafeSettings || v.Checker == KnownBugs
		return !isOfServer && newPart(partKey{v.Checker, x.Kind, x.Facts.Symptom}, &x).rank() < failure.WrongData
	}
	kept := slices.DeleteFunc(slices.Clone(v.Violations), mayBeLater)
	if len(kept) == len(v.Violations) {
		return v
	}
	earlier := Verdict{Checker: v.Checker, Outcome: Violated, Violations: kept, Checked: v.Checked, CheckedWhat: v.CheckedWhat}
	earlier.Totals = Totals{Violations: int64(len(kept)), Kinds: map[string]int64{}}
	for _, x := range kept {
		earlier.Totals.Kinds[x.Kind]++
		if v.Totals.Lost.Records > 0 && (Sighting{v.Checker, &x}).Harm() == HarmLoss {
			earlier.Totals.Lost = v.Totals.Lost
		}
	}
	if len(kept) > 0 {
		earlier.Reason = kept[0].Sentence
	}
	return earlier
}
