package operator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/kafka/tap"
	"soak/workloads/connect"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

const (
	clientID   = "soak-operator"
	tryWithin  = 10 * time.Second
	retryPause = 500 * time.Millisecond
	// settleWithin is longer than the checker gives a change to reach a broker.
	settleWithin = 40 * time.Second
	finishWithin = 50 * time.Second // for the last changes
)

// actor has connections of its own: the checker responses would take its denials for errors.
type actor struct {
	settings
	env     *workload.Env
	addrs   map[int32]string
	access  connect.Access
	topic   string // also the name of its group and of its transaction
	client  *kgo.Client
	admin   *kadm.Client
	started chan struct{}
	ready   bool
	ending  bool // Finish has begun

	watchers []*watcher
	acls     acls
	old      oldState

	wanted    states          // by the acknowledged changes
	allowed   map[string]bool // the changes that have been acknowledged
	closed    map[string]bool // those that must not be made again
	flipped   map[string]bool // the settings that differ from their first values
	authority map[int32]int   // the authority of each broker's certificate
}

// Actor implements workload.Acting.
func (s *settings) Actor(env *workload.Env) (_ workload.Actor, err error) {
	a := &actor{
		settings: *s, env: env, topic: env.Prefix + "operator", started: make(chan struct{}), acls: newACLs(env),
		wanted: states{}, allowed: map[string]bool{}, closed: map[string]bool{}, flipped: map[string]bool{}, authority: map[int32]int{},
	}
	a.addrs, a.access = env.Access()
	for _, node := range append(slices.Sorted(maps.Keys(a.addrs)), leaders) {
		a.watchers = append(a.watchers, &watcher{actor: a, node: node})
	}
	a.client, err = a.open(kgo.RequestRetries(0))
	a.admin = kadm.NewClient(a.client)
	return a, err
}

func (a *actor) open(more ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(slices.Collect(maps.Values(a.addrs))...), kgo.ClientID(clientID), tap.FranzDialer(a.access.Untapped), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(retryPause), kgo.RecordPartitioner(kgo.ManualPartitioner()),
	}, more...)...)
}

// Started implements workload.Starting.
func (a *actor) Started() <-chan struct{} { return a.started }

// Run implements workload.Actor.
func (a *actor) Run(ctx context.Context) error {
	err := a.prepare(ctx)
	if close(a.started); err != nil {
		a.env.LeaveOut("", "the operator could not begin: %v", err)
		return nil
	}
	a.ready = true
	var looks sync.WaitGroup
	defer looks.Wait()
	for _, w := range a.watchers {
		looks.Go(func() {
			for workload.Sleep(ctx, a.Every) {
				_ = w.look(ctx) // a broker may be down
			}
		})
	}
	r := gen.NewRand(a.env.Seed)
	for turn := 0; workload.Sleep(ctx, a.Every); turn++ {
		if a.Carry {
			a.touchTopic(ctx)
		}
		switch {
		case turn%2 == 0 && a.acls.guest != "":
			a.flipACL(ctx, 1+r.Intn(len(bindings)-1))
		case turn%4 == 1 && a.hasCertificates():
			node := a.watchers[r.Intn(len(a.addrs))].node
			a.renew(ctx, node, firstAuthority+secondAuthority-a.authority[node])
		default:
			a.flipSetting(ctx, dynamic[r.Intn(len(dynamic))])
		}
	}
	return nil
}

// prepare makes one change of each sort, so that all faults come after one.
func (a *actor) prepare(ctx context.Context) error {
	if err := a.makeState(ctx); err != nil {
		return err
	}
	for _, w := range a.watchers {
		if _, err := a.insist(ctx, w.look); err != nil {
			return err
		}
		if a.env.Security != nil {
			a.authority[w.node] = max(firstAuthority, a.env.Security.Served(w.node))
		}
	}
	a.flipSetting(ctx, dynamic[0])
	if a.acls.guest != "" {
		a.flipACL(ctx, 0)
		a.flipACL(ctx, 1)
	}
	if a.Retire {
		a.retire(ctx)
	}
	return nil
}

// Finish implements workload.Actor.
func (a *actor) Finish(ctx context.Context) error {
	if !a.ready {
		return nil
	}
	a.ending = true
	a.settle(ctx) // before a later change can restore what a restart has lost
	last, cancel := context.WithTimeout(ctx, finishWithin)
	defer cancel()
	a.changeState(last)
	for _, key := range dynamic {
		if a.flipped[key] {
			a.flipSetting(last, key)
		}
	}
	a.settle(ctx)
	return nil
}

// settle looks at each node until it shows all changes, and reports whether all did.
func (a *actor) settle(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	var looks sync.WaitGroup
	for _, w := range a.watchers {
		looks.Go(func() {
			for (w.look(ctx) != nil || w.lags()) && ctx.Err() == nil {
				workload.Sleep(ctx, retryPause)
			}
		})
	}
	looks.Wait()
	return ctx.Err() == nil
}

// Close implements workload.Actor. A night's later rounds have other names, so ACLs would pile up.
func (a *actor) Close(ctx context.Context) error {
	a.restoreDoubtful(ctx)
	if a.ready && a.acls.guest != "" {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, _ = a.client.Request(ctx, a.acls.deletion(bindings...)) // the cluster may be gone
	}
	a.client.Close()
	return nil
}

// refusals are the errors that no retry fixes.
var refusals = []error{
	kerr.InvalidConfig, kerr.InvalidRequest, kerr.PolicyViolation, kerr.ClusterAuthorizationFailed, kerr.TopicAuthorizationFailed,
	kerr.InvalidTxnState, kerr.ProducerFenced, kerr.InvalidProducerEpoch, kerr.InvalidProducerIDMapping, kerr.InvalidTimestamp,
}

func refused(err error) bool {
	return slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) })
}

// insist tries until it works or is refused. If it is in doubt, a try may take effect later.
func (a *actor) insist(ctx context.Context, try func(context.Context) error) (doubt bool, err error) {
	for {
		once, cancel := context.WithTimeout(ctx, tryWithin)
		err = try(once)
		if cancel(); err == nil || refused(err) {
			a.env.Retrying(nil)
			return doubt, err
		}
		a.env.Retrying(fmt.Errorf("%w: %w", workload.ErrNoProgress, err))
		if doubt = doubt || !neverSent(err); !workload.Sleep(ctx, retryPause) {
			return true, err
		}
	}
}

// change records a change, and reports whether it was acknowledged.
func (a *actor) change(ctx context.Context, c history.ChangeOp, try func(context.Context) error) bool {
	if a.closed[c.What] {
		return false
	}
	op := &history.Operation{Client: clientID, Invoke: a.env.Now(), Outcome: history.OK}
	doubt, err := a.insist(ctx, try)
	c.Refused, c.Due = refused(err), c.Due || a.allowed[c.What]
	c.CutShort = err != nil && !c.Refused && !a.ending
	a.closed[c.What], a.allowed[c.What] = doubt || err != nil, err == nil
	for _, s := range c.Sets {
		if a.wanted[s.Of] = s.Value; err != nil {
			delete(a.wanted, s.Of)
		}
	}
	if err != nil {
		if op.Outcome, op.Error = history.Failed, err.Error(); doubt {
			op.Outcome = history.Unknown
		}
	}
	op.Complete, op.Tagged = a.env.Now(), history.Tag(&c)
	a.env.Record(op)
	return err == nil
}

func neverSent(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }
