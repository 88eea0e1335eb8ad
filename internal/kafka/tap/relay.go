package tap

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"net"
	"os"
	"sync"
	"time"
)

const (
	// maxBacklog bounds the requests that wait behind a held one. A client that has sent more
	// stands still, as it would before a full socket.
	maxBacklog = 16 << 20
	readBuffer = 32 << 10
)

// Socket is a proxy's connection to a broker.
type Socket interface {
	net.Conn
	CloseWrite() error
	SetLinger(sec int) error
}

// Relay subjects a proxy's connection to the tap's faults. addr is the broker's name in rules. An
// error of Read or Write tells the proxy to break the client's connection.
//
// While there is no fault, bytes pass as they come and only their frames are counted. So the client
// may be anybody's, and need not even speak the protocol.
func (t *Tap) Relay(broker Socket, addr string) Socket {
	r := &relay{Socket: broker, in: bufio.NewReaderSize(broker, readBuffer)}
	r.link = newLink(broker, addr, t, r.interrupt)
	r.change.L = &r.mu
	if i := t.intercepting(); i != nil {
		r.referee = i(addr, r.gone)
	}
	return r
}

// relay is the side of a link that a proxy uses. It has one writer and one reader. While there are
// faults, Write adds requests to a backlog, and pump passes each to the link. So a held request
// does not hide that its client has left.
type relay struct {
	Socket
	*link

	requests frames // Write's, and pump's while that runs

	reading sync.Mutex // Read holds it. Once the link is broken, these are discard's.
	in      *bufio.Reader
	answers frames
	ruled   []byte // what Read has not yet returned of an answer that the referee has seen

	greeting greeting // Write's

	// Guarded by the link's mu.
	change   sync.Cond
	pumping  bool
	backlog  []byte    // begins with a frame
	deadline time.Time // of Write; the socket does not have it while pump runs
	finished bool      // CloseWrite was called
}

// Write implements net.Conn.
func (r *relay) Write(p []byte) (done int, err error) {
	r.greet(p)
	for done < len(p) && err == nil {
		var n int
		if n, err = r.route(p[done:]); n == 0 && err == nil {
			return len(p), nil
		}
		if err == nil {
			n, err = r.Socket.Write(p[done : done+n])
			r.requests.skip(p[done : done+n])
			done += n
		}
	}
	return done, err
}

// route returns how many bytes go straight to the broker, or 0 after it has put all in the backlog.
func (r *relay) route(p []byte) (direct int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for r.pumping && !r.broken && len(r.backlog) > max(maxBacklog, r.firstFrame()) {
		if !r.deadline.IsZero() && !time.Now().Before(r.deadline) {
			return 0, os.ErrDeadlineExceeded
		}
		r.change.Wait()
	}
	switch {
	case r.broken:
		return 0, net.ErrClosed
	case r.pumping:
	case !r.tap.active.Load() && r.referee == nil:
		return len(p), nil
	case !r.requests.between():
		ahead := r.requests
		return ahead.step(p), nil
	default:
		r.pumping = true
		_ = r.Socket.SetWriteDeadline(time.Time{}) // if this fails, so does the next write
		go r.pump()
	}
	r.backlog = append(r.backlog, p...)
	r.change.Broadcast()
	return 0, nil
}

// firstFrame is the length that the backlog must have for pump to go on. What is too large for a
// request is passed on as it comes, so that the broker can refuse it. It needs r.mu.
func (r *relay) firstFrame() int {
	if len(r.backlog) < sizeBytes {
		return sizeBytes
	}
	if size := binary.BigEndian.Uint32(r.backlog); size <= maxFrame {
		return sizeBytes + int(size)
	}
	return len(r.backlog)
}

// pump passes the backlog on, and ends when it is empty.
func (r *relay) pump() {
	for frame := r.next(); frame != nil; frame = r.next() {
		begins, pass := r.requests.between(), r.write
		if r.requests.skip(frame); begins && r.requests.between() {
			pass = r.send // it is whole
		}
		if pass(frame) != nil {
			r.cut(false)
		}
	}
}

// next waits for a whole request. Without one it gives the socket back to Write, unless the link is
// broken: neither a deadline nor CloseWrite may stop a late request.
func (r *relay) next() []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.backlog) > 0 && len(r.backlog) < r.firstFrame() && r.requests.between() && !r.broken && !r.finished {
		r.change.Wait()
	}
	defer r.change.Broadcast()
	if r.broken {
		r.backlog = nil
		return nil
	}
	if len(r.backlog) > 0 {
		ahead := r.requests
		n := ahead.step(r.backlog)
		frame := r.backlog[:n:n]
		r.backlog = r.backlog[n:]
		return frame
	}
	r.pumping, r.backlog = false, nil
	_ = r.Socket.SetWriteDeadline(r.deadline) // errors mean that the connection has ended
	if r.finished {
		_ = r.Socket.CloseWrite()
	}
	return nil
}

// Read implements net.Conn.
func (r *relay) Read(p []byte) (int, error) {
	r.reading.Lock()
	defer r.reading.Unlock()
	if r.referee != nil {
		return r.readRuled(p)
	}
	if broken, _ := r.state(); broken {
		return 0, net.ErrClosed
	}
	if _, err := r.in.Peek(1); err != nil {
		return 0, err
	}
	broken, awaits := r.state()
	if broken {
		return 0, net.ErrClosed
	}
	if !awaits {
		n, err := r.in.Read(p)
		r.answers.skip(p[:n])
		return n, err
	}
	if passes, err := r.meetAnswer(); !passes {
		return 0, cmp.Or(err, net.ErrClosed)
	}
	b := r.buffered()
	return r.in.Read(p[:r.answers.step(b[:min(len(b), len(p))])])
}

// meetAnswer shows the link the answer that begins with the next byte, if one does.
func (r *relay) meetAnswer() (passes bool, err error) {
	if !r.answers.between() {
		return true, nil
	}
	head, err := r.in.Peek(answerHead)
	if err != nil {
		return false, err
	}
	return r.answered(correlationOf(head), nil), nil
}

func (r *relay) buffered() []byte {
	b, _ := r.in.Peek(r.in.Buffered()) // they are there
	return b
}

// interrupt makes Write and Read see that the link is broken. A late request keeps the socket open,
// so then Read needs a deadline to return, and discard takes its place.
func (r *relay) interrupt(late bool) {
	r.change.Broadcast()
	if !late {
		return
	}
	_ = r.Socket.SetReadDeadline(time.Unix(1, 0)) // errors mean that the connection has ended
	r.reading.Lock()
	defer r.reading.Unlock()
	_ = r.Socket.SetReadDeadline(time.Time{})
	go r.discard()
}

// discard shows the link the answers that no client reads, until the broker's side ends.
func (r *relay) discard() {
	defer r.end()
	for {
		if _, err := r.in.Peek(1); err != nil {
			return
		}
		if _, err := r.meetAnswer(); err != nil {
			return
		}
		_, _ = r.in.Discard(r.answers.step(r.buffered())) // they are there
	}
}

// CloseWrite passes on that the client has left, behind its last requests. A delayed one is lost.
func (r *relay) CloseWrite() error {
	r.leave()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.finished = true
	r.change.Broadcast()
	if r.pumping {
		return nil
	}
	return r.Socket.CloseWrite()
}

// Close ends the connection for the client, and for the broker unless a late request needs it.
func (r *relay) Close() error {
	r.cut(false)
	return nil
}

// SetWriteDeadline implements net.Conn. A Write before a full backlog notices only a deadline that
// has passed when it is set, which is how a proxy interrupts it.
func (r *relay) SetWriteDeadline(t time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deadline = t
	r.change.Broadcast()
	if r.pumping {
		return nil
	}
	return r.Socket.SetWriteDeadline(t)
}
