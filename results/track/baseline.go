package track

import (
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
}

// Trial is the evidence for one failure on the tested build and on the baseline.
type Trial struct {
	Rank failure.Rank
	// Sightings counts all runs of the tested build that have shown it. Here counts its repeats.
	Sightings int
	Here      Evidence
	// Baseline counts any run that has shown it there, and the clean repeats.
	Baseline Evidence
	// IsListed says that it is a known bug of the baseline's release.
	IsListed bool
	// Lacking is what the failure needs, and the baseline does not offer.
	Lacking string
	// AllowedDoubt is the one from which it is a regression.
	AllowedDoubt float64
}

// Doubt is the chance that a baseline with the failure would have been clean so often.
func (t *Trial) Doubt() float64 {
	if t.Here.Shown == 0 {
		return 1
	}
	return Miss(t.Here.Shown, t.Here.Shown+t.Here.Clean, t.Baseline.Clean)
}

// Comparison is the one rule for "old" and "regression".
func (t *Trial) Comparison() Comparison {
	isRuledOut := t.Doubt() <= t.AllowedDoubt
	isFluke := t.Sightings == 1 && t.Here.Clean >= RareAfter && t.Baseline.Clean > 0
	switch {
	case t.Baseline.Shown > 0:
		return Old
	case t.IsListed && !t.Rank.IsGrave(): // a sign can mislead, so the baseline must show a grave one
		return Old
	case isRuledOut && t.Lacking != "":
		return InNewFeature
	case isRuledOut:
		return Regression
	case isFluke && !t.Rank.IsGrave():
		return Rare
	}
	return NotCompared
}

// IsNew reports whether the baseline lacks the failure.
func (t *Trial) IsNew() bool { return t.Comparison() == Regression || t.Comparison() == InNewFeature }

// IsSettled reports whether further repeats would be a waste.
func (t *Trial) IsSettled() bool {
	if t.IsNew() {
		return t.Doubt() <= settledDoubt
	}
	return t.Comparison() != NotCompared
}

// Trial counts the repeats of one sighting's run: another run may show the failure at another rate.
// isAccepted says which sightings somebody answers for.
func (r *Record) Trial(example *Sighting, baseline Baseline, isAccepted func(*Sighting) bool) Trial {
	build, ofBaseline := example.Run.Build, r.index.byFiles[baseline.Files]
	t := Trial{Rank: r.Sought.Rank, AllowedDoubt: settledDoubt}
	t.IsListed = slices.Contains(baseline.Bugs, r.Sought.KnownBug)
	if r.Policy() == BySchedule { // any of these might have looked new by chance, so they share it
		t.AllowedDoubt = fairDoubt / float64(1+countUnderFaults(ofBaseline))
	}
	shownHere := r.runsUnderAnyName(build, ofBaseline, isAccepted)
	shownThere := runsThatCover(ofBaseline, &r.Sought)
	for _, e := range r.Repeats(example.Folder) {
		switch {
		case shownHere[e]:
			t.Here.Shown++
		case e.Build == build:
			t.Here.Count(e.Says(&r.Sought))
		case e.Files == baseline.Files && !shownThere[e]:
			t.countOnBaseline(e, r.Sought)
		}
	}
	t.Sightings = len(shownHere)
	t.Here.Shown = min(t.Here.Shown, t.Sightings-1) // the first sighting only began the count
	t.Baseline.Shown += len(shownThere)
	return t
}

// countOnBaseline takes a repeat that has no finding which covers the failure.
func (t *Trial) countOnBaseline(e *Entry, sought failure.Finding) {
	answer := e.Says(&sought)
	if answer != failure.NotOffered {
		t.Baseline.Count(answer)
		return
	}
	sought.AnyVersion = true // an old bug may be in a new version too
	if e.Says(&sought) == failure.Shown {
		t.Baseline.Shown++
		return
	}
	t.Baseline.Clean++
	t.Lacking = e.Judged.Lacking
	if e.Judged.IsProbe() {
		t.Lacking = "the request of this check, in this version"
	}
}

// runsUnderAnyName are those of a build that have shown the failure, or another name of the same
// defect. Which check a defect trips may depend on timing. A name that is old or accepted says
// nothing about this one.
func (r *Record) runsUnderAnyName(build string, ofBaseline []Sighting, isAccepted func(*Sighting) bool) map[*Entry]bool {
	sightings := slices.Clone(r.Sightings)
	for _, other := range r.index.records {
		isOtherName := other.Sought.ID != r.Sought.ID && failure.Resembles(&other.Sought, &r.Sought)
		if isOtherName && len(runsThatCover(ofBaseline, &other.Sought)) == 0 {
			sightings = append(sightings, slices.DeleteFunc(slices.Clone(other.Own), func(s Sighting) bool { return isAccepted(&s) })...)
		}
	}
	runs := map[*Entry]bool{}
	for _, s := range sightings {
		if s.Run.Build == build {
			runs[s.Run] = true
		}
	}
	return runs
}

func runsThatCover(sightings []Sighting, sought *failure.Finding) map[*Entry]bool {
	runs := map[*Entry]bool{}
	for _, s := range sightings {
		s.Aliases = nil // many failures share a former name
		if failure.Covers(&s.Finding, sought) {
			runs[s.Run] = true
		}
	}
	return runs
}

// countUnderFaults counts the failures that only a whole schedule repeats.
func countUnderFaults(sightings []Sighting) int {
	keys := map[recordKey]bool{}
	for i := range sightings {
		if found := &sightings[i].Finding; PolicyOf(found) == BySchedule {
			keys[keyOf(found)] = true
		}
	}
	return len(keys)
}

// Verify holds a baseline's new probe against its earlier ones. If it contradicts what they all
// have said, the same files now start another build, as a launcher's may. The earlier series then
// no longer count for that baseline.
func (b *Book) Verify(probe *Entry) {
	earlier := b.Entries(func(e *Entry) bool { return e.Files == probe.Files && e.Began.Before(probe.Began) })
	probes := slices.DeleteFunc(slices.Clone(earlier), func(e *Entry) bool { return !e.Judged.IsProbe() })
	if len(probes) == 0 {
		return
	}
	wrongResults := slices.Concat(probe.Findings, probes[0].Findings)
	if !slices.ContainsFunc(wrongResults, func(f failure.Finding) bool { return contradicts(probe, probes, &f) }) {
		return
	}
	for _, e := range earlier {
		e.Files = ""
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
