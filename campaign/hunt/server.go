package hunt

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"sync"

	"soak/campaign/internal/swarm"
	"soak/campaign/servers"
	"soak/chaos"
	"soak/chaos/profiles"
	"soak/internal/kafkarelease"
	"soak/internal/runspec"
	"soak/internal/shard"
	"soak/run/launch"
)

// Request names the server of a hunt.
type Request struct {
	launch.Request
	// UpgradeFrom has what differs in the release before, as To has it for the next one. Without it,
	// only a Release has an upgrade.
	UpgradeFrom map[string]string
	Label       string
}

// Server makes the runs of a hunt. Several goroutines may use it.
type Server struct {
	request Request // with the chosen driver and image
	profile chaos.Profile
	build   string
	digests launch.Digests
	// settings is a digest of what the user has chosen beside the build: a change of it fixes nothing.
	settings string

	mu        sync.Mutex // placing a run may fetch a release or an image
	campaigns map[Part]*servers.Campaign
}

// Prepare checks all that can be checked without a cluster.
func Prepare(ctx context.Context, r Request, say func(format string, args ...any)) (*Server, error) {
	setup, err := r.Load(swarm.Probe)
	if err != nil {
		return nil, err
	}
	setup.Getenv, setup.Logf = os.Getenv, say
	if err := setup.Place(ctx); err != nil {
		return nil, err
	}
	sums, err := setup.Digests(ctx)
	if err != nil {
		return nil, err
	}
	r.Profile = setup.Profile
	r.Driver, r.Image = setup.Driver, setup.Image
	if r.Release != "" { // it names the image too
		r.Image = ""
	}
	s := &Server{request: r, profile: *setup.Options(0).Server, campaigns: map[Part]*servers.Campaign{}}
	// Where a machine keeps its files makes no other build, so shards can compare theirs.
	portable := r.Spec().Portable()
	s.build = shard.Sum(sums, portable.Hidden().ByFlag(), portable.SecretsSum(), r.Label)
	s.digests = sums
	s.settings = shard.Sum(sums.Settings, r.Shape.Nodes, plainVariables(portable.Hidden().Set))
	if r.UpgradeFrom != nil {
		upgrade, _ := s.upgradeRequest()
		if _, err := s.place(ctx, upgrade, launch.Named("upgrade")); err != nil {
			return nil, err
		}
	}
	say("hunting in %s on %s (%s)", Software(s.profile), setup.Driver, setup.Why)
	return s, nil
}

// plainVariables leaves out those that name a file or folder, as they choose the build.
func plainVariables(portable map[string]string) map[string]string {
	plain := map[string]string{}
	for name, value := range portable {
		if value != runspec.AnyPath {
			plain[name] = value
		}
	}
	return plain
}

// Profile is that of the server.
func (s *Server) Profile() chaos.Profile { return s.profile }

// Software names a profile's server for people.
func Software(p chaos.Profile) string { return cmp.Or(p.Software, p.Name) }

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
func (s *Server) campaign(ctx context.Context, part Part) (*servers.Campaign, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.campaigns[part]; c != nil {
		return c, nil
	}
	r := servers.Request{Request: s.request.Request}
	if part == extremesPart {
		r.Extremes = &servers.Extremes{}
	}
	if part == pointsPart {
		r.CrashPoints = &servers.CrashPoints{}
	}
	c, err := servers.Prepare(ctx, r)
	s.campaigns[part] = c
	return c, err
}

// Names that UpgradeFrom may have beside the profile's variables.
const releaseKey, imageKey = "release", "image"

// upgradeRequest starts the release before, and upgrades it to the server of the hunt.
func (s *Server) upgradeRequest() (launch.Request, error) {
	now, from := s.request.Request, s.request.UpgradeFrom
	if from == nil && now.Release != "" && kafkarelease.Previous(now.Release) != "" {
		from = map[string]string{releaseKey: kafkarelease.Previous(now.Release)}
	}
	if from == nil {
		return now, errors.New("no earlier release is known; --upgrade-from names one")
	}
	defaults, err := profiles.Read(now.Profile, now.Set)
	if err != nil {
		return now, err
	}
	old := now
	old.Set, old.To = map[string]string{}, map[string]string{}
	maps.Copy(old.Set, now.Set)
	for name, value := range from {
		_, isVariable := defaults.Set[name]
		switch {
		case name == releaseKey && !isVariable:
			old.Release, old.Image = value, ""
			delete(old.Set, "home")
			maps.Copy(old.To, whereItIs(now))
		case name == imageKey:
			old.Release, old.Image = "", value
			maps.Copy(old.To, whereItIs(now))
		default:
			old.Set[name], old.To[name] = value, defaults.Set[name]
		}
	}
	return old, nil
}

// whereItIs names the build of a request as --to does.
func whereItIs(r launch.Request) map[string]string {
	switch {
	case r.Release != "":
		return map[string]string{releaseKey: r.Release}
	case r.Image != "":
		return map[string]string{imageKey: r.Image}
	}
	return map[string]string{"home": r.Set["home"]}
}
