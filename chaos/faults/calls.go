package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/node/nodedisk"
)

const (
	// callWithin is how long a fault waits for its call on a node that serves, and startedFor how
	// long on one that it has started.
	callWithin = 20 * time.Second
	startedFor = catchingUp + 2*time.Second

	// exitWithin is how long after a refused call a server may end of it.
	exitWithin = 5 * time.Second
	// announcedExitWithin is how much longer it may take if it has logged that it stops. Kafka first
	// tries for 30 s to report the failure.
	announcedExitWithin = 45 * time.Second
	// lastWords is how long a log may be behind the end of its node.
	lastWords = 500 * time.Millisecond
)

// calling is a fault of a profile's disk. The node's Watch fails or delays calls, or holds one
// while the node is killed.
type calling struct {
	spec  chaos.Spec
	order nodedisk.Order
	loss  nodedisk.Job // of a power loss
	c     Config
	parts []*callPart

	open    context.Context // of the starts that Inject has begun
	abandon context.CancelFunc
	busy    sync.Mutex // held by Inject and Heal: a run that is stopped heals without waiting
}

// callPart is the fault on one node.
type callPart struct {
	hit
	node  watched
	armed atomic.Bool

	mu      sync.Mutex
	met     int64     // calls
	lastMet time.Time // at the latest

	// Guarded by busy.
	started  chan struct{} // closed when the start that Inject has begun is over; nil without one
	startErr error
	refused  bool // the node has had an error, and may still end of it
}

func (e *Engine) newCalling(s chaos.Spec, targets []Node) (Effect, error) {
	hits, err := hits(targets)
	f := &calling{spec: s, order: orderOf(s), loss: e.lossOf(s), c: e.c}
	for _, h := range hits {
		n, is := h.Node.(watched)
		if !is || n.Watch() == nil {
			return nil, errors.New("calls are watched only on a profile's nodes, and only if their scenario has such a fault")
		}
		f.parts = append(f.parts, &callPart{hit: h, node: n})
	}
	f.open, f.abandon = context.WithCancel(context.Background())
	return f, err
}

func orderOf(s chaos.Spec) nodedisk.Order {
	o := nodedisk.Order{ID: s.ID, Effect: nodedisk.HoldBefore, File: s.Point.File, Nth: s.Point.Nth}
	switch {
	case s.Kind == chaos.DiskFull:
		o.Effect = nodedisk.Fill
	case s.Kind == chaos.WriteError:
		o.Effect, o.Calls = nodedisk.Fail, []nodedisk.Call{nodedisk.Write}
	case s.Kind == chaos.SyncError:
		o.Effect, o.Calls = nodedisk.Fail, []nodedisk.Call{nodedisk.Sync}
	case s.Kind == chaos.SlowDisk: // the watch cannot time a call, so each counts as a millisecond
		o.Effect, o.Calls, o.By = nodedisk.Delay, []nodedisk.Call{nodedisk.Write, nodedisk.Sync}, time.Duration(s.Factor)*time.Millisecond
	case s.Point.Side == chaos.SideAfter:
		o.Effect = nodedisk.HoldAfter
	}
	if s.Point.Call != "" {
		o.Calls = []nodedisk.Call{nodedisk.Call(s.Point.Call)}
	}
	return o
}

func (f *calling) kills() bool { return chaos.Does(f.spec.Kind, chaos.Ending) }

func (f *calling) tell(p *callPart, step history.DiskFaultSeen) {
	step.Of, step.Fault, step.What = p.ID(), f.spec.ID, f.spec.Kind
	f.c.Observe(&step)
}

func (f *calling) Inject(ctx context.Context) ([]history.Evidence, error) {
	f.busy.Lock()
	defer f.busy.Unlock()
	return Each(f.parts, func(p *callPart) (evidence []history.Evidence, err error) {
		if limits, blind := p.limits(ctx); blind != nil {
			return limits, fmt.Errorf("%w: %w", chaos.ErrNotOffered, blind)
		}
		if chaos.Lone(f.spec.Kind) {
			if evidence, err = beforeEnd(ctx, []hit{p.hit}); err != nil {
				return evidence, err
			}
		}
		var call nodedisk.Point
		calls, err := f.arm(ctx, p)
		if err == nil {
			call, err = f.await(ctx, p, calls)
		}
		limits, blind := p.limits(ctx)
		evidence = append(evidence, limits...)
		err = cmp.Or(blind, err)
		if err != nil {
			return evidence, err
		}
		f.tell(p, history.DiskFaultSeen{Step: history.DiskHit, Call: string(call.Call), File: call.File})
		seen, err := f.strike(ctx, p, fmt.Sprintf("%s of %s", call.Call, call.File))
		return append(evidence, seen...), err
	})
}

// limits is the evidence of what the node's watch cannot see. It comes with an error if that is
// all calls with a path.
func (p *callPart) limits(ctx context.Context) ([]history.Evidence, error) {
	ctx, cancel := context.WithTimeout(ctx, replyWithin)
	defer cancel()
	reach, err := p.node.Watch().Reach(ctx)
	if errors.Is(err, nodedisk.ErrNoWatch) {
		return untested([]string{"faults at calls, as " + err.Error()}), err
	}
	return untested(reach.Unseen), nil // a watch that does not answer fails the next step
}

// arm gives the order, and brings about the part of a boot that it is for.
func (f *calling) arm(ctx context.Context, p *callPart) (calls <-chan nodedisk.Point, err error) {
	during := f.spec.Point.During
	if first, restarts := map[string]string{chaos.DuringStart: chaos.Stop, chaos.DuringRecovery: chaos.Kill}[during]; restarts {
		if _, err := end(ctx, p.node, p.life, first, stopReports{observe: f.c.Observe, transition: true}); err != nil {
			return nil, err
		}
	}
	p.armed.Store(true)
	f.tell(p, history.DiskFaultSeen{Step: history.DiskArmed})
	calls, err = p.node.Watch().Arm(ctx, f.order)
	switch {
	case err != nil || during == "":
	case during == chaos.DuringShutdown:
		p.life.Expect()
		if err = p.life.Signal(ctx, syscall.SIGTERM); err == nil {
			f.c.Observe(&history.TransitionSeen{Of: p.ID(), What: history.ShuttingDown})
		}
	default:
		p.started = make(chan struct{})
		go func() {
			defer close(p.started)
			p.startErr = p.Start(f.open)
		}()
	}
	return calls, err
}

// await waits for the call, for as long as it can come.
func (f *calling) await(ctx context.Context, p *callPart, calls <-chan nodedisk.Point) (none nodedisk.Point, err error) {
	var late <-chan time.Time
	started, ended := p.started, p.life.Ended()
	switch f.spec.Point.During {
	case "":
		late = time.After(callWithin)
	case chaos.DuringStart, chaos.DuringRecovery:
		ended = nil
	}
	for {
		select {
		case call := <-calls:
			return call, nil
		case <-started:
			if p.startErr != nil {
				return none, p.startErr
			}
			started, late = nil, time.After(startedFor)
		case <-late:
			return none, fmt.Errorf("no evidence: %s made no such call in time; writes through mmap and io_uring cannot be seen", nameOf(p.node))
		case <-ended:
			return none, fmt.Errorf("no evidence: %s ended without such a call: %s", nameOf(p.node), p.life.Status())
		case <-ctx.Done():
			return none, fmt.Errorf("no evidence that %s made such a call: %w", nameOf(p.node), ctx.Err())
		}
	}
}

// strike does to a call that waits what the fault is for.
func (f *calling) strike(ctx context.Context, p *callPart, call string) ([]history.Evidence, error) {
	name := nameOf(p.node)
	switch {
	case f.order.Effect == nodedisk.Delay:
		return []history.Evidence{Seen("during", 1, "%s: its %s waits for %v", name, call, f.order.By)}, nil
	case !f.kills():
		p.refused = true
		p.node.MayRefuse(true)
		if err := p.node.Watch().Proceed(ctx, f.spec.ID); err != nil {
			return nil, err
		}
		p.count(1)
		return []history.Evidence{Seen("during", 1, "%s: its %s was refused", name, call)}, nil
	}
	life, _ := p.Life()
	how, err := end(ctx, p.node, life, chaos.Kill, stopReports{})
	if err != nil {
		return nil, err
	}
	side := chaos.SideBefore
	if f.order.Effect == nodedisk.HoldAfter {
		side = chaos.SideAfter
	}
	evidence := []history.Evidence{Seen("during", 1, "%s ended %s its %s: %s", name, side, call, how)}
	if f.spec.Kind != chaos.PowerLoss {
		return evidence, nil
	}
	lost, err := losePower(ctx, p.node, f.loss, true)
	return append(evidence, lost...), err
}

// count notes how many calls have met the fault so far.
func (p *callPart) count(met int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if met > p.met {
		p.met, p.lastMet = met, time.Now()
	}
}

func (f *calling) Probe(ctx context.Context) ([]history.Evidence, error) {
	return Each(f.parts, func(p *callPart) ([]history.Evidence, error) {
		if _, up := p.Life(); f.kills() || !up {
			return p.down()
		}
		met, err := p.node.Watch().Met(ctx, f.spec.ID)
		if err != nil {
			return nil, fmt.Errorf("looking at the disk of %s: %w", nameOf(p.node), err)
		}
		p.count(met)
		return []history.Evidence{Seen("during", met, "%s runs, and the fault has met %d of its calls", nameOf(p.node), met)}, nil
	})
}

func (f *calling) Release(ctx context.Context) error {
	_, err := Each(f.parts, func(p *callPart) ([]history.Evidence, error) {
		if !p.armed.Load() {
			return nil, nil
		}
		met, err := p.node.Watch().End(ctx, f.spec.ID)
		if err != nil && !errors.Is(err, nodedisk.ErrNoWatch) {
			return nil, fmt.Errorf("mending the disk of %s: %w", nameOf(p.node), err)
		}
		if p.count(met); p.armed.Swap(false) {
			f.tell(p, history.DiskFaultSeen{Step: history.DiskHealed, Calls: met})
		}
		return nil, nil
	})
	return err
}

// Heal starts only nodes that have ended. One that lives on is judged as it is.
func (f *calling) Heal(ctx context.Context) ([]history.Evidence, error) {
	f.busy.Lock()
	defer f.busy.Unlock()
	if err := f.Release(ctx); err != nil {
		return nil, err
	}
	return Each(f.parts, func(p *callPart) ([]history.Evidence, error) {
		sound := []history.Evidence{Seen("after", 0, "no call of %s meets the fault any more", nameOf(p.node))}
		if !chaos.Lone(f.spec.Kind) {
			return sound, nil
		}
		if err := f.settle(ctx, p); err != nil {
			return nil, err
		}
		life, _ := p.Life()
		started, err := startAgain(ctx, []hit{{p.node, life, life.Boot()}})
		// The fault is over. That the node cannot start is a crash, and more tries would only repeat it.
		if l, up := p.Life(); err != nil && !up && l != life && !l.Expected() {
			return append(sound, Seen("after", 0, "%s has ended while it started: %s", nameOf(p.node), l.Status())), nil
		}
		return append(sound, started...), err
	})
}

// settle waits until a node has done what it does about the fault. From then on its end is a crash.
func (f *calling) settle(ctx context.Context, p *callPart) error {
	if p.started != nil {
		select {
		case <-p.started:
		case <-ctx.Done():
			return fmt.Errorf("%s has neither started nor ended: %w", nameOf(p.node), ctx.Err())
		}
	}
	if !p.refused {
		return nil
	}
	life, _ := p.Life()
	p.mu.Lock()
	left := exitWithin - time.Since(p.lastMet)
	p.mu.Unlock()
	var announcing Node = p.node
	if f.c.LogDir != "" { // it is killed below, so nothing is gained by a long wait
		announcing = nil
	}
	awaitExit(ctx, announcing, life, left)
	if f.c.LogDir != "" && !over(life) { // it may have given one of two directories up until its restart
		if _, err := end(ctx, p.node, life, chaos.Kill, stopReports{}); err != nil && !over(life) {
			return err
		}
	}
	if err := concurrent.Sleep(ctx, lastWords); err != nil {
		return err
	}
	p.refused = false
	p.node.MayRefuse(false)
	return nil
}

// awaitExit waits for a process that may end of a refused call, and for longer if it has said that
// it will.
func awaitExit(ctx context.Context, n Node, life Life, within time.Duration) {
	wait := func(limit time.Duration) {
		select {
		case <-life.Ended():
		case <-time.After(limit):
		case <-ctx.Done():
		}
	}
	wait(within)
	if logged, hasLog := n.(interface{ Refusing() bool }); hasLog && logged.Refusing() {
		wait(announcedExitWithin)
	}
}

func (f *calling) Abandon() { f.abandon() }
