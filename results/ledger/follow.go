package ledger

import (
	"slices"
	"sort"

	"soak/history/failure"
	"soak/results/track"
)

// This file follows one failure through the runs of one series. A failure visits only the runs that
// say something about it, so that the history's cost is linear in its runs and names.

// entry is a run of a series, with what it has observed.
type entry struct {
	*Run
	at   int // its position in the series
	seen failure.Observation
}

// sighting is the first of the run's that shows a failure. The run must have one.
func (e *entry) sighting(sought *failure.Finding) (*Sighting, *failure.Finding) {
	i := slices.IndexFunc(e.seen.Findings, func(found failure.Finding) bool { return failure.Shows(&found, sought) })
	return &e.Failures[i], &e.seen.Findings[i]
}

// index has the runs of a series, by what they can say. All its lists begin with the oldest run.
type index struct {
	runs       []*entry
	naming     map[string][]*entry       // by the IDs, aliases and known bugs of their findings
	judging    map[string][]*entry       // by the checkers that have held
	ending     map[failure.Name][]*entry // hunts, by the failures that they have found gone
	buildSince map[Build]int             // the position of each build's first run
}

func indexOf(runs []*Run) *index {
	x := &index{
		naming: map[string][]*entry{}, judging: map[string][]*entry{}, ending: map[failure.Name][]*entry{}, buildSince: map[Build]int{},
	}
	whole := wholeNames(runs)
	for at, r := range runs {
		seen, gone := r.observe(whole)
		e := &entry{r, at, seen}
		x.runs = append(x.runs, e)
		for _, found := range seen.Findings {
			addUnder(x.naming, append(found.Aliases, found.Title()), e)
		}
		addUnder(x.judging, seen.Judged.Checkers, e)
		addUnder(x.ending, gone, e)
		if _, isKnown := x.buildSince[r.Build]; !isKnown {
			x.buildSince[r.Build] = at
		}
	}
	return x
}

// addUnder appends a run to the list of each key, unless it is there already.
func addUnder[K comparable](lists map[K][]*entry, keys []K, e *entry) {
	for _, key := range keys {
		if list := lists[key]; len(list) == 0 || list[len(list)-1] != e {
			lists[key] = append(list, e)
		}
	}
}

// between is the part of a list that lies after one position, and before another.
func between(runs []*entry, after, before int) []*entry {
	from := sort.Search(len(runs), func(i int) bool { return runs[i].at > after })
	to := sort.Search(len(runs), func(i int) bool { return runs[i].at >= before })
	return runs[from:to]
}

// trail is a failure while it is followed from one sighting to the next.
type trail struct {
	*index
	row       Failure
	sought    failure.Finding
	first     *entry // that has shown it
	lastAt    int    // the position of its last sighting so far; -1 before the first
	badBuilds map[Build]bool
	rate      track.Evidence // of the runs that give CleanNeeded
}

// follow gives a failure that the series has shown its status and its rate.
func (x *index) follow(name failure.Name) Failure {
	t := &trail{index: x, sought: failure.Finding{Name: name}, lastAt: -1, badBuilds: map[Build]bool{}}
	for _, run := range x.naming[name.Title()] {
		if run.seen.Says(&t.sought) == failure.Shown {
			t.see(run)
		}
	}
	t.conclude()
	return t.row
}

// see takes the next run that shows the failure.
func (t *trail) see(run *entry) {
	sighting, found := run.sighting(&t.sought)
	if t.first == nil {
		t.first, t.sought.Checker = run, found.Checker
	}
	switch {
	case t.wasGoneBefore(run):
		t.begin(track.Back, run)
	case run == t.first:
		t.begin(track.Open, run)
	default:
		misses := t.countClean(t.judgingUntil(run.at), len(t.runs))
		t.row.Of += misses
		t.rate.Clean += misses
	}
	t.lastAt, t.badBuilds[run.Build] = run.at, true
	t.rate.Shown++
	t.row.Shown++
	t.row.Of++
	t.row.Last, t.row.Sentence, t.row.odd = run.Run, sighting.Sentence, sighting.Odd
	t.row.Rank = max(t.row.Rank, found.Rank)
	t.row.Lost, t.row.Violations = max(t.row.Lost, sighting.Lost), max(t.row.Violations, sighting.Violations)
	t.row.listedAs = t.sought.Name
	if failure.Covers(found, &t.sought) {
		t.row.listedAs = found.Name
	}
}

// begin starts the counts at a run, and finds the last good run before it. Clean runs
// of the failed build itself show that the failure is rare, so they count for its rate.
func (t *trail) begin(status track.Presence, run *entry) {
	t.row = Failure{Name: t.sought.Name, Status: status, First: run.Run, Scenarios: []string{run.Scenario}}
	t.rate = track.Evidence{}
	for _, e := range slices.Backward(t.judgingUntil(run.at)) {
		if !t.isClean(e) {
			continue
		}
		if !e.Build.isKnownToBe(run.Build) {
			t.row.LastGood = e.Run
			return
		}
		if t.row.LastGood == nil {
			t.row.LastGood = e.Run
		}
		t.rate.Clean++
	}
}

// wasGoneBefore reports whether the failure was gone when a run showed it again. If the clean runs
// ended on the build that had shown it, it was only rare.
func (t *trail) wasGoneBefore(run *entry) bool {
	if t.huntEndedIt(run.at) {
		return true
	}
	if run == t.first {
		return false
	}
	since := t.judgingUntil(run.at)
	for _, e := range slices.Backward(since) {
		if t.isClean(e) {
			needed := track.ByChance.CleanNeeded(t.rate)
			return e.Build != t.row.Last.Build && t.countClean(since, needed) == needed
		}
	}
	return false
}

// conclude looks at the runs after the last sighting.
func (t *trail) conclude() {
	row, end := &t.row, len(t.runs)
	row.CleanNeeded = track.ByChance.CleanNeeded(t.rate)
	row.Clean = t.countClean(t.judgingUntil(end), row.CleanNeeded)
	if row.Clean == row.CleanNeeded || t.huntEndedIt(end) {
		row.Status = track.Gone
		return // later runs say nothing about its rate
	}
	row.Of += row.Clean
	if row.Status == track.Open && t.first.at == end-1 && !t.wasPartOfBroader() {
		row.Status = track.FirstSeen
	}
}

// wasPartOfBroader reports whether the run before the first sighting may have counted the failure
// to the one from which it has split off.
func (t *trail) wasPartOfBroader() bool {
	_, found := t.first.sighting(&t.sought)
	if found.Broad == nil || t.first.at == 0 {
		return false
	}
	before := &t.runs[t.first.at-1].seen
	return before.Says(found.Broad) == failure.Shown && before.Says(&t.sought) != failure.Clean
}

// huntEndedIt reports whether a hunt has found it gone since its last sighting.
func (t *trail) huntEndedIt(before int) bool {
	return len(between(t.ending[t.sought.Name], t.lastAt, before)) > 0
}

// judgingUntil lists the runs since the last sighting in which the failure's checker has held.
func (t *trail) judgingUntil(before int) []*entry {
	return between(t.judging[t.sought.Checker], t.lastAt, before)
}

func (t *trail) countClean(runs []*entry, most int) (clean int) {
	for _, e := range runs {
		if clean == most {
			break
		}
		if t.isClean(e) {
			clean++
		}
	}
	return clean
}

// isClean reports whether a run counts against the failure.
func (t *trail) isClean(e *entry) bool {
	return e.seen.Says(&t.sought) == failure.Clean && !e.isTooShortFor(t.first.Run) && !t.isBisecting(e)
}

// isBisecting reports whether a run went back to a build from before the failure. That build has
// not fixed it.
func (t *trail) isBisecting(e *entry) bool {
	isOlder := e.Build != Build{} && t.buildSince[e.Build] < t.first.at
	return isOlder && e.at > t.first.at && !t.badBuilds[e.Build]
}
