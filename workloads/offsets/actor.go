package offsets

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/internal/wire"
	"soak/workloads/workload"
)

// actor has the same groups for the whole run, so a long run costs the brokers no more memory.
type actor struct {
	settings
	env    *workload.Env
	site   *wire.Site
	topic  history.TopicInfo // each commit names all its partitions
	groups []*group
	// finder has the connections for look-ups, as those of a group are blocked while it commits.
	finder *brokers
}

// Actor implements workload.Acting.
func (s *settings) Actor(env *workload.Env) (workload.Actor, error) {
	if len(env.Topics) == 0 {
		return nil, errors.New("the run has no test topic to commit offsets of")
	}
	a := &actor{settings: *s, env: env, site: wire.NewSite(env)}
	a.topic = slices.MaxFunc(env.Topics, func(a, b history.TopicInfo) int { return cmp.Compare(a.Partitions, b.Partitions) })
	lookups, err := a.connect()
	if err != nil {
		return nil, err
	}
	a.finder = lookups
	for i := range s.Groups {
		g := &group{actor: a, number: i + 1, roaming: i >= s.Groups-s.Roaming}
		g.name = env.Prefix + g.client()
		g.coordinator.Store(nobody)
		a.groups = append(a.groups, g)
	}
	return a, nil
}

// connect makes a client whose requests are recorded only if the options are those of a line.
func (a *actor) connect(options ...kgo.Opt) (*brokers, error) {
	return newBrokers(a.env, append(options, kgo.RequestTimeoutOverhead(a.Wait))...)
}

// Run implements workload.Actor. Each group and each reader has connections of its own, as a broker
// works on one request of a connection at a time.
func (a *actor) Run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	start := func(work func(context.Context, *brokers), options ...kgo.Opt) error {
		b, err := a.connect(options...)
		if err == nil {
			all.Go(func() {
				defer b.close()
				work(ctx, b)
			})
		}
		return err
	}
	for _, g := range a.groups {
		if err := start(g.run, a.site.Line(g.client()).Options()...); err != nil {
			return err
		}
	}
	staying := max(a.Groups-a.Roaming, 1)
	for i := range a.Readers {
		if err := start(a.groups[i%staying].keepBusy, kgo.ClientID(fmt.Sprintf("soak-offsets-reader-%d", i+1))); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return nil
}

// Finish implements workload.Actor: it fetches the offsets of every group for the last time.
func (a *actor) Finish(ctx context.Context) error {
	line := a.site.Line("offsets-final")
	line.Final = true
	b, err := a.connect(line.Options()...)
	if err != nil {
		return err
	}
	defer b.close()
	for i, g := range a.groups {
		if !g.readBack(ctx, b) {
			a.env.Note("the final offsets of %d of %d groups could not be fetched", len(a.groups)-i, len(a.groups))
			break
		}
	}
	return nil
}

// Close implements workload.Actor. The groups end with the cluster, which is the run's own.
func (a *actor) Close(context.Context) error {
	a.finder.close()
	return nil
}
