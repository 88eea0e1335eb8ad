package run

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"soak/broker/bugs"
	"soak/chaos"
	"soak/history"
	"soak/protocol/search"
	"soak/protocol/searched"
	"soak/servers"
	"soak/servers/profiles"
)

// searchedNodes are the real nodes of one server of a search.
type searchedNodes struct {
	*searched.Real
	loggedBugs
	remove  func() error
	version atomic.Pointer[string] // as their logs say
}

// versionSink takes note of the version that nodes report.
type versionSink struct {
	servers.Sink
	version *atomic.Pointer[string]
}

func (s versionSink) Event(e history.Event) {
	if b, is := e.Body.(*history.Started); is && b.Version != "" {
		s.version.Store(&b.Version)
	}
	s.Sink.Event(e)
}

// startNodes puts their logs into a folder within the run's logs, or with "" into those. Each of
// watches sees what the nodes report.
func (r *Run) startNodes(
	ctx context.Context, o Options, logs string, logf func(string, ...any), watches ...func(servers.Sink) servers.Sink,
) (*searchedNodes, error) {
	n, dir := &searchedNodes{}, filepath.Join(r.dir(), logs)
	newCluster := func(cfg servers.Config) (chaos.Cluster, error) {
		cfg.Sink = n.watch(versionSink{cfg.Sink, &n.version})
		for _, watch := range watches {
			cfg.Sink = watch(cfg.Sink)
		}
		return o.newCluster(cfg)
	}
	// Drivers write to a folder that is called logs, so it gets its name afterwards.
	moveLogs := func() error {
		if _, err := os.Stat(filepath.Join(dir, "logs")); logs == "" || errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return errors.Join(os.MkdirAll(r.Folder.Logs(), 0o755), os.Rename(filepath.Join(dir, "logs"), filepath.Join(r.Folder.Logs(), logs)), os.Remove(dir))
	}
	nodes, remove, err := startSearched(ctx, o.withoutTransitions(), newCluster, dir, logf)
	if err != nil {
		return nil, errors.Join(err, moveLogs())
	}
	n.Real, n.remove = nodes, func() error { return errors.Join(remove(), moveLogs()) }
	return n, nil
}

// withoutTransitions spares the search of each log line for transitions, at which only faults aim.
func (o Options) withoutTransitions() Options {
	if o.Server == nil {
		return o
	}
	server := *o.Server
	server.Log = slices.DeleteFunc(slices.Clone(server.Log), func(p servers.LogPattern) bool {
		return slices.Contains(history.LoggedTransitions(), history.Transition(p.Is))
	})
	o.Server = &server
	return o
}

// withSearchedSettings gives the server those of its profile's settings for a search that nobody
// has set otherwise.
func (o Options) withSearchedSettings() Options {
	if o.Server == nil || o.Server.Settings.File == "" {
		return o
	}
	server := *o.Server
	settings := maps.Clone(server.Settings.Searched)
	maps.DeleteFunc(settings, func(key, _ string) bool {
		return o.setsOrLinks(o.Called.Settings, key) || o.setsOrLinks(o.Plan.Settings, key)
	})
	server.Settings.Linked = nil // these values go with the profile's others
	o.Server = new(profiles.WithThresholds(server, settings))
	return o
}

// describe adds the version to a server whose nodes have not told it before.
func (n *searchedNodes) describe(s *history.Server) {
	if v := n.version.Load(); v != nil && s != nil && s.Version == "" {
		s.Version = *v
	}
}

// limit keeps the search to what these nodes can do.
func (n *searchedNodes) limit(o *search.Options) {
	o.Replicas, o.Restarts, o.Outages = min(o.Replicas, n.Replicas()), o.Restarts && n.Restarts(), o.Outages && n.Outages()
}

// searchLogs names the folder, within the run's logs, for the nodes of the search.
func (r *Run) searchLogs() string {
	if r.Desc.OnlySearches() {
		return ""
	}
	return phaseSearch
}

// startServers gives the options the two clusters of servers. remove is for after an error, too.
func (r *Run) startServers(
	ctx context.Context, o *search.Options, given Options, logs string, logf func(string, ...any),
) (remove func() error, err error) {
	var started []*searchedNodes
	remove = func() (err error) {
		for _, n := range started {
			err = errors.Join(err, n.remove())
		}
		return err
	}
	shape := searched.Shape{Brokers: r.o.Plan.Nodes, Seed: r.o.Seed, Exact: r.o.Driver == Simulated}
	if r.o.Driver == Simulated {
		tested := shape
		if tested.Bugs, err = bugs.Parse(r.o.injected()); err != nil {
			return remove, err
		}
		tested.UnderTest = true
		if o.Server, err = searched.Embedded(tested); err != nil {
			return remove, err
		}
	} else {
		nodes, err := r.startNodes(ctx, given.withSearchedSettings(), logs, logf)
		if err != nil {
			return remove, fmt.Errorf("starting its nodes: %w", err)
		}
		started, o.Server = append(started, nodes), nodes
		nodes.describe(r.Desc.Server)
		nodes.limit(o)
		shape.Brokers, shape.Now = len(nodes.Brokers()), time.Now()
	}
	if given.Second == nil {
		o.Avoid = r.avoided(nil)
		o.Second, err = searched.Embedded(shape)
		return remove, err
	}
	nodes, err := r.startNodes(ctx, given.Second.withSearchedSettings(), "second", logf)
	if err != nil {
		return remove, fmt.Errorf("starting the nodes of %s: %w", r.Desc.Search.Against, err)
	}
	started, o.Second = append(started, nodes), nodes
	if have := len(nodes.Brokers()); have != shape.Brokers {
		return remove, fmt.Errorf("%s shows %d brokers to clients, and the server under test %d", r.Desc.Search.Against, have, shape.Brokers)
	}
	second := *given.Second.Called
	nodes.describe(&second)
	nodes.limit(o)
	o.Avoid = r.avoided(&second)
	return remove, nil
}
