package track

import (
	"maps"
	"slices"
	"time"

	"soak/history/failure"
)

// This file counts the clean repeats of a failure, and so says whether a build still has it.

// Series is the one whose build is judged.
type Series struct {
	Build, Settings string
	Began           time.Time
}

// Status is a failure's presence in a series, with its evidence.
type Status struct {
	Presence Presence
	// IsSeen says that the series has shown it, and HasGone that the series has found it gone.
	IsSeen, HasGone bool
	Absence
}

// Absence is the evidence against a failure, with one set of settings.
type Absence struct {
	// Missed counts the series with a clean repeat on a build that has shown it, since it last did.
	// They only show that it is rare.
	Missed int
	// Shown counts the failed run, and the repeats that have shown it again.
	Shown int
	// Clean counts those on other builds, since a build that has shown it was last tested. The next
	// build may descend from that one.
	Clean, CleanNeeded int
	// AwaitsSearch says that a search has found it, and no whole search has missed it yet. Its steps
	// may show it only beside other sequences.
	AwaitsSearch bool
}

// isGone applies the policy to the counts. While a whole search is still due, the clean repeats of
// later builds do not count yet.
func (a Absence) isGone(policy Policy) bool {
	clean := a.Clean
	if a.AwaitsSearch {
		clean = 0
	}
	return policy.IsGone(Evidence{Shown: a.Shown, Clean: a.Missed}, clean)
}

// Status says whether the build of a series has the failure. It compares that with what was known
// when the series began, to tell whether the failure is new, back, still open, or has just gone.
func (r *Record) Status(s Series) Status {
	now := knowledge{record: r, sightings: r.Sightings, cleans: r.cleanRepeats()}
	before := now.before(s.Began)
	presenceBefore := before.presenceIn(s)
	status := Status{Presence: now.presenceIn(s), Absence: now.absenceWith(s.Settings)}
	hasNewSighting := len(now.sightings) > len(before.sightings)
	status.IsSeen = hasNewSighting && r.IsShownBy(s.Build)
	switch {
	case !status.IsSeen:
		status.HasGone = status.Presence == Gone && presenceBefore != Gone
	case len(before.sightings) == 0, presenceBefore == Elsewhere:
		status.Presence = FirstSeen
	case presenceBefore == Gone:
		status.Presence = Back
	default:
		status.Presence = Open
	}
	return status
}

// cleanRepeats lists the repeats of any of the failure's runs that count towards "gone".
func (r *Record) cleanRepeats() (cleans []*Entry) {
	folders := map[string]bool{}
	for _, s := range r.Own {
		folders[s.Folder] = true
	}
	for folder := range folders {
		for _, repeat := range r.Repeats(folder) {
			if r.countsAsClean(repeat) {
				cleans = append(cleans, repeat)
			}
		}
	}
	return cleans
}

// countsAsClean reports whether a repeat suggests that the failure is fixed. Dropping the failing
// version of a request is a fix, but switching a whole feature off is none.
func (r *Record) countsAsClean(repeat *Entry) bool {
	if repeat.IsOnBaseline() || repeat.IsComparison {
		return false
	}
	answer := repeat.Says(&r.Sought)
	_, wasCheckedInSomeVersion := repeat.Judged.Checks[r.Sought.Check()]
	isVersionDropped := answer == failure.NotOffered && wasCheckedInSomeVersion
	return answer == failure.Clean || isVersionDropped
}

// knowledge is what was known of a failure at some time.
type knowledge struct {
	record    *Record
	sightings []Sighting
	cleans    []*Entry
	until     time.Time // zero: now
}

// before returns what was known before a time: it leaves out the series that began then or later.
func (k knowledge) before(until time.Time) knowledge {
	k.until = until
	k.sightings = slices.DeleteFunc(slices.Clone(k.sightings), func(s Sighting) bool { return !k.has(s.Run) })
	k.cleans = slices.DeleteFunc(slices.Clone(k.cleans), func(e *Entry) bool { return !k.has(e) })
	return k
}

// has reports whether a run is part of this knowledge, as its series began before k.until.
func (k knowledge) has(e *Entry) bool { return k.until.IsZero() || e.Began.Before(k.until) }

// presenceIn says whether the build of a series has the failure. If that build has shown it, only
// its own clean repeats can clear it.
func (k knowledge) presenceIn(s Series) Presence {
	if !hasBuild(k.sightings, s.Build) {
		return k.presenceOnLaterBuild(s.Settings)
	}
	const cleanOnLaterBuilds = 0
	onThisBuild := Evidence{Clean: k.missesOn(s.Build)}
	if k.record.Policy().IsGone(onThisBuild, cleanOnLaterBuilds) {
		return Gone
	}
	return Open
}

// presenceOnLaterBuild says whether a failure is gone from a build that has never shown it, and
// that runs with these settings. Clean repeats count only for their own settings. If they clear
// only settings that have never shown the failure, it is Elsewhere.
func (k knowledge) presenceOnLaterBuild(settings string) Presence {
	shownWith := map[string]bool{}
	for _, seen := range k.sightings {
		shownWith[seen.Run.Settings] = true
	}
	openWith := slices.DeleteFunc(slices.Collect(maps.Keys(shownWith)), k.isGoneWith)
	const notStored = "" // older runs lack their settings, which may have been these
	mayBeTheseSettings := slices.Equal(openWith, []string{notStored})
	switch {
	case len(openWith) == 0:
		return Gone
	case !k.isGoneWith(settings):
		return Unsure
	case shownWith[settings], mayBeTheseSettings:
		return Gone
	}
	return Elsewhere
}

// isGoneWith reports whether the failure has had enough clean repeats with these settings.
func (k knowledge) isGoneWith(settings string) bool {
	return k.absenceWith(settings).isGone(k.record.Policy())
}

// missesOn counts the series in which a build has had a clean repeat since it last showed the
// failure.
func (k knowledge) missesOn(build string) int {
	var lastSeen time.Time
	for _, s := range k.sightings {
		if s.Run.Build == build {
			lastSeen = s.Run.Began
		}
	}
	return k.seriesWithACleanRepeat(func(e *Entry) bool { return e.Build == build && e.Began.After(lastSeen) })
}

// seriesWithACleanRepeat counts the series in which one of the chosen repeats was clean.
func (k knowledge) seriesWithACleanRepeat(isChosen func(*Entry) bool) int {
	series := map[int64]bool{}
	for _, e := range k.cleans {
		if isChosen(e) {
			series[e.Began.UnixNano()] = true
		}
	}
	return len(series)
}

// absenceWith counts the clean repeats with one set of settings: those on builds that have shown
// the failure, and those on later builds. A failure that a search has found also awaits a whole
// search on a later build.
func (k knowledge) absenceWith(settings string) Absence {
	failed := k.failedBuilds(settings)
	isOnFailedBuild := func(e *Entry) bool {
		return e.Settings == settings && failed.builds[e.Build] && e.Began.After(failed.lastSeen)
	}
	isOnLaterBuild := func(e *Entry) bool {
		return e.Settings == settings && !failed.builds[e.Build] && e.Began.After(failed.lastTested) && k.has(e)
	}
	a := Absence{Missed: k.seriesWithACleanRepeat(isOnFailedBuild), Shown: k.runsThatShow()}
	a.CleanNeeded = k.record.Policy().CleanNeeded(Evidence{Shown: a.Shown, Clean: a.Missed})
	for _, repeat := range k.cleans {
		if isOnLaterBuild(repeat) {
			a.Clean++
		}
	}
	wasFoundBySearch := slices.ContainsFunc(k.sightings, func(s Sighting) bool { return s.Run.IsSearch })
	a.AwaitsSearch = wasFoundBySearch && !slices.ContainsFunc(k.record.index.searches, isOnLaterBuild)
	return a
}

// runsThatShow counts the failed run, and its repeats that have shown the failure again. Other runs
// have other schedules, so they say nothing about the chance of a repeat.
func (k knowledge) runsThatShow() int {
	repeats := map[*Entry]bool{}
	for _, s := range k.sightings {
		if s.Run.Judged.Repeated != "" && !s.Run.IsComparison {
			repeats[s.Run] = true
		}
	}
	return 1 + len(repeats)
}

// failedBuilds are those that have shown a failure.
type failedBuilds struct {
	builds map[string]bool
	// lastSeen is when one of them last showed it, and lastTested when one was last tested at all.
	lastSeen, lastTested time.Time
}

// failedBuilds collects the builds that have shown the failure with any settings. The two times,
// after which clean repeats count, come only from sightings with these settings. If there is none,
// both are the time of the very first sighting.
func (k knowledge) failedBuilds(settings string) failedBuilds {
	first := k.record.Sightings[0].Run.Began
	failed := failedBuilds{builds: map[string]bool{}, lastSeen: first, lastTested: first}
	for _, s := range k.sightings {
		failed.builds[s.Run.Build] = true
		if s.Run.Settings == settings {
			failed.lastSeen = s.Run.Began
			failed.lastTested = later(failed.lastTested, k.lastSeriesOf(s.Run.Build))
		}
	}
	return failed
}

// lastSeriesOf is when the last series on a build began.
func (k knowledge) lastSeriesOf(build string) time.Time {
	for _, e := range slices.Backward(k.record.index.byBuild[build]) {
		if k.has(e) {
			return e.Began
		}
	}
	return time.Time{}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
