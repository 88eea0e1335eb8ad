package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"soak/history/failure"
	"soak/results/narrate"
	"soak/results/track"
	"soak/results/words"
)

// Failure is one failure of one server, over all runs.
type Failure struct {
	failure.Name
	Status    track.Presence // FirstSeen if only the newest run has it; else Open, Back or Gone
	Rank      failure.Rank
	Sentence  string   // of its last sighting
	Scenarios []string // that have shown it; only their runs count below

	First, Last *Run // that showed it; First is since it came back
	// LastGood is the newest run before First that lacked it, of another build if there is one. It is
	// nil if no run did.
	LastGood *Run

	Shown, Of          int   // runs that showed it, of those from First on that could have
	Clean, CleanNeeded int   // runs that have lacked it since Last, up to as many as must
	Lost, Violations   int64 // the most in one run

	odd        bool         // ordinary clients do not meet it
	newestName failure.Name // in Last, which may have it among the names of another failure
}

// Label names the failure for a reader, with the ID of its known bug if it has one.
func (f *Failure) Label() string {
	if f.KnownBug != "" {
		return f.Words() + " (" + f.KnownBug + ")"
	}
	return f.Words()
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
	if f.Clean == 0 || f.Status == track.Gone {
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
func (b *Book) Failures() (all []Failure) {
	for _, runs := range groupBy(b.Runs, (*Run).subject) {
		all = append(all, failuresOfServer(runs)...)
	}
	slices.SortStableFunc(all, func(x, y Failure) int {
		return cmp.Or(cmp.Compare(x.section(), y.section()), cmp.Compare(y.Rank, x.Rank), y.Last.Time.Compare(x.Last.Time))
	})
	return all
}

// failuresOfServer returns a row for each failure in the runs of one server. It follows each series
// (the runs of one scenario) on its own, as clean runs of one say nothing about another, and then
// joins the rows with the same name.
func failuresOfServer(runs []*Run) (rows []Failure) {
	var ofSeries []Failure
	for _, series := range groupBy(runs, (*Run).series) {
		ofSeries = append(ofSeries, failuresOfSeries(series)...)
	}
	for _, same := range groupBy(ofSeries, func(f Failure) failure.Name { return f.Name }) {
		rows = append(rows, joinSeries(same))
	}
	return rows
}

// failuresOfSeries returns a row for each failure in the runs of one scenario. It follows each name
// that a run has reported. One failure can have had several names, so it then drops the rows that
// a row under a newer name replaces. A row that is gone replaces none.
func failuresOfSeries(runs []*Run) (rows []Failure) {
	series := indexOf(runs)
	status := map[failure.Name]track.Presence{}
	for _, run := range series.runs {
		for _, found := range run.seen.Findings {
			if _, isFollowed := status[found.Name]; !isFollowed {
				row := series.follow(found.Name)
				status[found.Name] = row.Status
				rows = append(rows, row)
			}
		}
	}
	return slices.DeleteFunc(rows, func(f Failure) bool {
		isRenamed := f.newestName != f.Name
		return isRenamed && status[f.newestName] != track.Gone
	})
}

// joinSeries merges the rows that one failure has in several series (scenarios). It is gone only if
// it is gone from each. Until then, only the series that still have it count for its rate.
func joinSeries(all []Failure) Failure {
	counted := slices.DeleteFunc(slices.Clone(all), func(f Failure) bool { return f.Status == track.Gone })
	if len(counted) == 0 { // it is gone from every series
		counted = all
	}
	slices.SortStableFunc(counted, func(x, y Failure) int { return x.First.Time.Compare(y.First.Time) })
	row := counted[0]
	for _, f := range counted[1:] {
		row.mergeLater(&f)
	}
	// The last sighting may be in any series, also in one from which the failure is gone.
	newest := slices.MaxFunc(all, func(x, y Failure) int { return x.Last.Time.Compare(y.Last.Time) })
	row.Last, row.Sentence, row.odd = newest.Last, newest.Sentence, newest.odd
	isGoneElsewhere := len(counted) < len(all)
	if row.Status == track.FirstSeen && isGoneElsewhere { // so this is not its first sighting
		row.Status = track.Back
	}
	return row
}

// mergeLater merges into f the row of the same failure from a series that first showed it later.
// The progress towards gone is that of the series which still lacks more clean runs.
func (f *Failure) mergeLater(later *Failure) {
	f.Shown, f.Of = f.Shown+later.Shown, f.Of+later.Of
	f.Rank, f.Lost, f.Violations = max(f.Rank, later.Rank), max(f.Lost, later.Lost), max(f.Violations, later.Violations)
	if !slices.Contains(f.Scenarios, later.Last.Scenario) {
		f.Scenarios = append(f.Scenarios, later.Last.Scenario)
	}
	lacking, lackingInLater := f.CleanNeeded-f.Clean, later.CleanNeeded-later.Clean
	if lackingInLater > lacking {
		f.Clean, f.CleanNeeded = later.Clean, later.CleanNeeded
	}
	if f.Status == track.FirstSeen { // it has now been seen twice
		f.Status = track.Open
	}
}

// section puts what ordinary clients meet first, and what is gone last.
func (f *Failure) section() int {
	const ordinary, odd, gone = 0, 1, 2
	switch {
	case f.Status == track.Gone:
		return gone
	case f.odd:
		return odd
	}
	return ordinary
}

// groupBy groups the items with equal keys. Items keep their order, and groups are in the order of
// their first items.
func groupBy[T any, K comparable](items []T, keyOf func(T) K) (groups [][]T) {
	position := map[K]int{}
	for _, item := range items {
		key := keyOf(item)
		if _, isKnown := position[key]; !isKnown {
			position[key] = len(groups)
			groups = append(groups, nil)
		}
		groups[position[key]] = append(groups[position[key]], item)
	}
	return groups
}
