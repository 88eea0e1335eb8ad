package faults

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/node/faultshim"
)

// Disk faults are made by the fault shim of the reference broker (internal/node/faultshim): a full,
// slow or failing disk, and loss of power. This file keeps the leases, and looks at the effect in
// the data path: a small file is written, synced and read back by the way that the broker's own
// calls take, before, during and after. What the broker's own calls met is counted.

const (
	// askTime bounds one question to a shim.
	askTime = 5 * time.Second

	// reachTime is how much longer a question may take, as any one may need a new connection. Into
	// a container that means the start of a relay, which takes seconds on a busy machine.
	reachTime = 7 * time.Second

	// stopTime is how long a node may take to stop of an error that it met.
	stopTime = 3 * time.Second

	// maxMissed is how often a node that came back may fail to take the fault: it tries once a renewal.
	maxMissed = 5

	// lossWithin is how long a loss of power waits for a sync with something to lose.
	lossWithin = 2 * time.Second
)

// disks breaks the disks of nodes, or takes their power.
type disks struct {
	spec    chaos.Spec
	seed    uint64
	observe func(history.Body)
	parts   []*part

	mu     sync.Mutex
	ending chan struct{} // closed by end: no more renewals
	ended  bool
	mended bool // by end
	keep   sync.WaitGroup
}

// part is a fault on one node.
type part struct {
	node  Node
	first Life // that the fault struck

	mu     sync.Mutex
	life   Life // that has the fault now
	client *faultshim.Client
	status faultshim.Status
	missed int   // times that a life which came back could not be given the fault
	lapsed error // why the fault is not in effect although nobody ended it
}

func (e *Engine) newDisks(s chaos.Spec, targets []Node) (Effect, error) {
	if !e.c.Disks {
		return nil, errors.New("the nodes were started without their fault shim")
	}
	hits, err := hits(targets)
	f := &disks{spec: s, seed: e.c.Seed, observe: e.c.Observe, ending: make(chan struct{})}
	for _, h := range hits {
		f.parts = append(f.parts, &part{node: h.Node, first: h.life, life: h.life, client: faultshim.NewClient(h.life.Dial)})
	}
	return f, err
}

// stops reports whether a node must stop of a fault of this kind.
func stops(kind string) bool {
	return chaos.Does(kind, chaos.Failing)
}

// Inject brings the fault about and returns when its effect has been seen.
func (f *disks) Inject(ctx context.Context) ([]history.Evidence, error) {
	evidence, err := Each(f.parts, func(p *part) ([]history.Evidence, error) {
		probe, err := ask(ctx, p.client.Probe)
		if err == nil && probe.Refused != "" {
			err = errors.New("the disk is broken already: " + probe.Words())
		}
		if err != nil {
			return nil, fmt.Errorf("looking at the disk of n%d: %w", p.node.ID(), err)
		}
		return []history.Evidence{Seen("before", 1, "n%d: %s", p.node.ID(), probe.Words())}, nil
	})
	if err != nil {
		return evidence, err
	}
	strike := f.strike
	if f.spec.Kind == chaos.PowerLoss {
		strike = f.losePower
		for _, p := range f.parts {
			p.first.Expect()
		}
	}
	during, err := Each(f.parts, func(p *part) ([]history.Evidence, error) { return strike(ctx, p) })
	return append(evidence, during...), err
}

// ask asks a shim one question in bounded time.
func ask[A any](ctx context.Context, question func(context.Context) (A, error)) (A, error) {
	return askFor(ctx, askTime, question)
}

func askFor[A any](ctx context.Context, bound time.Duration, question func(context.Context) (A, error)) (A, error) {
	ctx, cancel := context.WithTimeout(ctx, reachTime+bound)
	defer cancel()
	return question(ctx)
}

// probeTime bounds a question whose answer is a probe that meets the fault.
func (f *disks) probeTime() time.Duration {
	if f.spec.Kind == chaos.SlowDisk {
		return faultshim.SetTime
	}
	return askTime
}

// losePower takes a node's power and sees it gone.
func (f *disks) losePower(ctx context.Context, p *part) ([]history.Evidence, error) {
	call, cancel := context.WithTimeout(ctx, lossWithin+askTime)
	defer cancel()
	id := p.node.ID()
	loss, err := p.client.LosePower(call, faultshim.PowerCut{
		Seed: f.seed + uint64(f.spec.ID)<<8 + uint64(id), Within: lossWithin.Milliseconds(),
	})
	if err != nil {
		return nil, fmt.Errorf("taking the power from n%d: %w", id, err)
	}
	select {
	case <-p.first.Ended():
	case <-call.Done():
		return nil, fmt.Errorf("no evidence that n%d is gone: %w", id, call.Err())
	}
	if !p.first.Killed() {
		return nil, fmt.Errorf("n%d was to lose its power and ended by itself: %s", id, p.first.Status())
	}
	if loss.Dropped == 0 {
		return nil, fmt.Errorf("no evidence: n%d had nothing unsynced to lose within %v", id, lossWithin)
	}
	return []history.Evidence{Seen("during", loss.Dropped, "n%d lost its power, and %d of %d unsynced bytes in %d files, %d names; ended: %s",
		id, loss.Dropped, loss.Unsynced, loss.Files, loss.Names, p.first.Status())}, nil
}

// words is the fault for a shim. Half of the faults that can leave a part of what they refuse.
func (f *disks) words() faultshim.Fault {
	return faultshim.Fault{ID: f.spec.ID, Kind: f.spec.Kind, Factor: f.spec.Factor, Short: (f.seed+uint64(f.spec.ID))%2 == 0}
}

// strike sets the fault and waits until it has been met: by the node, which must stop of some, and
// by a probe.
func (f *disks) strike(ctx context.Context, p *part) ([]history.Evidence, error) {
	id := p.node.ID()
	probe, err := f.set(ctx, p)
	if err != nil {
		return nil, err
	}
	f.keep.Go(func() { f.keeper(p) })
	evidence := []history.Evidence{Seen("during", 1, "n%d: %s", id, probe.Words())}
	if !stops(f.spec.Kind) {
		return evidence, nil
	}
	for {
		st, err := ask(ctx, func(ctx context.Context) (faultshim.Status, error) { return p.client.Renew(ctx, f.spec.ID) })
		if err == nil && st.Refused > 0 {
			evidence = append(evidence, Seen("during", int64(st.Refused), "n%d: %d of its calls refused, the last %s", id, st.Refused, st.Last))
			p.awaitStop(ctx)
			return evidence, nil
		}
		select {
		case <-p.first.Ended():
			if !p.first.StoppedByFault() {
				return evidence, fmt.Errorf("n%d ended, and not of this: %s", id, p.first.Status())
			}
			return append(evidence, p.stopped()), nil
		case <-time.After(lookEvery):
		case <-ctx.Done():
			return evidence, fmt.Errorf("no evidence that n%d met it: %w", id, ctx.Err())
		}
	}
}

// set sets the fault in the present life; the probe met it there.
func (f *disks) set(ctx context.Context, p *part) (faultshim.Probe, error) {
	probe, err := askFor(ctx, f.probeTime(), func(ctx context.Context) (faultshim.Probe, error) { return p.client.Set(ctx, f.words()) })
	if err != nil {
		return probe, fmt.Errorf("breaking the disk of n%d: %w", p.node.ID(), err)
	}
	if f.spec.Kind != chaos.SlowDisk && probe.Refused == "" {
		return probe, fmt.Errorf("no evidence of %s on n%d: %s", f.spec.Kind, p.node.ID(), probe.Words())
	}
	return probe, nil
}

// awaitStop gives a node time to stop of an error that it met. One that goes on is told of when the
// fault ends, by End.
func (p *part) awaitStop(ctx context.Context) {
	select {
	case <-p.first.Ended():
	case <-time.After(stopTime):
	case <-ctx.Done():
	}
}

func (p *part) stopped() history.Evidence {
	return Seen("during", 1, "n%d stopped of an error that was made up: %s", p.node.ID(), p.first.Status())
}

// keeper renews the lease on one node until the fault ends. A node that comes back meanwhile, from
// a fault that may come on top of this one, has the fault again. One that stopped of it is left
// down.
func (f *disks) keeper(p *part) {
	t := time.NewTicker(faultshim.RenewEvery)
	defer t.Stop()
	for {
		select {
		case <-f.ending:
			return
		case <-t.C:
		}
		f.renew(p)
	}
}

func (f *disks) renew(p *part) {
	ctx, cancel := context.WithTimeout(context.Background(), f.probeTime())
	defer cancel()
	p.mu.Lock()
	defer p.mu.Unlock()
	now, up := p.node.Life()
	switch {
	case !up || stops(f.spec.Kind) && now != p.life:
		return // whether it may run is for Probe to say
	case now != p.life:
		client := faultshim.NewClient(now.Dial)
		if _, err := client.Set(ctx, f.words()); err != nil {
			client.Close()
			if p.missed++; p.missed >= maxMissed && p.lapsed == nil { // before that it may not be up yet
				p.lapsed = fmt.Errorf("it came back, and could not be given the fault again: %w", err)
			}
			return
		}
		p.client.Close()
		p.life, p.client, p.missed = now, client, 0
		return
	}
	st, err := p.client.Renew(ctx, f.spec.ID)
	if err == nil {
		p.status = st
	}
	if errors.Is(err, faultshim.ErrGone) && p.lapsed == nil {
		p.lapsed = err
	}
}

// Probe looks whether the fault is still in effect: see chaos.Cluster.
func (f *disks) Probe(ctx context.Context) ([]history.Evidence, error) {
	return Each(f.parts, func(p *part) ([]history.Evidence, error) { return f.look(ctx, p) })
}

func (f *disks) look(ctx context.Context, p *part) ([]history.Evidence, error) {
	id := p.node.ID()
	now, up := p.node.Life()
	if f.spec.Kind == chaos.PowerLoss || stops(f.spec.Kind) && over(p.first) {
		if up {
			return nil, fmt.Errorf("n%d runs: %w", id, chaos.ErrLapsed)
		}
		return []history.Evidence{Seen("during", 0, "n%d is down", id)}, nil
	}
	p.mu.Lock()
	life, client, lapsed := p.life, p.client, p.lapsed
	p.mu.Unlock()
	switch {
	case !up || now != life && lapsed == nil:
		return nil, nil // another fault has it down, or has just let it go
	case lapsed != nil:
		return nil, fmt.Errorf("n%d: %w: %w", id, chaos.ErrLapsed, lapsed)
	}
	st, err := ask(ctx, func(ctx context.Context) (faultshim.Status, error) { return client.Renew(ctx, f.spec.ID) })
	if errors.Is(err, faultshim.ErrGone) {
		return nil, fmt.Errorf("n%d: %w: %w", id, chaos.ErrLapsed, err)
	}
	if err != nil {
		return nil, fmt.Errorf("looking at the disk of n%d: %w", id, err)
	}
	probe, err := askFor(ctx, f.probeTime(), client.Probe)
	if err != nil {
		return nil, fmt.Errorf("looking at the disk of n%d: %w", id, err)
	}
	if f.spec.Kind != chaos.SlowDisk && probe.Refused == "" {
		return nil, fmt.Errorf("n%d: %w: %s", id, chaos.ErrLapsed, probe.Words())
	}
	return []history.Evidence{Seen("during", int64(st.Refused+st.Delayed), "n%d: %s; %s", id, probe.Words(), counts(st))}, nil
}

func over(l Life) bool { return concurrent.IsClosed(l.Ended()) }

func counts(st faultshim.Status) string {
	if st.Delayed > 0 {
		return fmt.Sprintf("%d of its own calls took %.1f ms longer in all", st.Delayed, float64(st.Micros)/1000)
	}
	return fmt.Sprintf("%d of its own calls refused", st.Refused)
}

// Abandon lets the leases end: the nodes are about to.
func (f *disks) Abandon() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.endRenewals()
}

func (f *disks) endRenewals() {
	if !f.ended {
		f.ended = true
		close(f.ending)
	}
}

// Release makes the disks sound. Nodes that stopped of the fault stay down. Doing it twice does
// nothing.
func (f *disks) Release(ctx context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.mended {
		return nil
	}
	f.endRenewals()
	f.keep.Wait()
	if f.spec.Kind == chaos.PowerLoss {
		return nil
	}
	_, err := Each(f.parts, func(p *part) ([]history.Evidence, error) {
		p.mu.Lock()
		defer p.mu.Unlock()
		if over(p.life) {
			return nil, nil
		}
		st, err := ask(ctx, func(ctx context.Context) (faultshim.Status, error) { return p.client.End(ctx, f.spec.ID) })
		switch {
		case err == nil:
			p.status = st
		case errors.Is(err, faultshim.ErrGone) || over(p.life):
		default:
			return nil, fmt.Errorf("mending the disk of n%d: %w", p.node.ID(), err)
		}
		return nil, nil
	})
	f.mended = err == nil
	return err
}

// down lists the nodes that the fault has down.
func (f *disks) down() (nodes []Node) {
	for _, p := range f.parts {
		if over(p.first) && (f.spec.Kind == chaos.PowerLoss || p.first.StoppedByFault()) {
			if _, up := p.node.Life(); !up {
				nodes = append(nodes, p.node)
			}
		}
	}
	return nodes
}

// Heal makes the disks sound, starts the nodes that the fault has down, and looks at the disks.
func (f *disks) Heal(ctx context.Context) ([]history.Evidence, error) {
	mended := f.Release(ctx)
	_, started := Each(f.down(), func(n Node) ([]history.Evidence, error) { return nil, n.Start(ctx) })
	if err := errors.Join(mended, started); err != nil {
		return nil, err
	}
	return Each(f.parts, func(p *part) ([]history.Evidence, error) { return f.sound(ctx, p) })
}

// sound looks at a disk after its healing. It also names a node that met a failed sync and went on:
// what it says is durable may never be. That is a broken broker, and no failed fault.
func (f *disks) sound(ctx context.Context, p *part) ([]history.Evidence, error) {
	id := p.node.ID()
	p.mu.Lock()
	life, client, st := p.life, p.client, p.status
	p.mu.Unlock()
	if f.spec.Kind == chaos.SyncError && st.Refused > 0 && !over(p.first) {
		f.observe(&history.LogLine{Of: id, What: "fatal", Line: fmt.Sprintf("n%d went on although %d syncs had failed", id, st.Refused)})
	}
	now, up := p.node.Life()
	if !up {
		return []history.Evidence{Seen("after", 0, "n%d is left to another fault", id)}, nil
	}
	var found []history.Evidence
	if now != life {
		client.Close()
		client = faultshim.NewClient(now.Dial)
		p.mu.Lock()
		p.life, p.client = now, client
		p.mu.Unlock()
		found = append(found, Seen("after", int64(now.Boot()), "n%d has started again: boot %d", id, now.Boot()))
	}
	probe, err := ask(ctx, client.Probe)
	if err == nil && probe.Refused != "" {
		err = errors.New(probe.Words())
	}
	if err != nil { // it is asked again, and has a connection then
		return found, fmt.Errorf("no evidence that the disk of n%d is sound: %w", id, err)
	}
	client.Close()
	return append(found, Seen("after", int64(st.Refused+st.Delayed), "n%d: %s", id, probe.Words())), nil
}
