package tap

import (
	"bufio"
	"encoding/binary"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"soak/history"
)

const (
	// maxBacklog bounds the requests that wait behind a held one. A client that has sent more
	// stands still, as it would before a full socket.
	maxBacklog = 16 << 20
	// maxAwaited bounds the answers that faults wait for. With acks=0 none ever comes.
	maxAwaited = 1024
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
	r := &relay{Socket: broker, tap: t, addr: addr, in: bufio.NewReaderSize(broker, readBuffer), gone: make(chan struct{})}
	r.change.L = &r.mu
	r.leave = sync.OnceFunc(func() { close(r.gone) })
	return r
}

// relay has one writer and one reader. While there are faults, Write adds requests to a backlog,
// and pump decides about each. So a held request does not hide that its client has left.
type relay struct {
	Socket
	tap   *Tap
	addr  string
	gone  chan struct{} // closed by leave: the client sends no more
	leave func()

	requests frames // Write's, and pump's while that runs

	reading sync.Mutex
	in      *bufio.Reader
	answers frames

	mu       sync.Mutex
	change   sync.Cond
	pumping  bool
	backlog  []byte    // begins with a frame
	deadline time.Time // of Write; the socket does not have it while pump runs
	finished bool      // CloseWrite was called
	broken   bool      // for the client
	holding  bool      // a late request keeps the socket open
	awaited  []awaited
}

// awaited is a request whose answer a fault may hit.
type awaited struct {
	correlation uint32
	client      string
	fault       *Fault
	wait        time.Duration
}

// Write implements net.Conn.
func (r *relay) Write(p []byte) (done int, err error) {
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
	case !r.tap.active.Load():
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
		if !r.send(frame) {
			r.Close()
		}
	}
}

// next waits for a whole request. Without one it gives the socket back to Write.
func (r *relay) next() []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.backlog) > 0 && len(r.backlog) < r.firstFrame() && r.requests.between() && !r.broken && !r.finished {
		r.change.Wait()
	}
	defer r.change.Broadcast()
	if len(r.backlog) > 0 && !r.broken {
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

// send does to a request what the faults say, and reports whether the connection goes on.
func (r *relay) send(frame []byte) bool {
	begins := r.requests.between()
	r.requests.skip(frame)
	if request, ok := parseRequest(frame); ok && begins && r.requests.between() {
		request.Addr = r.addr
		switch f, wait := r.tap.match(&request); {
		case f == nil:
		case f.rule.ofAnswers():
			r.await(awaited{request.correlation, request.Client, f, wait})
		case f.rule.Fate == history.FateLate:
			r.deliverLate(frame, request.correlation, f, wait)
			return false
		case f.rule.Fate == history.FateDropped || !f.delay(wait, r.gone):
			return false
		}
	}
	_, err := r.Socket.Write(frame)
	return err == nil
}

func (r *relay) await(a awaited) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.awaited = append(r.awaited[max(0, len(r.awaited)+1-maxAwaited):], a)
}

// deliverLate breaks the client's connection, and later sends its request on the broker's.
func (r *relay) deliverLate(frame []byte, correlation uint32, f *Fault, wait time.Duration) {
	defer f.release()
	defer r.Socket.Close()
	r.mu.Lock()
	r.holding = true
	r.mu.Unlock()
	r.Close()
	r.reading.Lock()
	defer r.reading.Unlock()
	select {
	case <-time.After(wait):
	case <-f.ended:
	}
	_ = r.Socket.SetDeadline(time.Now().Add(lateAnswer)) // if this fails, so does the write
	if _, err := r.Socket.Write(frame); err != nil {
		return
	}
	for { // answers to earlier requests may come first
		if r.answers.between() {
			if id, err := r.peekCorrelation(); err == nil && id == correlation {
				f.countAnswer()
				return
			}
		}
		if _, err := r.in.Peek(1); err != nil {
			return
		}
		_, _ = r.in.Discard(r.answers.step(r.buffered())) // they are there
	}
}

func (r *relay) peekCorrelation() (uint32, error) {
	head, err := r.in.Peek(2 * sizeBytes)
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint32(head[sizeBytes:]), nil
}

func (r *relay) buffered() []byte {
	b, _ := r.in.Peek(r.in.Buffered()) // they are there
	return b
}

// Read implements net.Conn.
func (r *relay) Read(p []byte) (int, error) {
	r.reading.Lock()
	defer r.reading.Unlock()
	if _, err := r.in.Peek(1); err != nil {
		return 0, err
	}
	r.mu.Lock()
	broken, awaits := r.broken, len(r.awaited) > 0
	r.mu.Unlock()
	if broken {
		return 0, net.ErrClosed
	}
	if !awaits {
		n, err := r.in.Read(p)
		r.answers.skip(p[:n])
		return n, err
	}
	if r.answers.between() {
		if err := r.meetAnswer(); err != nil {
			return 0, err
		}
	}
	b := r.buffered()
	return r.in.Read(p[:r.answers.step(b[:min(len(b), len(p))])])
}

// meetAnswer does to the answer that comes next what its fault says.
func (r *relay) meetAnswer() error {
	id, err := r.peekCorrelation()
	if err != nil {
		return err
	}
	var a awaited
	r.mu.Lock()
	if i := slices.IndexFunc(r.awaited, func(a awaited) bool { return a.correlation == id }); i >= 0 {
		a, r.awaited = r.awaited[i], r.awaited[i+1:] // answers come in order: the others have none
	}
	r.mu.Unlock()
	if a.fault == nil || !a.fault.hitAnswer(a.client, r.addr) {
		return nil
	}
	if a.fault.rule.Fate == history.FateAnswerDelayed && a.fault.delay(a.wait, r.gone) {
		return nil
	}
	r.Close()
	return net.ErrClosed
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
	r.leave()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.broken {
		return nil
	}
	r.broken = true
	r.change.Broadcast()
	if r.holding {
		return r.Socket.SetReadDeadline(time.Unix(1, 0)) // in the past: Read returns
	}
	return r.Socket.Close()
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
