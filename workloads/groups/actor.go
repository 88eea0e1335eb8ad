package groups

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"soak/internal/kafka/clientprotocol"
	"soak/workloads/groups/internal/script"
	"soak/workloads/internal/groupinfo"
	"soak/workloads/internal/wire"
	"soak/workloads/workload"
)

// closeWithin is the members' time to leave in a run that ends early, which has 7 s for everything.
const closeWithin = 400 * time.Millisecond

// actor runs all groups. Members and observers outlive Run, because Finish needs them.
type actor struct {
	settings *settings
	env      *workload.Env
	admin    *kgo.Client // for requests that are no part of the history
	groups   []*group

	watching     sync.WaitGroup
	stopWatching context.CancelFunc
	started      chan struct{}
}

// Actor implements workload.Acting.
func (s *settings) Actor(env *workload.Env) (workload.Actor, error) {
	if len(env.Topics) == 0 {
		return nil, errors.New("the groups have no topic to read: add one to the scenario's topics")
	}
	admin, err := env.NewClient(kgo.RequestTimeoutOverhead(askWithin))
	if err != nil {
		return nil, err
	}
	return &actor{settings: s, env: env, admin: admin, stopWatching: func() {}, started: make(chan struct{})}, nil
}

// Run implements workload.Actor.
func (a *actor) Run(ctx context.Context) error {
	if err := a.plan(ctx); err != nil {
		a.env.LeaveOut("", "no consumer group was started: no group coordinator answered during the load")
		return err
	}
	var watch context.Context
	watch, a.stopWatching = context.WithCancel(context.WithoutCancel(ctx))
	for _, g := range a.groups {
		var err error
		if g.observer, err = newObserver(g, false); err != nil {
			return err
		}
		a.watching.Go(func() {
			defer g.observer.close()
			g.observer.watch(watch)
		})
	}
	all, ctx := errgroup.WithContext(ctx)
	for _, g := range a.groups {
		all.Go(func() error {
			if err := g.fill(); err != nil || g.ChangeEvery == 0 {
				return err
			}
			return g.churn(ctx, g.Schedule(a.env.Seed).Within(a.env.Load))
		})
	}
	close(a.started)
	all.Go(func() error {
		<-ctx.Done()
		return nil
	})
	return all.Wait()
}

// Started implements workload.Starting.
func (a *actor) Started() <-chan struct{} { return a.started }

// plan asks the cluster which groups it can have. Its only error is that of ctx.
func (a *actor) plan(ctx context.Context) error {
	site := wire.NewSite(a.env)
	var groups []*group
	var classic func() (time.Duration, error)
	for _, f := range a.settings.chosen() {
		g := &group{
			Group: a.settings.group(f, a.env.Topics), env: a.env, site: site, admin: kadm.NewClient(a.admin),
			byName: clientprotocol.OffsetsByName(a.admin),
			name:   a.env.Prefix + string(f), seats: make([]*member, a.settings.Members),
		}
		var err error
		if f == flavourKIP848 {
			g.Session, err = a.sessionOfKIP848(ctx, g.name)
		} else {
			if classic == nil {
				classic = sync.OnceValues(func() (time.Duration, error) { return a.sessionOfClassic(ctx) })
			}
			g.Session, err = classic()
		}
		if err != nil {
			return err
		}
		if g.Session > 0 {
			groups = append(groups, g)
		}
	}
	a.groups = groups
	return nil
}

// sessionOfClassic is 0 if the classic groups are left out.
func (a *actor) sessionOfClassic(ctx context.Context) (time.Duration, error) {
	wanted := a.settings.Session
	taken, err := groupinfo.NearestSession(ctx, trials{a}, a.env.Prefix+groupinfo.TrialGroup, wanted, script.LongestSession)
	switch {
	case err != nil:
	case taken == 0:
		a.env.LeaveOut("classic", "the classic groups are left out: %s", groupinfo.AllSessionsRefused(script.LongestSession))
	case taken != wanted:
		a.env.Note("members of classic groups have sessions of %s: the cluster refuses %s", taken, wanted)
	}
	return taken, err
}

// sessionOfKIP848 is 0 if the group is left out.
func (a *actor) sessionOfKIP848(ctx context.Context, group string) (time.Duration, error) {
	why := "the clients are limited to an older protocol"
	if !limited(a.admin) {
		var err error
		if why, err = groupinfo.LacksKIP848(ctx, trials{a}, a.env.Prefix+groupinfo.TrialGroup); err != nil {
			return 0, err
		}
	}
	if why != "" {
		a.settings.leaveKIP848Out(a.env.Note, a.env.LeaveOut, why)
		return 0, nil
	}
	length, known := serverSession(ctx, a.admin, group)
	switch {
	case !known:
		a.env.Note("the session of the group %s could not be read, and is taken to be %s", flavourKIP848, length)
	case length > script.LongestSession && a.settings.ChangeEvery > 0:
		a.env.Note("members of the group %s neither crash nor stall: their session of %s is too long to wait for", flavourKIP848, length)
	}
	return length, nil
}

// Close implements workload.Actor. Static and crashed members stay listed until their sessions end.
// An attached run dismisses them when it deletes the groups, as soak clean must.
func (a *actor) Close(context.Context) error {
	a.stopWatching()
	var closing sync.WaitGroup
	for _, g := range a.groups {
		closing.Go(func() { g.empty(closeWithin) })
	}
	closing.Wait()
	a.watching.Wait()
	a.admin.Close()
	return nil
}
