package tap

import (
	"context"
	"encoding/binary"
	"net"
	"time"

	"soak/history"
)

// Request is a request that a client has written.
type Request struct {
	Addr         string // that the client dialled
	Client       string // its client id
	Key, Version int16
	// Rest follows the client id: the header's tagged fields in flexible versions, then the body.
	Rest []byte

	correlation uint32
}

// Answer is what came of a request.
type Answer struct {
	// Rest follows the correlation id. It is nil if the connection ended first.
	Rest []byte
	Fate history.Fate
	Late time.Duration // how long a late request was held
}

// Observer is told of each request before it is sent. If it returns a function, that is called
// once with what came of the request, before the client gets the answer.
type Observer func(*Request) func(Answer)

// Observed shows the requests on the connections of dial to an observer. A nil dial is plain TCP.
func Observed(dial Dial, o Observer) Dial {
	dial = OrPlain(dial)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		inner, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		c, tapped := inner.(*conn) // then the observer also learns what faults keep from the client
		if !tapped {
			c = newConn(inner, addr, nil)
		}
		c.observer = o
		return c, nil
	}
}

// ParseRequest reads the header of a frame, which begins with its size.
func ParseRequest(frame []byte) (r Request, ok bool) {
	const fixed = sizeBytes + 10
	if len(frame) < fixed {
		return r, false
	}
	b, be := frame[sizeBytes:], binary.BigEndian
	r.Key, r.Version, r.correlation = int16(be.Uint16(b)), int16(be.Uint16(b[2:])), be.Uint32(b[4:])
	end := fixed + max(0, int(int16(be.Uint16(b[8:])))) // -1 stands for no client id
	if end > len(frame) {
		return r, false
	}
	r.Client, r.Rest = string(frame[fixed:end]), frame[end:]
	return r, true
}
