package hunt

import (
	"cmp"
	"slices"
	"time"

	"soak/history/failure"
	"soak/results/listing"
	"soak/results/track"
)

// trackedFailure is a failure of the folder's memory, as this hunt's build stands to it.
type trackedFailure struct {
	*track.Record
	track.Status
	// example is the sighting that tells the failure, and whose run its repeats follow.
	example track.Sighting
	// canRepeat is false if the example's folder is gone.
	canRepeat bool
	compared  baselineComparison // zero without a baseline
	standing  listing.Standing
}

// failures lists all that the hunt remembers, each with its standing. The list is kept until the
// journal gets another line.
func (p *Plan) failures() []*trackedFailure {
	if p.tracked != nil {
		return p.tracked
	}
	baseline := p.knownOfBaseline()
	p.tracked = []*trackedFailure{}
	for _, record := range p.book.Records() {
		if p.baseline == nil || record.Policy() != track.ByProbe { // else the suite has the probe's checks
			p.tracked = append(p.tracked, p.assess(record, baseline))
		}
	}
	return p.tracked
}

// assess works out how the hunted build stands to a failure: whether it has it, whether the
// baseline has it too, and whether it is accepted.
func (p *Plan) assess(record *track.Record, baseline baselineBugs) *trackedFailure {
	var f *trackedFailure
	if own := p.onHuntedBuild(record.Own); len(own) > 0 {
		f = p.withOwnExample(record, own, baseline)
	} else {
		f = p.withExample(record, p.exampleOfEarlierBuild(record), baseline)
	}
	f.Status = record.Status(p.series)
	f.standing.Presence = f.Presence
	return f
}

// withOwnExample assesses a failure that the hunted build has shown, with the best of that build's
// sightings (own) as its example. The failure is accepted only if all of them are, as any one may
// exceed the limits in known_failures.
func (p *Plan) withOwnExample(record *track.Record, own []track.Sighting, baseline baselineBugs) *trackedFailure {
	var candidates []*trackedFailure
	for _, seen := range slices.Backward(own) {
		wasKept := seen.Folder != ""
		isNewest := candidates == nil // it serves if no run was kept
		if wasKept || isNewest {
			candidates = append(candidates, p.withExample(record, seen, baseline))
		}
	}
	f := slices.MinFunc(candidates, bestExampleFirst)
	// Older hunts kept each run that exceeded the limits, so one that lacks its damage did not.
	isRefused := func(seen track.Sighting) bool { return !lacksDamage(seen) && !p.isAccepted(&seen) }
	if slices.ContainsFunc(own, isRefused) {
		f.standing.Accepted = ""
	}
	return f
}

// bestExampleFirst compares two candidates for the example of one failure, whose run its repeats
// will follow. The first difference decides.
func bestExampleFirst(a, b *trackedFailure) int {
	wasKept := func(f *trackedFailure) bool { return f.example.Folder != "" }
	isUnaccepted := func(f *trackedFailure) bool { return f.standing.Accepted == "" }
	return cmp.Or(
		trueFirst(a.compared.isRegression(), b.compared.isRegression()), // a proof must not be lost
		trueFirst(a.canRepeat, b.canRepeat),
		trueFirst(wasKept(a), wasKept(b)),                                             // its repeats count even if its folder is gone by now
		trueFirst(isUnaccepted(a), isUnaccepted(b)),                                   // it shows why the hunt fails
		trueFirst(a.compared.standing != track.Old, b.compared.standing != track.Old), // it has done more damage
		trueFirst(a.compared.standing != track.SetAside, b.compared.standing != track.SetAside),
		trueFirst(a.example.Run.IsExcerpt, b.example.Run.IsExcerpt), // it is the shorter test
		cmp.Compare(len(b.compared.Here)+len(b.compared.Base), len(a.compared.Here)+len(a.compared.Base)),
	)
}

// trueFirst is a comparison for sorting that puts true before false.
func trueFirst(a, b bool) int { return cmp.Compare(btoi(b), btoi(a)) }

// exampleOfEarlierBuild is the newest sighting whose run can be repeated, if possible one with the
// hunt's settings. If no run is left, it is the newest sighting.
func (p *Plan) exampleOfEarlierBuild(record *track.Record) track.Sighting {
	kept := slices.DeleteFunc(slices.Clone(record.Own), func(s track.Sighting) bool { return !p.hasFolder(s.Folder) })
	withSettings := slices.DeleteFunc(slices.Clone(kept), func(s track.Sighting) bool { return s.Run.Settings != p.series.Settings })
	switch {
	case len(withSettings) > 0:
		return withSettings[len(withSettings)-1]
	case len(kept) > 0:
		return kept[len(kept)-1]
	}
	return record.Own[len(record.Own)-1]
}

// withExample is the failure as it stands if one sighting is its example: the one whose run is
// repeated, and whose words are listed.
func (p *Plan) withExample(record *track.Record, example track.Sighting, baseline baselineBugs) *trackedFailure {
	f := &trackedFailure{Record: record, example: example}
	f.canRepeat = record.Policy() == track.ByProbe || p.hasFolder(example.Folder)
	f.standing.Accepted = p.whoAccepts(&example)
	if p.baseline != nil {
		f.compared = p.compare(record, &example, baseline)
		f.standing.Comparison = f.compared.standing
	}
	return f
}

func (p *Plan) onHuntedBuild(sightings []track.Sighting) []track.Sighting {
	return slices.DeleteFunc(slices.Clone(sightings), func(s track.Sighting) bool { return s.Run.Build != p.series.Build })
}

// whoAccepts names who answers for a sighting, by the entry of known_failures that accepts it
// today. It is "" if none does. A merge of shards lacks that file, so it goes by the shards'
// results.
func (p *Plan) whoAccepts(s *track.Sighting) string {
	if p.shardFindings != nil {
		return acceptedByShards(p.shardFindings, &s.Finding)
	}
	return p.Known.AcceptAlike(&s.Finding, s.Run.Scenario, p.now()).By
}

func (p *Plan) isAccepted(s *track.Sighting) bool { return p.whoAccepts(s) != "" }

// isOnHuntedBuild reports whether the build has shown the failure, and still has it.
func (f *trackedFailure) isOnHuntedBuild() bool {
	return slices.Contains([]track.Presence{track.FirstSeen, track.Back, track.Open}, f.Presence)
}

// sought is the failure as a repeat's task has it: only what is needed to find it again.
func (f *trackedFailure) sought() *failure.Finding {
	place := failure.Facts{Place: f.Sought.Facts.Place}
	return &failure.Finding{Name: f.Sought.Name, Checker: f.Sought.Checker, Rank: f.Sought.Rank, Facts: place, Folder: f.example.Folder}
}

// parts names the hunt's parts that have found the failure. A repeat only confirms a failure, so it
// is named only if it has found it first.
func (f *trackedFailure) parts() (names []string) {
	for i, s := range f.Own {
		onlyConfirms := s.Run.Source == string(repeatPart) && i > 0
		if !onlyConfirms && !slices.Contains(names, s.Run.Source) {
			names = append(names, s.Run.Source)
		}
	}
	return names
}

// repeatTakes predicts how long the failure's next repeat takes: as long as the last one, or an
// estimate if there was none. A repeat without an answer may have ended early, so it can only raise
// the time.
func (f *trackedFailure) repeatTakes() time.Duration {
	takes := f.estimateRepeat()
	for _, repeat := range f.Repeats(f.example.Folder) {
		if repeat.SaysBeside(&f.example.Run.Observation, &f.Sought) == failure.Unjudged {
			takes = max(takes, repeat.Took)
		} else {
			takes = repeat.Took
		}
	}
	return takes
}

// estimateRepeat guesses how long a first repeat takes. A probe, or a run under faults, takes as
// long as it did before. A few steps are quicker, but take twice as long if they wait for a
// deadline.
func (f *trackedFailure) estimateRepeat() time.Duration {
	if f.Policy() != track.BySteps {
		return f.example.Run.Took
	}
	estimate := time.Minute
	if f.example.Run.IsSearch {
		estimate = quickSearch
	}
	waitsForDeadline := slices.Contains([]failure.Rank{failure.Slow, failure.Hang, failure.Stop}, f.Sought.Rank)
	if waitsForDeadline {
		estimate *= 2
	}
	return estimate
}

// Bounds of one hunt's repeats of a failure that say nothing, on each build.
const (
	mostUnjudged = 2
	// mostHidden is for tries that another failure has spoilt. The next may still show it.
	mostHidden = 6
)

// repeatsToday are one hunt's repeats of a failure on one build.
type repeatsToday struct {
	judged, unjudged, hidden int
	isCutShort               bool
	why                      string // the last of them could not answer
}

func (r repeatsToday) count() int { return r.judged + r.unjudged + r.hidden }

// areFruitless reports whether so many repeats had no answer, or the time was so short, that this
// hunt should make no more.
func (r repeatsToday) areFruitless() bool {
	return r.isCutShort || r.unjudged >= mostUnjudged || r.hidden >= mostHidden
}

// repeatsToday counts this hunt's repeats of a failure, on the baseline or on the hunted build, by
// whether they could tell if it is there. That a feature is not offered is an answer only on the
// baseline, where it shows that the failure is new.
func (p *Plan) repeatsToday(f *trackedFailure, onBaseline bool) (today repeatsToday) {
	for _, run := range p.runs {
		t, o := &run.Task, &run.Outcome
		if t.OnBaseline != onBaseline || !t.looksFor(f) {
			continue
		}
		answer := o.SaysBeside(&f.example.Run.Observation, &f.Sought)
		hasAnswer := answer == failure.Shown || answer == failure.Clean || (answer == failure.NotOffered && onBaseline)
		// In a comparison, another failure often spoils one run under faults, and spares the next.
		// Such repeats are counted apart, as more of them are worth making.
		isHiddenByAnother := t.Part == comparePart && o.Verdict == listing.Violated && f.Policy() == track.BySchedule
		switch {
		case o.Verdict == Interrupted:
			today.isCutShort, today.why = true, "its repeat was cut short, so it needs more --time"
		case hasAnswer:
			today.judged++
		case isHiddenByAnother:
			today.hidden, today.why = today.hidden+1, o.Why
		default:
			today.unjudged, today.why = today.unjudged+1, o.Why
		}
	}
	return today
}

// looksFor reports whether the task repeats a failure. One probe repeats all checks, and one run
// under faults all failures of its schedule.
func (t *Task) looksFor(f *trackedFailure) bool {
	switch {
	case f.Policy() == track.ByProbe:
		return t.Part == probePart
	case t.Repeat == nil || t.Excerpt || t.Repeat.Folder != f.example.Folder:
		return false
	case f.Policy() == track.BySteps:
		return t.Repeat.Name == f.Sought.Name
	}
	isRunUnderFaults := !hasSteps(t.Repeat)
	return isRunUnderFaults
}
