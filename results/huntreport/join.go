package huntreport

import (
	"cmp"
	"slices"
)

// Section is a heading under which failures are listed.
type Section string

// The sections.
const (
	SectionNew      Section = "new"
	SectionOpen     Section = "still open"
	SectionUnsure   Section = "not seen again, and not yet shown to be gone"
	SectionKnown    Section = "known bugs of Kafka"
	SectionAccepted Section = "accepted"
	SectionGone     Section = "gone"
)

var sectionOrder = []Section{SectionNew, SectionOpen, SectionUnsure, SectionKnown, SectionAccepted, SectionGone}

// Section is where the finding is listed.
func (f *Finding) Section() Section {
	switch {
	case f.Status == Gone:
		return SectionGone
	case f.Accepted != "":
		return SectionAccepted
	case f.Status == Unsure:
		return SectionUnsure
	case f.KnownBug != "":
		return SectionKnown
	case f.Status == Open:
		return SectionOpen
	}
	return SectionNew
}

// Key tells findings apart. A name such as records-lost may stand for a known bug and for another.
func (f *Finding) Key() string { return f.ID + " " + f.KnownBug }

// isPresent reports whether the tested build has the finding, and nobody has accepted it.
func (f *Finding) isPresent() bool {
	return f.Accepted == "" && f.Status != Gone && f.Status != Unsure
}

// joins reports whether two findings are listed as one failure. A known bug takes in no finding
// that lacks its sign, and no finding hides under one that is accepted or gone.
func (f *Finding) joins(other *Finding) bool {
	sameStanding := f.Section() == other.Section() || f.isPresent() && other.isPresent()
	if !sameStanding || f.KnownBug != other.KnownBug {
		return false
	}
	isShared := func(mark string) bool { return slices.Contains(other.Marks, mark) }
	return f.KnownBug != "" || slices.ContainsFunc(f.Marks, isShared)
}

// has reports whether a finding joins any of the failure's.
func (f *Failure) has(found *Finding) bool {
	return f.joins(found) || slices.ContainsFunc(f.Also, func(other Finding) bool { return other.joins(found) })
}

// join groups findings into failures, and sorts these.
func join(findings []Finding) []Failure {
	findings = slices.Clone(findings)
	// The oldest finding names a failure: a new name of an old defect is not new.
	slices.SortStableFunc(findings, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(isNew(&a), isNew(&b)), cmp.Compare(b.Harm, a.Harm))
	})
	failures := []Failure{}
	for _, f := range findings {
		failures = addFinding(failures, f)
	}
	slices.SortStableFunc(failures, func(a, b Failure) int {
		bySection := cmp.Compare(slices.Index(sectionOrder, a.Section()), slices.Index(sectionOrder, b.Section()))
		return cmp.Or(bySection, cmp.Compare(b.Harm, a.Harm))
	})
	return failures
}

// addFinding gives a finding to the first failure that it joins. It may link later ones to that.
func addFinding(failures []Failure, found Finding) []Failure {
	at := slices.IndexFunc(failures, func(f Failure) bool { return f.has(&found) })
	if at < 0 {
		return append(failures, Failure{Finding: found})
	}
	kept := failures[:at+1]
	first := &kept[at]
	first.Also = append(first.Also, found)
	for _, later := range failures[at+1:] {
		if !later.has(&found) {
			kept = append(kept, later)
			continue
		}
		first.Also = append(first.Also, later.Finding)
		first.Also = append(first.Also, later.Also...)
	}
	return kept
}

func isNew(f *Finding) int {
	if f.Status == New {
		return 1
	}
	return 0
}

// Listed is the failures of one section.
type Listed struct {
	Section  Section
	Failures []Failure
}

// Sections are those that have a failure, in their order.
func (r *Result) Sections() (all []Listed) {
	for _, f := range r.Failures {
		if len(all) == 0 || all[len(all)-1].Section != f.Section() {
			all = append(all, Listed{Section: f.Section()})
		}
		last := &all[len(all)-1]
		last.Failures = append(last.Failures, f)
	}
	return all
}
