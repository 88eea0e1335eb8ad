package run

import (
	"cmp"
	"context"
	"errors"
	"time"

	"soak/chaos"
	"soak/drivers/attached"
	"soak/drivers/owner"
	"soak/internal/input/secret"
	"soak/protocol/probe"
	"soak/protocol/searched"
	"soak/results"
	"soak/servers"
)

// Probe starts the nodes of a run without load, faults or a run folder, probes them in full, and
// removes them. Their logs go to dir/logs. Of s, it fills in what says where the nodes are. The
// report is nil if they did not start, advertise an address that is not theirs, or had a full disk.
func Probe(ctx context.Context, o Options, dir string, s probe.Server) (report *probe.Report, err error) {
	id := results.NewID()
	lock, err := owner.Acquire(id)
	if err != nil {
		return nil, &NoOwnerError{err}
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	secrets := o.secrets()
	ctx, refused := context.WithCancelCause(ctx)
	defer refused(nil)
	nodes := &searched.Nodes{New: o.newCluster, Config: o.unloaded(id, dir, s.Logf), Refused: refused}
	defer func() { err = errors.Join(err, nodes.Close(ctx)) }()
	if s.Bootstrap, err = nodes.Start(ctx); err != nil {
		return nil, err
	}
	s.Nodes, s.Access.Dial = nodes, nodes.Dial
	s.Brokers, s.Prefix, s.Disposable = len(s.Bootstrap), attached.Prefix(id), true
	s.Exact = o.Server == nil || o.Server.Exact
	if p := o.Server; p != nil {
		s.Stated = probe.Stated{Client: p.Client, Replication: p.Replication, NoIdempotence: withoutIdempotence(*p), RequestTimeout: p.RequestTimeout}
		s.Stated.GroupsOpen, s.Stated.TransactionsOpen = p.Groups == nil, p.Transactions == nil
		s.Stated.NoCommitMetadata = p.NoCommitMetadata
		stated := map[probe.Area]*bool{probe.Idempotence: p.Idempotence, probe.Groups: p.Groups, probe.Transactions: p.Transactions}
		for area, offers := range stated {
			if offers != nil && *offers {
				s.Promised = append(s.Promised, area)
			}
		}
	}
	report, err = probe.Full(ctx, s)
	if full := o.checkRoom(dir); full != nil {
		return nil, full
	}
	if refusal := foreignAddress(ctx); refusal != nil {
		return nil, secret.Error(refusal, secrets.HideKnown)
	}
	if !secrets.Empty() {
		report = secret.Hidden(secrets, report)
	}
	return report, secret.Error(err, secrets.HideKnown)
}

// startSearched starts nodes as Probe does, and returns when they serve. Their logs go to dir/logs.
// remove removes them, even if ctx has ended; after an error nothing is left. logf may be nil.
func startSearched(ctx context.Context, o Options, newCluster searched.NewCluster, dir string, logf func(string, ...any)) (nodes *searched.Real, remove func() error, err error) {
	id := results.NewID()
	lock, err := owner.Acquire(id)
	if err != nil {
		return nil, nil, &NoOwnerError{err}
	}
	cfg := o.unloaded(id, dir, logf)
	cfg.Controllers, cfg.Flush, cfg.Thresholds = o.Plan.Controllers, o.Plan.Flush, o.Plan.Thresholds
	cfg.RetentionCheck = cmp.Or(o.Plan.RetentionCheck, 500*time.Millisecond) // as the embedded broker's
	if o.Configure != nil {
		o.Configure(&cfg)
	}
	if nodes, err = searched.Start(ctx, newCluster, cfg); err != nil {
		return nil, nil, errors.Join(secret.Error(err, o.secrets().HideKnown), lock.Release())
	}
	return nodes, func() error { return errors.Join(nodes.Close(ctx), lock.Release()) }, nil
}

// unloaded configures nodes that get no load, and are not judged by their events.
func (o Options) unloaded(id, dir string, logf func(string, ...any)) servers.Config {
	return servers.Config{
		RunID: id, Nodes: o.Plan.Nodes, Dir: dir, Work: Work(id), Image: o.Image, Server: o.Server, Seed: o.Seed, Bugs: o.Bugs,
		ElectionInterval: o.Plan.ElectionInterval, SessionTimeout: o.Plan.SessionTimeout, InitialLeader: "balanced",
		Untimed: true, Hide: hiding(o.secrets()), Logf: Hooks{Logf: logf}.withDefaults().Logf,
	}
}

func (o Options) newCluster(cfg servers.Config) (chaos.Cluster, error) {
	return NewCluster(o.Driver, cfg)
}
