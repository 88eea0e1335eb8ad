package reproduce

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"soak/campaign"
	"soak/campaign/internal/excerpt"
	"soak/campaign/internal/journal"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/runspec"
	"soak/results/again"
	"soak/results/narrate"
	"soak/results/words"
)

// cluster does the shrinker's jobs on real clusters. The search is deterministic but for their
// outcomes, so it resumes by being given those of the journal again.
type cluster struct {
	*Case
	ctx   context.Context
	o     Options
	began time.Time

	mu      sync.Mutex
	journal *journal.Journal[entry]
	done    []entry
}

// entry is a line of the journal.
type entry struct {
	Try
	Plan     string `json:"plan"` // its digest
	Lacks    string `json:"lacks,omitempty"`
	Root     string `json:"root,omitempty"` // the identity under which the failure showed, if not its own
	Failover bool   `json:"failover,omitempty"`
}

// openCluster has a journal for each failure and build.
func (c *Case) openCluster(ctx context.Context, checksum string, o Options) (d *cluster, err error) {
	r := c.spec.Hidden()
	r.Profile, r.Config = contentOf(r.Profile), contentOf(r.Config) // the run has several names, such as latest
	d = &cluster{Case: c, ctx: ctx, o: o, began: time.Now()}
	dir := c.file(again.Tries, "shrink-"+digest(append(r.Flags(), c.spec.SecretsSum(), checksum, c.build, runspec.OwnBuild(), c.failure.ID)...)[:8])
	d.journal, err = journal.Open(dir, journal.Header{}, func(e *entry) error { d.done = append(d.done, *e); return nil })
	if len(d.done) > 0 {
		o.Say("resuming after %s", words.Plural(int64(len(d.done)), "run"))
	}
	return d, err
}

func (d *cluster) say(format string, args ...any) {
	d.o.Say("%6s  %s", time.Since(d.began).Round(time.Second), fmt.Sprintf(format, args...))
}

// Do implements campaign.Doer.
func (d *cluster) Do(j campaign.Job) (*campaign.Answer, error) {
	e, known := d.stored(j)
	if !known {
		plan, err := scenario.Parse(campaign.ShrunkFile, []byte(j.Scenario))
		if err != nil {
			return nil, &campaign.Refused{Msg: err.Error()}
		}
		if s := d.run.Server; !excerpt.Calm(plan) && (s == nil || !s.OneCopy()) {
			plan.Situations = append(plan.Situations, history.Failover) // only to have it looked for
		}
		t, err := d.try(d.ctx, plan, j.Seed, d.o)
		if err != nil {
			return nil, err
		}
		e = entry{Try: t, Plan: digest(j.Scenario), Lacks: t.lacks, Failover: t.failover}
		if err := d.store(&e, plan); err != nil {
			return nil, err
		}
	}
	a := &campaign.Answer{Seed: j.Seed, Virtual: e.Took}
	if e.Outcome == Shown {
		a.Failures = []campaign.Failure{{Class: j.Until[0], Sentence: e.Why}}
	}
	if e.Lacks != "" {
		a.Lacks = []string{e.Lacks}
	}
	return a, nil
}

// Knows tells the shrinker that a job costs no time.
func (d *cluster) Knows(j campaign.Job) bool { _, known := d.stored(j); return known }

func (d *cluster) stored(j campaign.Job) (entry, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	plan := digest(j.Scenario)
	if i := slices.IndexFunc(d.done, func(e entry) bool { return e.Plan == plan && e.Seed == j.Seed }); i >= 0 {
		return d.done[i], true
	}
	return entry{}, false
}

// store keeps the folder of each plan's first failure.
func (d *cluster) store(e *entry, plan *scenario.Scenario) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if f := e.deeper; f != nil && e.Outcome == Other {
		e.Outcome, e.Root, e.Why = Shown, f.ID, narrate.Deed(f.Root.Violation)
	}
	if e.Outcome == Undecided && e.judged { // a cut need not reach anything
		e.Outcome, e.Why = Clean, ""
	}
	if e.Outcome != Shown || slices.ContainsFunc(d.done, func(o entry) bool { return o.Plan == e.Plan && o.Folder != "" }) {
		d.discard(&e.Try)
	}
	d.done = append(d.done, *e)
	d.say("  run %d, %s: %s", len(d.done), size(plan), e.Try)
	if !e.judged { // the next call tries it again
		return nil
	}
	return d.journal.Add(e)
}

// keepOnly removes the folders of all other plans, and returns this one's.
func (d *cluster) keepOnly(p *scenario.Scenario) (folder string) {
	for _, e := range d.done {
		if e.Plan != digest(string(p.YAML())) {
			d.discard(&e.Try)
		} else if path := d.pathOf(e.Try); path != "" {
			folder = path
		}
	}
	return folder
}

func (d *cluster) alwaysFailedOver(p *scenario.Scenario) bool {
	plan := digest(string(p.YAML()))
	return !slices.ContainsFunc(d.done, func(e entry) bool { return e.Plan == plan && e.Outcome == Shown && !e.Failover })
}

// deeperRoots are the failures that stood for this one in a try. Only shrinking may learn them, as
// it runs on a build with the failure: in another build, they may be another bug.
func (d *cluster) deeperRoots() (roots []string) {
	for _, e := range d.done {
		if e.Root != "" && !slices.Contains(roots, e.Root) {
			roots = append(roots, e.Root)
		}
	}
	return roots
}
