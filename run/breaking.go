package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/chaos"
	"soak/drivers/attached"
	"soak/drivers/owner"
	"soak/drivers/undo"
	"soak/history"
	"soak/internal/kafka/request"
	"soak/run/platform"
	"soak/servers"
	"soak/workloads/connect"
)

// Breaking says how to break a cluster that runs already.
type Breaking struct {
	By       string          // in words: "containers of shop"
	Before   *attached.State // what the user was shown; nil: as Attach finds it
	Warnings []string        // about the means of breaking; they become notes of the run
	attached.Breaks
	SessionKnown bool      // and not assumed: the cluster can be judged by it
	Undo         undo.List // without the run
	// Hand makes what breaks brokers, for a run with this id.
	Hand func(ctx context.Context, run string, answers func(ctx context.Context, broker int32) error, logf func(string, ...any)) (attached.Hand, error)
}

// WayBack are the commands that undo whatever the run may do to a cluster of somebody else.
func (r *Run) WayBack() []string { return r.wayBack }

// assessWithin bounds the guards' requests. They take seconds, even with thousands of topics.
const assessWithin = time.Minute

// assess narrows b to what the guards allow now: a user may have agreed long ago.
func (r *Run) assess(ctx context.Context, b *Breaking, to *connect.Cluster) error {
	ctx, cancel := context.WithTimeout(ctx, assessWithin)
	defer cancel()
	b.AtOnce = max(1, b.AtOnce) // with zero, the guards would judge faults that hit no broker
	a, err := attached.Assess(ctx, to, b.Breaks)
	if err != nil {
		return err
	}
	b.Breaks, b.Before = a.Breaks, cmp.Or(b.Before, a.State)
	r.Desc.Notes = slices.Concat(r.Desc.Notes, b.Warnings, a.Warnings)
	return nil
}

// permit gives the run leave to break the cluster. Before that, the way back is written down, and a
// guard waits.
func (r *Run) permit(ctx context.Context, b *Breaking, to *connect.Cluster, sink servers.Sink, logf func(string, ...any)) (*attached.Permit, error) {
	list := b.Undo
	list.Run = r.Desc.ID
	book, err := undo.Open(r.dir(), list)
	if err != nil {
		return nil, err
	}
	ask, err := newAsk(to)
	if err != nil {
		return nil, err
	}
	h := &guarded{book: book, ask: ask, faults: map[int][]int32{}}
	if h.Hand, err = b.Hand(ctx, r.Desc.ID, ask.answers, logf); err != nil {
		ask.client.Close()
		return nil, err
	}
	if h.guard, err = owner.StartGuard(ctx, undo.Command, r.dir()); err != nil {
		err = errors.Join(err, h.Hand.Close(ctx))
		ask.client.Close()
		return nil, err
	}
	if reporter, is := h.Hand.(platform.Reporter); is {
		reporter.ReportTo(sink)
	}
	return &attached.Permit{Hand: h, Before: b.Before, AtOnce: b.AtOnce, Breaks: &b.Breaks}, nil
}

// ask asks single brokers whether they answer.
type ask struct{ client *kgo.Client }

// askWithin bounds a question. A broker that stands still would never answer, and one on a busy
// machine takes a second.
const askWithin = 2 * time.Second

func newAsk(to *connect.Cluster) (*ask, error) {
	client, err := to.Client(kgo.RequestRetries(0), kgo.DisableClientMetrics())
	return &ask{client}, err
}

// answers asks for no topic: the shortest question that needs a login.
func (a *ask) answers(ctx context.Context, broker int32) error {
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	_, err := a.client.Broker(int(broker)).Request(ctx, request.Metadata())
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no answer within %v", askWithin)
	}
	return err
}

// guarded writes down what is broken before it is, so that somebody else can undo it.
type guarded struct {
	attached.Hand
	book  *undo.Book
	guard *owner.Guard
	ask   *ask

	mu     sync.Mutex
	faults map[int][]int32 // brokers by fault
}

func (g *guarded) Inject(ctx context.Context, f chaos.Spec) ([]history.Evidence, error) {
	g.mu.Lock()
	g.faults[f.ID] = slices.Clone(f.Nodes)
	g.mu.Unlock()
	g.book.SetGrace(g.GracePeriod(f))
	if err := g.book.Break(f.Nodes, f.Kind); err != nil {
		g.mu.Lock()
		delete(g.faults, f.ID)
		g.mu.Unlock()
		return nil, err
	}
	evidence, err := g.Hand.Inject(ctx, f)
	if err == nil {
		_ = g.book.Struck() // without it, the guard only waits longer
	}
	return evidence, err
}

// GracePeriod implements chaos.Stopper.
func (g *guarded) GracePeriod(f chaos.Spec) time.Duration {
	if s, is := g.Hand.(chaos.Stopper); is {
		return s.GracePeriod(f)
	}
	return 0
}

// Forced implements chaos.Stopper.
func (g *guarded) Forced(f chaos.Spec) bool {
	s, is := g.Hand.(chaos.Stopper)
	return is && s.Forced(f)
}

func (g *guarded) Heal(ctx context.Context, id int) ([]history.Evidence, error) {
	g.mu.Lock()
	nodes := g.faults[id]
	g.mu.Unlock()
	if nodes == nil { // it could not be written down, and was not brought about
		return nil, nil
	}
	evidence, err := g.Hand.Heal(ctx, id)
	if err == nil {
		err = g.book.Mended(nodes) // there is one fault at a time
	}
	return evidence, err
}

func (g *guarded) Close(ctx context.Context) error {
	err := g.Hand.Close(ctx)
	g.ask.client.Close()
	if err != nil {
		return errors.Join(err, errors.New("the run's guard tries again when the program ends"))
	}
	g.guard.Dismiss()
	return g.book.Mended(g.book.List().Broken)
}
