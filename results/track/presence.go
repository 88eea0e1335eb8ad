package track

import (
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
	// Clean counts those on other builds, since a build that has shown it was last tested. The next
	// build may descend from that one.
	Clean, CleanNeeded int
	// AwaitsSearch says that a search has found it, and no whole search has missed it yet. Its steps
	// may show it only beside other sequences.
	AwaitsSearch bool
}

func (a Absence) isGone() bool {
	return a.Missed >= CleanOnSameBuild || (a.Clean >= a.CleanNeeded && !a.AwaitsSearch)
}

// Status says whether the build of a series has the failure.
func (r *Record) Status(s Series) Status {
	now := knowledge{record: r, sightings: r.Sightings, cleans: r.cleanRepeats()}
	before := now.before(s.Began)
	status := Status{Absence: now.absenceWith(s.Settings)}
	status.IsSeen = len(now.sightings) > len(before.sightings) && r.IsShownBy(s.Build)
	was, is := before.presenceIn(s), now.presenceIn(s)
	switch {
	case !status.IsSeen:
		status.Presence, status.HasGone = is, is == Gone && was != Gone
	case len(before.sightings) == 0, was == Elsewhere:
		status.Presence = FirstSeen
	case was == Gone:
		status.Presence = Back
	default:
		status.Presence = Open
	}
	return status
}

// cleanRepeats lists those on tested builds. A check that has lost only the failing version counts,
// but a feature that is switched off fixes nothing.
func (r *Record) cleanRepeats() (cleans []*Entry) {
	folders := map[string]bool{}
	for _, s := range r.Own {
		folders[s.Folder] = true
	}
	for folder := range folders {
		for _, e := range r.Repeats(folder) {
			answer := e.Says(&r.Sought)
			_, hasOtherVersions := e.Judged.Checks[r.Sought.Check()]
			isClean := answer == failure.Clean || (answer == failure.NotOffered && hasOtherVersions)
			if isClean && e.Build != "" && !e.IsComparison {
				cleans = append(cleans, e)
			}
		}
	}
	return cleans
}

// knowledge is what was known of a failure at some time.
type knowledge struct {
	record    *Record
	sightings []Sighting
	cleans    []*Entry
	until     time.Time // zero: now
}

func (k knowledge) before(until time.Time) knowledge {
	k.until = until
	k.sightings = slices.DeleteFunc(slices.Clone(k.sightings), func(s Sighting) bool { return !k.has(s.Run) })
	k.cleans = slices.DeleteFunc(slices.Clone(k.cleans), func(e *Entry) bool { return !k.has(e) })
	return k
}

func (k knowledge) has(e *Entry) bool { return k.until.IsZero() || e.Began.Before(k.until) }

// presenceIn is Open, Unsure, Elsewhere or Gone.
func (k knowledge) presenceIn(s Series) Presence {
	if hasBuild(k.sightings, s.Build) {
		if k.missesOn(s.Build) < CleanOnSameBuild {
			return Open
		}
		return Gone
	}
	shownWith := map[string]bool{}
	for _, seen := range k.sightings {
		shownWith[seen.Run.Settings] = true
	}
	var openWith []string
	for settings := range shownWith {
		if !k.absenceWith(settings).isGone() {
			openWith = append(openWith, settings)
		}
	}
	switch {
	case len(openWith) == 0:
		return Gone
	case !k.absenceWith(s.Settings).isGone():
		return Unsure
	case shownWith[s.Settings], slices.Equal(openWith, []string{""}): // unknown settings may be these
		return Gone
	}
	return Elsewhere
}

// missesOn counts the series after its last sighting in which a build had a clean repeat.
func (k knowledge) missesOn(build string) int {
	var lastSeen time.Time
	for _, s := range k.sightings {
		if s.Run.Build == build {
			lastSeen = s.Run.Began
		}
	}
	return k.seriesWithACleanRepeat(func(e *Entry) bool { return e.Build == build && e.Began.After(lastSeen) })
}

func (k knowledge) seriesWithACleanRepeat(counts func(*Entry) bool) int {
	series := map[int64]bool{}
	for _, e := range k.cleans {
		if counts(e) {
			series[e.Began.UnixNano()] = true
		}
	}
	return len(series)
}

// absenceWith counts the clean repeats with one set of settings. None counts from before any build
// had the failure.
func (k knowledge) absenceWith(settings string) (a Absence) {
	hasFailed := map[string]bool{} // by build
	lastSeen := k.record.Sightings[0].Run.Began
	lastTested := lastSeen // a build that has failed
	for _, s := range k.sightings {
		hasFailed[s.Run.Build] = true
		a.AwaitsSearch = a.AwaitsSearch || s.Run.IsSearch
		if s.Run.Settings == settings {
			lastSeen = s.Run.Began
			lastTested = later(lastTested, k.lastSeriesOf(s.Run.Build))
		}
	}
	isOnFailedBuild := func(e *Entry) bool { return e.Settings == settings && hasFailed[e.Build] && e.Began.After(lastSeen) }
	isOnLaterBuild := func(e *Entry) bool { return e.Settings == settings && !hasFailed[e.Build] && e.Began.After(lastTested) }
	a.Missed = k.seriesWithACleanRepeat(isOnFailedBuild)
	a.CleanNeeded = k.record.Policy().CleanNeeded(Evidence{Clean: a.Missed})
	for _, e := range k.cleans {
		if isOnLaterBuild(e) {
			a.Clean++
		}
	}
	for _, search := range k.record.index.searches {
		if k.has(search) && isOnLaterBuild(search) {
			a.AwaitsSearch = false
		}
	}
	return a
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
