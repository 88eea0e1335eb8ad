package hunt

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"sync"

	"soak/campaign/clusters"
	"soak/campaign/internal/builds"
	"soak/campaign/internal/swarm"
	"soak/campaign/suite"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/input/shard"
	"soak/internal/kafka/kafkarelease"
	"soak/results/known"
	"soak/run/launch"
	"soak/servers"
)

// Request names the server of a hunt.
type Request struct {
	launch.Request
	// UpgradeFrom has what differs in the release before, as To has it for the next one. Without it,
	// only a Release has an upgrade.
	UpgradeFrom map[string]string
	// Baseline has what differs in the build that each failure is compared with, in the same way. Its
	// key config replaces the user's settings. It is nil if there is no such build.
	Baseline map[string]string
	Label    string
}

// Server makes the runs of a hunt. Several goroutines may use it.
type Server struct {
	request Request // with the chosen driver and image
	profile servers.Profile
	build   string
	digests launch.Digests
	// settings is a digest of what the user has chosen beside the build: a change of it fixes nothing.
	settings string
	// identity is a digest of all that the nodes are made of, wherever that lies, and without the
	// label.
	identity string
	unsafe   []history.UnsafeSetting // in the user's files

	tested   *suite.Build // as the suite starts it
	jobs     int          // as in Options
	known    *known.File  // as in Options
	baseline *Server      // may be nil
	// adapt takes the settings of the hunted server out of its stored scenarios. It may be nil.
	adapt func(*scenario.Scenario)

	mu        sync.Mutex // placing a run may fetch a release or an image
	campaigns map[Part]*clusters.Campaign
}

// Prepare checks all that can be checked without a cluster.
func Prepare(ctx context.Context, r Request, say func(format string, args ...any)) (*Server, error) {
	s, setup, err := newServer(ctx, r, say)
	if err != nil {
		return nil, err
	}
	if r.UpgradeFrom != nil {
		upgrade, _ := s.upgradeRequest()
		if _, err := s.place(ctx, upgrade, launch.Named("upgrade")); err != nil {
			return nil, err
		}
	}
	if r.Baseline != nil {
		if err := s.prepareBaseline(ctx, say); err != nil {
			return nil, err
		}
	}
	say("hunting in %s on %s (%s)", Software(s.profile), setup.Driver, setup.Why)
	return s, nil
}

func newServer(ctx context.Context, r Request, say func(format string, args ...any)) (*Server, *launch.Setup, error) {
	setup, err := r.Load(swarm.Probe)
	if err != nil {
		return nil, nil, err
	}
	setup.Getenv, setup.Logf = os.Getenv, say
	if err := setup.Place(ctx); err != nil {
		return nil, nil, err
	}
	sums, err := setup.Digests(ctx)
	if err != nil {
		return nil, nil, err
	}
	r.Profile, r.File = setup.Profile, setup.File
	r.Driver, r.Image = setup.Driver, setup.Image
	if r.Release != "" { // it names the image too
		r.Image = ""
	}
	s := &Server{request: r, profile: *setup.Options(0).Server, campaigns: map[Part]*clusters.Campaign{}}
	// Where a machine keeps its files makes no other build, so shards can compare theirs.
	portable := r.Portable()
	s.build = shard.Sum(sums, portable.Hidden().ByFlag(), portable.SecretsSum(), r.Label)
	s.digests, s.unsafe = sums, setup.Options(0).Called.Unsafe
	s.settings = shard.Sum(sums.Settings, r.Shape.Nodes, builds.PlainVariables(portable.Hidden().Set))
	s.identity, s.tested = builds.Identity(setup, sums), suite.BuildOf(r.Request, setup, sums)
	return s, setup, nil
}

// Profile is that of the server.
func (s *Server) Profile() servers.Profile { return s.profile }

// Software names a profile's server for people.
func Software(p servers.Profile) string { return cmp.Or(p.Software, p.Name) }

// place refuses a scenario that the server cannot have.
func (s *Server) place(ctx context.Context, r launch.Request, source launch.Source) (*launch.Setup, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	setup, err := r.Load(source)
	if err != nil {
		return nil, err
	}
	placed, err := r.Load(source) // Place adapts the scenario, and the run does so again
	if err != nil {
		return nil, err
	}
	return setup, placed.Place(ctx)
}

// campaign is the one that a part's steps belong to.
func (s *Server) campaign(ctx context.Context, part Part) (*clusters.Campaign, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.campaigns[part]; c != nil {
		return c, nil
	}
	r := clusters.Request{Request: s.request.Request}
	if part == extremesPart {
		r.Extremes = &clusters.Extremes{}
	}
	if part == pointsPart {
		r.CrashPoints = &clusters.CrashPoints{}
	}
	c, err := clusters.Prepare(ctx, r)
	s.campaigns[part] = c
	return c, err
}

// upgradeRequest starts the release before, and upgrades it to the server of the hunt.
func (s *Server) upgradeRequest() (launch.Request, error) {
	now, from := s.request.Request, s.request.UpgradeFrom
	if from == nil && now.Release != "" && kafkarelease.Previous(now.Release) != "" {
		from = map[string]string{builds.ReleaseKey: kafkarelease.Previous(now.Release)}
	}
	if from == nil {
		return now, errors.New("no earlier release is known; --upgrade-from names one")
	}
	defaults := now.File.Profile
	old := builds.Other(now, from, defaults)
	old.To = map[string]string{}
	for name := range from {
		if builds.NamesPlace(name, defaults) {
			maps.Copy(old.To, whereItIs(now))
		} else {
			old.To[name] = defaults.Set[name]
		}
	}
	return old, nil
}

// whereItIs names the build of a request as --to does.
func whereItIs(r launch.Request) map[string]string {
	switch {
	case r.Release != "":
		return map[string]string{builds.ReleaseKey: r.Release}
	case r.Image != "":
		return map[string]string{builds.ImageKey: r.Image}
	}
	return map[string]string{"home": r.Set["home"]}
}
