package tap

import (
	"encoding/binary"
	"net"
)

// Interceptor is told of each connection that a relay opens, and returns who rules on its requests.
// gone is closed when the client has left, or was cut off.
type Interceptor func(addr string, gone <-chan struct{}) Referee

// Referee rules on the requests of one connection, one at a time. It holds a request, and all
// behind it, for as long as it does not return.
type Referee func(*Request) Ruling

// Ruling says what becomes of a request. The zero value passes it on.
type Ruling struct {
	// Drop keeps the request from the broker, and ends the connection.
	Drop bool
	// Respond keeps it from the broker, too. It is the response, from behind the correlation id.
	Respond []byte
	// Answered gets the broker's response, from behind the correlation id, and holds it for as long
	// as it does not return. False drops it, and ends the connection. It is not called if the
	// connection ends first.
	Answered func(rest []byte) (passes bool)
}

func (r *Ruling) awaits() bool { return r.Respond != nil || r.Answered != nil }

// Intercept shows the connections that relays open from now on to an interceptor. nil ends that.
func (t *Tap) Intercept(i Interceptor) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.interceptor = i
}

func (t *Tap) intercepting() Interceptor {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.interceptor
}

// standIn is a request without effect: ApiVersions in version 0. The broker gets it instead of a
// request that a ruling responds to, so that the response keeps its place among the others.
func standIn(correlation uint32) []byte {
	const apiVersions, size, noClientID = 18, 10, 0xffff
	be := binary.BigEndian
	frame := be.AppendUint16(be.AppendUint16(be.AppendUint32(nil, size), apiVersions), 0)
	return be.AppendUint16(be.AppendUint32(frame, correlation), noClientID)
}

// readRuled is Read for a link with a referee, who needs whole answers.
func (r *relay) readRuled(p []byte) (int, error) {
	if len(r.ruled) == 0 {
		frame, err := readFrame(r.in)
		if err != nil {
			return 0, err
		}
		if r.ruled = r.rule(frame); r.ruled == nil {
			return 0, net.ErrClosed
		}
	}
	n := copy(p, r.ruled)
	r.ruled = r.ruled[n:]
	return n, nil
}

// rule returns what the client gets for an answer, nil if it is cut off.
func (l *link) rule(answer []byte) []byte {
	if len(answer) < answerHead {
		return answer
	}
	x, rest := l.take(correlationOf(answer)), answer[answerHead:]
	switch {
	case x == nil:
	case x.ruling.Respond != nil:
		rest = x.ruling.Respond
		answer = append(answer[:answerHead], rest...)
		binary.BigEndian.PutUint32(answer, uint32(len(answer)-sizeBytes))
	case x.ruling.Answered != nil && !x.ruling.Answered(rest):
		l.cut(false)
	}
	passes := l.settle(x, rest)
	if broken, _ := l.state(); broken || !passes {
		return nil
	}
	return answer
}
