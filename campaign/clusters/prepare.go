package clusters

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"time"

	"soak/campaign"
	"soak/campaign/child"
	"soak/campaign/internal/journal"
	"soak/campaign/internal/series"
	"soak/campaign/internal/swarm"
	"soak/chaos"
	"soak/chaos/scenario"
	"soak/internal/input/runspec"
	"soak/internal/node/machine"
	"soak/internal/text/hinted"
	"soak/internal/version"
	"soak/results/again"
	"soak/run"
	"soak/run/launch"
	"soak/servers"
)

// Request is what a campaign is asked to run.
type Request struct {
	launch.Request
	Scenario string // its name or file; "": each seed draws its own
	// CrashPoints makes the campaign a sweep, under the load of Scenario if that is named.
	CrashPoints *CrashPoints
	// Extremes makes it a sweep of extreme settings. It then has neither Scenario nor CrashPoints.
	Extremes *Extremes

	// Each of these may be nil.
	Getenv func(string) string
	Say    func(format string, args ...any) // for progress
	Note   func(format string, args ...any) // for what a person should know
}

// Campaign is a checked Request.
type Campaign struct {
	request  Request // with the chosen driver and image
	source   launch.Source
	header   journal.Header
	portable runspec.Spec // the header's flags, without this machine's paths
	server   swarm.Server

	named    *scenario.Scenario // nil: each seed draws its own for server
	expected time.Duration      // of named, on this server
}

// Prepare checks all that can be checked without a cluster.
func Prepare(ctx context.Context, r Request) (*Campaign, error) {
	r.Say, r.Note = orSilent(r.Say), orSilent(r.Note)
	if r.Getenv == nil {
		r.Getenv = os.Getenv
	}
	c := &Campaign{request: r, source: launch.Named(r.Scenario)}
	first := c.source
	if r.CrashPoints != nil {
		c.source = sweptSource(r.Scenario)
		first = c.source
	} else if r.Extremes != nil {
		c.source = extremesSource
		first = c.source
	} else if r.Scenario == "" {
		c.source, c.server.Asked, c.request.Shape.Duration = swarm.Survey, r.Shape, 0
		first = func(d scenario.Defaults) (*scenario.Scenario, error) {
			c.server.Defaults = d
			return swarm.Probe(d)
		}
	}
	setup, loaded, err := c.place(ctx, first, r.Say)
	if err != nil {
		return nil, err
	}
	c.request.Profile, c.request.Driver, c.request.Image = setup.Profile, setup.Driver, setup.Image
	c.request.File = setup.File
	o := setup.Options(0)
	c.server.Profile, c.server.Kinds = *o.Server, setup.Scenario.FaultKinds()
	c.server.Simulated = setup.Driver == run.Simulated
	if c.server.Simulated { // there, no bound of time is judged in a run with a clock fault
		c.server.Kinds = slices.DeleteFunc(c.server.Kinds, func(kind string) bool {
			return chaos.Does(kind, chaos.Shifting) || chaos.Needs(kind, chaos.CrashPoints) // nor are calls watched
		})
	}
	c.server.Asked.SessionTimeout, c.server.ReplicaLag = loaded.SessionTimeout, time.Duration(o.Called.ReplicaLag)
	if r.Scenario != "" || r.CrashPoints != nil || r.Extremes != nil {
		c.named, c.expected = loaded, o.Plan.ExpectedInAll()
	}
	if r.CrashPoints != nil {
		if err := c.fitSweep(); err != nil {
			return nil, err
		}
	}
	r.Say("campaign of the profile %s on %s (%s)", o.Server.Name, setup.Driver, setup.Why)
	if c.header, err = c.identify(ctx); err != nil {
		return nil, err
	}
	c.portable = shapeOf(setup).Portable()
	return c, nil
}

// fitSweep keeps the kinds of fault that the server can have here.
func (c *Campaign) fitSweep() error {
	if !slices.Contains(c.server.Kinds, chaos.DiskCrash) {
		return &hinted.Problem{Msg: "--crash-points: the server's calls on its files cannot be watched here", Hint: "that needs Linux 5.8 and extended attributes; --driver docker has both"}
	}
	asked := *c.request.CrashPoints
	if asked.Kinds == nil {
		asked.Kinds = SweptKinds()
	}
	asked.Kinds = slices.DeleteFunc(slices.Clone(asked.Kinds), func(kind string) bool {
		lacks := !slices.Contains(c.server.Kinds, kind)
		if lacks {
			c.request.Note("left out, as the profile's section disk does not allow it: %s", kind)
		}
		return lacks
	})
	c.request.CrashPoints = &asked
	return nil
}

// Profile is that of the server.
func (c *Campaign) Profile() servers.Profile { return c.server.Profile }

// Software names the server for people.
func (c *Campaign) Software() string { return cmp.Or(c.server.Profile.Software, c.server.Profile.Name) }

// ScenarioName is "" where each seed draws its own.
func (c *Campaign) ScenarioName() string {
	if c.named == nil {
		return ""
	}
	return c.named.Name
}

// Run makes the runs that the journal in runs.Out lacks, until ctx ends, and sums up all within the
// range of seeds. With an error it returns what was done until then, or nil if the journal could
// not be opened.
func (c *Campaign) Run(ctx context.Context, runs child.Runner, o Options) (*Ending, error) {
	room, err := c.room(o.Jobs)
	if err != nil {
		return nil, err
	}
	// The caller's functions need not be safe for several goroutines.
	var mu sync.Mutex
	inTurn := func(say func(string, ...any)) func(string, ...any) {
		return func(format string, args ...any) {
			mu.Lock()
			defer mu.Unlock()
			say(format, args...)
		}
	}
	own, progress := *c, o.Progress
	own.request.Say, own.request.Note = inTurn(c.request.Say), inTurn(c.request.Note)
	o.Progress = func(t *Tally, last *Result) {
		mu.Lock()
		defer mu.Unlock()
		if progress != nil {
			progress(t, last)
		}
	}
	p := &profileRuns{Campaign: &own, ctx: ctx, child: runs}
	s := schedule{Options: o, dir: runs.Out, header: c.header, runner: p, now: time.Now, stopped: p.stopped, room: room, note: own.request.Note}
	s.sweepPoints(c.request.CrashPoints)
	s.ofExtremes = c.request.Extremes != nil
	s.manifest = c.manifest(s)
	return runSeeds(s)
}

// room is nil if the machine's load does not decide how many runs there are at a time.
func (c *Campaign) room(jobs int) (*series.Room, error) {
	switch crowded := child.Admit(c.server.Profile, max(jobs, 2)); {
	case jobs > 1:
		return nil, crowded
	case jobs == 1:
		return nil, nil
	case crowded != nil:
		c.request.Say("one run at a time; %s", hinted.Hint(crowded))
		return nil, nil
	case c.request.Driver == "docker" && runtime.GOOS != "linux":
		c.request.Say("one run at a time, because the load of Docker's virtual machine is unknown; --jobs gives more")
		return nil, nil
	}
	return &series.Room{Read: machine.NewMeter().Read}, nil
}

// Reproduce is the command that repeats a failure's first run, with the settings as its folder has
// kept them. dir is the campaign's folder.
func (c *Campaign) Reproduce(program []string, dir string, g *campaign.Row) []string {
	s := c.spec(campaign.SeedFile(dir, g.Seed), g.Seed)
	if s.Config != "" && g.Folder != "" {
		s.Config = filepath.Join(dir, g.Folder, again.Settings)
	}
	return slices.Concat(program, s.Hidden().Words())
}

// spec describes the run of a scenario that the campaign has written to a file.
func (c *Campaign) spec(file string, seed uint64) runspec.Spec {
	s := c.request.Resolved(file)
	s.Seed = &seed
	if s.Release != "" { // it names the image too
		s.Image = ""
	}
	return s
}

// place also returns the scenario as it was before it was adapted: each run adapts it again.
func (c *Campaign) place(ctx context.Context, source launch.Source, say func(string, ...any)) (setup *launch.Setup, loaded *scenario.Scenario, err error) {
	if setup, err = c.request.Load(source); err != nil {
		return nil, nil, err
	}
	loaded, setup.Getenv, setup.Logf = setup.Scenario, c.request.Getenv, say
	return setup, loaded, setup.Place(ctx)
}

func silent(string, ...any) {}

func orSilent(say func(string, ...any)) func(string, ...any) {
	if say == nil {
		return silent
	}
	return say
}

// identify reads the server's files, the settings and the scenario as they are now.
func (c *Campaign) identify(ctx context.Context) (h journal.Header, err error) {
	now := Campaign{request: c.request}
	now.request.File = nil // each run reads the profile, so a change of it must show
	setup, loaded, err := now.place(ctx, c.source, silent)
	if err != nil {
		return h, err
	}
	sums, err := setup.Digests(ctx)
	info, shape := version.Get(), shapeOf(setup)
	h = journal.Header{
		Version: info.Version, Commit: info.Commit, Build: runspec.OwnBuild(), Scenario: journal.Drawn, Profile: setup.Options(0).Server.Name, Driver: setup.Driver,
		ProfileSum: sums.Profile, ReleaseSum: sums.Release, SettingsSum: sums.Settings, Flags: shape.Hidden().ByFlag(), SecretsSum: shape.SecretsSum(),
	}
	if c.named != nil {
		h.Scenario = string(loaded.YAML())
	} else if d := c.server.Asked.Duration; d > 0 {
		h.Flags["duration"] = d.String()
	}
	if asked := c.request.Extremes; asked != nil && asked.Keys != "" { // it changes what a seed tries
		h.Flags["extreme-keys"] = asked.Keys
	}
	return h, err
}

// shapeOf has the options that change what is run, and that no digest covers.
func shapeOf(s *launch.Setup) runspec.Spec {
	spec := s.Spec
	called := s.Options(0).Called // its paths are absolute
	spec.Set, spec.To, spec.Within.Secrets = called.Set, called.To, s.SecretVariables()
	spec.Driver, spec.Profile, spec.Image, spec.Config, spec.Shape.Duration = "", "", "", "", 0
	return spec
}
