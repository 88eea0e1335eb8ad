package transactions

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/internal/wire"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// requestTimeout bounds one try of a request that the workload repeats itself.
const requestTimeout = 3 * time.Second

// actor is all clients of the workload.
type actor struct {
	*script.Config
	env    *workload.Env
	site   *wire.Site
	client *kgo.Client
	admin  *kadm.Client // on client

	life    context.Context // of all clients
	end     context.CancelFunc
	running sync.WaitGroup // readers and the watch of stable offsets
	started chan struct{}

	topics     []history.TopicInfo // that transactions write to
	identities []*identity
	readers    []*reader
	stable     stableWatch
	pipeline   *pipeline // nil: none
}

// Actor implements workload.Acting.
func (s *settings) Actor(env *workload.Env) (workload.Actor, error) {
	if len(env.Topics) == 0 {
		return nil, errors.New("it needs a test topic, whose replicas and settings its own topics take")
	}
	if _, can := env.Connector.(asker); s.Aged > 0 && !can {
		return nil, errors.New("aged: the run's clients cannot send single requests")
	}
	a := &actor{Config: &s.Config, env: env, site: wire.NewSite(env), started: make(chan struct{})}
	client, err := a.site.Line(script.Admin).Client()
	if err != nil {
		return nil, err
	}
	a.client, a.admin = client, kadm.NewClient(client)
	a.life, a.end = context.WithCancel(context.Background())
	if s.Producers > 0 {
		a.topics = append(a.topics, history.TopicInfo{Name: env.Prefix + script.TxnName, Partitions: s.Partitions})
	}
	if s.Pipeline > 0 {
		a.pipeline = newPipeline(a)
		a.topics = append(a.topics, history.TopicInfo{Name: a.pipeline.output, Partitions: a.pipeline.input.Partitions})
	}
	return a, nil
}

// Run implements workload.Actor. Readers and pipeline go on until Finish.
func (a *actor) Run(ctx context.Context) error {
	if !a.createTopics(ctx) {
		return nil
	}
	a.stable.interval = a.abortInterval(ctx)
	a.running.Go(a.watchStable)
	for n := range a.Readers {
		if err := a.startReader(n + 1); err != nil {
			return err
		}
	}
	if a.env.Topics[0].Tiered {
		if err := a.startRereader(ctx); err != nil {
			return err
		}
	}
	work, stop := context.WithCancel(a.life)
	defer stop()
	var producers sync.WaitGroup
	for range a.Producers {
		p := &producer{identity: a.newIdentity(script.TxnName), topic: a.topics[0].Name, givenUp: -1}
		producers.Go(func() { p.run(ctx, work) })
	}
	if a.pipeline != nil {
		a.pipeline.start(ctx)
	}
	var ageing sync.WaitGroup
	for n := range a.Aged {
		p := &agedProducer{identity: a.newIdentity(agedRole), agedPlan: planOf(n, a.Aged, a.env.Seed)}
		ageing.Add(1)
		producers.Go(func() { p.run(ctx, ageing.Done) })
	}
	ageing.Wait()
	close(a.started)
	<-ctx.Done()
	defer time.AfterFunc(script.EndGrace, stop).Stop()
	producers.Wait()
	return nil
}

// Started implements workload.Starting.
func (a *actor) Started() <-chan struct{} { return a.started }

// Finish implements workload.Actor. What it cannot do in time is missing from the history, and
// makes the run inconclusive.
func (a *actor) Finish(ctx context.Context) error {
	select {
	case <-a.started:
	default: // its topics may not be there
		return nil
	}
	if a.pipeline != nil {
		a.pipeline.finish(ctx)
	}
	a.endAll(ctx)
	last := a.awaitStable(ctx)
	if a.pipeline != nil {
		a.pipeline.finalFetch(ctx)
	}
	return a.finalRead(ctx, last)
}

// Close implements workload.Actor. Attached runs remove topics, groups and open transactions by the
// run's prefix, as they must after SIGKILL too.
func (a *actor) Close(context.Context) error {
	if a.pipeline != nil {
		a.pipeline.stop()
	}
	a.end()
	a.running.Wait()
	a.admin.Close()
	return nil
}

// record adds an operation that has succeeded just now.
func (a *actor) record(client string, invoke int64, p history.Payload) {
	a.env.Record(&history.Operation{
		Client: client, Library: history.FranzGo, Node: -1, Invoke: invoke, Complete: a.env.Now(), Outcome: history.OK, Tagged: history.Tag(p),
	})
}

// retry calls try, each time with a bound, until it succeeds or ctx ends.
func retry(ctx context.Context, try func(context.Context) error) error {
	return retryWithin(ctx, requestTimeout, try)
}

func retryWithin(ctx context.Context, each time.Duration, try func(context.Context) error) error {
	for {
		bounded, cancel := context.WithTimeout(ctx, each)
		err := try(bounded)
		cancel()
		if err == nil || !workload.Sleep(ctx, script.RetryPause) {
			return err
		}
	}
}
