package hunt

import (
	"slices"
	"testing"
	"time"

	"soak/history/failure"
	"soak/results/listing"
)

func oldLosses() []failure.Finding {
	return []failure.Finding{lossAfter("pause"), lossAfter("partition"), lossAfter("stop")}
}

func TestAFlakyBaselineIsRepeatedBeforeTheHuntedBuild(t *testing.T) {
	bugs := bugsByPart{defaultPart: append(oldLosses(), lossAfter("kill"))}
	s := withBaseline(t, bugs, bugs)
	s.lanes = 1
	hasMissedIt := false
	s.change = func(task *Task, o *Outcome) {
		if task.OnBaseline && task.Repeat != nil && !hasMissedIt {
			o.Findings, hasMissedIt = oldLosses(), true
		}
	}
	if r := s.hunt(30 * time.Minute); r.Verdict != listing.Holds || !hasMissedIt {
		t.Errorf("%s: %s", r.Verdict, r.Sentence)
	}
	if slices.ContainsFunc(s.tasks, func(task *Task) bool { return task.Repeat != nil && !task.OnBaseline }) {
		t.Error("the hunted build has repeated a failure")
	}
}

func TestAFlakyBaselineHidesNoRegression(t *testing.T) {
	s := withBaseline(t, bugsByPart{defaultPart: append(oldLosses(), lossAfter("kill"))}, bugsByPart{defaultPart: oldLosses()})
	s.lanes = 1
	if r := s.hunt(time.Hour); r.Verdict != listing.Violated {
		t.Errorf("%s: %s", r.Verdict, r.Sentence)
	}
}

func TestAShortStallIsRepeatedBeforeALongComparison(t *testing.T) {
	bugs := bugsByPart{defaultPart: {lossAfter("kill")}}
	s := withBaseline(t, bugs, bugs)
	s.lanes = 1
	s.change = func(task *Task, o *Outcome) {
		if task.Quick && !task.Alone {
			o.Stalls, o.Verdict = []failure.Finding{{Name: named("unanswered:Fetch"), Rank: failure.Hang}}, listing.Inconclusive
		}
	}
	s.hunt(30 * time.Minute)
	alone := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Alone })
	comparison := slices.IndexFunc(s.tasks, func(task *Task) bool { return task.Repeat != nil })
	if alone < 0 || alone > comparison {
		t.Errorf("task %d repeats the stall, and task %d compares the loss", alone, comparison)
	}
}

func TestAStallIsNotTriedWithoutEndOnABaselineThatRefuses(t *testing.T) {
	s := withBaseline(t, nil, nil)
	refusals := 0
	s.change = func(task *Task, o *Outcome) {
		switch {
		case task.OnBaseline && task.Alone:
			refusals++
			refuse(o)
		case task.Part == defaultPart && task.Seed == 1:
			o.Stalls, o.Verdict = []failure.Finding{{Name: named("no-progress"), Rank: failure.Hang}}, listing.Inconclusive
		}
	}
	s.hunt(2 * time.Hour)
	for i, task := range s.tasks[1:] {
		before := s.tasks[i]
		if task.OnBaseline && task.Alone && before.OnBaseline && before.Alone {
			t.Fatalf("task %d tries again at once, and %d were refused", i+1, refusals)
		}
	}
	if refusals == 0 {
		t.Error("the baseline has not tried the stall")
	}
}
