package scoreboard

import (
	"slices"

	"soak/history/failure"
)

// This file judges a test without a baseline.

// surveyTries is how often a build tries a test in which it differs from Kafka. The second try
// confirms a failure, and shows whether the build repeats itself. A crash needs none.
const surveyTries = 2

// NeedsRepeat reports whether these tries of a test are too few to stand for a build.
func NeedsRepeat(tries []failure.Try) bool {
	if len(tries) == 0 {
		return true
	}
	isPlain := len(tries[0].Symptoms) == 0 && tries[0].Outcome != failure.Undecided
	isOther := func(s failure.Symptom) bool { return s.IsHarmful() && s.Rank != failure.Crash }
	hasOnlyCrashed := tries[0].Outcome == failure.Fails && !slices.ContainsFunc(tries[0].Symptoms, isOther)
	return !isPlain && !hasOnlyCrashed && len(tries) < surveyTries
}

func (t *Test) judgeAlone(accepted Acceptance) {
	if t.Next = Neither; NeedsRepeat(t.Tries) {
		t.Next = Tested
	}
	isDecided := slices.ContainsFunc(t.Tries, func(try failure.Try) bool { return try.Outcome != failure.Undecided })
	chosen := harmfulSymptoms
	if !isDecided {
		chosen = func(try *failure.Try) []failure.Symptom { return []failure.Symptom{noVerdict(try)} }
	}
	t.Evidence = gather(t.Tries, chosen)
	open := t.accept(accepted)
	if len(open) > 0 {
		open = append(open, mostSeen(open, t.Tries, chosen))
	}
	isChecked := slices.ContainsFunc(t.Tries, func(try failure.Try) bool { return try.IsChecked })
	last := t.Tries[len(t.Tries)-1]
	switch {
	case slices.ContainsFunc(open, func(e Evidence) bool { return e.isFailure(isChecked) }):
		t.Standing = Fails
	case len(open) > 0 && t.Next != Neither:
		t.Standing = Unconfirmed
	case slices.ContainsFunc(open, func(e Evidence) bool { return e.Seen > 1 }):
		t.Standing, t.Why = Undecided, open[0].Sentence
	case len(open) > 0:
		t.Standing, t.Why = SetAside, "it failed once, and not again"
	case len(t.Evidence) > 0:
		t.Standing = Accepted
	case last.Outcome == failure.Unsupported:
		t.Standing, t.Why = NotOffered, last.Why
	default:
		t.Standing = Passes
	}
}

// isFailure is true for what has repeated, or needs no repeat: harm to data, a crash, and what the
// checkers of a whole run have found. A busy machine may cause a delay each time.
func (e *Evidence) isFailure(isChecked bool) bool {
	if e.ID == NoVerdictID {
		return false
	}
	needsNoRepeat := isChecked || e.HarmsData() || e.Rank == failure.Crash
	return needsNoRepeat || (e.Seen > 1 && !e.mayBeOfMachine())
}

func (e *Evidence) mayBeOfMachine() bool {
	return e.isSpoilt && (isDelay(e.Symptom) || e.ID == NoVerdictID)
}

func isDelay(s failure.Symptom) bool {
	return slices.Contains([]failure.Rank{failure.Slow, failure.Hang, failure.Stop}, s.Rank)
}

func harmfulSymptoms(try *failure.Try) []failure.Symptom {
	return slices.DeleteFunc(slices.Clone(try.Symptoms), func(s failure.Symptom) bool { return !s.IsHarmful() })
}

// mostSeen is the open evidence that most tries have shown. Harm counts wherever it has struck, as
// a race may fail each try at another step.
func mostSeen(open []Evidence, tries []failure.Try, chosen func(*failure.Try) []failure.Symptom) Evidence {
	isOpenHarm := func(s failure.Symptom) bool {
		return s.IsHarmful() && slices.ContainsFunc(open, func(e Evidence) bool { return e.Place == s.Place })
	}
	anywhere := open[0]
	anywhere.Seen, anywhere.isSpoilt = 0, true
	for i := range tries {
		if slices.ContainsFunc(chosen(&tries[i]), isOpenHarm) {
			anywhere.Seen++
			anywhere.isSpoilt = anywhere.isSpoilt && tries[i].IsSpoilt
		}
	}
	return slices.MaxFunc(append(slices.Clone(open), anywhere), func(a, b Evidence) int { return a.Seen - b.Seen })
}

// noVerdict is the symptom of a try that has neither passed nor failed.
func noVerdict(try *failure.Try) failure.Symptom {
	title := "The test has no verdict"
	if try.Outcome == failure.Unsupported {
		title = "The server lacks what the test needs"
	}
	found := failure.Finding{
		Name: failure.Name{ID: NoVerdictID}, Rank: failure.UnknownHarm, Sentence: try.Why, Facts: failure.Facts{Title: title}, Folder: try.Folder,
	}
	return failure.Symptom{Finding: found, Place: NoVerdictID, Value: string(try.Outcome)}
}

// gather counts the tries in which each chosen symptom comes. The worst is first, and then the one
// that most tries have shown.
func gather(tries []failure.Try, chosen func(*failure.Try) []failure.Symptom) []Evidence {
	var all []Evidence
	for i := range tries {
		try := &tries[i]
		counted := map[string]bool{}
		for _, s := range chosen(try) {
			if counted[s.Place] {
				continue
			}
			counted[s.Place] = true
			at := slices.IndexFunc(all, func(e Evidence) bool { return e.Place == s.Place })
			if at < 0 {
				at, all = len(all), append(all, Evidence{isSpoilt: true})
			}
			e := &all[at]
			if s.Rank >= e.Rank { // the last run is the smallest, if tests share it
				e.Symptom = s
				e.Folder = try.Folder
			}
			e.Seen++
			e.isSpoilt = e.isSpoilt && try.IsSpoilt
		}
	}
	slices.SortStableFunc(all, func(a, b Evidence) int {
		if a.Rank != b.Rank {
			return int(b.Rank - a.Rank)
		}
		return b.Seen - a.Seen
	})
	return all
}

// accept notes who has accepted each piece of evidence, and returns the rest.
func (t *Test) accept(accepted Acceptance) (open []Evidence) {
	for i := range t.Evidence {
		e := &t.Evidence[i]
		if e.Accepted = accepted.by(t.Name, &e.Symptom); e.Accepted == "" {
			open = append(open, *e)
		}
	}
	return open
}

func symptomsOf(tries []failure.Try) []failure.Symptom {
	var all []failure.Symptom
	for i := range tries {
		all = append(all, tries[i].Symptoms...)
	}
	return all
}
