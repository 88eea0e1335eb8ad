package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"soak/checkers"
	"soak/history/failure"
	"soak/results"
	"soak/results/narrate"
	"soak/results/observe"
	"soak/results/words"
)

// Status says whether a failure is still there.
type Status string

// Statuses.
const (
	New  Status = "new"  // only the newest run has it
	Open Status = "open" // too few runs have lacked it since
	Back Status = "back" // open, after it was gone
	Gone Status = "gone"
)

// Failure is one failure of one server, over all runs.
type Failure struct {
	ID        string
	Status    Status
	Harm      checkers.Harm
	Sentence  string   // of its last sighting
	Scenarios []string // that have shown it; only their runs count below

	First, Last *Run // that showed it; First is since it came back
	// LastGood is the newest run before First that lacked it, of another build if there is one. It is
	// nil if no run did.
	LastGood *Run

	Shown, Of          int   // runs that showed it, of those from First on that could have
	Clean, CleanNeeded int   // runs that have lacked it since Last, and how many must
	Lost, Violations   int64 // the most in one run

	rank failure.Rank
}

// Rate is how often it showed: "4 of 17".
func (f *Failure) Rate() string { return fmt.Sprintf("%d of %d", f.Shown, f.Of) }

// Damage is the worst that it did in one run.
func (f *Failure) Damage() string {
	if f.Lost > 0 {
		return words.Plural(f.Lost, "record") + " lost"
	}
	return narrate.Damage(0, f.Violations)
}

// Progress says how far it is from being gone; "" if the newest run that could tell has it.
func (f *Failure) Progress() string {
	if f.Clean == 0 || f.Status == Gone {
		return ""
	}
	return fmt.Sprintf("%d of %d clean runs", f.Clean, f.CleanNeeded)
}

// GoodBuild names the build of LastGood; "" unless it is known to be another than that of First.
func (f *Failure) GoodBuild() string {
	if f.LastGood == nil || f.LastGood.Build == f.First.Build {
		return ""
	}
	return f.LastGood.Build.String()
}

// Failures lists each failure once: those that are not gone first, then the most harmful, then the
// one that was seen last.
func (b *Book) Failures() []Failure {
	type key struct{ subject, id string }
	var order []key
	seenIn, ofSubject := map[key]map[string]bool{}, map[string][]*Run{}
	series := make(map[*Run]string, len(b.Runs))
	for _, r := range b.Runs {
		subject := r.subject()
		ofSubject[subject], series[r] = append(ofSubject[subject], r), r.series()
		for _, s := range r.Failures {
			k := key{subject, s.ID}
			if seenIn[k] == nil {
				seenIn[k], order = map[string]bool{}, append(order, k)
			}
			seenIn[k][series[r]] = true
		}
	}
	var out []Failure
	for _, k := range order {
		runs := slices.DeleteFunc(slices.Clone(ofSubject[k.subject]), func(r *Run) bool { return !seenIn[k][series[r]] })
		f := follow(k.id, runs)
		if row := f.Last.sighting(k.id).ID; row != k.id && len(seenIn[k]) == 1 && follow(row, runs).Status != Gone {
			continue // the newest hunt lists it under another failure
		}
		for _, one := range slices.Sorted(maps.Keys(seenIn[k])) { // clean runs of one scenario say nothing of another
			if f.Status != Gone || len(seenIn[k]) == 1 {
				break
			}
			if there := follow(k.id, slices.DeleteFunc(slices.Clone(runs), func(r *Run) bool { return series[r] != one })); there.Status != Gone {
				f.Status, f.Clean, f.CleanNeeded = Open, there.Clean, there.CleanNeeded
			}
		}
		out = append(out, f)
	}
	slices.SortStableFunc(out, func(x, y Failure) int {
		return cmp.Or(cmp.Compare(x.section(), y.section()), cmp.Compare(y.rank, x.rank), y.Last.Time.Compare(x.Last.Time))
	})
	return out
}

// section puts what ordinary clients meet first, and what is gone last.
func (f *Failure) section() int {
	const ordinary, odd, gone = 0, 1, 2
	switch {
	case f.Status == Gone:
		return gone
	case f.Last.sighting(f.ID).Odd:
		return odd
	}
	return ordinary
}

// follow goes through the runs of the series in which a failure has shown.
func follow(id string, runs []*Run) Failure {
	f := Failure{ID: id, Status: Open}
	first := slices.IndexFunc(runs, func(r *Run) bool { return r.sighting(id) != nil })
	checker := runs[first].sighting(id).Checker
	var clean []*Run // since the last sighting
	fixed := false   // a hunt has repeated it since, and found it gone
	unlucky := 0     // runs of the first bad build that lacked it before it showed
	needed := func() int { return results.CleanRunsNeeded(f.Shown, f.Of+unlucky) }
	// A build from before the failure has not fixed it, as when somebody bisects.
	older := map[Build]bool{}
	for _, r := range runs[:first] {
		older[r.Build] = r.Build != Build{}
	}
	for _, r := range runs {
		s := r.sighting(id)
		if s == nil {
			fixed = fixed || slices.Contains(r.Gone, id)
			if r.clears(checker, runs[first]) && (f.Last == nil || !older[r.Build]) {
				clean = append(clean, r)
			}
			continue
		}
		delete(older, r.Build)
		// If the same build shows it again, it was rare, and never gone.
		cleared := f.Last != nil && len(clean) > 0 && clean[len(clean)-1].Build != f.Last.Build && len(clean) >= needed()
		back := cleared || fixed
		fixed = false
		if back || f.Last == nil {
			f = Failure{ID: id, Status: Open, Scenarios: f.Scenarios, First: r}
			if f.LastGood, unlucky = lastGood(clean, r.Build); back {
				f.Status = Back
			}
			clean = nil
		}
		f.Last, f.Sentence, f.Harm = r, s.Sentence, max(f.Harm, s.Harm)
		f.rank = max(f.rank, observe.StoredRank(s.Rank, s.Harm))
		f.Shown, f.Of, clean = f.Shown+1, f.Of+len(clean)+1, nil
		f.Lost, f.Violations = max(f.Lost, s.Lost), max(f.Violations, s.Violations)
		if !slices.Contains(f.Scenarios, r.Scenario) {
			f.Scenarios = append(f.Scenarios, r.Scenario)
		}
	}
	f.Clean, f.CleanNeeded = len(clean), needed()
	switch {
	case f.Clean >= f.CleanNeeded || fixed:
		f.Status = Gone
		return f // later runs say nothing about its rate
	case f.Status == Open && f.First == runs[len(runs)-1]:
		if first == 0 || !runs[first-1].mayHide(runs[first].sighting(id)) {
			f.Status = New
		}
	}
	f.Of += f.Clean
	return f
}

// lastGood is the newest of the clean runs with another build than the bad one, or else the newest.
// It also counts the runs of the bad build behind it, if builds are known.
func lastGood(clean []*Run, bad Build) (good *Run, ofBad int) {
	for _, r := range slices.Backward(clean) {
		if r.Build != bad || bad == (Build{}) {
			return r, ofBad
		}
		ofBad++
	}
	if len(clean) == 0 {
		return nil, 0
	}
	return clean[len(clean)-1], ofBad
}
