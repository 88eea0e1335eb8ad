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

// sighting returns the run's first finding that shows the sought failure, both as it is stored and
// as it is compared. The two lists are parallel. The run must show the failure.
func (e *entry) sighting(sought *failure.Finding) (*Sighting, *failure.Finding) {
	i := slices.IndexFunc(e.seen.Findings, func(found failure.Finding) bool { return failure.Shows(&found, sought) })
	return &e.Failures[i], &e.seen.Findings[i]
}

// index has the runs of a series, by what they can say. All its lists begin with the oldest run.
type index struct {
	runs          []*entry
	byName        map[string][]*entry       // by the IDs, aliases and known bugs of their findings
	byHeldChecker map[string][]*entry       // by the checkers that have held
	byGoneFailure map[failure.Name][]*entry // hunts, by the failures that they have found gone
	buildSince    map[Build]int             // the position of each build's first run
}

// indexOf indexes the runs of a series, oldest first, by the failures that they show, the checkers
// that held in them, and the failures that they found gone.
func indexOf(runs []*Run) *index {
	x := &index{
		byName: map[string][]*entry{}, byHeldChecker: map[string][]*entry{},
		byGoneFailure: map[failure.Name][]*entry{}, buildSince: map[Build]int{},
	}
	fullNames := fullNamesByID(runs)
	for at, r := range runs {
		seen, gone := r.observe(fullNames)
		e := &entry{r, at, seen}
		x.runs = append(x.runs, e)
		for _, found := range seen.Findings {
			addUnder(x.byName, append(found.Aliases, found.Title()), e)
		}
		addUnder(x.byHeldChecker, seen.Judged.Checkers, e)
		addUnder(x.byGoneFailure, gone, e)
		if _, isKnown := x.buildSince[r.Build]; !isKnown {
			x.buildSince[r.Build] = at
		}
	}
	return x
}

// addUnder appends a run to the list of each key, unless it is there already. Runs are added in
// their order, so it can only be at the list's end.
func addUnder[K comparable](lists map[K][]*entry, keys []K, e *entry) {
	for _, key := range keys {
		list := lists[key]
		isListed := len(list) > 0 && list[len(list)-1] == e
		if !isListed {
			lists[key] = append(list, e)
		}
	}
}

// between returns the runs whose positions in the series lie strictly between after and before.
// The runs must be sorted by position.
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

// follow goes through the runs that show the named failure, oldest first, and returns its row with
// its status and its rate.
func (x *index) follow(name failure.Name) Failure {
	t := &trail{index: x, sought: failure.Finding{Name: name}, lastAt: -1, badBuilds: map[Build]bool{}}
	for _, run := range x.byName[name.Title()] {
		if run.seen.Says(&t.sought) == failure.Shown {
			t.addSighting(run)
		}
	}
	t.conclude()
	return t.row
}

// addSighting advances the trail to the next run that shows the failure. The counts start anew if
// this is the first sighting, or if the failure was gone. Otherwise the clean runs since the last
// sighting count as misses. The row's counts are for display, and t.rate decides when it is gone.
func (t *trail) addSighting(run *entry) {
	if t.first == nil {
		_, found := run.sighting(&t.sought)
		t.first = run
		t.sought.Checker = found.Checker // only runs in which this checker held can be clean
	}
	switch {
	case t.wasGoneBefore(run):
		t.beginRow(track.Back, run)
	case run == t.first:
		t.beginRow(track.Open, run)
	default:
		misses := len(t.cleanRunsBefore(run.at))
		t.row.Of += misses
		t.rate.Clean += misses
	}
	t.lastAt = run.at
	t.badBuilds[run.Build] = true
	t.rate.Shown++
	t.addToRow(run)
}

// addToRow counts a run that shows the failure. The row keeps the words of the newest sighting, and
// the worst damage of all. It also notes the name that this run gave the failure, so that
// failuresOfSeries can list a renamed failure once.
func (t *trail) addToRow(run *entry) {
	sighting, found := run.sighting(&t.sought)
	t.row.Shown++
	t.row.Of++
	t.row.Last, t.row.Sentence, t.row.odd = run.Run, sighting.Sentence, sighting.Odd
	t.row.Rank = max(t.row.Rank, found.Rank)
	t.row.Lost, t.row.Violations = max(t.row.Lost, sighting.Lost), max(t.row.Violations, sighting.Violations)
	t.row.newestName = t.sought.Name
	if failure.Covers(found, &t.sought) { // only then is the finding surely all of this failure
		t.row.newestName = found.Name
	}
}

// beginRow starts a fresh row at a run that shows the failure, and looks back for LastGood: the
// newest clean run of another build, or else the newest clean run. Clean runs of the failed build
// itself show that the failure is rare, so they count for its rate.
func (t *trail) beginRow(status track.Presence, run *entry) {
	t.row = Failure{Name: t.sought.Name, Status: status, First: run.Run, Scenarios: []string{run.Scenario}}
	t.rate = track.Evidence{}
	for _, e := range slices.Backward(t.checkerHeldBefore(run.at)) {
		if !t.isClean(e) {
			continue
		}
		mayBeOtherBuild := !e.Build.isKnownToBe(run.Build)
		if mayBeOtherBuild {
			t.row.LastGood = e.Run
			return
		}
		if t.row.LastGood == nil { // it stays only if no other build is found
			t.row.LastGood = e.Run
		}
		t.rate.Clean++
	}
}

// wasGoneBefore reports whether the failure counted as gone before a run showed it again. Either a
// hunt found it gone, or enough clean runs came between. If the last of those was still on the
// build that had shown it, nothing was fixed, and the failure was only rare.
func (t *trail) wasGoneBefore(run *entry) bool {
	if t.huntFoundGoneBefore(run.at) {
		return true
	}
	if run == t.first {
		return false
	}
	clean := t.cleanRunsBefore(run.at)
	if len(clean) == 0 {
		return false
	}
	buildHasChanged := clean[len(clean)-1].Build != t.row.Last.Build
	return buildHasChanged && track.ByChance.IsGone(t.rate, len(clean))
}

// conclude gives the row its final status, from the runs after the failure's last sighting. It is
// Gone after enough clean runs or a hunt that found it gone, and FirstSeen if only the newest run
// has it.
func (t *trail) conclude() {
	row, end := &t.row, len(t.runs)
	row.CleanNeeded = track.ByChance.CleanNeeded(t.rate)
	row.Clean = t.countClean(t.checkerHeldBefore(end), row.CleanNeeded)
	if track.ByChance.IsGone(t.rate, row.Clean) || t.huntFoundGoneBefore(end) {
		row.Status = track.Gone
		return // later runs say nothing about its rate
	}
	row.Of += row.Clean // these runs could have shown it, so they lower its rate
	beganInNewestRun := t.first.at == end-1
	if row.Status == track.Open && beganInNewestRun && !t.wasPartOfBroader() {
		row.Status = track.FirstSeen
	}
}

// wasPartOfBroader reports whether the failure may be older than its first sighting. A failure of
// one partition or group can be split from a broad one. If the previous run showed the broad one,
// and did not rule out this one, it may have included it.
func (t *trail) wasPartOfBroader() bool {
	_, found := t.first.sighting(&t.sought)
	if found.Broad == nil || t.first.at == 0 {
		return false
	}
	previous := &t.runs[t.first.at-1].seen
	return previous.Says(found.Broad) == failure.Shown && previous.Says(&t.sought) != failure.Clean
}

// huntFoundGoneBefore reports whether a hunt, which repeats known failures on purpose, found this
// one gone between its last sighting and a position in the series.
func (t *trail) huntFoundGoneBefore(position int) bool {
	return len(between(t.byGoneFailure[t.sought.Name], t.lastAt, position)) > 0
}

// checkerHeldBefore lists the runs between the failure's last sighting and a position in which its
// checker found nothing wrong. Only those can show that the failure is absent.
func (t *trail) checkerHeldBefore(position int) []*entry {
	return between(t.byHeldChecker[t.sought.Checker], t.lastAt, position)
}

// countClean counts the runs that are clean of the failure. It stops at limit, so that a failure
// that has long been gone does not visit the whole history.
func (t *trail) countClean(runs []*entry, limit int) (clean int) {
	for _, e := range runs {
		if clean == limit {
			break
		}
		if t.isClean(e) {
			clean++
		}
	}
	return clean
}

// cleanRunsBefore lists the clean runs between the failure's last sighting and a position.
func (t *trail) cleanRunsBefore(position int) []*entry {
	return slices.DeleteFunc(slices.Clone(t.checkerHeldBefore(position)), func(e *entry) bool { return !t.isClean(e) })
}

// isClean reports whether a run is evidence that the failure is absent. It must have checked for
// the failure without finding it, have been long enough, and not have tested an older build.
func (t *trail) isClean(e *entry) bool {
	return e.seen.Says(&t.sought) == failure.Clean && !e.isTooShortFor(t.first.Run) && !t.isBisecting(e)
}

// isBisecting reports whether a run after the first sighting went back to an older build that has
// never shown the failure. Such a run is no evidence of a fix.
func (t *trail) isBisecting(e *entry) bool {
	isBuildKnown := e.Build != Build{}
	buildPredatesFailure := isBuildKnown && t.buildSince[e.Build] < t.first.at
	ranAfterFailure := e.at > t.first.at
	return buildPredatesFailure && ranAfterFailure && !t.badBuilds[e.Build]
}
