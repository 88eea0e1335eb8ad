package run

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos"
	"soak/chaos/runner"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/kafka/clientprotocol"
	"soak/internal/kafka/exchange"
	"soak/internal/kafka/roster"
	"soak/internal/kafka/tap"
	"soak/servers"
	"soak/workloads"
	"soak/workloads/connect"
	"soak/workloads/workload"
)

// dialer is a cluster that has a cheaper way to its nodes for the run's own clients.
type dialer interface {
	DialContext(ctx context.Context, network, addr string) (net.Conn, error)
}

// config is what the run's cluster is started with.
func (r *Run) config(logf func(format string, args ...any)) servers.Config {
	p, d := r.o.Plan, r.Desc
	cfg := servers.Config{
		RunID: d.ID, Nodes: p.Nodes, Controllers: p.Controllers, Dir: r.dir(), Work: Work(d.ID), Image: r.o.Image,
		ElectionInterval: p.ElectionInterval, SessionTimeout: p.SessionTimeout, Flush: p.Flush, RetentionCheck: p.RetentionCheck,
		Bugs: r.o.Bugs, Seed: d.Seed, ShortLogs: r.o.Packed, DiskFaults: r.o.Steered || len(DiskKinds(p)) > 0, Logf: logf,
		ClockFaults: p.FaultsNeed(chaos.WallClock), Server: r.o.startedServer(), Thresholds: p.Thresholds, Waits: &r.waits, Hide: hiding(r.secrets),
	}
	cfg.WatchCalls = r.o.Server != nil && p.WatchesCalls()
	cfg.UndoAsked = p.AsksForUndo()
	for _, f := range p.Faults {
		if chaos.KindOf(f.Kind).CutsPower() && f.Lose == "" && !f.Optional {
			cfg.PowerLosses++
		}
	}
	if r.o.Configure != nil {
		r.o.Configure(&cfg)
	}
	return cfg
}

// own is a cluster of the reference broker, with the clients of its scenario.
func (r *Run) own(h Hooks, settings *settingsReader, refused func(error)) parts {
	p, d, cfg := r.o.Plan, r.Desc, r.config(h.Logf)
	access := connect.Access{Dial: tap.OrPlain(nil)}
	tap, ids := r.tap, d.NodeIDs()
	if r.o.Steered {
		cfg.Relay = tap.faults.Relay
	}
	return parts{
		loop: r.loop, load: p.Workloads,
		cluster: func(sink servers.Sink) (chaos.Cluster, error) {
			cfg.Sink = sink
			var ends earlyEnds
			if r.o.Server != nil {
				cfg.Sink = ends.watch(versions{sink, r, settings})
			}
			c, driver, err := r.newCluster(cfg)
			if err != nil {
				return nil, err
			}
			r.fence.Store(&roster.Fence{Cluster: driver, Nodes: p.Nodes, Gateway: cfg.Gateway() != 0, Limit: r.serverLimit(), Refused: refused})
			if d, ok := driver.(dialer); ok {
				access.Dial = d.DialContext
			}
			if r.o.Server != nil {
				c = &watched{Cluster: c, run: r, sink: sink, logf: h.Logf, settings: settings, ends: &ends}
			}
			return tap.cluster(c, func() []connect.Broker { return startedBrokers(c, ids) }), nil
		},
		clients: func(addr func(int32) string) (runner.Clients, error) {
			of := map[int32]string{}
			var list []string
			for _, n := range r.brokerIDs() {
				of[n] = addr(n)
				list = append(list, of[n])
			}
			h.Started(list)
			access.Dial = r.layout().dial(r.fenced(access.Dial))
			access.Untapped = r.fenced(nil)
			produce := p.Workloads.Produce
			clients := workloads.Config{
				Addrs: of, Gateway: r.behindGateway(), Timeout: r.requestTimeout(),
				Seed: d.Seed, RunHash: d.RunHash, ValueBytes: produce.ValueBytes, Shape: produce.Shape, Batch: produce.Batch, FirstAlone: r.o.Server != nil,
				RecheckEnds: r.o.Server != nil && !r.o.Steered,
				Options:     clientprotocol.Options(r.serverLimit(), p.ClientProtocol), Library: r.library(), Access: access,
			}
			if r.o.round != nil {
				r.o.round.clients.Store(new(clients))
			}
			clients.Access = tap.access(r.watch(access, of))
			return workloads.New(clients)
		},
	}
}

// options keep clients to the requests that the server can answer, and to its layout.
func (r *Run) options() []kgo.Opt {
	return append(clientprotocol.Options(r.serverLimit()), tap.FranzDialer(r.layout().dial(r.fenced(nil))))
}

// serverLimit is the newest release whose requests the server can answer; "": any.
func (r *Run) serverLimit() string {
	if r.o.Server == nil {
		return ""
	}
	if f := r.fitted.Load(); f != nil {
		return f.client
	}
	return r.o.Server.Client
}

// library writes for plain producers. Only franz-go can keep to a server's limit.
func (r *Run) library() history.Library {
	if f := r.fitted.Load(); f != nil && f.Client != "" {
		return f.Client
	}
	if r.serverLimit() != "" {
		return cmp.Or(r.o.Plan.Client, history.FranzGo)
	}
	return cmp.Or(r.o.Plan.Client, history.KafkaGo)
}

// security is nil unless the nodes have the shape of a user's cluster.
func (o Options) security() (s workload.Security) {
	if o.Server != nil {
		s, _ = o.Server.Shape.(workload.Security)
	}
	return s
}

// Work is the scratch folder of a run's cluster.
func Work(id string) string { return filepath.Join(os.TempDir(), "soak-"+id[:8]) }

// DiskKinds are the kinds of a schedule for which nodes must be started with their fault shim.
func DiskKinds(s *scenario.Scenario) []string {
	return slices.DeleteFunc(s.FaultKinds(), func(kind string) bool { return !chaos.KindOf(kind).Shimmed() })
}

func (r *Run) dir() string {
	if r.home != "" {
		return r.home
	}
	dir, err := filepath.Abs(r.Folder.Path())
	if err != nil { // Create has found it
		return r.Folder.Path()
	}
	return dir
}

// drive has the runner carry the run out on a real cluster.
func (r *Run) drive(ctx context.Context, h Hooks) (err error) {
	ctx, refused := context.WithCancelCause(ctx)
	defer refused(nil)
	defer func() { err = cmp.Or(foreignAddress(ctx), err) }() // any other error follows from it
	of := r.parts
	r.logf = h.Logf
	r.traffic = exchange.NewWatch(r.recordTraffic)
	defer r.traffic.Close()
	settings := newSettingsReader(r.o, r.secrets, h.Logf)
	if of.loop == nil {
		if err := r.newLoop(); err != nil { // whose time begins now
			return err
		}
		of = r.own(h, settings, refused)
	}
	if r.home != "" {
		return r.tend(ctx, h, of)
	}
	if r.o.round != nil {
		r.o.round.stopped = ctx
	}
	dir := r.dir()
	err = runner.Run(ctx, runner.Options{
		Loop: of.loop, NewCluster: of.cluster, Workloads: of.load, Skips: r.skips, Fit: r.load, Security: r.o.security(),
		NewClients: func(addr func(int32) string) (runner.Clients, error) {
			r.began.Store(true)
			return of.clients(addr)
		},
		Recorder: r.recorder(), Run: r.Desc, Dir: dir, Inputs: h.Inputs, End: h.End, Observe: h.Observe, Status: h.Status,
		Save: func() {
			r.describeSkipped()
			r.noteRecovery()
			if v := r.version.Load(); v != nil && r.Desc.Server != nil {
				r.Desc.Server.Version = *v
			}
			if settings != nil {
				settings.describe(r.Desc.Server)
			}
			if err := history.WriteRun(dir, r.Desc); err != nil {
				h.Logf("%v", err) // the records tell how far the run got all the same
			}
		},
	})
	if settings != nil {
		settings.describe(r.Desc.Server) // an upgraded broker may answer after the last phase began
	}
	if r.loop == nil {
		r.Desc.Obstacles = append(of.obstacles(ctx), r.Desc.Obstacles...)
		r.Desc.Gaps = history.AddGaps(r.Desc.Gaps, of.gaps()...)
		if r.host != nil {
			r.Desc.Attached.Differs, r.Desc.Attached.Compared = r.host.Differs()
			r.Desc.Attached.Added = r.host.Added()
		}
		if r.Desc.Interrupted != "" {
			r.Desc.Interrupted = cmp.Or(h.Signal(), r.Desc.Interrupted)
		}
		return err // a signal is how such a run ends in order
	}
	r.Desc.Interrupted = cmp.Or(h.Signal(), r.Desc.Interrupted)
	r.describeRound()
	r.Desc.Gaps = history.AddGaps(r.Desc.Gaps, r.loop.Gaps()...)
	r.Desc.Unrecovered = unrecovered(r.loop.Unrecovered(), r.o.Plan, r.o.Driver)
	if notes := r.threadNotes.Load(); notes != nil {
		r.Desc.Notes = append(r.Desc.Notes, *notes...)
	}
	return errors.Join(err, r.storeSchedule(r.loop.Executed()))
}

// Problem is why the run could not go its way, "" if it could.
func (r *Run) Problem() string { return r.loop.Problem() }
