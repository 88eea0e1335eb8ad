// Package tap sits on the connections of Soak's own clients, above TLS. It sees each request and
// its answer, and can deliver a request late, drop it, or drop its answer. Other clients of the
// cluster are never touched.
//
// A run with faults of requests puts Tap.Dial into its clients' access. Workloads add Observed, to
// record attempts. The package knows frames and request headers, and decodes no body.
package tap

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"soak/history"
)

// Dial opens a connection to a broker, as connect.Access.Dial does.
type Dial = func(ctx context.Context, network, addr string) (net.Conn, error)

// dialTimeout bounds a plain connection.
const dialTimeout = time.Second

func orPlain(dial Dial) Dial {
	if dial == nil {
		return (&net.Dialer{Timeout: dialTimeout}).DialContext
	}
	return dial
}

// Tap holds the faults of requests that are active in a run.
type Tap struct {
	mu     sync.Mutex
	faults []*Fault
	rand   *rand.Rand
}

// New returns a tap without faults. The seed draws the jitter.
func New(seed uint64) *Tap { return &Tap{rand: rand.New(rand.NewPCG(seed, 0))} }

// Dial subjects the connections of dial to the tap's faults. A nil dial is plain TCP.
func (t *Tap) Dial(dial Dial) Dial {
	dial = orPlain(dial)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		broker, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return newConn(broker, addr, t), nil
	}
}

// Rule says which requests a fault hits, and what it does to them.
type Rule struct {
	Fate  history.Fate
	Key   int16    // of the type of request
	Addrs []string // of the brokers, as clients dial them; nil: all

	By, Jitter time.Duration // a late request waits for By, and at most Jitter more
	// Every spares a client, known by its id, for so long after a hit, so that its retry passes.
	// 0: every request is hit.
	Every time.Duration
}

// Counts are what a fault has done so far.
type Counts struct {
	Hit      int64 // requests that were held or dropped, and answers that were dropped
	Answered int64 // late requests that a broker has answered
}

// Fault is a rule in effect.
type Fault struct {
	tap   *Tap
	rule  Rule
	first chan struct{} // closed at the first hit
	ended chan struct{}
	busy  sync.WaitGroup // late requests, until their connection ends

	// Guarded by tap.mu.
	counts Counts
	spared map[string]time.Time
}

// Begin puts a rule into effect.
func (t *Tap) Begin(r Rule) *Fault {
	f := &Fault{tap: t, rule: r, first: make(chan struct{}), ended: make(chan struct{}), spared: map[string]time.Time{}}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.faults = append(t.faults, f)
	return f
}

// FirstHit is closed once the fault has hit a request.
func (f *Fault) FirstHit() <-chan struct{} { return f.first }

// Counts returns what the fault has done so far.
func (f *Fault) Counts() Counts {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	return f.counts
}

// End hits no more requests, and sends those that are held at once. It waits for their answers,
// at most for lateAnswer or until ctx ends. It may be called again.
func (f *Fault) End(ctx context.Context) error {
	t := f.tap
	t.mu.Lock()
	if i := slices.Index(t.faults, f); i >= 0 {
		t.faults = slices.Delete(t.faults, i, i+1)
		close(f.ended)
	}
	t.mu.Unlock()
	done := make(chan struct{})
	go func() {
		f.busy.Wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// match returns the first fault that hits a request, and how long a late one waits.
func (t *Tap) match(r *Request) (*Fault, time.Duration) {
	if t == nil {
		return nil, 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, f := range t.faults {
		rule, now := &f.rule, time.Now()
		if rule.Key != r.Key || rule.Addrs != nil && !slices.Contains(rule.Addrs, r.Addr) || now.Before(f.spared[r.Client]) {
			continue
		}
		if rule.Every > 0 {
			f.spared[r.Client] = now.Add(rule.Every)
		}
		if rule.Fate == history.FateLate {
			f.busy.Add(1)
		}
		return f, rule.By + time.Duration(t.rand.Int64N(int64(rule.Jitter)+1))
	}
	return nil, 0
}

func (f *Fault) countHit() {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	f.addHit()
}

// hitAnswer counts an answer as dropped, unless the fault has ended while a broker worked on it.
func (f *Fault) hitAnswer() bool {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	active := slices.Contains(f.tap.faults, f)
	if active {
		f.addHit()
	}
	return active
}

// addHit needs tap.mu.
func (f *Fault) addHit() {
	if f.counts.Hit++; f.counts.Hit == 1 {
		close(f.first)
	}
}

func (f *Fault) countAnswer() {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	f.counts.Answered++
}
