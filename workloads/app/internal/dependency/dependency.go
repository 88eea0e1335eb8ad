// Package dependency follows an application's connections to a database or another server, and
// lets a fault aim at single writes. A write is what the application sends until the server
// responds. Of protocols it knows only how a request of HTTP/1 begins.
//
//	w := dependency.New("db", tokens, record)
//	proxy.Wrap(w.Wrap)
//	w.Aim(fault, func(x dependency.Write) dependency.Action { … })
//
// Package app calls it. It sends nothing to a server, and judges nothing.
package dependency

import (
	"slices"
	"sync"
	"time"

	"soak/history"
	"soak/internal/kafka/tap"
	"soak/workloads/app/internal/token"
)

const (
	// MaxPlace is the last of a record's writes that Facts tell apart.
	MaxPlace = 8
	// pause separates the writes of two records where no token shows. Soak's input is 50 ms apart.
	pause = 20 * time.Millisecond
	// maxRecorded bounds the history of an application that repeats itself without end.
	maxRecorded = 200_000
)

// Facts are what the connections have shown.
type Facts struct {
	Connections int  // ever
	Tokens      bool // some write had one
	TLS         bool
	HTTP        bool // some write was a plain request of HTTP/1
	StillHTTP   bool // also since Learn; an upgraded connection has only its first

	// Since Learn:
	Responses int
	// Reached counts the records that had a first, a second, … write. The last entry is for those
	// with more than MaxPlace.
	Reached [MaxPlace + 1]int
}

// Write is one of the application's.
type Write struct {
	Tokens []int
	// Place is 1 for a write with a token that is new here, and counts the writes from there on.
	// Where no token shows, it counts from a pause.
	Place int
	Of    int   // that token; 0: none shows
	HTTP  bool  // it begins a request of HTTP/1
	Route Route // of that request
}

// Action is what a fault does to a write. The zero value leaves it alone.
type Action struct {
	// Hold keeps it from the server. The connection is reset when the fault ends.
	Hold bool
	// Delay keeps it from the server for so long, or until the fault ends.
	Delay time.Duration
	// Dropped, if set, has the connection reset instead of the response, and is told of that.
	Dropped func()
	// Unavailable keeps a request of HTTP/1 from the server, and responds with 503.
	Unavailable bool
}

// Watch follows all connections to one dependency. It is safe for concurrent use.
type Watch struct {
	Name string

	tokens token.Prefix
	record func(*history.Operation)

	mu       sync.Mutex
	facts    Facts
	aim      *aim   // nil: none
	turnAway func() // is told of each new connection, which is reset; nil: they pass
	seen     map[int]bool
	routes   map[Route]int // requests since Learn
	place    int
	of       int
	active   time.Time // when bytes last passed
	recorded int
}

type aim struct {
	fault int
	at    func(Write) Action
	ended chan struct{}
}

// New returns a watch that has seen nothing.
func New(name string, tokens token.Prefix, record func(*history.Operation)) *Watch {
	return &Watch{Name: name, tokens: tokens, record: record, seen: map[int]bool{}, routes: map[Route]int{}}
}

// Facts returns what has been seen so far.
func (w *Watch) Facts() Facts {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.facts
}

// Learn forgets the writes of the application's start, which belong to no record.
func (w *Watch) Learn() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.facts.Responses, w.facts.Reached, w.facts.StillHTTP = 0, [MaxPlace + 1]int{}, false
	clear(w.routes)
}

// Aim shows each write to at, one at a time, until end is called. at must not call the watch. It
// sees a write again if a token follows in a later piece of it.
func (w *Watch) Aim(fault int, at func(Write) Action) (end func()) {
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

// TurnAway has new connections reset until end is called. Unlike a closed port, that shows whether
// the application tries: tried is told, and must not call the watch.
func (w *Watch) TurnAway(tried func()) (end func()) {
	set := func(to func()) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.turnAway = to
	}
	set(tried)
	return func() { set(nil) }
}

// Wrap takes a proxy's connection to the server, and returns the one to use instead.
func (w *Watch) Wrap(server tap.Socket) tap.Socket {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.facts.Connections++
	c := &conn{Socket: server, w: w, gone: make(chan struct{})}
	if w.turnAway != nil {
		w.turnAway()
		c.broken, c.turnedAway = true, true
	}
	return c
}

// count gives a piece of a write its place. It needs mu.
func (w *Watch) count(begins bool, tokens []int) {
	fresh := slices.IndexFunc(tokens, func(n int) bool { return !w.seen[n] })
	for _, n := range tokens {
		w.seen[n], w.facts.Tokens = true, true
	}
	switch blind := !w.facts.Tokens; {
	case fresh >= 0:
		if !begins {
			w.reach(-1) // its first piece was taken for a write of the last record
		}
		w.place, w.of = 1, tokens[fresh]
	case !begins:
		return
	case blind && (time.Since(w.active) > pause || w.place == MaxPlace):
		w.place = 1
	default:
		w.place++
	}
	w.reach(1)
}

func (w *Watch) reach(records int) {
	if w.place >= 1 && w.place <= len(w.facts.Reached) {
		w.facts.Reached[w.place-1] = max(0, w.facts.Reached[w.place-1]+records)
	}
}
