// Package traffic reads an application's requests in the proxy in front of each node. It records
// writes and commits, learns groups and settings from them, and lets a fault aim at single ones.
//
//	w := traffic.New(traffic.Config{…})
//	tap.Intercept(w.Intercept)
//	w.Aim(fault, func(r *traffic.Request) traffic.Action { … })
//
// Package app calls it. It signals no process, and judges nothing.
package traffic

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/concurrent"
	"soak/internal/kafka/tap"
	"soak/workloads/app/internal/token"
)

// Config is what a Watch needs.
type Config struct {
	Own    string // the client id of the workload's own clients, which pass unseen
	Tokens token.Prefix
	Topics map[[16]byte]string // names by id
	// Inputs tell the application's consumer from its other clients. Without any, all are alike.
	Inputs []string
	// Counts are topics whose batches matter although they have no token.
	Counts []string
	Record func(*history.Operation)
	Sent   func(token int)      // is told before a broker gets it
	Valid  func(token int) bool // nil: all records are
}

// Watch follows all connections. It is safe for concurrent use.
type Watch struct {
	c Config

	mu       sync.Mutex
	boot     int
	first    int            // of the boots that run together
	conns    map[*conn]bool // that are open
	aim      *aim           // nil: none
	facts    Facts
	offsets  map[groupPartition]int64 // of the last commits that succeeded
	recorded int

	members map[string]*member // by id
	readers map[history.TopicPartition]*reader
	txns    map[string]*txn // by transactional id
}

type groupPartition struct {
	group string
	history.TopicPartition
}

// maxRecorded bounds the history of an application that repeats itself without end.
const maxRecorded = 200_000

// New returns a watch that has seen nothing.
func New(c Config) *Watch {
	return &Watch{
		c: c, conns: map[*conn]bool{}, offsets: map[groupPartition]int64{}, facts: Facts{Resumed: map[history.TopicPartition]int64{}},
		members: map[string]*member{}, readers: map[history.TopicPartition]*reader{}, txns: map[string]*txn{},
	}
}

// Boot says that later connections count as those of this boot, although an instance that runs
// beside it may open some. A boot that is alone takes every partition over.
func (w *Watch) Boot(n int, alone bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.boot = n; alone {
		w.first, w.facts.Resumed = n, map[history.TopicPartition]int64{}
	}
}

// event needs w.mu.
func (w *Watch) event(at time.Time, e history.AppEventOp) {
	if w.recorded < maxRecorded {
		w.recorded++
		w.c.Record(&history.Operation{Invoke: at.UnixNano(), Outcome: history.OK, Tagged: history.Tag(&e)})
	}
}

// Facts returns what has been seen so far.
func (w *Watch) Facts() Facts {
	w.mu.Lock()
	defer w.mu.Unlock()
	f := w.facts // its slices only grow
	f.Resumed = maps.Clone(f.Resumed)
	return f
}

// Connections returns how many are open, and a function that says how many of these still are.
func (w *Watch) Connections() (open int, left func() int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []*conn
	for c := range w.conns {
		if c.works {
			all = append(all, c)
		}
	}
	return len(all), func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		all = slices.DeleteFunc(all, func(c *conn) bool { return !w.conns[c] })
		return len(all)
	}
}

// Action is what a fault does to a request. The zero value leaves it alone.
type Action struct {
	Hold   bool  // until the fault ends. The request is dropped if its client leaves before.
	Refuse int16 // respond with this error code
	// RefuseOnly limits the code to one topic of a Produce request. The others are told to retry.
	RefuseOnly string
	// RefuseAfter lets later requests queue up behind the one that is refused.
	RefuseAfter time.Duration

	DropResponse  bool
	HoldResponse  bool          // until the fault ends
	DelayResponse time.Duration // or until the fault ends

	Answered func(ok bool) // is told of the broker's response
}

type aim struct {
	fault int
	at    func(*Request) Action
	ended chan struct{}
}

// Aim shows each request to at, one at a time, until end is called. at must not call the watch.
func (w *Watch) Aim(fault int, at func(*Request) Action) (end func()) {
	a := &aim{fault, at, make(chan struct{})}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.aim = a
	return sync.OnceFunc(func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if close(a.ended); w.aim == a {
			w.aim = nil
		}
	})
}

// conn is one connection. Its watch's mu guards it.
type conn struct {
	w       *Watch
	boot    int
	gone    <-chan struct{}
	works   bool // it carries more than questions about the cluster, which Soak's runner asks too
	pending []*Request
}

// Intercept is a tap.Interceptor.
func (w *Watch) Intercept(_ string, gone <-chan struct{}) tap.Referee {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := &conn{w: w, boot: w.boot, gone: gone}
	w.conns[c] = true
	go func() {
		<-gone
		w.mu.Lock()
		defer w.mu.Unlock()
		for len(c.pending) > 0 {
			c.finish(c.pending[0], history.Unknown)
		}
		delete(w.conns, c)
	}()
	return c.rule
}

func (c *conn) rule(raw *tap.Request) tap.Ruling {
	if raw.Client == c.w.c.Own {
		return tap.Ruling{}
	}
	r := c.w.decode(raw)
	act, ended := c.meet(r)
	if act.Hold && !c.wait(ended, nil) {
		c.ends(r, history.FateDropped, history.Failed)
		return tap.Ruling{Drop: true}
	}
	unanswered := r.Request == history.RequestProduce && r.Acks == 0
	if act.Refuse != 0 {
		c.wait(ended, time.After(act.RefuseAfter))
		r.Code = act.Refuse
		c.ends(r, history.FateRefused, history.Failed)
		return tap.Ruling{Respond: c.w.refusal(r, act), Drop: unanswered} // as a broker tells of an error with acks=0
	}
	for _, n := range r.Tokens() {
		c.w.c.Sent(n)
	}
	if unanswered {
		c.ends(r, r.Fate, history.Unknown)
	}
	if unanswered || !r.recorded() && r.Fault == 0 && !r.assigns() && !r.acquires() {
		return tap.Ruling{}
	}
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	if c.pending = append(c.pending, r); !c.w.conns[c] {
		c.finish(r, history.Unknown)
	}
	return tap.Ruling{Answered: func(rest []byte) bool { return c.answered(r, rest, act, ended) }}
}

// meet learns from a request, and asks the fault about it.
func (c *conn) meet(r *Request) (act Action, ended <-chan struct{}) {
	w := c.w
	w.mu.Lock()
	defer w.mu.Unlock()
	r.Boot, c.works = c.boot, c.works || r.key != kmsg.Metadata && r.key != kmsg.ApiVersions
	r.Advances = slices.ContainsFunc(r.Offsets, func(o history.PartitionOffset) bool {
		return w.isInput(o.Topic) && o.Offset > w.offsets[groupPartition{r.group, o.TopicPartition}]
	})
	r.movesBack = slices.ContainsFunc(r.Offsets, func(o history.PartitionOffset) bool {
		return w.isInput(o.Topic) && o.Offset >= 0 && o.Offset < w.offsets[groupPartition{r.group, o.TopicPartition}]
	})
	w.meetConsumer(r)
	w.learn(c, r)
	if w.aim == nil {
		return act, nil
	}
	if act = w.aim.at(r); act.Hold {
		r.Fate = history.FateDelayed
	}
	if act.Hold || act.Refuse != 0 || act.DropResponse || act.HoldResponse || act.DelayResponse > 0 || act.Answered != nil {
		r.Fault = w.aim.fault
	}
	return act, w.aim.ended
}

// wait reports whether the client is still there at the end.
func (c *conn) wait(ended <-chan struct{}, over <-chan time.Time) bool {
	select {
	case <-ended:
	case <-over:
	case <-c.gone:
	}
	return !concurrent.IsClosed(c.gone)
}

func (c *conn) answered(r *Request, rest []byte, act Action, ended <-chan struct{}) (passes bool) {
	code, outcome := r.codeOf(rest), history.OK
	if code != 0 {
		outcome = history.Unknown // some errors come after the append
	}
	c.w.mu.Lock()
	if r.assigns() {
		c.w.assigned(r, rest)
	}
	if r.acquires() {
		r.Shared = append(r.Shared, c.w.redeliveries(r, rest)...)
	}
	if slices.Contains(c.pending, r) {
		if r.Code = code; act.DropResponse || act.HoldResponse {
			r.Fate = history.FateAnswerDropped
		}
		c.finish(r, outcome)
	}
	c.w.mu.Unlock()
	if act.Answered != nil {
		act.Answered(code == 0)
	}
	switch {
	case act.HoldResponse:
		return c.wait(ended, nil)
	case act.DelayResponse > 0:
		return c.wait(ended, time.After(act.DelayResponse))
	}
	return !act.DropResponse
}

func (c *conn) ends(r *Request, fate history.Fate, outcome history.Outcome) {
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	r.Fate = fate
	c.finish(r, outcome)
}

// finish records a request. It needs the watch's mu.
func (c *conn) finish(r *Request, outcome history.Outcome) {
	w := c.w
	c.pending = slices.DeleteFunc(c.pending, func(o *Request) bool { return o == r })
	if outcome == history.OK && (r.Advances || r.movesBack) {
		w.committed(r)
	}
	if !r.recorded() || w.recorded == maxRecorded {
		return
	}
	w.recorded++
	op := &history.Operation{Invoke: r.at.UnixNano(), Outcome: outcome, Tagged: history.Tag(new(r.AppRequestOp))}
	if r.Code != 0 {
		op.Error = kerr.TypedErrorForCode(r.Code).Message
	}
	w.c.Record(op)
}
