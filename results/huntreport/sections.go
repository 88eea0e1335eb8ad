package huntreport

import (
	"cmp"
	"slices"

	"soak/results/listing"
	"soak/results/track"
)

// Section is the standing of a finding, or a heading under which failures are listed.
type Section string

// The standings, which the sentence of the verdict counts. The last five are headings too.
const (
	SectionNew       Section = "new"
	SectionOpen      Section = "still open"
	SectionKnown     Section = "known bugs of Kafka"
	SectionUndecided Section = "undecided, for lack of a processor or of time"
	SectionUnsure    Section = "not seen again, and not yet shown to be gone"
	SectionElsewhere Section = "only with other settings"
	SectionAccepted  Section = "accepted"
	SectionGone      Section = "gone"
)

// The other headings.
const (
	SectionFading   Section = "may be fixed, as the repeats are clean so far"
	SectionChanged  Section = "new since the last hunt"
	SectionOrdinary Section = "harms ordinary clients"
	SectionUntried  Section = "of an earlier build, and not tried yet"
	SectionOdd      Section = "needs odd fields, unused versions or extreme settings"
)

// The standings against a baseline, which are headings too. They take the place of the first three.
const (
	SectionWorse      Section = "new, as the baseline does not have them"
	SectionNewFeature Section = "in a feature that the baseline lacks"
	SectionUncompared Section = "not yet shown to be old or new"
	SectionBetter     Section = "fixed since the baseline"
	SectionOld        Section = "old, as the baseline has them too"
	SectionSetAside   Section = "set aside, as they repeat on neither build"
)

// SectionBlocking is the heading of an old failure that keeps the hunt from testing either build.
const SectionBlocking Section = "old, and stops both builds: fix it first"

var standings = []Section{
	SectionNew, SectionOpen, SectionUnsure, SectionKnown, SectionUndecided, SectionElsewhere, SectionAccepted, SectionGone,
}

// headings begin with what has changed, and go on with what is to be fixed first.
var headings = []Section{
	SectionBlocking, SectionWorse, SectionNewFeature, SectionUncompared, SectionBetter,
	SectionGone, SectionFading, SectionChanged, SectionOrdinary, SectionUndecided, SectionUnsure, SectionUntried,
	SectionOdd, SectionOld, SectionSetAside, SectionElsewhere, SectionAccepted,
}

// NotTried is the Progress of a finding that this hunt has not repeated.
const NotTried = "not tried"

// Section is the finding's standing.
func (f *Finding) Section() Section {
	switch {
	case f.Presence == track.Gone && f.Comparison == track.Old:
		return SectionBetter
	case f.Presence == track.Gone:
		return SectionGone
	case f.Presence == track.Elsewhere:
		return SectionElsewhere
	case f.Accepted != "":
		return SectionAccepted
	case f.Presence == track.Unsure && f.Comparison != track.Old && f.Comparison != track.SetAside:
		return SectionUnsure
	case f.Presence == track.Stall && f.Comparison != track.Old:
		return SectionUndecided
	case f.Comparison != "":
		return cmp.Or(sectionsOfComparisons[f.Comparison], SectionUncompared)
	case f.KnownBug != "":
		return SectionKnown
	case f.Presence == track.Open:
		return SectionOpen
	}
	return SectionNew
}

// Fails reports whether the finding makes its hunt VIOLATED.
func (f *Finding) Fails() bool { return f.Verdict() == listing.Violated }

// isPresent reports whether the tested build has the finding, and nobody has accepted it.
func (f *Finding) isPresent() bool {
	isStillThere := f.Section() == SectionOld && f.Presence != track.Unsure
	return f.Fails() || f.Section() == SectionUncompared || isStillThere
}

func (f *Failure) isOdd() bool {
	return !slices.ContainsFunc(f.findings(), func(found Finding) bool { return !found.IsOdd() })
}

func (r *Result) headingOf(f *Failure) Section {
	isClean := func(found Finding) bool { return found.Clean > 0 || found.Presence == track.Gone }
	switch standing := f.Section(); {
	case f.isBlocking():
		return SectionBlocking
	case standing == SectionUnsure && slices.ContainsFunc(f.findings(), isClean):
		return SectionFading
	case standing == SectionUnsure && f.isOdd():
		return SectionOdd
	case standing == SectionUnsure && f.Progress == NotTried:
		return SectionUntried
	case !f.isPresent(), f.Comparison != "":
		return standing
	case f.isOdd():
		return SectionOdd
	case f.Presence == track.Back, standing == SectionNew && len(r.Earlier) > 0:
		return SectionChanged
	}
	return SectionOrdinary
}

// list puts the failures into the order of every form.
func (r *Result) list(failures []Failure) []Failure {
	for i := range failures {
		failures[i].Heading = r.headingOf(&failures[i])
	}
	slices.SortStableFunc(failures, func(a, b Failure) int {
		byHeading := cmp.Compare(slices.Index(headings, a.Heading), slices.Index(headings, b.Heading))
		knownLast := cmp.Compare(btoi(a.KnownBug != ""), btoi(b.KnownBug != ""))
		return cmp.Or(byHeading, cmp.Compare(b.Rank, a.Rank), knownLast)
	})
	return failures
}

// Listed is the failures of one section.
type Listed struct {
	Section  Section
	Failures []Failure
}

// IsFolded reports whether a reader opens the section only on request.
func (l Listed) IsFolded() bool {
	return slices.Contains([]Section{SectionOdd, SectionOld, SectionSetAside, SectionElsewhere, SectionAccepted}, l.Section)
}

// Sections are those that have a failure, in their order.
func (r *Result) Sections() (all []Listed) {
	for _, f := range r.Failures {
		heading := cmp.Or(f.Heading, f.Section()) // older results have no headings
		if len(all) == 0 || all[len(all)-1].Section != heading {
			all = append(all, Listed{Section: heading})
		}
		last := &all[len(all)-1]
		last.Failures = append(last.Failures, f)
	}
	return all
}
