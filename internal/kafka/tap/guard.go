package tap

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/bounded"
	"soak/internal/kafka/operror"
)

const (
	// mostAwaited is far above what a client has in flight. Writes with acks=0 never get an answer.
	mostAwaited = 1024
	// A guard's buffer begins with firstBuffer bytes, and keeps keptBuffer between answers.
	firstBuffer, keptBuffer = 4 << 10, 256 << 10
)

// Guarded gives a library only whole answers that it can decode in bounded time and memory. Any
// other ends the connection, with an error that says why. It goes above all other layers, so that
// they still see what the server sent. A nil dial is plain TCP.
func Guarded(dial Dial, library bounded.Library) Dial {
	if dial == nil {
		dial = (&net.Dialer{Timeout: 10 * time.Second}).DialContext // as in both libraries
	}
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		inner, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &guard{Conn: inner, library: library}, nil
	}
}

// FranzDialer is kgo.Dialer with a guard. Every franz-go client needs it.
func FranzDialer(dial Dial) kgo.Opt { return kgo.Dialer(Guarded(dial, bounded.FranzGo)) }

type guard struct {
	net.Conn
	library bounded.Library

	mu       sync.Mutex
	requests Splitter
	awaited  []Request // without their bodies
	rawLogin bool      // after SaslHandshake v0, the frames of the login have no header

	reading        sync.Mutex
	buffer         []byte
	given, checked int // bytes at its start
	refusal        error
}

// Write implements net.Conn.
func (g *guard) Write(p []byte) (int, error) {
	g.mu.Lock()
	g.requests.Split(p, func(frame []byte) {
		if r, ok := ParseRequest(frame); ok {
			r.Rest = nil
			g.awaited = append(g.awaited[max(0, len(g.awaited)-mostAwaited):], r)
			g.rawLogin = g.rawLogin || kmsg.Key(r.Key) == kmsg.SASLHandshake && r.Version == 0
		}
	})
	g.mu.Unlock()
	return g.Conn.Write(p)
}

// Read implements net.Conn. It can go on after a deadline has passed.
func (g *guard) Read(p []byte) (int, error) {
	g.reading.Lock()
	defer g.reading.Unlock()
	if g.given == g.checked && g.refusal == nil {
		if err := g.next(); err != nil {
			return 0, err
		}
	}
	if g.refusal != nil {
		return 0, g.refusal
	}
	n := copy(p, g.buffer[g.given:g.checked])
	g.given += n
	return n, nil
}

// next reads and checks one answer. Its error is the connection's.
func (g *guard) next() error {
	rest := g.buffer[g.checked:]
	if cap(g.buffer) > keptBuffer && g.checked > 0 {
		g.buffer = nil
	}
	g.buffer, g.given, g.checked = append(g.buffer[:0], rest...), 0, 0
	if err := g.fill(sizeBytes); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(g.buffer)
	if size > bounded.MaxResponse {
		g.refusal = fmt.Errorf("%s: it begins with %q, which as a size is above %d MiB, %s; does the port speak Kafka's protocol?",
			operror.Unreadable, g.buffer[:sizeBytes], bounded.MaxResponse>>20, operror.ClientLimit)
		return nil
	}
	if err := g.fill(sizeBytes + int(size)); err != nil {
		return err
	}
	g.checked = sizeBytes + int(size)
	correlation, body, _ := ParseAnswer(g.buffer[:g.checked])
	if r, known := g.answered(correlation); known {
		if err := g.library.Response(kmsg.Key(r.Key), r.Version, body); err != nil {
			g.refusal = fmt.Errorf("%s to %s v%d: %w", operror.Unreadable, kmsg.NameForKey(r.Key), r.Version, err)
		}
	}
	return nil
}

// fill takes memory as the bytes come, so that a wrong size costs nothing.
func (g *guard) fill(size int) error {
	for len(g.buffer) < size {
		if len(g.buffer) == cap(g.buffer) {
			g.buffer = slices.Grow(g.buffer, max(firstBuffer, min(size-len(g.buffer), max(keptFrame, len(g.buffer)))))
		}
		n, err := g.Conn.Read(g.buffer[len(g.buffer):cap(g.buffer)])
		if g.buffer = g.buffer[:len(g.buffer)+n]; err != nil && len(g.buffer) < size {
			return err
		}
	}
	return nil
}

// answered finds the request as whose response the library will decode an answer.
func (g *guard) answered(correlation int32) (r Request, known bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.IndexFunc(g.awaited, func(r Request) bool { return r.Correlation() == correlation })
	if i < 0 && g.library == bounded.KafkaGo && !g.rawLogin {
		i = len(g.awaited) - 1 // it compares the ids only afterwards
	}
	if i < 0 {
		return r, false
	}
	r = g.awaited[i]
	g.awaited = slices.Delete(g.awaited, i, i+1)
	return r, true
}
