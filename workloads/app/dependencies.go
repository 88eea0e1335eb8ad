package app

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"soak/workloads/app/internal/dependency"
	"soak/workloads/app/internal/traffic"
)

// Link is a TCP proxy in front of a dependency. Only the application is told its address.
type Link interface {
	Addr() string
	// Refuse closes its port, and Serve opens it again.
	Refuse()
	Serve() error
	// Reset resets the open connections, and counts them.
	Reset() int
	Close() error
}

const (
	maxDependencies = 8
	dialWithin      = 3 * time.Second
	rareWithin      = 3 * time.Second
	// maxRare covers the end of a batch: its offsets, its commit, and the next begin. More than that
	// are mostly the polls of some background job.
	maxRare   = 3
	writeLate = time.Second
)

// server is a dependency as the user has named it.
type server struct {
	name, addr string
	port       int // of its proxy; 0: any
}

// link is a dependency under test.
type link struct {
	*dependency.Watch
	server server
	proxy  Link
}

var dependencyName = regexp.MustCompile(`^[a-z][a-z0-9_]{0,31}$`)

func (t *Test) readServers() error {
	const example = "as in --dependency db=localhost:5432, or db=15432:localhost:5432 to choose the proxy's port"
	if len(t.c.Dependencies) > maxDependencies {
		return problem("name fewer", "%d dependencies: want at most %d", len(t.c.Dependencies), maxDependencies)
	}
	for _, name := range slices.Sorted(maps.Keys(t.c.Dependencies)) {
		s := server{name: name, addr: t.c.Dependencies[name]}
		if first, rest, _ := strings.Cut(s.addr, ":"); strings.Contains(rest, ":") && portOf(first) != 0 {
			s.port, s.addr = portOf(first), rest
		}
		host, port, err := net.SplitHostPort(s.addr)
		switch {
		case !dependencyName.MatchString(name) || slices.Contains(reservedNames, name):
			return problem("a name has small letters, digits and underscores, and is none of "+strings.Join(reservedNames, ", "), "--dependency: %q is no name for one", name)
		case err != nil || !hostName.MatchString(host) || portOf(port) == 0:
			return problem(example, "--dependency %s: want HOST:PORT, with a name or an IPv4 address", name) // a URL may hold a password
		}
		t.servers = append(t.servers, s)
	}
	return nil
}

// hostName needs no quotes in a shell command.
var hostName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._-]*$`)

// portOf is 0 for what is no port.
func portOf(text string) int {
	n, _ := strconv.ParseUint(text, 10, 32)
	if n > 65535 {
		return 0
	}
	return int(n)
}

// link opens a proxy for each dependency.
func (r *trial) link() error {
	for _, s := range r.servers {
		conn, err := (&net.Dialer{Timeout: dialWithin}).DialContext(r.ctx, "tcp4", s.addr)
		if err != nil {
			return r.cannotStart(fmt.Sprintf("its dependency %s does not respond: %v", s.name, err), "start it first; Soak only puts a proxy in front of it")
		}
		conn.Close()
		if r.env.Proxy == nil {
			return errors.New("the run has no proxy for dependencies")
		}
		l := link{Watch: dependency.New(s.name, r.tokens, r.record), server: s}
		if l.proxy, err = r.env.Proxy(s.port, s.addr, l.Wrap); err != nil {
			return r.cannotStart(fmt.Sprintf("the proxy of %s has no port: %v", s.name, err), "choose a free one, or leave it out")
		}
		r.links = append(r.links, l)
	}
	return nil
}

func (r *trial) unlink() {
	for _, l := range r.links {
		_ = l.proxy.Close() // nothing listens there afterwards, whatever it says
	}
}

// checkLinks refuses an application that goes around a proxy: no fault would reach it.
func (r *trial) checkLinks() error {
	for _, l := range r.links {
		if l.Facts().Connections == 0 {
			return &gaveUp{fmt.Sprintf("the application has not connected to %s through Soak's proxy", l.Name),
				fmt.Sprintf("give it the address {%s}, or %s, instead of %s", l.Name, variableOf(l.Name), l.server.addr)}
		}
	}
	return nil
}

// busyLinks are those that the application uses for its records, and not only at its start.
func (r *trial) busyLinks() []link {
	return slices.DeleteFunc(slices.Clone(r.links), func(l link) bool { return l.Facts().Reached[0] == 0 })
}

// writesOf says how many successive writes most records have, and how many some have. The last
// record of a batch has more, as the commit of a transaction follows it.
func writesOf(f dependency.Facts) (usual, most int) {
	for i, records := range f.Reached[:dependency.MaxPlace] {
		if 2*records > f.Reached[0] {
			usual = i + 1
		}
		if records >= min(2, f.Reached[0]) && records > 0 {
			most = i + 1
		}
	}
	return usual, most
}

// words say what a dependency's traffic has shown, and what cannot be aimed.
func (l link) words() (shown, warning string) {
	f := l.Facts()
	usual, _ := writesOf(f)
	if usual == 0 {
		return "no writes to " + l.Name, fmt.Sprintf("it sends nothing to %s for its records, so that fails only at a start", l.Name)
	}
	shown = fmt.Sprintf("writes to %s for a record: %d", l.Name, usual)
	const blind = "Soak cannot tell which record a write belongs to, and counts writes from a pause. Holds, kills and lost responses may miss a step"
	switch {
	case f.TLS && !f.Tokens:
		warning = fmt.Sprintf("%s uses TLS: %s; switch TLS off for this test, as with sslmode=disable", l.Name, blind)
	case !f.Tokens:
		warning = fmt.Sprintf("no token shows in the traffic to %s: %s", l.Name, blind)
	case 2*f.Reached[dependency.MaxPlace] > f.Reached[0]:
		warning = fmt.Sprintf("faults are aimed only at the first %d writes of a record to %s", dependency.MaxPlace, l.Name)
	}
	return shown, warning
}

// eachDelay leaves out the rare writes, as each delay costs its time.
func eachDelay(r *trial, f traffic.Facts) []turn {
	return slices.DeleteFunc(eachWrite((*trial).delayWrite)(r, f), func(t turn) bool { return t.rare })
}

// eachWrite has a turn for each of a record's successive writes to each dependency.
func eachWrite(do func(r *trial, a *attempt, l link, place int) error) turns {
	return func(r *trial, _ traffic.Facts) (all []turn) {
		for _, l := range r.busyLinks() {
			usual, most := writesOf(l.Facts())
			for place := 1; place <= min(most, usual+maxRare); place++ {
				all = append(all, turn{
					target: fmt.Sprintf("write %d to %s", place, l.Name), rare: place > usual,
					do: func(r *trial, a *attempt) error { return do(r, a, l, place) },
				})
			}
		}
		return all
	}
}

func (r *trial) writeWithin(a *attempt) time.Duration {
	if a.rare {
		return rareWithin + 2*r.ledger.Pace().Latency
	}
	return r.requestWithin()
}

func (r *trial) nameWrite(l link, w dependency.Write) string {
	switch {
	case w.Of == 0:
		return fmt.Sprintf("write %d to %s after a pause", w.Place, l.Name)
	case w.Place == 1:
		return fmt.Sprintf("the first write to %s with %s", l.Name, r.app.Token(w.Of))
	}
	return fmt.Sprintf("write %d to %s, counted from the first with %s,", w.Place, l.Name, r.app.Token(w.Of))
}

// killAtWrite lets a record's earlier writes through, and freezes the application at this one.
func (r *trial) killAtWrite(a *attempt, l link, place int) error {
	end := l.Aim(a.fault.ID, func(w dependency.Write) dependency.Action {
		if !a.hit() && w.Place == place {
			r.signal(syscall.SIGSTOP)
			a.saw(1, "%s is kept from it", r.nameWrite(l, w))
		}
		return dependency.Action{Hold: a.hit()}
	})
	defer end()
	if hit, err := r.awaitHit(a, r.writeWithin(a), end); !hit {
		return err
	}
	return r.crash(a, end)
}

// delayWrite changes the order in which workers and instances commit their transactions.
func (r *trial) delayWrite(a *attempt, l link, place int) error {
	if _, err := r.await(aloneWithin, r.complete); err != nil {
		return err
	}
	end := l.Aim(a.fault.ID, func(w dependency.Write) dependency.Action {
		if a.hit() || w.Place != place {
			return dependency.Action{}
		}
		a.saw(1, "%s is delayed by %s, while others pass", r.nameWrite(l, w), round(writeLate))
		return dependency.Action{Delay: writeLate}
	})
	defer end()
	if hit, err := r.awaitHit(a, r.writeWithin(a), end); !hit {
		return err
	}
	return r.pause(writeLate)
}

// loseResponseTo leaves the application in doubt whether a write was done.
func (r *trial) loseResponseTo(a *attempt, l link, place int) error {
	// A write such as a goodbye gets no response, so later ones are tried, too.
	var last atomic.Pointer[time.Time]
	end := l.Aim(a.fault.ID, func(w dependency.Write) dependency.Action {
		if a.hit() || w.Place != place || last.Load() != nil && time.Since(*last.Load()) < time.Second {
			return dependency.Action{}
		}
		last.Store(new(time.Now()))
		return dependency.Action{Dropped: func() {
			a.saw(1, "%s is delivered, and the connection is reset instead of its response", r.nameWrite(l, w))
		}}
	})
	defer end()
	came, err := r.await(r.writeWithin(a), func() bool { return last.Load() != nil })
	if came {
		_, err = r.await(max(respondWithin, 2*r.ledger.Pace().Latency), a.hit)
	}
	if end(); err != nil {
		return err
	}
	if a.hit() {
		return r.recovers(a)
	}
	if came {
		a.missed, a.rare = "that write gets no response", true
	}
	return nil
}

func eachOutage(r *trial, _ traffic.Facts) (all []turn) {
	for _, l := range r.busyLinks() {
		all = append(all, turn{target: l.Name, do: func(r *trial, a *attempt) error { return r.outage(a, l) }})
	}
	return all
}

// outage begins with a write, or an application that writes seldom might not notice it.
func (r *trial) outage(a *attempt, l link) error {
	end := l.Aim(a.fault.ID, func(w dependency.Write) dependency.Action {
		if w.Place == 1 && !a.hit() {
			a.saw(1, "%s fails, and %s refuses connections for %s", r.nameWrite(l, w), l.Name, round(r.c.Outage))
		}
		return dependency.Action{Hold: a.hit()}
	})
	defer end()
	if hit, err := r.awaitHit(a, r.requestWithin(), end); !hit {
		return err
	}
	l.proxy.Refuse()
	reset := l.proxy.Reset()
	end()
	a.saw(reset, "open connections that are reset: %d", reset)
	r.cutOff = true
	err := r.pause(r.c.Outage)
	r.cutOff = false
	if err := errors.Join(err, l.proxy.Serve()); err != nil {
		return err
	}
	return r.recovers(a)
}

// recovers keeps a fault open until the output flows: a pool notices its dead connections only when
// it uses them.
func (r *trial) recovers(a *attempt) error {
	a.mu.Lock()
	a.ended = time.Now()
	a.fault.HealAsked = a.ended.UnixNano()
	a.mu.Unlock()
	_, err := r.await(r.patience()/2, r.flowsBeyond(r.ledger.Last()))
	return err
}
