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
	// Missed counts the clean repeats on builds that have shown it, since they last did. They only
	// show that it is rare.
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
			if isClean && e.Build != "" {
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

// missesOn counts the clean repeats on a build, in the series after its last sighting.
func (k knowledge) missesOn(build string) (misses int) {
	var lastSeen time.Time
	for _, s := range k.sightings {
		if s.Run.Build == build {
			lastSeen = s.Run.Began
		}
	}
	for _, e := range k.cleans {
		if e.Build == build && e.Began.After(lastSeen) {
			misses++
		}
	}
	return misses
}

func (k knowledge) absenceWith(settings string) (a Absence) {
	failing := map[string]bool{}
	lastSeen := k.record.Sightings[0].Run.Began // no run counts from before any build had it
	lastTested := lastSeen
	for _, s := range k.sightings {
		failing[s.Run.Build] = true
		a.AwaitsSearch = a.AwaitsSearch || s.Run.IsSearch
		if s.Run.Settings == settings {
			lastSeen, lastTested = s.Run.Began, later(lastTested, k.lastSeriesOf(s.Run.Build))
		}
	}
	isOnFixedBuild := func(e *Entry) bool {
		return e.Settings == settings && !failing[e.Build] && e.Began.After(lastTested)
	}
	for _, e := range k.cleans {
		switch {
		case isOnFixedBuild(e):
			a.Clean++
		case e.Settings == settings && failing[e.Build] && e.Began.After(lastSeen):
			a.Missed++
		}
	}
	for _, search := range k.record.index.searches {
		if search.Build != "" && k.has(search) && isOnFixedBuild(search) {
			a.AwaitsSearch = false
		}
	}
	a.CleanNeeded = k.record.Policy().CleanNeeded(Evidence{Clean: a.Missed})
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
