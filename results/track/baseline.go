package track

import (
	"cmp"
	"slices"

	"soak/history/failure"
)

// This file decides whether a baseline has a failure too. One sighting there shows that it has.
// Clean repeats show that it has not only if the failure's rate on the tested build rules them out.

const (
	// settledDoubt is the chance of the baseline's clean repeats at which no further one is made. A
	// run under faults takes minutes, so its failure is a regression from fairDoubt on.
	settledDoubt = 0.01
	fairDoubt    = 0.0501
	// RareAfter is how many clean repeats make a single sighting rare.
	RareAfter = 3
)

// Baseline is the build that failures are compared with.
type Baseline struct {
	Files string   // see Entry.Files
	Bugs  []string // the known bugs of its release
	// LaterBugs are the known bugs that came only with a later release.
	LaterBugs []string
}

// Trial is the evidence for one failure on the tested build and on the baseline.
type Trial struct {
	Rank failure.Rank
	// Sightings counts all runs of the tested build that have shown it. Here counts its repeats, which
	// include all further runs of the same schedule.
	Sightings int
	Here      Evidence
	// Baseline counts any run that has shown it there, and the clean repeats.
	Baseline Evidence
	// IsListed says that it is a known bug of the baseline's release.
	IsListed bool
	// CameLater says that it is a known bug of a later release only. One clean repeat is then enough.
	CameLater bool
	// Lacking is what the failure needs, and the baseline does not offer.
	Lacking string
	// AllowedDoubt is the greatest Doubt at which it counts as a regression.
	AllowedDoubt float64
}

// Doubt is the chance that the baseline has the failure too, at the tested build's rate, and that
// its repeats were all clean by luck. It is 1 while no repeat has shown the failure, as there is no
// rate then. The list of known bugs, borne out by a clean repeat, leaves no doubt.
func (t *Trial) Doubt() float64 {
	if t.CameLater && t.Baseline.Clean > 0 {
		return 0
	}
	if t.Here.Shown == 0 {
		return 1
	}
	return Miss(t.Here.Shown, t.Here.Shown+t.Here.Clean, t.Baseline.Clean)
}

// Comparison says whether the failure is old, new or too rare to compare. It is new once luck can
// no longer explain the baseline's clean repeats, or once the baseline has refused its feature. A
// grave failure is never excused as rare, nor by the list of known bugs, as it may only look like
// one of those.
func (t *Trial) Comparison() Comparison {
	baselineLacksIt := t.Doubt() <= t.AllowedDoubt
	isFluke := t.Sightings == 1 && t.Here.Clean >= RareAfter && t.Baseline.Clean > 0
	switch {
	case t.Baseline.Shown > 0:
		return Old
	case t.IsListed && !t.Rank.IsGrave():
		return Old
	case t.Lacking != "":
		return InNewFeature
	case baselineLacksIt:
		return Regression
	case isFluke && !t.Rank.IsGrave():
		return Rare
	}
	return NotCompared
}

// IsRegression reports whether the baseline lacks the failure, or its whole feature.
func (t *Trial) IsRegression() bool {
	return t.Comparison() == Regression || t.Comparison() == InNewFeature
}

// IsSettled reports whether further repeats would be a waste. A failure under faults counts as a
// regression early, so its repeats go on until the doubt is as small as for any other.
func (t *Trial) IsSettled() bool {
	if t.Comparison() == Regression {
		return t.Doubt() <= settledDoubt
	}
	return t.Comparison() != NotCompared
}

// RepeatsNeeded estimates how many further repeats decide the comparison. Most failures are old,
// which one run on the baseline shows. Once that has missed it, the estimate is for a regression
// that shows in each repeat.
func (t *Trial) RepeatsNeeded() (repeats int) {
	if t.Baseline.Clean == 0 {
		return 1
	}
	for hoped := *t; hoped.Comparison() == NotCompared; repeats++ {
		if hoped.Here.Shown+hoped.Here.Clean < hoped.Baseline.Clean {
			hoped.Here.Shown++
		} else {
			hoped.Baseline.Clean++
		}
		hoped.Sightings++ // so that it does not pass for rare
	}
	return repeats
}

// Trial counts how often the failure has shown and stayed away, on the example's build and on the
// baseline. Only runs like the example's count for the rate, as others may provoke the failure more
// or less often.
func (r *Record) Trial(example *Sighting, baseline Baseline, isAccepted func(*Sighting) bool) Trial {
	build := example.Run.Build
	baselineSightings := r.index.byFiles[baseline.Files]
	failedOnBaseline := runsThatCover(baselineSightings, &r.Sought)
	sightings := r.Sightings
	if len(failedOnBaseline) == 0 { // what resembles an old failure may be a new one
		sightings = slices.Concat(sightings, r.underOtherNames(baselineSightings, isAccepted))
	}
	failedHere := runsOf(build, sightings)
	t := Trial{
		Rank:         r.Sought.Rank,
		Sightings:    len(failedHere),
		Baseline:     Evidence{Shown: len(failedOnBaseline)},
		IsListed:     slices.Contains(baseline.Bugs, r.Sought.KnownBug),
		CameLater:    slices.Contains(baseline.LaterBugs, r.Sought.KnownBug),
		AllowedDoubt: r.allowedDoubt(baselineSightings),
	}
	showsInExcerpt := r.ShowsInExcerptOn(build)
	for _, repeat := range r.runsLike(example) {
		answer := repeat.SaysBeside(&example.Run.Observation, &r.Sought)
		switch {
		case repeat.IsExcerpt && !showsInExcerpt: // it may lack what the failure needs
		case failedHere[repeat]:
			t.Here.Shown++
		case repeat.Build == build:
			t.Here.Count(answer)
		case repeat.Files == baseline.Files && !failedOnBaseline[repeat]:
			t.countOnBaseline(answer, repeat, r.Sought)
		}
	}
	// The run that first found the failure may be among the repeats, but must not count as one.
	t.Here.Shown = min(t.Here.Shown, t.Sightings-1)
	return t
}

// allowedDoubt is the greatest Trial.Doubt at which a failure counts as a regression. Failures
// under faults (BySchedule) are slow to repeat, so they get a laxer limit. It is divided among this
// failure and the baseline's flaky ones, as each might look like a regression by chance.
func (r *Record) allowedDoubt(baselineSightings []Sighting) float64 {
	if r.Policy() != BySchedule {
		return settledDoubt
	}
	return fairDoubt / float64(1+r.index.countFlakyUnderFaults(baselineSightings))
}

// countOnBaseline counts one repeat on the baseline. If the baseline does not offer what the
// failure needs, the repeat counts as clean. But if it has the same wrong result in another version
// of the request, the bug is an old one in a new version.
func (t *Trial) countOnBaseline(answer failure.Answer, repeat *Entry, sought failure.Finding) {
	inAnyVersion := sought
	inAnyVersion.AnyVersion = true
	switch {
	case answer != failure.NotOffered:
		t.Baseline.Count(answer)
		t.Lacking = "" // an earlier probe may have come from a release of Soak without this check
	case repeat.Says(&inAnyVersion) == failure.Shown:
		t.Baseline.Shown++
	default:
		t.Baseline.Clean++
		t.Lacking = cmp.Or(repeat.Judged.Lacking, "the request of this check, in this version")
	}
}

// runsOf is the set of a build's runs that have any of these sightings.
func runsOf(build string, sightings []Sighting) map[*Entry]bool {
	runs := map[*Entry]bool{}
	for _, s := range sightings {
		if s.Run.Build == build {
			runs[s.Run] = true
		}
	}
	return runs
}

// underOtherNames lists the sightings of failures that resemble this one. One defect may get
// several names, as timing decides which check it trips. Those that are old or accepted say nothing
// about it, so they are left out.
func (r *Record) underOtherNames(baselineSightings []Sighting, isAccepted func(*Sighting) bool) (all []Sighting) {
	for _, other := range r.index.records {
		if other.Sought.ID == r.Sought.ID || !failure.Resembles(&other.Sought, &r.Sought) {
			continue
		}
		isOld := len(runsThatCover(baselineSightings, &other.Sought)) > 0
		if !isOld {
			all = append(all, other.Own...)
		}
	}
	return slices.DeleteFunc(all, func(s Sighting) bool { return isAccepted(&s) })
}

// runsThatCover is the set of runs in which one of these sightings is surely the sought failure.
func runsThatCover(sightings []Sighting, sought *failure.Finding) map[*Entry]bool {
	runs := map[*Entry]bool{}
	for _, s := range sightings {
		s.Aliases = nil // many failures share an alias, so it must not make a match
		if failure.Covers(&s.Finding, sought) {
			runs[s.Run] = true
		}
	}
	return runs
}

// countFlakyUnderFaults counts the distinct failures among these sightings that need a run under
// faults to be repeated, and are not known to show in each run of some schedule.
func (x *index) countFlakyUnderFaults(sightings []Sighting) (count int) {
	isConstant := map[recordKey]bool{}
	for i := range sightings {
		s := &sightings[i]
		if key := keyOf(&s.Finding); PolicyOf(&s.Finding) == BySchedule && !isConstant[key] {
			isConstant[key] = x.alwaysShows(s)
		}
	}
	for _, constant := range isConstant {
		if !constant {
			count++
		}
	}
	return count
}

// alwaysShows reports whether a server has had several runs like a sighting's, and has shown its
// failure in all that could tell.
func (x *index) alwaysShows(s *Sighting) bool {
	var seen Evidence
	for _, e := range x.bySchedule[s.Run.Judged.Schedule] {
		if e.Files == s.Run.Files {
			seen.Count(e.SaysBeside(&s.Run.Observation, &s.Finding))
		}
	}
	return seen.Shown > 1 && seen.Clean == 0
}

// ForgetIfContradicted detaches the earlier runs of a baseline from it, if its new probe
// contradicts the earlier probes. A baseline is known by the digest of its files, and those may be
// only a launcher that now starts another build.
func (b *Book) ForgetIfContradicted(probe *Entry) {
	earlier := b.Entries(func(e *Entry) bool { return e.Files == probe.Files && e.Began.Before(probe.Began) })
	earlierProbes := slices.DeleteFunc(slices.Clone(earlier), func(e *Entry) bool { return !e.Judged.IsProbe() })
	if len(earlierProbes) == 0 {
		return
	}
	// A check that all earlier probes have failed is among the findings of the first one.
	wrongNowOrThen := slices.Concat(probe.Findings, earlierProbes[0].Findings)
	hasChanged := func(wrong failure.Finding) bool { return contradicts(probe, earlierProbes, &wrong) }
	if !slices.ContainsFunc(wrongNowOrThen, hasChanged) {
		return
	}
	for _, e := range earlier {
		e.Files = "" // it no longer belongs to any baseline
	}
}

// contradicts reports whether a probe fails a check that all others have passed, or the reverse.
func contradicts(probe *Entry, others []*Entry, wrong *failure.Finding) bool {
	return slices.ContainsFunc(wrong.PerVersion(), func(sought failure.Finding) bool {
		var before Evidence
		for _, e := range others {
			before.Count(e.Says(&sought))
		}
		isFixed := probe.Says(&sought) == failure.Clean && before.Shown > 0 && before.Clean == 0
		isBroken := probe.Says(&sought) == failure.Shown && before.Clean > 0 && before.Shown == 0
		return isFixed || isBroken
	})
}
