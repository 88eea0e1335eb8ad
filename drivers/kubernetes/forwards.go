package kubernetes

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"soak/drivers/kubectl"
)

// Forwards dials the pods of a Set, and others of its namespace that brokers advertise, through
// port forwards that follow restarts.
type Forwards struct {
	// Direct has other addresses dialled from this machine. Without it they are refused: the user
	// has named none, and an address from inside a cluster may be somebody else's out here.
	Direct bool

	kubectl kubectl.Client
	life    context.Context
	end     context.CancelFunc

	heard atomic.Int64 // Unix ns of the last bytes through any forward

	listing sync.Mutex
	listed  time.Time

	mu       sync.Mutex
	set      *Set
	forwards map[port]*forward
	onGap    func(time.Duration)
}

// NewForwards opens no forward yet.
func NewForwards(s *Set) *Forwards {
	f := &Forwards{kubectl: s.Kubectl, set: s, forwards: map[port]*forward{}}
	f.life, f.end = context.WithCancel(context.Background())
	return f
}

// Close ends all forwards.
func (f *Forwards) Close() { f.end() }

// OnGap has report called with the length of each time, up to now, in which a forward failed while
// its pod was well. nil ends that.
func (f *Forwards) OnGap(report func(time.Duration)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.onGap = report
}

func (f *Forwards) report(gap time.Time) {
	if gap.IsZero() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.onGap != nil {
		f.onGap(time.Since(gap))
	}
}

// Open starts the forwards to a port of all running pods. kubectl may take longer for that than a
// client waits for a connection. It fails if none starts.
func (f *Forwards) Open(ctx context.Context, number int) error {
	var running []*Pod
	for _, p := range f.pods().likely(number) {
		if p.Running() {
			running = append(running, p)
		}
	}
	done, failed := make(chan error), error(nil)
	for _, p := range running {
		go func() { _, err := f.forward(port{p.Name(), number}).await(ctx); done <- err }()
	}
	opened := false
	for range running {
		err := <-done
		opened, failed = opened || err == nil, cmp.Or(failed, err)
	}
	if opened {
		return nil
	}
	return cmp.Or(failed, fmt.Errorf("no pod of %s runs", f.pods()))
}

// Dial is a connect.Options.Reach.
func (f *Forwards) Dial(ctx context.Context, addr string) (net.Conn, error) {
	pod, number := f.Route(addr)
	host, _, _ := net.SplitHostPort(addr)
	if _, err := netip.ParseAddr(host); pod == "" && err == nil { // a new pod has another address
		f.list(ctx)
		pod, number = f.Route(addr)
	}
	switch {
	case pod != "":
		return f.forward(port{pod, number}).dial(ctx)
	case f.Direct:
		return new(net.Dialer).DialContext(ctx, "tcp", addr)
	}
	return nil, &net.OpError{Op: "dial", Net: "tcp", Err: fmt.Errorf("%s names no pod of %s, nor another of its namespace", host, f.pods())}
}

// Route gives the pod and the port to which an address is forwarded; "" if it is not.
func (f *Forwards) Route(addr string) (pod string, number int) {
	host, digits, _ := net.SplitHostPort(addr)
	number, _ = strconv.Atoi(digits)
	if p := f.pods().reached(host); p != nil && number > 0 {
		return p.Name(), number
	}
	return "", 0
}

func (f *Forwards) pods() *Set {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.set
}

func (f *Forwards) list(ctx context.Context) {
	f.listing.Lock()
	defer f.listing.Unlock()
	if time.Since(f.listed) < retryAfter {
		return
	}
	set, err := Find(ctx, f.kubectl, f.pods().Name)
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.listed = time.Now(); err == nil {
		f.set = set
	}
}

func (f *Forwards) forward(to port) *forward {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.forwards[to] == nil {
		f.forwards[to] = &forward{of: f, to: to}
	}
	return f.forwards[to]
}
