package huntreport

import (
	"cmp"
	"slices"
)

// UnknownCause is the cause of a loss for which no fault is blamed.
const UnknownCause = "unknown"

// Key tells findings apart. A name such as records-lost may stand for a known bug and for another.
func (f *Finding) Key() string { return f.Name() + " " + f.KnownBug }

// Name is the ID with the blamed fault, as in "records-lost after kill".
func (f *Finding) Name() string { return f.ID + f.causeWords() }

func (f *Finding) causeWords() string {
	switch f.Cause {
	case "":
		return ""
	case UnknownCause:
		return " for an unknown reason"
	}
	return " after " + f.Cause
}

// joins reports whether two findings show one defect. A known bug takes in no finding that lacks
// its sign, and no finding hides under one that is accepted, old or undecided.
func (f *Finding) joins(other *Finding) bool {
	if f.standsApart() != other.standsApart() || f.KnownBug != other.KnownBug {
		return false
	}
	isShared := func(mark string) bool { return slices.Contains(other.Marks, mark) }
	if f.KnownBug != "" || slices.ContainsFunc(f.Marks, isShared) {
		return true
	}
	return f.Facts.SameDefect(f.rank(), &other.Facts, other.rank())
}

// standsApart is the finding's standing if that keeps it from the others, and "" otherwise.
func (f *Finding) standsApart() Section {
	standing := f.Section()
	apart := []Section{SectionAccepted, SectionUndecided, SectionElsewhere, SectionOld, SectionRare, SectionBetter}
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
	findings = slices.Clone(findings)
	slices.SortStableFunc(findings, func(a, b Finding) int { return slices.Compare(a.precedence(), b.precedence()) })
	failures := []Failure{}
	for _, f := range findings {
		f.Rank = f.rank()
		failures = addFinding(failures, f)
	}
	return failures
}

// byPresence has first the statuses that say most about the tested build. An old finding comes
// before a new one, as a new name of an old defect is not new.
var byPresence = []Status{Open, Back, New, Unsure, Gone}

// precedence is lowest for the finding that names a failure, and tells it.
func (f *Finding) precedence() []int {
	isNoWorse := f.Comparison == "" || !f.Fails()
	return []int{btoi(isNoWorse), slices.Index(byPresence, f.Status), btoi(f.isOdd()), -int(f.rank()), btoi(f.Facts.Sent == "")}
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
	if f.Status == New && other.Status == Unsure { // an earlier build has shown it under another name
		f.Status, f.FirstSeen = Open, other.FirstSeen
	}
	if other.Status != Gone || f.Status == Gone {
		f.Rank = max(f.Rank, other.Rank)
	}
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
