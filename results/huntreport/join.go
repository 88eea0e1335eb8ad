package huntreport

import (
	"cmp"
	"slices"

	"soak/history/failure"
	"soak/results/track"
)

// This file joins findings into rows. They are only for display: the verdict is given before.

// joins reports whether two findings show one defect. No finding hides under one that is accepted,
// old or undecided.
func (f *Finding) joins(other *Finding) bool {
	return f.standsApart() == other.standsApart() && failure.Resembles(&f.Finding, &other.Finding)
}

// standsApart is the finding's standing if that keeps it from the others, and "" otherwise.
func (f *Finding) standsApart() Section {
	standing := f.Section()
	apart := []Section{SectionAccepted, SectionUndecided, SectionElsewhere, SectionOld, SectionSetAside, SectionBetter}
	if slices.Contains(apart, standing) {
		return standing
	}
	return ""
}

// has reports whether two rows are one defect. Exceptions at different places are not, whatever
// finding would link them, unless both have the sign of one known bug.
func (f *Failure) has(other *Failure) bool {
	if f.KnownBug == "" && f.place() != "" && other.place() != "" && f.place() != other.place() {
		return false
	}
	for _, own := range f.findings() {
		if slices.ContainsFunc(other.findings(), func(found Finding) bool { return own.joins(&found) }) {
			return true
		}
	}
	return false
}

func (f *Failure) place() (place string) {
	for _, found := range f.findings() {
		place = cmp.Or(place, found.Facts.Place)
	}
	return place
}

// join groups findings into failures.
func join(findings []Finding) []Failure {
	findings = joinVersions(findings)
	slices.SortStableFunc(findings, func(a, b Finding) int { return slices.Compare(a.precedence(), b.precedence()) })
	failures := []Failure{}
	for _, f := range findings {
		failures = addFinding(failures, f)
	}
	return failures
}

// joinVersions joins the findings of a probe's check that differ only in the request's version into
// one, which lists all those versions. Other findings stay as they are.
func joinVersions(findings []Finding) (joined []Finding) {
	for _, f := range findings {
		at := slices.IndexFunc(joined, func(other Finding) bool {
			return other.Name == f.Name && other.Rank == f.Rank && other.Standing == f.Standing
		})
		isOfProbe := f.Check() != ""
		if at < 0 || !isOfProbe {
			joined = append(joined, f)
			continue
		}
		versions := slices.Concat(joined[at].Versions, f.Versions)
		slices.Sort(versions)
		joined[at].Versions = slices.Compact(versions)
		joined[at].NewestFails = joined[at].NewestFails || f.NewestFails
	}
	return joined
}

// byPresence has first the statuses that say most about the tested build. An old finding comes
// before a new one, as a new name of an old defect is not new.
var byPresence = []track.Presence{track.Open, track.Back, track.FirstSeen, track.Unsure, track.Gone}

// precedence is lowest for the finding that names a failure, and tells it.
func (f *Finding) precedence() []int {
	return []int{btoi(!f.Fails()), slices.Index(byPresence, f.Presence), btoi(f.IsOdd()), -int(f.Rank), btoi(f.Facts.Sent == "")}
}

// addFinding gives a finding to the first failure that it joins. It may link later ones to that.
func addFinding(failures []Failure, found Finding) []Failure {
	row := Failure{Finding: found, Rank: found.Rank}
	at := slices.IndexFunc(failures, func(f Failure) bool { return f.has(&row) })
	if at < 0 {
		return append(failures, row)
	}
	kept := failures[:at+1]
	first := &kept[at]
	first.take(&row)
	for _, later := range failures[at+1:] {
		if later.has(&row) && first.has(&later) {
			first.take(&later)
		} else {
			kept = append(kept, later)
		}
	}
	return kept
}

// take adds the findings of another row. What is gone no longer counts for the rank of an open row.
func (f *Failure) take(other *Failure) {
	f.Also = append(f.Also, other.findings()...)
	if f.Presence == track.FirstSeen && other.Presence == track.Unsure { // an earlier build has shown it under another name
		f.Presence, f.FirstSeen = track.Open, other.FirstSeen
	}
	if other.Presence != track.Gone || f.Presence == track.Gone {
		f.Rank = max(f.Rank, other.Rank)
	}
	if f.Rank != f.Finding.Rank {
		f.OwnRank = f.Finding.Rank
	}
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
