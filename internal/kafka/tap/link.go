package tap

import (
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"soak/history"
)

const (
	// lateAnswer is how long a broker may take to answer a late request.
	lateAnswer = 2 * time.Second
	// maxAwaited bounds the requests that wait for their answers. With acks=0 none ever comes.
	maxAwaited = 1024
)

// link is the state machine of one connection: it alone carries out faults and tells the observer.
//
// Its client's side is a conn or a relay, which only finds the frames. That side passes requests to
// send, one at a time. It passes answers to answered, and goes on with that after a late request
// has cut the client off, until it calls end.
type link struct {
	broker   net.Conn
	addr     string
	tap      *Tap     // nil: no faults
	observer Observer // may be nil
	referee  Referee  // may be nil

	// hangUp ends the client's side. It may be called again, but only once for a late request.
	hangUp func(late bool)
	gone   chan struct{} // closed by leave: the client sends no more
	leave  func()
	ended  chan struct{} // closed by end

	mu      sync.Mutex
	awaited []*exchange
	broken  bool // for the client
	holding bool // a late request keeps the broker's side open
	over    bool // no answer will come any more
}

func newLink(broker net.Conn, addr string, t *Tap, hangUp func(late bool)) *link {
	l := &link{broker: broker, addr: addr, tap: t, hangUp: hangUp, gone: make(chan struct{}), ended: make(chan struct{})}
	l.leave = sync.OnceFunc(func() { close(l.gone) })
	return l
}

// exchange is a request on its way to its answer.
type exchange struct {
	correlation uint32
	from        Sender
	fault       *Fault        // may be nil
	wait        time.Duration // for which the fault is to hold it or its answer
	late        time.Duration // for which it was held
	done        func(Answer)  // may be nil
	ruling      Ruling        // of the link's referee
}

func (x *exchange) fate() history.Fate {
	if x.fault == nil {
		return ""
	}
	return x.fault.rule.Fate
}

// ofAnswer reports whether a fault waits for its answer.
func (x *exchange) ofAnswer() bool { return x.fault != nil && x.fault.rule.ofAnswers() }

// report tells the observer what came of the request. Without an answer, rest is nil.
func (x *exchange) report(rest []byte) {
	if x.done == nil {
		return
	}
	a := Answer{Rest: rest, Fate: x.fate(), Late: x.late}
	if rest == nil && x.ofAnswer() {
		a.Fate = "" // there was none to hit
	}
	x.done(a)
}

// send does to a whole frame what the faults say, and keeps it. A fault that cuts the client off is
// no error: on a real network, too, the write succeeds and the next read fails.
func (l *link) send(frame []byte) error {
	r, ok := ParseRequest(frame)
	if !ok {
		return l.write(frame)
	}
	r.Addr = l.addr
	x := &exchange{correlation: r.correlation, from: Sender{r.Client, r.Key}}
	if l.observer != nil {
		x.done = l.observer(&r)
	}
	if l.referee != nil {
		if x.ruling = l.referee(&r); x.ruling.Drop {
			l.cut(false)
			return nil
		}
		if x.ruling.Respond != nil {
			frame = standIn(r.correlation)
		}
	}
	x.fault, x.wait = l.tap.match(&r)
	switch fate := x.fate(); {
	case fate == history.FateLate:
		l.cut(true)
		go l.deliverLate(frame, x)
		return nil
	case fate == history.FateDropped, fate == history.FateDelayed && !x.fault.delay(x.wait, l.gone):
		x.report(nil)
		l.cut(false)
		return nil
	case (x.done != nil || x.ofAnswer() || x.ruling.awaits()) && !l.await(x):
		return l.reset()
	}
	return l.write(frame)
}

func (l *link) write(b []byte) error {
	_, err := l.broker.Write(b)
	return err
}

// reset is an error that client libraries know from real connections.
func (l *link) reset() error {
	return &net.OpError{Op: "write", Net: "tcp", Addr: l.broker.RemoteAddr(), Err: syscall.ECONNRESET}
}

// deliverLate sends a request on the connection that its client has given up.
func (l *link) deliverLate(frame []byte, x *exchange) {
	defer x.fault.release()
	held := time.Now()
	select {
	case <-time.After(x.wait):
	case <-x.fault.ended:
	}
	x.late = time.Since(held)
	_ = l.broker.SetDeadline(time.Now().Add(lateAnswer)) // if this fails, so does the write
	if !l.await(x) {
		return
	}
	if l.write(frame) != nil {
		l.broker.Close()
	}
	<-l.ended
}

// await has an exchange wait for its answer. If none can come, it reports that and returns false.
func (l *link) await(x *exchange) bool {
	var lost *exchange
	l.mu.Lock()
	switch {
	case l.over:
		lost = x
	case len(l.awaited) == maxAwaited:
		lost, l.awaited = l.awaited[0], append(l.awaited[1:], x)
	default:
		l.awaited = append(l.awaited, x)
	}
	l.mu.Unlock()
	if lost != nil {
		lost.report(nil)
	}
	return lost != x
}

// answered does to an answer what its fault says, and reports whether it goes on to the client.
// rest follows the correlation id; only an observer needs it.
func (l *link) answered(correlation uint32, rest []byte) (passes bool) {
	return l.settle(l.take(correlation), rest)
}

// settle is answered for an exchange that has been taken. It may be nil.
func (l *link) settle(x *exchange, rest []byte) (passes bool) {
	if x == nil {
		return true
	}
	broken, _ := l.state() // then no client would notice a delay
	if x.ofAnswer() && (broken && x.fate() == history.FateAnswerDelayed || !x.fault.hitAnswer(x.from, l.addr)) {
		x.fault = nil
	}
	x.report(rest)
	switch fate := x.fate(); {
	case fate == history.FateLate:
		x.fault.countAnswer()
		l.broker.Close()
		return false
	case fate == history.FateAnswerDropped, fate == history.FateAnswerDelayed && !x.fault.delay(x.wait, l.gone):
		l.cut(false)
		return false
	}
	return true
}

// take removes the exchange that an answer belongs to, nil if there is none. Answers come in order,
// so faults stop waiting for earlier ones. An observer waits on, as a broker may break that order.
func (l *link) take(correlation uint32) *exchange {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.IndexFunc(l.awaited, func(x *exchange) bool { return x.correlation == correlation })
	if i < 0 {
		return nil
	}
	x := l.awaited[i]
	observed := slices.DeleteFunc(l.awaited[:i], func(x *exchange) bool { return x.done == nil })
	l.awaited = slices.Delete(l.awaited, len(observed), i+1)
	return x
}

// state reports whether the client is cut off, and whether any request waits for its answer.
func (l *link) state() (broken, awaits bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.broken, len(l.awaited) > 0
}

// cut ends the connection for the client, and for the broker unless a late request needs it.
func (l *link) cut(late bool) {
	l.mu.Lock()
	l.broken, l.holding = true, l.holding || late
	holding := l.holding
	l.mu.Unlock()
	l.leave()
	l.hangUp(late)
	if !holding {
		l.broker.Close()
	}
}

// end closes both sides, and reports the requests that have no answer. It is called once.
func (l *link) end() {
	l.broker.Close()
	l.mu.Lock()
	unanswered := l.awaited
	l.awaited, l.over, l.broken = nil, true, true
	l.mu.Unlock()
	for _, x := range unanswered {
		x.report(nil)
	}
	l.leave()
	l.hangUp(false)
	close(l.ended)
}
