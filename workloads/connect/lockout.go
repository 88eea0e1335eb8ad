package connect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"soak/history"
	"soak/internal/concurrent"
)

// A lockout is a series of refusals. Fewer or shorter ones also come while a broker stops or
// starts.
const (
	lockoutRefusals = 5
	lockoutLasts    = 3 * time.Second
	lockoutGap      = 10 * time.Second // without a refusal ends it
	mostLockouts    = 100              // of one cause; the last one then takes all that follow
)

// Clients that are refused wait before they dial again, twice as long each time.
const (
	freeRefusals   = 2 // in a row
	firstBackoff   = 50 * time.Millisecond
	longestBackoff = time.Second
)

// Lockouts are the times in which the cluster's clients could not connect or log in for a reason
// that is no failure of a broker: a limit on connections, or a token that was missing or refused.
func (c *Cluster) Lockouts() []history.Obstacle { return c.security.lockouts.all() }

// lockouts watches the refusals of all clients of a cluster. The zero value has seen none.
type lockouts struct {
	mu     sync.Mutex
	doors  map[int32]*door
	logins series
}

// series are refusals, joined where they are close to each other.
type series []stretch

type stretch struct {
	from, to time.Time
	refusals int
	why      *Problem // of the first; nil for connections
}

func (s stretch) locksOut() bool {
	return s.refusals >= lockoutRefusals && s.to.Sub(s.from) >= lockoutLasts
}

func (all *series) add(s stretch) {
	if n := len(*all); n > 0 {
		last := &(*all)[n-1]
		if s.from.Sub(last.to) <= lockoutGap || n == mostLockouts && last.locksOut() {
			last.to, last.refusals = s.to, last.refusals+s.refusals
			return
		}
		if !last.locksOut() {
			*all = (*all)[:n-1]
		}
	}
	*all = append(*all, s)
}

// loginFailed notes a login that was begun at a time, and returns why.
func (l *lockouts) loginFailed(began time.Time, why *Problem) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.logins.add(stretch{from: began, to: time.Now(), refusals: 1, why: why})
	return why
}

func (l *lockouts) doorOf(broker int32) *door {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.doors == nil {
		l.doors = map[int32]*door{}
	}
	if l.doors[broker] == nil {
		l.doors[broker] = &door{lockouts: l}
	}
	return l.doors[broker]
}

// loginPause is how long a client waits before it dials, as logins have just failed.
func (l *lockouts) loginPause() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.logins); n > 0 && time.Since(l.logins[n-1].to) < 2*longestBackoff {
		return backoff(l.logins[n-1].refusals)
	}
	return 0
}

func backoff(refusals int) time.Duration {
	if refusals <= freeRefusals {
		return 0
	}
	return min(firstBackoff<<min(refusals-freeRefusals-1, 10), longestBackoff)
}

func (l *lockouts) all() (found []history.Obstacle) {
	l.mu.Lock()
	defer l.mu.Unlock()
	add := func(s stretch, what, remedy string) {
		if s.locksOut() {
			found = append(found, history.Obstacle{Kind: history.ObstacleLockout, What: what, Remedy: remedy, From: s.from.UnixNano(), To: s.to.UnixNano()})
		}
	}
	for _, s := range l.logins {
		add(s, fmt.Sprintf("%d logins failed in %s: %s", s.refusals, s.to.Sub(s.from).Round(time.Second), s.why.Msg), s.why.Hint)
	}
	for id, d := range l.doors {
		for _, s := range d.refusals() {
			add(s, fmt.Sprintf("broker %d closed %d new connections at once while it served older ones: it limits connections", id, s.refusals),
				"raise max.connections.per.ip of the brokers, or this machine's quota connection_creation_rate; or use a scenario with fewer clients")
		}
	}
	slices.SortFunc(found, func(a, b history.Obstacle) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.What, b.What))
	})
	return found
}

// door is the way to one broker. A broker at its limit accepts a connection, and closes it without
// a word. So does a proxy before a broker that is down. What tells them apart is whether older
// connections are still served.
type door struct {
	lockouts *lockouts
	doubtful atomic.Bool // pending has refusals

	mu      sync.Mutex
	inARow  int     // refusals since a new connection was served
	pending stretch // refusals after which no older connection was served yet
	seen    series
}

// enter dials, after a pause if the broker has just refused others. A nil door only dials.
func (d *door) enter(ctx context.Context, dial func() (net.Conn, error)) (net.Conn, error) {
	if d == nil {
		return dial()
	}
	d.mu.Lock()
	pause := backoff(d.inARow)
	d.mu.Unlock()
	if pause = max(pause, d.lockouts.loginPause()); pause > 0 {
		if err := concurrent.Sleep(ctx, pause); err != nil {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
		}
	}
	nc, err := dial()
	if err != nil {
		return nil, err
	}
	return &entered{Conn: nc, door: d}, nil
}

func (d *door) refusals() series {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.seen)
}

func (d *door) refused() {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	if d.pending.refusals == 0 || now.Sub(d.pending.to) > lockoutGap {
		d.pending = stretch{from: now}
	}
	d.inARow, d.pending.to, d.pending.refusals = d.inARow+1, now, d.pending.refusals+1
	d.doubtful.Store(true)
}

// admitted forgets refusals that no older connection has confirmed: the broker may have been down.
func (d *door) admitted() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.inARow, d.pending = 0, stretch{}
	d.doubtful.Store(false)
}

// served takes a response on a connection that was admitted before the pending refusals.
func (d *door) served() {
	d.mu.Lock()
	defer d.mu.Unlock()
	// Later it proves nothing: a client that was frozen reads what a broker sent before its end.
	if d.pending.refusals > 0 && time.Since(d.pending.from) < lockoutLasts {
		d.seen.add(d.pending)
	}
	d.pending = stretch{}
	d.doubtful.Store(false)
}

// entered is a connection whose fate its door learns.
type entered struct {
	net.Conn
	door    *door
	decided atomic.Bool // admitted or refused
}

func (c *entered) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	switch {
	case n == 0:
		c.failed(err)
	case !c.decided.Load():
		c.decided.Store(true)
		c.door.admitted()
	case c.door.doubtful.Load():
		c.door.served()
	}
	return n, err
}

func (c *entered) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.failed(err)
	return n, err
}

func (c *entered) failed(err error) {
	hungUp := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	if hungUp && c.decided.CompareAndSwap(false, true) {
		c.door.refused()
	}
}
