package clusters

import (
	"cmp"
	"slices"
	"time"

	"soak/campaign"
	"soak/campaign/internal/series"
	"soak/checkers"
	"soak/history"
	"soak/history/failure"
	"soak/results/listing"
	"soak/results/observe"
	"soak/results/track"
)

// Tally sums up results.
type Tally struct {
	campaign.SeedTally
	Release      string         // of the server; "": its log does not say
	Took         time.Duration  // of all runs
	FaultsByKind map[string]int // confirmed
	LatePairs    map[string]int // late messages, by their type and transition

	Unsafe []history.UnsafeSetting // in the user's files

	// ViolatedSurvey is the folder of the first start, if that broke a guarantee without faults.
	// SurveyFails says that not all of that is accepted.
	ViolatedSurvey string
	SurveyFails    bool

	Swept *Swept // nil unless the campaign is a sweep that knows its points

	Extremes *SweptExtremes // nil unless the campaign is a sweep of extremes that knows its values

	bySeed map[uint64][]*Result
}

func newTally(k campaign.Known) *Tally {
	return &Tally{SeedTally: campaign.NewSeedTally(k), FaultsByKind: map[string]int{}, LatePairs: map[string]int{}, bySeed: map[uint64][]*Result{}}
}

// AllRuns counts the runs, with repeats.
func (t *Tally) AllRuns() int {
	return t.Runs[Held] + t.Runs[Violated] + t.Runs[Inconclusive] + t.Runs[Broken]
}

// Verdict gives the campaign its verdict. The caller passes a gap for each result that is missing.
// Verdict adds gaps if too few seeds were judged, or, in a sweep of disk faults, too few points.
func (t *Tally) Verdict(gaps []failure.Gap) listing.Verdict {
	if t.Runs[Held]+t.Runs[Violated] == 0 {
		gaps = append(gaps, failure.Gap{What: "no run has a verdict"})
	}
	if t.Swept != nil {
		gaps = append(gaps, t.Swept.gaps()...)
	} else {
		gaps = append(gaps, t.TooFewJudged()...)
	}
	return t.Decide(gaps, t.standingsOutsideRuns()...)
}

// standingsOutsideRuns says for each finding that belongs to no seed whether it is accepted. These
// are the unsafe settings, and a violation in the survey, the server's first start without faults.
func (t *Tally) standingsOutsideRuns() (standings []listing.Standing) {
	for _, setting := range t.Unsafe {
		standings = append(standings, listing.Standing{Accepted: t.AcceptedSetting(setting)})
	}
	if t.SurveyFails {
		standings = append(standings, listing.Standing{}) // the zero value is not accepted
	}
	return standings
}

// AcceptedSetting returns the words of the entry in the known failures that accepts an unsafe
// setting, or "" if none does. Entries match findings, so the setting is first turned into one.
func (t *Tally) AcceptedSetting(setting history.UnsafeSetting) (entry string) {
	report := checkers.OfSettings([]history.UnsafeSetting{setting})
	const noScenario = "" // a setting belongs to the server, not to a run
	// One setting gives at most one finding.
	for _, finding := range observe.Run("", nil, report).Findings {
		entry = t.Known.File.Accept(&finding, noScenario, t.Known.Now).By
	}
	return entry
}

// addSurvey notes what a survey, the server's first start without faults, has shown: the release,
// a violation, and the extreme values to try. Each machine makes its own survey. Once one has a
// violation that is not accepted, later ones do not replace it.
func (t *Tally) addSurvey(s *survey) {
	t.Release = cmp.Or(t.Release, s.Release)
	wasViolated := s.Violated != "" // the field names the folder of a violated run
	if wasViolated && !t.SurveyFails {
		t.ViolatedSurvey = s.Violated
		t.SurveyFails = t.Known.Judge(s.seen()).Verdict == Violated
	}
	if t.Extremes == nil {
		t.Extremes = newSweptExtremes(s.catalogue())
	}
}

// addInRange counts a result whose seed is in the range. Any run with a verdict may name the
// release; an upgrade that ended early has none, and names only its first release.
func (t *Tally) addInRange(r *Result, seeds series.SeedRange) {
	if r.judged() {
		t.Release = cmp.Or(t.Release, r.Release)
	}
	if seeds.Contains(r.Seed) {
		t.add(r)
	}
}

func (t *Tally) add(r *Result) {
	t.bySeed[r.Seed] = append(t.bySeed[r.Seed], r)
	t.Took += r.Took
	if len(r.Unsafe) > len(t.Unsafe) { // all runs have the same files, but an upgrade may find more
		t.Unsafe = r.Unsafe
	}
	if t.Extremes != nil {
		t.Extremes.add(r.Values)
	}
	for _, pair := range r.LatePairs {
		t.LatePairs[pair]++
	}
	run := campaign.Example{Seed: r.Seed, Folder: r.Folder}
	for kind, n := range r.Faults {
		t.FaultsByKind[kind] += n
		run.Faults += n
	}
	t.AddRun(run, r.Seen())
}

// RunsOf counts the runs of a seed.
func (t *Tally) RunsOf(seed uint64) int { return len(t.bySeed[seed]) }

// Repeats counts the runs of a row's example seed: those that have shown the row's failure, those
// that could have and did not, and those that could not judge it.
func (t *Tally) Repeats(row *campaign.Row) (e track.Evidence) {
	sought := &row.Finding
	for _, r := range t.bySeed[row.Example.Seed] {
		// A run that failed in another way is still clean of this failure if its checker held.
		heldCheckers := failure.Observation{Judged: failure.Scope{Checkers: r.Judged}}
		itsCheckerHeld := heldCheckers.Says(&sought.Finding) == failure.Clean
		switch {
		case hasFinding(r.Seen().Findings, sought):
			e.Shown++
		case r.Outcome == Held, itsCheckerHeld:
			e.Clean++
		default:
			e.Unjudged++
		}
	}
	return e
}

// hasFinding reports whether one of the findings is the same failure as the sought one.
func hasFinding(all []campaign.Finding, sought *campaign.Finding) bool {
	return slices.ContainsFunc(all, func(f campaign.Finding) bool { return failure.Shows(&f.Finding, &sought.Finding) })
}

// toRepeat lists the seeds to run again, to learn how often a failure comes back: the example seed
// of each failure that is not accepted.
func (t *Tally) toRepeat() (seeds []uint64) {
	for _, row := range t.Rows() {
		isAccepted := row.Decision.By != ""
		if !isAccepted {
			seeds = append(seeds, row.Seed)
		}
	}
	return seeds
}

// keeps reports whether a run's folder stays: each violated one, and the first of each reason.
func (t *Tally) keeps(r *Result) bool {
	gap := t.Known.Judge(r.Seen()).Gap
	isNewReason := gap != (campaign.Gap{}) && !t.HasReason(gap)
	return r.Outcome == Violated || (isNewReason && len(t.Reasons()) < campaign.MostKept)
}

// kept lists the folders of a seed that stay.
func (t *Tally) kept(seed uint64) (folders []string) {
	for _, r := range t.bySeed[seed] {
		if r.Folder != "" {
			folders = append(folders, r.Folder)
		}
	}
	return folders
}
