// Package tap sits on connections between clients and brokers. It sees each request and its answer,
// and can deliver either late or drop it.
//
// A run with faults of requests puts Tap.Dial into its clients' access, above TLS. Workloads add
// Observed, to record attempts. For anybody else's clients, a driver puts Tap.Relay into the proxy
// in front of each node. One state machine, link, carries out the faults for both. The package
// knows frames and headers, and no type of request: an Interceptor may.
package tap

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Dial opens a connection to a broker, as connect.Access.Dial does.
type Dial = func(ctx context.Context, network, addr string) (net.Conn, error)

// dialTimeout bounds a plain connection.
const dialTimeout = time.Second

// OrPlain makes a nil dial plain TCP.
func OrPlain(dial Dial) Dial {
	if dial == nil {
		return (&net.Dialer{Timeout: dialTimeout}).DialContext
	}
	return dial
}

// Tap holds the faults of requests that are active in a run.
type Tap struct {
	active atomic.Bool // there are faults

	mu     sync.Mutex
	faults []*Fault
	rand   *rand.Rand

	interceptor Interceptor // may be nil
	clients     []*Client   // of relays, in the order of their first connection
}

// New returns a tap without faults. The seed draws the jitter.
func New(seed uint64) *Tap { return &Tap{rand: rand.New(rand.NewPCG(seed, 0))} }

// Dial subjects the connections of dial to the tap's faults. A nil dial is plain TCP.
func (t *Tap) Dial(dial Dial) Dial {
	dial = OrPlain(dial)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		broker, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return newConn(broker, addr, t), nil
	}
}

// EachKey stands for every type of request, except those by which a client opens a connection.
const EachKey = -1

// HitsKey reports whether a rule for one key, which may be EachKey, hits a request with another.
func HitsKey(ofRule, ofRequest int16) bool {
	opens := []kmsg.Key{kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate}
	return ofRule == ofRequest || (ofRule == EachKey && !slices.Contains(opens, kmsg.Key(ofRequest)))
}

// Sender is a client id with a type of request. A fault spares each by itself.
type Sender struct {
	Client string
	Key    int16
}

// Rule says which requests a fault hits, and what it does to them.
type Rule struct {
	Fate  history.Fate
	Key   int16    // of the type of request, or EachKey
	Addrs []string // of the brokers, as clients dial them; nil: all

	Clients func(id string) bool // whose requests are hit; nil: everybody's
	Count   int64                // of hits, after which all pass; 0: no limit

	// What is held waits for By, and at most Jitter more. Without By, a delay lasts as the fault does.
	By, Jitter time.Duration
	// Every spares a Sender for so long after a hit, so that its retry passes.
	// 0: every request is hit.
	Every time.Duration
}

func (rule *Rule) matches(r *Request) bool {
	return HitsKey(rule.Key, r.Key) && (rule.Addrs == nil || slices.Contains(rule.Addrs, r.Addr)) && (rule.Clients == nil || rule.Clients(r.Client))
}

func (rule *Rule) ofAnswers() bool {
	return rule.Fate == history.FateAnswerDropped || rule.Fate == history.FateAnswerDelayed
}

func (rule *Rule) holds() bool {
	return rule.Fate != history.FateDropped && rule.Fate != history.FateAnswerDropped
}

// Hit says when a fault hit, and whom.
type Hit struct {
	Time         time.Time
	Client, Addr string
}

// Counts are what a fault has done so far.
type Counts struct {
	Hit       int64 // requests or answers that were held or dropped
	Answered  int64 // late requests that a broker has answered
	Abandoned int64 // delayed requests or answers whose client closed the connection meanwhile
}

// Fault is a rule in effect.
type Fault struct {
	tap   *Tap
	rule  Rule
	first chan struct{} // closed at the first hit
	ended chan struct{}
	spent chan struct{}
	busy  sync.WaitGroup // what is held; late requests until their connection ends

	// Guarded by tap.mu.
	counts   Counts
	firstHit Hit
	held     int
	spared   map[Sender]time.Time
	keys     []int16 // of the requests that it has hit
}

// Begin puts a rule into effect.
func (t *Tap) Begin(r Rule) *Fault {
	f := &Fault{tap: t, rule: r, first: make(chan struct{}), ended: make(chan struct{}), spent: make(chan struct{}), spared: map[Sender]time.Time{}}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.faults = append(t.faults, f)
	t.active.Store(true)
	return f
}

// FirstHit is closed once the fault has hit a request.
func (f *Fault) FirstHit() <-chan struct{} { return f.first }

// First returns the first hit; the zero value before it.
func (f *Fault) First() Hit {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	return f.firstHit
}

// Counts returns what the fault has done so far.
func (f *Fault) Counts() Counts {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	return f.counts
}

// Keys returns the types of request that the fault has hit so far.
func (f *Fault) Keys() []int16 {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	return slices.Clone(f.keys)
}

// End hits no more requests, and sends those that are held at once. It waits for their answers,
// at most for lateAnswer or until ctx ends. It may be called again.
func (f *Fault) End(ctx context.Context) error {
	t := f.tap
	t.mu.Lock()
	if i := slices.Index(t.faults, f); i >= 0 {
		t.faults = slices.Delete(t.faults, i, i+1)
		t.active.Store(len(t.faults) > 0)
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

// Spent is closed once a fault with a count has hit so many, and holds none of them any more.
func (f *Fault) Spent() <-chan struct{} { return f.spent }

// Ended is closed once End has been called.
func (f *Fault) Ended() <-chan struct{} { return f.ended }

// match returns the first fault that hits a request, and how long that or its answer is held. A
// fault of answers has not hit before hitAnswer. Whoever gets one that holds calls its release.
func (t *Tap) match(r *Request) (*Fault, time.Duration) {
	if t == nil || !t.active.Load() {
		return nil, 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, f := range t.faults {
		rule, now, from := &f.rule, time.Now(), Sender{r.Client, r.Key}
		if !rule.matches(r) || f.exhausted() || now.Before(f.spared[from]) {
			continue
		}
		if rule.Every > 0 {
			f.spared[from] = now.Add(rule.Every)
		}
		if !rule.ofAnswers() {
			f.addHit(from, r.Addr)
		}
		return f, rule.By + time.Duration(t.rand.Int64N(int64(rule.Jitter)+1))
	}
	return nil, 0
}

// hitAnswer counts an answer as hit, unless the fault has ended or reached its count while a broker
// worked on it.
func (f *Fault) hitAnswer(from Sender, addr string) bool {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	hits := slices.Contains(f.tap.faults, f) && !f.exhausted()
	if hits {
		f.addHit(from, addr)
	}
	return hits
}

// exhausted needs tap.mu.
func (f *Fault) exhausted() bool { return f.rule.Count > 0 && f.counts.Hit >= f.rule.Count }

// addHit needs tap.mu.
func (f *Fault) addHit(from Sender, addr string) {
	if !slices.Contains(f.keys, from.Key) {
		f.keys = append(f.keys, from.Key)
	}
	if f.counts.Hit++; f.counts.Hit == 1 {
		f.firstHit = Hit{Time: time.Now(), Client: from.Client, Addr: addr}
		close(f.first)
	}
	if f.rule.holds() {
		f.held++
		f.busy.Add(1)
	}
	f.closeIfSpent()
}

// release ends the hold of a request or an answer.
func (f *Fault) release() {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	f.held--
	f.closeIfSpent()
	f.busy.Done()
}

// closeIfSpent needs tap.mu.
func (f *Fault) closeIfSpent() {
	if f.exhausted() && f.held == 0 {
		close(f.spent)
	}
}

func (f *Fault) countAnswer() {
	f.tap.mu.Lock()
	defer f.tap.mu.Unlock()
	f.counts.Answered++
}

// delay holds a request or an answer for some time, or else until the fault ends. It reports
// whether the client is still there.
func (f *Fault) delay(wait time.Duration, gone <-chan struct{}) bool {
	defer f.release()
	var over <-chan time.Time
	if f.rule.By > 0 {
		over = time.After(wait)
	}
	select {
	case <-over:
	case <-f.ended:
	case <-gone:
	}
	select {
	case <-gone:
		f.tap.mu.Lock()
		defer f.tap.mu.Unlock()
		f.counts.Abandoned++
		return false
	default:
		return true
	}
}
