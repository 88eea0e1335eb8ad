package clusters

import (
	"path/filepath"
	"slices"

	"soak/campaign"
	"soak/campaign/internal/series"
	"soak/history"
	"soak/internal/text/hinted"
)

// campaignKind decides what the runs of a campaign try: a range of seeds, or a sweep. All that it
// knows must follow from the journal. Then it resumes, and runs in shards and in pods.
type campaignKind interface {
	// takeEntry learns from an entry of the journal, and renews the kind's own sums in the tally.
	takeEntry(entry, *Tally)
	// nextRun chooses a run whose seed is not under way. Seeds below lowest need no look.
	nextRun(lowest uint64, underWay func(seed uint64) bool) (j job, found bool)
	// refuseEmpty returns an error if the survey has left nothing to try. dir has the journal.
	refuseEmpty(dir string) error
}

// seedCampaign is the kind of campaign that runs each seed of a range.
type seedCampaign struct {
	seeds series.SeedRange
	done  map[uint64]bool

	// A sweep of extremes has a trial for each seed. With onePass, each value gets only one.
	extremes *SweptExtremes
	onePass  bool
}

func (s *seedCampaign) takeEntry(e entry, t *Tally) {
	s.extremes = t.Extremes
	if r := e.Result; r != nil {
		// A trial that had no time for some of its values gets one more run.
		isUntried := func(v history.TriedValue) bool { return v.Outcome == history.ValueUntried }
		s.done[r.Seed] = !slices.ContainsFunc(r.Values, isUntried) || len(t.bySeed[r.Seed]) > 1
	}
}

func (s *seedCampaign) nextRun(lowest uint64, underWay func(seed uint64) bool) (job, bool) {
	seed, found := s.seeds.Next(lowest, func(seed uint64) bool { return s.done[seed] || underWay(seed) })
	if x := s.extremes; x != nil && (x.Trials == 0 || s.onePass && seed > uint64(x.Trials)) {
		return job{}, false
	}
	return job{Seed: seed}, found
}

func (s *seedCampaign) refuseEmpty(dir string) error {
	if s.extremes == nil || s.extremes.Trials > 0 {
		return nil
	}
	return &hinted.Problem{
		Msg: "no value to try: the server describes no setting that fits, and the profile's file has none",
		Hint: "the line survey of " + filepath.Join(dir, campaign.JournalFile) +
			" lists those that were left out; change --extreme-keys, or the profile's section config",
	}
}
