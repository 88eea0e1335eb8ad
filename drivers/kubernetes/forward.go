package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"soak/drivers/kubectl"
)

// port is one of a pod.
type port struct {
	pod    string
	number int
}

const (
	// retryAfter spaces the tunnels to a broker that is down: each costs a process.
	retryAfter = time.Second
	// suspectAfter is how long requests may go unanswered before the tunnel is checked.
	suspectAfter = 3 * time.Second
	// commonSilence is how long no pod at all must have answered for the forwards to be blamed.
	commonSilence = 2 * time.Second
	askWithin     = 5 * time.Second
)

// forward keeps a port of a pod reachable, by one tunnel after the other. It also tells whose fault
// an outage was: a gap is a time in which the forward failed, and the pod was not seen to.
type forward struct {
	of *Forwards
	to port

	unanswered atomic.Int64 // Unix ns of the oldest write since the last read; 0: there is none

	mu      sync.Mutex
	tunnel  *tunnel       // nil: there is none
	opening chan struct{} // not nil while one is being opened
	failure error         // of the last tunnel
	retry   time.Time
	gap     time.Time // its beginning; zero: there is none
}

func (f *forward) dial(ctx context.Context) (net.Conn, error) {
	t, err := f.await(ctx)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("port forward to %s: %w", f.to.pod, err)}
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", t.addr)
	if err != nil {
		return nil, err
	}
	return &forwarded{Conn: conn, by: f, tunnel: t}, nil
}

// await gives the tunnel, and opens one if need be.
func (f *forward) await(ctx context.Context) (*tunnel, error) {
	f.mu.Lock()
	if f.tunnel == nil && f.opening == nil && time.Now().After(f.retry) {
		f.opening = make(chan struct{})
		go f.open(f.opening)
	}
	opening := f.opening
	f.mu.Unlock()
	if opening != nil {
		select {
		case <-opening:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.tunnel == nil {
		return nil, f.failure
	}
	return f.tunnel, nil
}

func (f *forward) open(opened chan struct{}) {
	began := time.Now()
	t, err := openTunnel(f.of.life, f.of.kubectl, f.to)
	f.mu.Lock()
	f.tunnel, f.opening, f.failure = t, nil, err
	if err != nil {
		f.retry = time.Now().Add(retryAfter)
		f.gapFrom(began)
	}
	f.mu.Unlock()
	close(opened)
	if err != nil {
		f.blame()
		return
	}
	for t != nil {
		t = f.keep(t)
	}
}

// keep watches a tunnel until it ends, or hangs. Then it returns the successor, if there is one.
func (f *forward) keep(t *tunnel) *tunnel {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-f.of.life.Done():
			t.close()
			f.lost(t)
			return nil
		case <-t.ended:
			f.lost(t)
			return nil
		case <-tick.C:
			if next := f.check(t); next != nil {
				return next
			}
		}
	}
}

// lost notes the end of a tunnel. A broker that is killed breaks it, too: then the next one is
// refused, and there was no gap.
func (f *forward) lost(t *tunnel) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.tunnel, f.failure = nil, errors.New("it has ended")
	f.gapFrom(time.Now())
	if t.refused() {
		f.gap, f.failure, f.retry = time.Time{}, errors.New("connection refused"), time.Now().Add(retryAfter)
		f.unanswered.Store(0)
	}
}

// check tells a tunnel that hangs from a broker that does, by a second tunnel. It returns that one
// if it replaces the first.
func (f *forward) check(t *tunnel) *tunnel {
	since, ctx := f.unanswered.Load(), f.of.life
	if since == 0 || time.Since(time.Unix(0, since)) < suspectAfter {
		return nil
	}
	if t.passes(ctx) { // a slow request
		f.unanswered.Store(0)
		return nil
	}
	second, err := openTunnel(ctx, f.of.kubectl, f.to)
	if err == nil && (!second.passes(ctx) || t.passes(ctx)) {
		second.close()
		if second.startedIn < 2*t.startedIn+commonSilence { // else the way itself was hanging
			f.down()
		}
		return nil
	}
	f.mu.Lock()
	f.gapFrom(time.Now())
	if err == nil {
		f.tunnel = second
	}
	f.mu.Unlock()
	if err != nil {
		f.blame()
		return nil
	}
	t.close()
	return second
}

// gapFrom begins a gap at the latest then. The caller holds f.mu.
func (f *forward) gapFrom(at time.Time) {
	if since := f.unanswered.Load(); since != 0 && since < at.UnixNano() {
		at = time.Unix(0, since)
	}
	if f.gap.IsZero() {
		f.gap = at
	}
}

// blame asks Kubernetes why no tunnel opens. A gap that lasts is reported again and again: the run
// may end before it does.
func (f *forward) blame() {
	ctx, cancel := context.WithTimeout(f.of.life, askWithin)
	defer cancel()
	p, err := getPod(ctx, f.of.kubectl, f.to.pod)
	if kubectl.Is(err, kubectl.NotFound) || err == nil && !p.ready() {
		f.down()
		return
	}
	f.mu.Lock()
	gap := f.gap
	f.mu.Unlock()
	f.of.report(gap)
}

// down notes that the pod is at fault.
func (f *forward) down() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.gap = time.Time{}
	f.unanswered.Store(0)
}

// heard ends a gap, unless the bytes are the last of a tunnel that has ended.
func (f *forward) heard(t *tunnel) {
	now := time.Now()
	asked, last := f.unanswered.Swap(0), f.of.heard.Swap(now.UnixNano())
	// All pods at once: the way to them has hung, too briefly for check to see it.
	if silent := time.Unix(0, max(asked, last)); asked != 0 && now.Sub(silent) >= commonSilence && len(f.of.pods().Pods) > 1 {
		f.of.report(silent)
	}
	var gap time.Time
	f.mu.Lock()
	if f.tunnel == t {
		gap, f.gap = f.gap, gap
	}
	f.mu.Unlock()
	f.of.report(gap)
}

// forwarded is a connection through a tunnel.
type forwarded struct {
	net.Conn
	by     *forward
	tunnel *tunnel
}

func (c *forwarded) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.by.heard(c.tunnel)
	}
	return n, err
}

func (c *forwarded) Write(p []byte) (int, error) {
	c.by.unanswered.CompareAndSwap(0, time.Now().UnixNano())
	return c.Conn.Write(p)
}
