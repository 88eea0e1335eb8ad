package tap

import (
	"bytes"
	"context"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	"soak/drivers/process/proxy"
	"soak/history"
	"soak/servers"
)

// relayed dials a broker through a driver's proxy with a relay in it.
func relayed(t *testing.T, tap *Tap, m *mock) (Dial, *proxy.Proxy) {
	t.Helper()
	p, err := proxy.Listen(m.addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	p.Wrap(func(to servers.Socket) servers.Socket { return tap.Relay(to, "n1") })
	return func(ctx context.Context, network, _ string) (net.Conn, error) { return tcp(ctx, network, p.Addr()) }, p
}

// site is a broker, and a client that is connected to it through a relay.
func site(t *testing.T) (*Tap, *mock, *client, Dial) {
	t.Helper()
	tap, m := New(1), newMock(t)
	dial, _ := relayed(t, tap, m)
	c := connect(t, dial, m, "shop")
	c.passes(m, produce, "before")
	return tap, m, c, dial
}

// isReset wants the connection to have ended without another byte, in order or not.
func (c *client) isReset() {
	c.t.Helper()
	rest, err := io.ReadAll(c)
	if timeout, is := err.(net.Error); len(rest) > 0 || is && timeout.Timeout() {
		c.t.Fatalf("the client got %q, %v; want the end of its connection", rest, err)
	}
}

func TestARelayDropsSoManyAndIsSpent(t *testing.T) {
	for _, fate := range []history.Fate{history.FateDropped, history.FateAnswerDropped} {
		tap, m, c, dial := site(t)
		f := tap.Begin(Rule{Fate: fate, Key: produce, Count: 2, Clients: func(id string) bool { return id == "shop" }})
		connect(t, dial, m, "other").passes(m, produce, "of another client")
		for range 2 {
			c.passes(m, fetch, "of another type")
			c.send(produce, "hit")
			if fate == history.FateAnswerDropped {
				m.next(t, "hit").answer()
			}
			c.isReset()
			c = connect(t, dial, m, "shop")
		}
		await(t, f.Spent(), "the fault to be spent")
		c.passes(m, produce, "third")
		if n, first := f.Counts(), f.First(); n != (Counts{Hit: 2}) || first.Client != "shop" || first.Addr != "n1" {
			t.Errorf("%s: %+v, first %+v", fate, n, first)
		}
	}
}

func TestADelayedRequestKeepsItsPlace(t *testing.T) {
	tap, m, c, dial := site(t)
	f := tap.Begin(Rule{Fate: history.FateDelayed, Key: produce, Count: 1})
	c.send(produce, "held")
	c.send(fetch, "behind")
	await(t, f.FirstHit(), "the hit")
	connect(t, dial, m, "other").passes(m, produce, "meanwhile")
	await(t, ending(t, f), "the end")
	for _, body := range []string{"held", "behind"} {
		m.next(t, body).answer()
		c.gets(body)
	}
	c.passes(m, produce, "afterwards")
}

func TestADelayedRequestDiesWithItsClient(t *testing.T) {
	for _, linger := range []int{-1, 0} { // an orderly end, and a reset
		tap, m, c, dial := site(t)
		f := tap.Begin(Rule{Fate: history.FateDelayed, Key: produce, Count: 1})
		c.send(produce, "held")
		c.send(produce, "behind")
		await(t, f.FirstHit(), "the hit")
		_ = c.Conn.(*net.TCPConn).SetLinger(linger)
		c.Close()
		await(t, f.Spent(), "the fault to be spent")
		await(t, m.ended, "the end of the connection")
		connect(t, dial, m, "shop").passes(m, produce, "of its successor")
		if n := f.Counts(); n != (Counts{Hit: 1, Abandoned: 1}) {
			t.Errorf("%+v", n)
		}
	}
}

func TestADelayedAnswerIsHitOnceTheBrokerHasGivenIt(t *testing.T) {
	tap, m, c, _ := site(t)
	f := tap.Begin(Rule{Fate: history.FateAnswerDelayed, Key: produce, Count: 1})
	c.send(produce, "never answered, as with acks=0")
	c.send(fetch, "ahead")
	c.send(produce, "held")
	m.next(t, "never answered, as with acks=0")
	ahead, held := m.next(t, "ahead"), m.next(t, "held")
	ahead.answer()
	c.gets("ahead")
	if n := f.Counts(); n.Hit != 0 {
		t.Fatalf("before the answer: %+v", n)
	}
	held.answer()
	await(t, f.FirstHit(), "the hit")
	c.send(fetch, "behind")
	m.next(t, "behind").answer()
	select {
	case <-f.Spent():
		t.Fatal("the answer is not held")
	default:
	}
	await(t, ending(t, f), "the end")
	c.gets("held")
	c.gets("behind")
}

func TestADelayWithATimeEndsByItself(t *testing.T) {
	for _, fate := range []history.Fate{history.FateDelayed, history.FateAnswerDelayed} {
		tap, m, c, _ := site(t)
		f := tap.Begin(Rule{Fate: fate, Key: produce, By: 1, Count: 1})
		c.passes(m, produce, "delayed")
		await(t, f.Spent(), "the fault to be spent")
	}
}

func TestARelaySendsALateRequestOnTheOldConnection(t *testing.T) {
	tap, m, c, dial := site(t)
	f := tap.Begin(Rule{Fate: history.FateLate, Key: produce, By: never, Count: 1})
	c.send(fetch, "ahead")
	ahead := m.next(t, "ahead")
	c.send(produce, "late")
	c.isReset()
	connect(t, dial, m, "shop").passes(m, produce, "retry")
	ahead.answer()
	ended := ending(t, f)
	late := m.next(t, "late")
	late.answer()
	await(t, ended, "the end")
	if n := f.Counts(); late.on != ahead.on || n != (Counts{Hit: 1, Answered: 1}) {
		t.Errorf("on the old connection: %t; %+v", late.on == ahead.on, n)
	}
}

func TestADelayIsNotSpentOnAClientThatIsCutOff(t *testing.T) {
	tap, m, c, _ := site(t)
	delay := tap.Begin(Rule{Fate: history.FateAnswerDelayed, Key: fetch, By: 1, Count: 1})
	late := tap.Begin(Rule{Fate: history.FateLate, Key: produce, By: never, Count: 1})
	c.send(fetch, "ahead")
	ahead := m.next(t, "ahead")
	c.send(produce, "late")
	c.isReset()
	ahead.answer()
	ended := ending(t, late)
	m.next(t, "late").answer()
	await(t, ended, "the end")
	wantHits(t, delay, 0)
}

// The fault begins within one request, and the next comes byte by byte.
func TestARelayFindsRequestsHoweverTheyAreCut(t *testing.T) {
	for _, cut := range []int{2, sizeBytes, 9} {
		tap, m, c, _ := site(t)
		whole, begun := c.frame(produce, "whole"), c.frame(fetch, "begun")
		_, _ = c.Write(slices.Concat(whole, begun[:cut]))
		m.next(t, "whole")
		f := tap.Begin(Rule{Fate: history.FateDelayed, Key: produce})
		for _, b := range slices.Concat(begun[cut:], c.frame(produce, "held")) {
			_, _ = c.Write([]byte{b})
		}
		m.next(t, "begun")
		await(t, f.FirstHit(), "the hit")
		await(t, ending(t, f), "the end")
		m.next(t, "held")
	}
}

// A producer with acks=0 writes and leaves.
func TestARelayPassesOnWhatALeavingClientHasSent(t *testing.T) {
	tap, m, c, _ := site(t)
	tap.Begin(Rule{Fate: history.FateDropped, Key: fetch})
	large := strings.Repeat("x", maxBacklog+1)
	c.send(produce, large)
	c.send(produce, "last")
	c.Close()
	if got := await(t, m.got, "the large request"); len(got.Rest) != len(large) {
		t.Errorf("%d of %d bytes came", len(got.Rest), len(large))
	}
	m.next(t, "last")
	await(t, m.ended, "the end of the connection")
}

func TestARelayLetsTheBrokerRefuseWhatIsNoRequest(t *testing.T) {
	tap, m, c, _ := site(t)
	tap.Begin(Rule{Fate: history.FateDropped, Key: produce})
	_, _ = io.WriteString(c, "GET / HTTP/1.1\r\n\r\n")
	await(t, m.ended, "the broker to give the connection up")
}

// watched is a relay that calls full before each write that finds no room in its backlog.
type watched struct {
	*relay
	full func()
}

func (w watched) Write(p []byte) (int, error) {
	w.mu.Lock()
	waits := len(w.backlog) > maxBacklog
	w.mu.Unlock()
	if waits {
		w.full()
	}
	return w.relay.Write(p)
}

// A network partition interrupts the proxy's write, which waits behind a held request.
func TestALinkCanBeHeldWhileTheBacklogIsFull(t *testing.T) {
	tap, m := New(1), newMock(t)
	dial, link := relayed(t, tap, m)
	full := make(chan struct{})
	link.Wrap(func(to servers.Socket) servers.Socket {
		return watched{tap.Relay(to, "n1").(*relay), sync.OnceFunc(func() { close(full) })}
	})
	c := connect(t, dial, m, "shop")
	f := tap.Begin(Rule{Fate: history.FateDelayed, Key: produce, Count: 1})
	c.send(produce, "held")
	await(t, f.FirstHit(), "the hit")
	const fit, more = 64, 65
	body := strings.Repeat("x", maxBacklog/fit)
	for range more { // the last does not fit, and is small enough for the sockets
		c.send(produce, body)
	}
	// Until then the sockets may have more than proxy.HoldLimit, and the link would be reset.
	await(t, full, "a write that finds no room")
	link.Hold(proxy.Both)
	link.Resume(proxy.Both)
	await(t, ending(t, f), "the end")
	m.next(t, "held")
	for range more {
		if got := await(t, m.got, "a request of the backlog"); string(got.Rest) != body {
			t.Fatalf("a request came with %d of %d bytes", len(got.Rest), len(body))
		}
	}
}

func FuzzFrames(f *testing.F) {
	f.Add([]byte("a\nbcd\n\nefghij"), uint8(3))
	f.Fuzz(func(t *testing.T, bodies []byte, piece uint8) {
		var stream []byte
		var want, got []int
		for body := range bytes.SplitSeq(bodies, []byte("\n")) {
			stream = append(stream, sized(body)...)
			want = append(want, len(stream))
		}
		var fr frames
		for at := 0; at < len(stream); {
			if at += fr.step(stream[at:min(len(stream), at+1+int(piece))]); fr.between() {
				got = append(got, at)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("frames end at %v, want %v", got, want)
		}
	})
}
