// Package proxy is a link between two sockets of this machine that can be disturbed: a TCP proxy on
// loopback which forwards, holds, slows down or resets. The process driver puts one on every link,
// node to node and client to node.
//
// Holding is what a network that drops packets looks like to the two ends: connections stay open, new ones are accepted
// (by the kernel, as it seems), and no byte passes in a held direction. What arrives is kept and counted, as TCP's
// sender would keep it, and is delivered late when the hold ends; where that has grown beyond HoldLimit the connection is
// reset instead, which is what TCP's own time-outs would have come to. The end of a stream waits its turn like bytes do.
//
// A Shape delays bytes and bounds their rate, in both directions; see shape.go.
// A Gate can hold back single connections.
//
// A proxy knows nothing of faults or nodes. When its process dies every hold dies with it.
package proxy

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"soak/servers"
)

const (
	// HoldLimit is the most bytes that a held connection keeps for one direction. Beyond it the proxy stops reading, and
	// the connection is reset when the hold ends.
	HoldLimit = 1 << 20

	// flowLimit is how far reading runs ahead of writing while a link is open: enough to keep a large Fetch moving.
	flowLimit = 256 << 10

	// A connection's buffer grows from firstChunk to chunk as reads fill it. A run has hundreds of
	// connections, and most carry only small messages.
	firstChunk = 2 << 10
	chunk      = 32 << 10

	dialTimeout = 2 * time.Second // loopback answers or refuses at once, unless the target's backlog is full
)

// Counters of a link since it was made, in bytes unless said otherwise.
type Counters struct {
	Up       int64 // forwarded from the side that connects to the target
	Down     int64 // forwarded from the target to the side that connects
	Last     int64 // when bytes were last forwarded, Unix nanoseconds, 0 if never
	HeldUp   int64 // arrived for the target while that direction was held
	HeldDown int64 // the same of the other direction
	Reset    int64 // connections that the proxy reset, by Reset or after too long a hold
	Taken    int64 // connections that Take was given
	Carried  int64 // arrived on these, in both directions

	// Of shapes; see Shape.
	DwellUp   time.Duration // that the bytes last forwarded to the target had spent in the proxy
	DwellDown time.Duration // the same of the other direction
	Waited    int64         // bytes that waited because of a bounded rate
}

// Way is a direction of a link, or both.
type Way uint8

const (
	Up   Way = 1 << iota // from the side that connects to the target
	Down                 // from the target to the side that connects
	Both = Up | Down
)

// in adds up what belongs to a way.
func (w Way) in(up, down int64) (sum int64) {
	if w&Up != 0 {
		sum += up
	}
	if w&Down != 0 {
		sum += down
	}
	return sum
}

// Forwarded is what went through in a direction, or in both.
func (c Counters) Forwarded(w Way) int64 { return w.in(c.Up, c.Down) }

// Held is what arrived while its direction was held.
func (c Counters) Held(w Way) int64 { return w.in(c.HeldUp, c.HeldDown) }

// Proxy is one link. Its methods are safe for concurrent use.
type Proxy struct {
	addr *net.TCPAddr

	mu       sync.Mutex
	target   string
	listener *net.TCPListener // nil while connections are refused
	refusing bool
	diverts  func(*net.TCPConn) bool
	wrap     func(servers.Socket) servers.Socket
	escort   func(client, target servers.Socket)
	openGate func(Connection) Gate
	change   sync.Cond // hold or closed changed
	holds    [2]int    // up, down
	closed   bool
	conns    map[*conn]struct{}
	shapes   []Shape

	ways                       [2]wayCounters // up, down
	reset, taken, last, waited atomic.Int64
	carried                    atomic.Int64

	running sync.WaitGroup
}

// wayCounters are those of one direction.
type wayCounters struct {
	forwarded, held, dwell atomic.Int64

	mu     sync.Mutex
	freeAt time.Time // with a bounded rate: when the next bytes may go, of whatever connection
}

// Listen opens a link to target (HOST:PORT, dialled for each connection) on a port of 127.0.0.1 that it chooses.
func Listen(target string) (*Proxy, error) {
	return listen(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}, target)
}

// On opens a link on this port of 127.0.0.1. Connections are refused until Serve. The caller keeps the port for it.
func On(port int, target string) (*Proxy, error) {
	p, err := listen(&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port}, target)
	if err == nil {
		p.Refuse()
	}
	return p, err
}

func listen(addr *net.TCPAddr, target string) (*Proxy, error) {
	p := &Proxy{addr: addr, target: target, conns: map[*conn]struct{}{}}
	p.change.L = &p.mu
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.settle(); err != nil {
		return nil, err
	}
	p.addr = p.listener.Addr().(*net.TCPAddr)
	return p, nil
}

// Addr is the HOST:PORT at which the link is entered.
func (p *Proxy) Addr() string { return p.addr.String() }

// Refuse has new connections refused, as a machine does on which nobody listens. Those that are open stay. While the way up is held they are
// taken all the same: a network that drops packets brings no refusal either.
func (p *Proxy) Refuse() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusing = true
	p.settle() // closes at most, which cannot fail
}

// Serve ends Refuse.
func (p *Proxy) Serve() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.refusing = false
	return p.settle()
}

// settle opens or closes the listener, as the link's state wants it. The caller holds p.mu.
func (p *Proxy) settle() error {
	want := !p.closed && (!p.refusing || p.holds[0] > 0)
	switch {
	case want && p.listener == nil:
		l, err := net.ListenTCP("tcp4", p.addr)
		if err != nil {
			return fmt.Errorf("opening a link to %s: %w", p.target, err)
		}
		p.listener = l
		p.running.Add(1)
		go p.accept(l)
	case !want && p.listener != nil:
		err := p.listener.Close()
		p.listener = nil
		if err != nil {
			return fmt.Errorf("closing the link to %s: %w", p.target, err)
		}
	}
	return nil
}

// SetTarget changes where later connections go.
func (p *Proxy) SetTarget(target string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.target = target
}

// Wrap has later connections use what wrap makes of their socket to the target. nil: the socket.
func (p *Proxy) Wrap(wrap func(servers.Socket) servers.Socket) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wrap = wrap
}

// Escort has the bytes of later connections carried by a function, on their last stretch to the
// target. What Wrap adds comes before that. nil: they go straight there.
func (p *Proxy) Escort(escort func(client, target servers.Socket)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.escort = escort
}

// Counters gives the link's counters.
func (p *Proxy) Counters() Counters {
	return Counters{
		Up: p.ways[0].forwarded.Load(), Down: p.ways[1].forwarded.Load(), Last: p.last.Load(),
		HeldUp: p.ways[0].held.Load(), HeldDown: p.ways[1].held.Load(),
		Reset: p.reset.Load(), Taken: p.taken.Load(), Carried: p.carried.Load(),
		DwellUp: time.Duration(p.ways[0].dwell.Load()), DwellDown: time.Duration(p.ways[1].dwell.Load()), Waited: p.waited.Load(),
	}
}

// Hold stops all bytes of a way. Once it has returned, none passes. Holds add up: each is ended by one Resume of the same way. While the
// way up is held no connection is made to the target.
func (p *Proxy) Hold(w Way) {
	p.mu.Lock()
	var flows []*flow
	for i := range p.holds {
		if w&(1<<i) == 0 {
			continue
		}
		p.holds[i]++
		for c := range p.conns {
			flows = append(flows, c.flows[i])
		}
	}
	p.settle() // if the port cannot be had again, connections stay refused
	p.mu.Unlock()
	for _, f := range flows {
		f.hold()
	}
}

// Resume ends one Hold. With the last, what was held is delivered, or its connection reset if that is more than HoldLimit.
func (p *Proxy) Resume(w Way) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.holds {
		if w&(1<<i) == 0 || p.holds[i] == 0 {
			continue
		}
		p.holds[i]--
		if p.holds[i] > 0 {
			continue
		}
		for c := range p.conns {
			if c.flows[i].overfull() {
				p.reset.Add(1)
				c.abort()
				continue
			}
			c.flows[i].resume()
		}
	}
	p.settle() // closes at most, which cannot fail
	p.change.Broadcast()
}

// Reset resets every connection that is open now, and answers how many there were. New ones are served.
func (p *Proxy) Reset() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	for c := range p.conns {
		p.reset.Add(1)
		c.abort()
	}
	return len(p.conns)
}

// Close ends the link and all its connections, and waits for its goroutines.
func (p *Proxy) Close() error {
	p.mu.Lock()
	if p.closed {
		p.mu.Unlock()
		return nil
	}
	p.closed = true
	err := p.settle()
	for c := range p.conns {
		c.abort()
	}
	p.change.Broadcast()
	p.mu.Unlock()
	p.running.Wait()
	return err
}

func (p *Proxy) accept(l *net.TCPListener) {
	defer p.running.Done()
	for {
		near, err := l.AcceptTCP()
		if err != nil {
			if errors.Is(err, net.ErrClosed) {
				return
			}
			time.Sleep(10 * time.Millisecond) // out of descriptors: it passes, and spinning does not help
			continue
		}
		p.mu.Lock()
		diverts := p.diverts
		p.mu.Unlock()
		if diverts == nil {
			p.admit(near, "")
			continue
		}
		p.running.Go(func() {
			if !diverts(near) {
				p.admit(near, "")
			}
		})
	}
}

// Divert has all connections that come from now on shown to somebody, who takes those that he answers true for.
func (p *Proxy) Divert(to func(*net.TCPConn) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.diverts = to
}

// Take has a connection that somebody else has accepted go over the link, to a target of its own. What
// enters the link by itself goes there too from now on.
func (p *Proxy) Take(near *net.TCPConn, target string) {
	p.SetTarget(target)
	p.taken.Add(1)
	p.admit(near, target)
}

// admit starts a connection, in the state that the link is in. Without a target it goes to the link's.
func (p *Proxy) admit(near servers.Socket, target string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		abort(near)
		return
	}
	c := newConn(p, near, target)
	p.conns[c] = struct{}{}
	p.running.Add(1)
	go func() {
		defer p.running.Done()
		c.run()
		p.mu.Lock()
		delete(p.conns, c)
		p.mu.Unlock()
	}()
}

// dial connects to the target, once the link is open.
func (p *Proxy) dial(c *conn) (servers.Socket, error) {
	p.mu.Lock()
	for p.holds[0] > 0 && !p.closed && !c.isFinished() {
		p.change.Wait()
	}
	if p.closed || c.isFinished() {
		p.mu.Unlock()
		return nil, net.ErrClosed
	}
	target, wrap, escort := cmp.Or(c.target, p.target), p.wrap, p.escort
	p.mu.Unlock()
	tcp, err := net.DialTimeout("tcp4", target, dialTimeout)
	if err != nil {
		return nil, err
	}
	var far servers.Socket = tcp.(*net.TCPConn)
	if escort != nil { // a hold interrupts writes, which TLS would not survive without a pipe before it
		ours, theirs := localPair(tcp.RemoteAddr())
		go escort(theirs, far)
		far = ours
	}
	if wrap != nil {
		return wrap(far), nil
	}
	return far, nil
}

// abort closes a connection with a reset.
func abort(c servers.Socket) {
	c.SetLinger(0) // an error means that it is closed already
	c.Close()
}
