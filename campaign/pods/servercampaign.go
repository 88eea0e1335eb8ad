package pods

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"time"

	"soak/campaign/child"
	"soak/campaign/clusters"
	"soak/campaign/internal/jobs"
	"soak/campaign/internal/swarm"
	"soak/chaos/scenario"
	"soak/results"
	"soak/run/launch"
)

// serversSpec is a campaign on a real server as its pods get it. Unit 0 is the survey, and each
// other is one run.
type serversSpec struct {
	Server      serverSpec
	Scenario    string
	CrashPoints *clusters.CrashPoints
	Extremes    *clusters.Extremes `json:",omitempty"`
	From, Seeds uint64             // a sweep numbers its runs within them
	Time, Needs time.Duration
}

func (s *serversSpec) unit(t clusters.Task) int {
	if t.Survey {
		return 0
	}
	return 1 + t.Repeat*int(s.Seeds) + int(t.Seed-s.From)
}

func (s *serversSpec) task(unit int) clusters.Task {
	if unit == 0 {
		return clusters.Task{Survey: true}
	}
	return clusters.Task{Seed: s.From + uint64(unit-1)%s.Seeds, Repeat: (unit - 1) / int(s.Seeds)}
}

// overrun is when a run is interrupted, counted from the campaign's start. A server that does not
// come back makes its run late, so that run must still be judged.
func (s *serversSpec) overrun() time.Duration { return s.Time + s.Needs/2 }

// ServerCampaign is a campaign in which each pod runs a cluster of a real server.
type ServerCampaign struct {
	Software string // the server, for people
	Profile  string // its name

	order
	o    clusters.Options
	spec serversSpec
}

const (
	mostRepeats = 1000 // with them, the number of each unit fits a Job's annotation
	drawnNodes  = 5    // four brokers and a controller
	drawnFor    = 3 * time.Minute
	// lastWords is how long a pod whose run was interrupted may take to judge it and hand it over.
	lastWords = 2 * time.Minute
)

// NewServerCampaign checks all that can be checked without a cluster.
func NewServerCampaign(ctx context.Context, r clusters.Request, o clusters.Options, on Options) (*ServerCampaign, error) {
	onePass := r.Extremes != nil && o.Seeds == 0 // only the survey shows how many seeds that takes
	if r.CrashPoints != nil {
		o.From, o.Seeds = 1, jobs.MostUnits
	} else if err := checkSeeds(o); err != nil && !onePass {
		return nil, err
	}
	source, planned := launch.Named(r.Scenario), r.Request
	if r.Scenario == "" {
		source, planned.Shape.Duration = swarm.Probe, 0
	}
	packed, err := Pack(ctx, planned, source, on, r.Say)
	if err != nil {
		return nil, err
	}
	host, profile := packed.host, packed.Setup.Options(0).Server
	c := &ServerCampaign{Software: cmp.Or(profile.Software, profile.Name), Profile: profile.Name, order: order{on: on}, o: o}
	c.spec = serversSpec{Server: packed.spec, Scenario: r.Scenario, CrashPoints: r.CrashPoints, From: o.From, Seeds: o.Seeds, Time: o.Time}
	c.spec.Server.Run.Shape.Duration = r.Shape.Duration
	c.spec.Extremes = r.Extremes
	if onePass {
		c.spec.Seeds = jobs.MostUnits
	}
	if _, builtIn := scenario.Source(r.Scenario); r.Scenario == "" {
		host.Nodes, host.Length = max(drawnNodes, r.Shape.Nodes+1), drawnFor+r.Shape.Duration
	} else if !builtIn {
		c.spec.Scenario, c.spec.Server.Files[scenarioFile] = scenarioFile, string(packed.Loaded.YAML())
	}
	if r.Extremes != nil {
		host.Length = scenario.Search{}.TrialLimit()
	}
	c.spec.Needs = host.Length
	spec, err := json.Marshal(struct {
		serversSpec
		Image string // it tells the Jobs of two servers apart
	}{c.spec, host.Image})
	c.work = jobs.Work{
		Kind: serversKind, Build: build(), Spec: spec, Files: true, Host: func(int) jobs.Host { return host },
		About: fmt.Sprintf("soak campaign on %s: one cluster a pod", host.Image),
	}
	if o.Time > 0 {
		c.work.Time = c.spec.overrun() + lastWords
	}
	return c, err
}

func checkSeeds(o clusters.Options) error {
	switch {
	case o.Seeds == 0:
		return errNoSeeds
	case o.Seeds-1 > math.MaxUint64-o.From:
		return errLastSeed
	case o.Seeds >= jobs.MostUnits:
		return jobs.Refuse(fmt.Sprintf("each seed needs a pod, and a Job has %d at most, with that of the survey", jobs.MostUnits), "ask for fewer seeds")
	case o.Repeat > mostRepeats:
		return jobs.Refuse(fmt.Sprintf("--repeat %d: want %d at most", o.Repeat, mostRepeats), "leave it out for the default")
	}
	return nil
}

// Manifest is the JSON of a Job for the survey and all seeds. A sweep knows its runs only after the
// survey. It needs no cluster.
func (c *ServerCampaign) Manifest() ([]byte, error) {
	units := []int{0}
	for c.spec.CrashPoints == nil && len(units) <= int(c.o.Seeds) {
		units = append(units, len(units))
	}
	return c.manifest(units)
}

// Run has the runs made that the journal in dir lacks, and sums all of them up.
func (c *ServerCampaign) Run(ctx context.Context, s *Session, dir string, progress func(*clusters.Tally, *clusters.Result)) (*clusters.Ending, error) {
	c.o.Progress = progress
	runs := &serverRuns{spec: &c.spec}
	runs.runRecords = newRunRecords[madeRecord](runs, dir)
	return clusters.RunRemote(dir, c.spec.CrashPoints, c.o, func(tasks []clusters.Task, given json.RawMessage, back func(clusters.Task, clusters.Returned) error) error {
		units := make([]int, len(tasks))
		for i, t := range tasks {
			units[i] = c.spec.unit(t)
		}
		s.Given, runs.back = given, back
		return s.Do(ctx, units, runs)
	})
}

// madeRecord is what a pod says of its run. If that names a folder, its export goes with it.
type madeRecord struct {
	clusters.Made
	Starved bool // of memory: its verdict is not believed
}

// serverRuns is the campaign as a jobs.Collector.
type serverRuns struct {
	*runRecords[madeRecord]
	spec *serversSpec
	back func(clusters.Task, clusters.Returned) error
}

// complete reports whether a record's folder is here, perhaps from an earlier command.
func (c *serverRuns) complete(rec madeRecord) bool {
	return c.hasFolder(rec.Folder)
}

func (c *serverRuns) found(rec madeRecord) bool { return rec.Violated() || rec.Starved }

func (c *serverRuns) weight(rec madeRecord) int {
	return weigh(rec.Violated(), rec.Starved, c.complete(rec))
}

// Repeatable implements jobs.Collector.
func (c *serverRuns) Repeatable(int) bool { return false }

// Ended implements jobs.Collector.
func (c *serverRuns) Ended(unit int, end jobs.End) error {
	rec, came := c.best(unit)
	delete(c.byUnit, unit)
	back := clusters.Returned{Missing: end.Missing}
	if !c.complete(rec) {
		rec.Folder = ""
	}
	switch {
	case rec.Starved:
		back.Missing = "no result from its pod: " + jobs.OutOfMemory
	case rec.Violated() || came && end == (jobs.End{}):
		back = clusters.Returned{Made: &rec.Made}
	}
	return c.back(c.spec.task(unit), back)
}

// doServerRun is a pod's part of a campaign on a real server.
func doServerRun(ctx context.Context, p *jobs.Pod, t tools) (jobs.Outcome, error) {
	var s serversSpec
	if err := json.Unmarshal(p.Spec, &s); err != nil {
		return "", err
	}
	if s.Time > 0 && p.Unit > 0 && time.Since(p.Started)+s.Needs > s.Time {
		return jobs.Late, nil
	}
	made := t.make(ctx, p, &s)
	switch {
	case ctx.Err() != nil && (made == nil || !made.Violated()):
		return jobs.Stopped, nil
	case made == nil:
		return jobs.Late, nil
	}
	rec := madeRecord{Made: *made}
	if p.Starved() {
		rec = madeRecord{Starved: true}
	}
	var folder *results.Folder
	if rec.Folder != "" {
		var err error
		if folder, err = results.Open(t.out, filepath.Join(t.out, rec.Folder)); err != nil {
			rec.Folder = ""
		}
	}
	return report(p, rec, rec.Violated() || rec.Starved, folder)
}

// makeTask is tools.make.
func makeTask(ctx context.Context, p *jobs.Pod, s *serversSpec, runs child.Runner) *clusters.Made {
	say := func(format string, args ...any) { fmt.Fprintf(p, format+"\n", args...) }
	run, err := s.Server.unpack(p)
	if err != nil {
		return &clusters.Made{Trouble: clusters.TroubleOf(err)}
	}
	c, err := clusters.Prepare(ctx, clusters.Request{
		Request:     launch.Request{Spec: run},
		Scenario:    s.Scenario,
		CrashPoints: s.CrashPoints,
		Extremes:    s.Extremes,
		Say:         say,
		Note:        say,
	})
	if err != nil {
		return &clusters.Made{Trouble: clusters.TroubleOf(err)}
	}
	var within time.Duration
	if s.Time > 0 {
		within = max(time.Until(p.Started.Add(s.overrun())), 1)
	}
	return c.Make(ctx, runs, s.task(p.Unit), p.Given, within)
}
