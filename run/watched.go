package run

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos"
	"soak/history"
	"soak/internal/kafka/tap"
	"soak/internal/node/nodeclock"
	"soak/run/internal/kafkaadmin"
	"soak/servers"
	"soak/servers/kraft"
	"soak/servers/outside"
)

// watched is a cluster whose nodes report nothing: what their answers tell of the record topics is told
// to the sink.
type watched struct {
	chaos.Cluster
	run  *Run
	sink servers.Sink
	logf func(string, ...any)

	settings *settingsReader          // may be nil
	admins   map[string]administrator // from the start on
	dirs     *kafkaadmin.LogDirs      // the same
	repairs  kafkaadmin.Repairs
	ends     *earlyEnds

	mu    sync.Mutex // held by Start and Close: nothing is watched after the end
	over  bool
	stop  context.CancelFunc
	polls sync.WaitGroup
}

// versions takes note of the version that nodes report.
type versions struct {
	servers.Sink
	run      *Run
	settings *settingsReader // may be nil
}

func (v versions) Event(e history.Event) {
	if b, is := e.Body.(*history.Started); is && b.Version != "" {
		v.run.runs(b.Version)
		if v.settings != nil {
			v.settings.started(e.Node, b.Version)
		}
	}
	v.Sink.Event(e)
}

// runs notes a version that a node has started with. After an upgrade it is "4.2.0 to 4.3.1".
func (r *Run) runs(version string) {
	r.releasesMu.Lock()
	defer r.releasesMu.Unlock()
	if !slices.Contains(r.releases, version) {
		r.releases = append(r.releases, version)
		r.version.Store(new(strings.Join(r.releases, " to ")))
	}
}

// DataDir implements chaos.OnDisk.
func (c *watched) DataDir() string {
	if on, is := c.Cluster.(chaos.OnDisk); is {
		return on.DataDir()
	}
	return c.run.dir()
}

// Addr implements chaos.Cluster.
func (c *watched) Addr(node int32) string {
	if p := c.run.layout().ports; p != nil && node >= 1 && int(node) <= len(p.Addrs) {
		return p.Addrs[node-1]
	}
	return c.Cluster.Addr(node)
}

func (c *watched) Start(ctx context.Context) error {
	if err := c.Cluster.Start(ctx); err != nil {
		return err
	}
	open := func(more ...kgo.Opt) (*kgo.Client, error) {
		return kgo.NewClient(append(append(more, kgo.ClientID("soak")), c.run.options()...)...)
	}
	if err := c.ends.cut(ctx, func(ctx context.Context) error { return c.run.meet(ctx, c.Cluster) }); err != nil {
		return err
	}
	brokers := startedBrokers(c, c.run.brokerIDs())
	if err := c.run.fit(ctx, brokers); err != nil {
		return err
	}
	defer func() { // also after an error, which the notes may explain
		for _, note := range c.run.opening() {
			c.logf("note: %s", note)
		}
	}()
	if c.settings != nil {
		c.settings.readAll(ctx, open, brokers)
	}
	if err := c.run.awaitCoordinators(ctx, open, brokers); err != nil {
		return err
	}
	if err := c.run.avoidKnownBugs(ctx, open, brokers); err != nil {
		return err
	}
	if err := c.run.stillHidden(ctx, c.Cluster); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.over {
		return nil
	}
	c.admins = c.run.administrators(open, brokers)
	c.dirs = &kafkaadmin.LogDirs{Brokers: kafkaadmin.Brokers{Open: open, All: brokers}, Driver: c.Cluster, Dir: c.run.o.Server.Extras[servers.ExtraLogDir].Dir}
	c.repairs.Brokers = c.dirs.Brokers
	ctx, c.stop = context.WithCancel(context.Background())
	if c.settings != nil {
		c.polls.Go(func() { c.settings.followUpgrades(ctx, open, brokers) })
	}
	if controllers := c.controllers(); len(controllers) > 0 {
		var dial tap.Dial
		if shape := c.run.o.Server.Shape; shape != nil {
			dial = shape.DialController
		}
		c.followLog(ctx, func(ctx context.Context, sink servers.Sink, logf func(string, ...any)) {
			record := func(b history.Body) { sink.Event(history.Event{Time: time.Now().UnixNano(), Body: b}) }
			kraft.Follow(ctx, kraft.Config{
				Controllers: controllers,
				Dial:        c.run.fenced(dial),
				Logf:        logf,
				Committed: func(a *history.Apply) {
					if !nodeclock.IsTopic(a.Key) {
						record(a)
					}
				},
				MajorityLost: func(m *history.MajorityLostSeen) { record(m) },
			})
		})
		return nil
	}
	sink := c.sink
	if c.run.behindGateway() {
		sink = outside.BehindGateway(sink)
	}
	for _, t := range c.run.o.Plan.Topics {
		outside.WatchNew(ctx, &c.polls, open, brokers, t.Name, sink)
	}
	return nil
}

// controllers are the addresses at which the cluster's metadata log can be read.
func (c *watched) controllers() []string {
	of, is := c.Cluster.(chaos.Controlled)
	if !is || !c.run.o.Server.MetadataLog {
		return nil
	}
	var addrs []string
	for id := range int32(c.run.o.Plan.Nodes + c.run.o.Plan.Controllers) {
		if addr := of.ControllerAddr(id + 1); addr != "" {
			addrs = append(addrs, addr)
		}
	}
	return addrs
}

func (c *watched) Close(ctx context.Context) error {
	c.mu.Lock()
	c.over = true
	if c.stop != nil {
		c.stop()
		c.repairs.Close()
		for _, a := range c.admins {
			a.Close()
		}
	}
	c.mu.Unlock()
	c.dumpThreadsIfUnrecovered(ctx)
	defer c.polls.Wait() // afterwards, as a poll may hang on a node until that has ended
	return c.Cluster.Close(ctx)
}
