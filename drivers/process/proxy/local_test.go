package proxy

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"soak/servers"
)

// entrance is a way into a link.
type entrance func() (net.Conn, error)

func (e entrance) open(t *testing.T) servers.Socket {
	t.Helper()
	c, err := e()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	say(t, c, "hello")
	hear(t, c, "hello")
	return c.(servers.Socket)
}

func readError(c net.Conn, within time.Duration) error {
	c.SetReadDeadline(time.Now().Add(within))
	_, err := c.Read(make([]byte, 1))
	return err
}

// Runs record the texts of errors, so they must not depend on how a client has entered the link.
func TestAClientInThisProcessMeetsWhatASocketMeets(t *testing.T) {
	for name, meet := range map[string]func(*testing.T, *Proxy, entrance) error{
		"refusal": func(_ *testing.T, p *Proxy, enter entrance) error {
			p.Refuse()
			_, err := enter()
			return err
		},
		"reset": func(t *testing.T, p *Proxy, enter entrance) error {
			c := enter.open(t)
			p.Reset()
			return readError(c, bound)
		},
		"orderly end": func(t *testing.T, _ *Proxy, enter entrance) error {
			c := enter.open(t)
			say(t, c, "last")
			c.CloseWrite()
			hear(t, c, "last")
			return readError(c, bound)
		},
		"own close": func(t *testing.T, _ *Proxy, enter entrance) error {
			c := enter.open(t)
			c.Close()
			return readError(c, bound)
		},
		"hold": func(t *testing.T, p *Proxy, enter entrance) error {
			c := enter.open(t)
			p.Hold(Both)
			say(t, c, "late")
			err := readError(c, quiet)
			p.Resume(Both)
			hear(t, c, "late")
			if n := p.Counters(); n.Up != 9 || n.Down != 9 {
				t.Errorf("counters: %+v, want 9 bytes each way", n)
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			p, q := link(t), link(t)
			want := describe(p, meet(t, p, func() (net.Conn, error) { return net.Dial("tcp", p.Addr()) }))
			got := describe(q, meet(t, q, func() (net.Conn, error) { return q.Dial(t.Context()) }))
			if got != want {
				t.Errorf("in this process: %s\nby a socket: %s", got, want)
			}
		})
	}
}

// describe leaves the ports out of an error.
func describe(p *Proxy, err error) string {
	op, ok := errors.AsType[*net.OpError](err)
	if !ok {
		return fmt.Sprint(err, ", is io.EOF: ", err == io.EOF)
	}
	op.Source = nil
	return fmt.Sprint(strings.ReplaceAll(op.Error(), p.Addr(), "LINK"), ", time-out: ", op.Timeout())
}

func TestHoldInterruptsAnAnswerThatALocalClientHasHalfRead(t *testing.T) {
	p := link(t)
	c := entrance(func() (net.Conn, error) { return p.Dial(t.Context()) }).open(t)
	say(t, c, "onetwo")
	hear(t, c, "one")
	p.Hold(Down)
	if op, ok := errors.AsType[net.Error](readError(c, quiet)); !ok || !op.Timeout() {
		t.Fatalf("a read during the hold: %v, want a time-out", op)
	}
	p.Resume(Down)
	hear(t, c, "two")
}
