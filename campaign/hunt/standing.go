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
	trial     track.Trial // zero without a baseline
	standing  listing.Standing
}

// failures are all that the hunt remembers. They are worked out once for each line of the journal.
func (p *Plan) failures() []*trackedFailure {
	if p.tracked != nil {
		return p.tracked
	}
	baseline := track.Baseline{Files: p.baselineFiles, Bugs: p.bugsOfBaseline()}
	if !p.isBaselineProbed {
		baseline.Files = "none" // so no run of the baseline counts yet
	}
	p.tracked = []*trackedFailure{}
	for _, record := range p.book.Records() {
		p.tracked = append(p.tracked, p.assess(record, baseline))
	}
	return p.tracked
}

// assess tells a failure by its fittest example. It is accepted only if each sighting on the hunted
// build is.
func (p *Plan) assess(record *track.Record, baseline track.Baseline) *trackedFailure {
	var candidates []*trackedFailure
	for _, example := range p.possibleExamples(record) {
		candidates = append(candidates, p.withExample(record, example, baseline))
	}
	f := slices.MinFunc(candidates, p.byFitness)
	f.Status = record.Status(p.series)
	f.standing.Presence = f.Presence
	for _, seen := range p.onHuntedBuild(record.Own) {
		if !lacksDamage(seen) && !p.isAccepted(&seen) {
			f.standing.Accepted = ""
		}
	}
	return f
}

// withExample is the failure as it would stand if this sighting were its example.
func (p *Plan) withExample(record *track.Record, example track.Sighting, baseline track.Baseline) *trackedFailure {
	f := &trackedFailure{Record: record, example: example}
	f.canRepeat = record.Policy() == track.ByProbe || p.hasFolder(example.Folder)
	f.standing.Accepted = p.whoAccepts(&example)
	if p.baseline != nil {
		f.trial = record.Trial(&example, baseline, p.isAccepted)
		f.standing.Comparison = f.trial.Comparison()
	}
	return f
}

// possibleExamples are the sightings whose runs were kept, the newest first. Those of the hunted
// build count even if their folders are gone, as their repeats still do. Without any, it is the
// newest sighting.
func (p *Plan) possibleExamples(record *track.Record) []track.Sighting {
	sightings := p.onHuntedBuild(record.Own)
	isUseless := func(s track.Sighting) bool { return s.Folder == "" }
	if len(sightings) == 0 {
		sightings = slices.Clone(record.Own)
		isUseless = func(s track.Sighting) bool { return !p.hasFolder(s.Folder) }
	}
	slices.Reverse(sightings)
	if examples := slices.DeleteFunc(slices.Clone(sightings), isUseless); len(examples) > 0 {
		return examples
	}
	return sightings[:1]
}

func (p *Plan) onHuntedBuild(sightings []track.Sighting) []track.Sighting {
	return slices.DeleteFunc(slices.Clone(sightings), func(s track.Sighting) bool { return s.Run.Build != p.series.Build })
}

// byFitness orders the possible examples of a failure, the fittest first. Of another build, the run
// with the hunt's settings is repeated. Of the hunted build, a run that proves a regression comes
// first, then one that no entry accepts, and then one whose repeats have begun.
func (p *Plan) byFitness(a, b *trackedFailure) int {
	if a.example.Run.Build != p.series.Build {
		return trueFirst(a.example.Run.Settings == p.series.Settings, b.example.Run.Settings == p.series.Settings)
	}
	return cmp.Or(
		trueFirst(a.trial.IsRegression(), b.trial.IsRegression()),
		trueFirst(a.canRepeat, b.canRepeat),
		trueFirst(a.standing.Accepted == "", b.standing.Accepted == ""),
		cmp.Compare(a.trial.Doubt(), b.trial.Doubt()),
	)
}

func trueFirst(a, b bool) int { return cmp.Compare(btoi(b), btoi(a)) }

// whoAccepts holds a sighting against today's entries of known_failures. It is "" if none accepts
// it.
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

// sought is what a repeat needs of the failure.
func (f *trackedFailure) sought() *failure.Finding {
	place := failure.Facts{Place: f.Sought.Facts.Place}
	return &failure.Finding{Name: f.Sought.Name, Checker: f.Sought.Checker, Rank: f.Sought.Rank, Facts: place, Folder: f.example.Folder}
}

// parts names the hunt's parts that have found the failure. Repeats are named only if one was
// first.
func (f *trackedFailure) parts() (names []string) {
	for _, s := range f.Own {
		isRepeat := s.Run.Source == string(repeatPart)
		if !slices.Contains(names, s.Run.Source) && (!isRepeat || names == nil) {
			names = append(names, s.Run.Source)
		}
	}
	return names
}

// repeatTakes is how long the failure's last repeat took, or else an estimate. A repeat without an
// answer may have ended early, so it can only raise the time.
func (f *trackedFailure) repeatTakes() time.Duration {
	takes := f.estimateRepeat()
	for _, repeat := range f.Repeats(f.example.Folder) {
		if repeat.Says(&f.Sought) == failure.Unjudged {
			takes = max(takes, repeat.Took)
		} else {
			takes = repeat.Took
		}
	}
	return takes
}

// estimateRepeat knows that steps are quicker than the run that found them, unless they wait for a
// deadline.
func (f *trackedFailure) estimateRepeat() time.Duration {
	if f.Policy() != track.BySteps {
		return f.example.Run.Took
	}
	estimate := time.Minute
	if f.example.Run.IsSearch {
		estimate = quickSearch
	}
	if slices.Contains([]failure.Rank{failure.Slow, failure.Hang, failure.Stop}, f.Sought.Rank) {
		estimate *= 2
	}
	return estimate
}

// Bounds of one hunt's repeats of a failure that say nothing, on each build.
const (
	mostUnjudged = 2
	// mostHidden is for runs under faults that another failure has spoilt. The next may still show it.
	mostHidden = 6
)

// repeatsToday are one hunt's repeats of a failure on one build.
type repeatsToday struct {
	judged, unjudged, hidden int
	isCutShort               bool
	why                      string // the last of them could not answer
}

func (r repeatsToday) count() int { return r.judged + r.unjudged + r.hidden }

// areFruitless reports whether a further repeat in this hunt would hardly have an answer either.
func (r repeatsToday) areFruitless() bool {
	return r.isCutShort || r.unjudged >= mostUnjudged || r.hidden >= mostHidden
}

// repeatsToday counts this hunt's repeats of a failure on one of the two builds, by what they could
// say. A missing feature is an answer only on the baseline.
func (p *Plan) repeatsToday(f *trackedFailure, onBaseline bool) (today repeatsToday) {
	for _, run := range p.runs {
		t, o := &run.Task, &run.Outcome
		if t.OnBaseline != onBaseline || !t.looksFor(f) {
			continue
		}
		answer := o.Says(&f.Sought)
		hasAnswer := answer == failure.Shown || answer == failure.Clean || (answer == failure.NotOffered && onBaseline)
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
		return t.kind() == probePart
	case t.Repeat == nil || t.Repeat.Folder != f.example.Folder:
		return false
	case f.Policy() == track.BySteps:
		return t.Repeat.Name == f.Sought.Name
	}
	return !hasSteps(t.Repeat)
}
