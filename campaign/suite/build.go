package suite

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"soak/campaign/internal/builds"
	"soak/chaos/scenario"
	"soak/history/failure"
	"soak/internal/input/runspec"
	"soak/internal/input/shard"
	"soak/internal/text/exitcode"
	"soak/internal/text/hinted"
	"soak/run"
	"soak/run/launch"
	"soak/servers"
)

// Build is one build of a server, which the suite can start.
type Build struct {
	Name string // for people

	request launch.Request // with the chosen driver and image
	profile servers.Profile
	// identity is a digest of all that decides what a test does on it: its files, its profile, the
	// driver, and Soak itself.
	identity string
}

// Prepare checks all that can be checked without a cluster.
func Prepare(ctx context.Context, r launch.Request, say func(format string, args ...any)) (*Build, error) {
	setup, err := r.Load(func(d scenario.Defaults) (*scenario.Scenario, error) {
		return scenario.ParseBy("suite", []byte(faultTests()[0].text), d)
	})
	if err != nil {
		return nil, err
	}
	setup.Getenv, setup.Logf = os.Getenv, say
	if err := setup.Place(ctx); err != nil {
		return nil, err
	}
	var sums launch.Digests
	if setup.Options(0).Server != nil && setup.File != nil {
		if sums, err = setup.Digests(ctx); err != nil {
			return nil, err
		}
	}
	return BuildOf(r, setup, sums), nil
}

// BuildOf is Prepare for a request that is placed already.
func BuildOf(r launch.Request, setup *launch.Setup, sums launch.Digests) *Build {
	r.Profile, r.File, r.Driver = setup.Profile, setup.File, setup.Driver
	if r.Release == "" { // a release names its image itself
		r.Image = setup.Image
	}
	b := &Build{Name: "the reference broker", request: r, profile: servers.Profile{SideBySide: true}}
	nodes := ""
	if server := setup.Options(0).Server; server != nil && r.File != nil {
		b.Name, b.profile, nodes = cmp.Or(server.Software, server.Name), *server, builds.Identity(setup, sums)
	}
	b.identity = shard.Sum(nodes, r.Driver, r.Shape.Nodes, strings.Join(r.Bugs, " "), runspec.OwnChecksum())
	return b
}

// Baseline prepares the build in which these values differ, as --baseline has them.
func (b *Build) Baseline(ctx context.Context, values map[string]string, say func(format string, args ...any)) (*Build, error) {
	var base *Build
	r, err := builds.Baseline(b.request, values)
	if err == nil {
		base, err = Prepare(ctx, r, say)
	}
	if err != nil {
		hint := cmp.Or(hinted.Hint(err), "docs/suite.md shows how to name one")
		return nil, exitcode.Wrap(exitcode.Usage, "--baseline", err, hint)
	}
	base.Name = builds.Name(b.request.Profile, values)
	return base, nil
}

// IsSameAs reports whether Soak cannot tell two builds apart.
func (b *Build) IsSameAs(other *Build) bool { return b.identity == other.identity }

// IsSimulated reports whether its nodes run in virtual time.
func (b *Build) IsSimulated() bool { return b.request.Driver == run.Simulated }

// states is what the profile says of a feature; nil if nothing.
func (b *Build) states(f feature) *bool {
	p := b.profile
	nodes := cmp.Or(b.request.Shape.Nodes, p.Nodes, 3)
	return map[feature]*bool{
		idempotence: p.Idempotence, groups: p.Groups, transactions: p.Transactions,
		replicas: new(p.Replication != 1 && nodes >= 3), companions: new(len(p.Companions) > 0),
	}[f]
}

// mayLack reports whether a test needs a feature of which the profile says nothing.
func (b *Build) mayLack(t *Test) bool {
	return slices.ContainsFunc(t.needs, func(f feature) bool { return b.states(f) == nil })
}

// triesWithoutRun is nil for a test that the build may have.
func (b *Build) triesWithoutRun(t *Test) []failure.Try {
	if why := b.whyNotOffered(t); why != "" {
		return []failure.Try{{Test: t.Name, Outcome: failure.Unsupported, Why: why}}
	}
	return nil
}

// whyNotOffered is "" unless it is known without a run that the build cannot have a test.
func (b *Build) whyNotOffered(t *Test) string {
	if t.kind == probeCheck && b.IsSimulated() {
		return "the probe needs real nodes"
	}
	for _, f := range t.needs {
		if stated := b.states(f); stated != nil && !*stated {
			return "by its profile, the server has no " + string(f)
		}
	}
	return ""
}
