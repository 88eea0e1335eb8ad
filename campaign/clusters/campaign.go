package clusters

import (
	"time"

	"soak/campaign"
	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/campaign/internal/swarm"
	"soak/chaos/scenario"
	"soak/internal/input/shard"
	"soak/internal/kafka/extreme"
)

// runner makes the runs. Calls of Run, for different seeds, may meet each other and the rest.
type runner interface {
	// Survey starts the server once, without faults.
	Survey() (survey, error)
	// Plan is a job's scenario, and how long it lasts on a server that starts at once.
	Plan(j job, offers swarm.Offers) (*scenario.Scenario, time.Duration, error)
	// Run makes one run. After an error the campaign ends, and the run is made again next time.
	Run(job) (Result, error)
	// Tidy removes the files of a seed, but for these run folders.
	Tidy(seed uint64, keep []string)
}

// job is one run.
type job struct {
	Seed      uint64
	Repeat    int // 0 for a seed's first run
	Scenario  *scenario.Scenario
	Trials    []trial            // of a sweep
	Catalogue *extreme.Catalogue // of a sweep of extremes, once that has its survey
	Needs     time.Duration      // an estimate
	// Within is when the run is to be interrupted, because it would overrun the campaign's time by
	// half of Needs. 0: there is no such time.
	Within time.Duration
	// Kept are the folders of the seed's runs that the journal has.
	Kept []string
	// Release is the one that earlier runs had; "": unknown.
	Release string
	// TriedPairs are the pairs of late message and transition that earlier runs had.
	TriedPairs []string

	newBatch bool          // the journal does not have its Trials yet
	expected time.Duration // by the scenario alone
	began    time.Time
}

// Options of a campaign.
type Options struct {
	From   uint64        // the first seed
	Seeds  uint64        // how many; 0: until Time is over
	Time   time.Duration // for this call; 0: until all Seeds are done
	Repeat int           // more runs of the first seed of each group
	// Jobs is the number of runs at a time. 0: as many as the machine has room for, if the profile
	// allows several.
	Jobs  int
	Shard shard.Part // of the seeds, or of a sweep's points
	Known campaign.Known

	Progress func(t *Tally, last *Result) // after each run; at first with what the journal held, and nil
}

func (o Options) seedRange() series.SeedRange {
	return series.SeedRange{From: o.From, Count: o.Seeds, Shard: o.Shard}
}

// schedule is what a campaign is run with. Tests give it a runner and a clock of their own.
type schedule struct {
	Options
	dir    string // of the journal
	header journal.Header
	sweep  campaignKind // nil: the campaign runs its range of seeds
	// ofExtremes says that the seeds are trials of extreme settings.
	ofExtremes bool

	// Only on this machine.
	runner   runner
	now      func() time.Time
	stopped  func() bool
	room     *series.Room // nil: Jobs decides
	note     func(format string, args ...any)
	manifest series.Shard
}

// sweepPoints makes the campaign a sweep, unless asked is nil. A sweep's seeds only number its
// runs, and it plans its own repeats.
func (s *schedule) sweepPoints(asked *CrashPoints) {
	if asked == nil {
		return
	}
	s.sweep = newSweep(*asked, s.Shard, s.Known)
	s.Options.From = 1
	s.Options.Seeds = 0
	s.Options.Repeat = 0
}

// Ending is a campaign that has stopped.
type Ending struct {
	*Tally
	// Unfit is the estimate for the next run, if the time that was left did not suffice for it.
	Unfit time.Duration
	// Missing are the seeds whose results have not come from other machines.
	Missing    int
	MissingWhy string // of the first
}

// running is the journal and the tally of a campaign under way, here or in pods.
type running struct {
	schedule
	Ending
	kind     campaignKind
	journal  *journal.Journal[entry]
	survey   *survey // nil until there was one
	estimate estimator
}

func newRunning(s schedule) *running {
	c := &running{schedule: s, Ending: Ending{Tally: newTally(s.Known)}, kind: s.sweep}
	if c.kind == nil {
		onePass := s.Seeds == 0 && (s.Time == 0 || s.runner == nil) // pods get all their runs at once
		c.kind = &seedCampaign{seeds: s.seedRange(), done: map[uint64]bool{}, onePass: onePass}
	}
	return c
}

// openJournal opens the journal, and takes its entries. It forgets the first failure of the harness
// with each seed, so that the seed gets another run: the machine may have been repaired.
func (c *running) openJournal() (err error) {
	forgotten := map[uint64]bool{}
	c.journal, err = openJournal(c.dir, c.header, func(e entry) {
		if r := e.Result; r != nil && r.Outcome == Broken && !forgotten[r.Seed] {
			forgotten[r.Seed] = true
			return
		}
		c.take(e)
	})
	return err
}

// take adds an entry of the journal to the tally.
func (c *running) take(e entry) {
	if e.Survey != nil {
		c.survey = e.Survey
		c.addSurvey(e.Survey)
	}
	if r := e.Result; r != nil {
		c.estimate.learn(r)
		c.addInRange(r, c.seedRange())
	}
	c.kind.takeEntry(e, c.Tally)
}

// record writes an entry to the journal, and then adds it to the tally.
func (c *running) record(e entry) error {
	if err := c.journal.Add(&e); err != nil {
		return err
	}
	c.take(e)
	return nil
}

// recordBatch writes the trials of a run that is about to begin, if the journal lacks them.
func (c *running) recordBatch(j job) error {
	if !j.newBatch {
		return nil
	}
	return c.record(entry{Batch: &batch{j.Seed, j.Trials}})
}
