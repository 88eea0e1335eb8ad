package pods

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"soak/campaign"
	"soak/campaign/internal/jobs"
)

// Seeds of one pod.
const (
	usualPerPod = 500  // minutes of work: a lost pod costs little, and so does a pod's start
	mostPerPod  = 2000 // their answers fit a pod's log
)

// seedsSpec is a campaign as its pods get it. Unit n is the nth range of PerPod seeds.
type seedsSpec struct {
	From, Seeds, PerPod uint64
	Time                time.Duration
	Whole               bool `json:",omitempty"`
	campaign.Header
}

func (s seedsSpec) units() uint64 { return (s.Seeds-1)/s.PerPod + 1 }

func (s seedsSpec) of(unit int) (from, seeds uint64) {
	before := uint64(unit) * s.PerPod
	return s.From + before, min(s.PerPod, s.Seeds-before)
}

// Campaign is a simulated campaign in pods. It collects their answers in the journal.
type Campaign struct {
	order

	o       campaign.Options
	spec    seedsSpec
	merger  *campaign.Merger
	began   time.Time
	resumed uint64
	missing Missing
}

// Missing is the work of a campaign whose results have not come.
type Missing struct {
	Seeds uint64
	First uint64 // seed
	Why   string // of the first
}

var (
	errNoSeeds  = jobs.Refuse("--time needs --seeds here: a Job has a fixed number of pods", "give more seeds than there is time for")
	errLastSeed = jobs.Refuse("--from and --seeds go beyond the last seed", "begin at a lower seed")
)

// NewCampaign splits o's seeds. With perPod 0, all of the pods that run at a time get some.
func NewCampaign(o campaign.Options, perPod uint64, on Options) (*Campaign, error) {
	switch {
	case o.Seeds == 0:
		return nil, errNoSeeds
	case o.Seeds-1 > math.MaxUint64-o.From:
		return nil, errLastSeed
	case perPod > mostPerPod:
		return nil, jobs.Refuse(fmt.Sprintf("--seeds-per-pod %d: the results of %d at most fit a pod's log", perPod, mostPerPod), "leave it out for the default")
	case perPod == 0:
		perPod = min(usualPerPod, (o.Seeds-1)/uint64(on.Parallelism)+1)
	}
	c := &Campaign{order: order{on: on}, o: o, spec: seedsSpec{o.From, o.Seeds, perPod, o.Time, o.Whole, o.Header}}
	c.spec.Build = "" // pods have a program for their own platform, which the probe compares
	if n := c.spec.units(); n > jobs.MostUnits {
		return nil, jobs.Refuse(fmt.Sprintf("the seeds need %d pods, and a Job has %d at most", n, jobs.MostUnits), "raise --seeds-per-pod, or ask for fewer seeds")
	}
	spec, err := json.Marshal(c.spec)
	c.work = jobs.Work{
		Kind: campaignKind, Build: build(), Spec: spec, Time: o.Time,
		About: fmt.Sprintf("soak campaign: seeds %d to %d, %d a pod", o.From, o.From+o.Seeds-1, perPod),
	}
	return c, err
}

// units are those of which the journal lacks a seed.
func (c *Campaign) units() (units []int, err error) {
	done, err := campaign.Done(c.o)
	if err != nil {
		return nil, err
	}
	for unit := range int(c.spec.units()) {
		if n, _ := c.count(unit, func(seed uint64) bool { return !done[seed] }); n > 0 {
			units = append(units, unit)
		}
	}
	return units, nil
}

// Manifest is the JSON of the Job, or nil if the journal has all seeds. It needs no cluster.
func (c *Campaign) Manifest() ([]byte, error) {
	units, err := c.units()
	if err != nil || len(units) == 0 {
		return nil, err
	}
	return c.manifest(units)
}

// Run has the seeds simulated that the journal lacks, and sums all of them up. With an error it
// returns what was done until then, all of which is in the journal.
func (c *Campaign) Run(ctx context.Context, s *jobs.Session) (_ *campaign.Tally, _ Missing, err error) {
	if c.merger, err = campaign.Merge(c.o); err != nil {
		s.Keep()
		return nil, Missing{}, err
	}
	tally := c.merger.Tally()
	c.began, c.resumed = c.o.Now(), uint64(tally.Seeds)
	units, err := c.units()
	if err == nil {
		err = s.Do(ctx, units, c)
	}
	if tally.Seeds == 0 && c.missing.Seeds == 0 && ctx.Err() == nil && err == nil {
		c.missing = Missing{c.o.Seeds, c.o.From, "--time was over before a pod had done a seed"}
	}
	return tally, c.missing, errors.Join(err, c.merger.Close())
}

// Take implements jobs.Collector.
func (c *Campaign) Take(unit int, data json.RawMessage) error {
	var a campaign.Answer
	if err := json.Unmarshal(data, &a); err != nil {
		return fmt.Errorf("reading a pod's answer: %w", err)
	}
	if from, seeds := c.spec.of(unit); a.Seed-from >= seeds {
		return fmt.Errorf("the pod of the seeds from %d answered for seed %d", from, a.Seed)
	}
	added, err := c.merger.Add(&a)
	if t := c.merger.Tally(); added && c.o.Progress != nil {
		c.o.Progress(t, uint64(t.Seeds)-c.resumed, c.resumed, c.o.Now().Sub(c.began))
	}
	return err
}

// WantsFile implements jobs.Collector. A failing seed is simulated again here, to get its folder.
func (c *Campaign) WantsFile(int, json.RawMessage) bool { return false }

// TakeFile implements jobs.Collector.
func (c *Campaign) TakeFile(int, json.RawMessage, io.Reader) error { return errors.ErrUnsupported }

// count gives how many of a unit's seeds are such, and the first of them.
func (c *Campaign) count(unit int, such func(seed uint64) bool) (n, first uint64) {
	from, seeds := c.spec.of(unit)
	for i := range seeds {
		if such(from + i) {
			if n++; n == 1 {
				first = from + i
			}
		}
	}
	return n, first
}

func (c *Campaign) lacks(seed uint64) bool { return !c.merger.Has(seed) }

// Has implements jobs.Collector.
func (c *Campaign) Has(unit int) bool {
	n, _ := c.count(unit, c.lacks)
	return n == 0
}

// Found implements jobs.Collector.
func (c *Campaign) Found(unit int) bool {
	n, _ := c.count(unit, c.merger.Failed)
	return n > 0
}

// Repeatable implements jobs.Collector.
func (c *Campaign) Repeatable(int) bool { return true }

// Ended implements jobs.Collector.
func (c *Campaign) Ended(unit int, end jobs.End) error {
	if end.Missing == "" {
		return nil
	}
	n, first := c.count(unit, c.lacks)
	if c.missing.Seeds == 0 {
		c.missing.First, c.missing.Why = first, end.Missing
	}
	c.missing.Seeds += n
	return nil
}

// reporter sends each answer as soon as there is one.
type reporter struct {
	campaign.Doer
	pod *jobs.Pod
}

func (r reporter) Do(j campaign.Job) (*campaign.Answer, error) {
	a, err := r.Doer.Do(j)
	if err != nil {
		return nil, err
	}
	if a.Has(campaign.Class{Checker: campaign.Simulation, Kind: "died"}) && r.pod.Starved() {
		return nil, errors.New(jobs.OutOfMemory)
	}
	data, err := json.Marshal(a)
	if err != nil {
		return nil, err
	}
	return a, r.pod.Send(data)
}

// doSeeds is a pod's part of a campaign.
func doSeeds(ctx context.Context, p *jobs.Pod, t tools) (jobs.Outcome, error) {
	var s seedsSpec
	if err := json.Unmarshal(p.Spec, &s); err != nil {
		return "", err
	}
	pool := t.pool(p.Workers)
	o := campaign.Options{Dir: campaignKind, Header: s.Header, Whole: s.Whole, Workers: p.Workers, Doer: reporter{pool, p}, Stop: ctx.Done(), Now: time.Now}
	o.From, o.Seeds = s.of(p.Unit)
	if s.Time > 0 {
		if o.Time = time.Until(p.Started.Add(s.Time)); o.Time <= 0 {
			return jobs.Late, nil
		}
	}
	fmt.Fprintf(p, "seeds %d to %d\n", o.From, o.From+o.Seeds-1)
	tally, err := campaign.Run(o)
	switch err = errors.Join(err, pool.Close()); {
	case err != nil:
		return "", err
	case uint64(tally.Seeds) < o.Seeds && ctx.Err() != nil:
		return jobs.Stopped, nil // the next pod finds the same failures
	case tally.Failed > 0:
		return jobs.Found, nil
	case uint64(tally.Seeds) < o.Seeds:
		return jobs.Late, nil
	}
	return jobs.Clean, nil
}
