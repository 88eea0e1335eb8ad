package tap

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"math/big"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"soak/history"
)

func wantAnswer(t *testing.T, answers <-chan Answer, fate history.Fate, rest string) Answer {
	t.Helper()
	a := await(t, answers, "the observer's answer")
	if a.Fate != fate || string(a.Rest) != rest || (a.Rest == nil) != (rest == "") {
		t.Fatalf("the observer got %q with the fate %q, want %q with %q", a.Rest, a.Fate, rest, fate)
	}
	return a
}

func wantHits(t *testing.T, f *Fault, hit int64) {
	t.Helper()
	if got := f.Counts().Hit; got != hit {
		t.Errorf("%d hits, want %d", got, hit)
	}
}

// secured is a broker behind TLS, and a dial that completes the handshake.
func secured(t *testing.T) (*mock, Dial) {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	form := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	der, err := x509.CreateCertificate(rand.Reader, form, form, public, private)
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(cert)
	m := serve(t, tls.NewListener(listen(t), &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}}))
	return m, (&tls.Dialer{Config: &tls.Config{RootCAs: roots}}).DialContext
}

func onEachTransport(t *testing.T, test func(*testing.T, *mock, Dial)) {
	t.Run("plain", func(t *testing.T) { test(t, newMock(t), tcp) })
	t.Run("TLS", func(t *testing.T) {
		m, dial := secured(t)
		test(t, m, dial)
	})
}

func TestADroppedRequestNeverArrives(t *testing.T) {
	onEachTransport(t, func(t *testing.T, m *mock, base Dial) {
		tap := New(1)
		f := tap.Begin(Rule{Fate: history.FateDropped, Key: produce})
		dial, answers := observed(tap.Dial(base))
		c := connect(t, dial, m, "a")
		c.passes(m, fetch, "of another type")
		wantAnswer(t, answers, "", "of another type")
		c.send(produce, "lost")
		c.isCut()
		await(t, f.FirstHit(), "the first hit")
		wantAnswer(t, answers, history.FateDropped, "")
		await(t, m.ended, "the end of the broker's connection")
		if len(m.got) > 0 {
			t.Error("the broker got the request")
		}
		if _, err := c.Write(c.frame(fetch, "more")); err == nil {
			t.Error("the broken connection took another request")
		}
		wantHits(t, f, 1)
	})
}

func TestADroppedAnswerReachesOnlyTheObserver(t *testing.T) {
	onEachTransport(t, func(t *testing.T, m *mock, base Dial) {
		tap := New(1)
		f := tap.Begin(Rule{Fate: history.FateAnswerDropped, Key: produce})
		dial, answers := observed(tap.Dial(base))
		c := connect(t, dial, m, "a")
		c.send(produce, "done")
		r := m.next(t, "done")
		wantHits(t, f, 0) // there was no answer to drop yet
		r.answer()
		c.isCut()
		wantAnswer(t, answers, history.FateAnswerDropped, "done")
		await(t, m.ended, "the end of the broker's connection")
		wantHits(t, f, 1)
	})
}

func TestALateRequestArrivesAfterItsRetry(t *testing.T) {
	onEachTransport(t, func(t *testing.T, m *mock, base Dial) {
		tap := New(1)
		f := tap.Begin(Rule{Fate: history.FateLate, Key: produce, By: never, Every: never})
		dial, answers := observed(tap.Dial(base))
		c := connect(t, dial, m, "a")
		c.send(fetch, "before")
		before := m.next(t, "before")
		before.answer()
		c.gets("before")
		wantAnswer(t, answers, "", "before")
		c.send(produce, "first")
		c.isCut()
		c.Close() // as a library does
		connect(t, tap.Dial(base), m, "a").passes(m, produce, "retry")

		ended := ending(t, f)
		late := m.next(t, "first")
		if late.on != before.on {
			t.Error("the late request came on another connection, which has no login")
		}
		late.answer()
		await(t, ended, "the end of the fault")
		// On a starved machine the answer may come after the tap has stopped waiting.
		a := await(t, answers, "the late request's report")
		if a.Fate != history.FateLate || a.Late <= 0 || (a.Rest != nil) != (f.Counts().Answered == 1) {
			t.Errorf("the observer got %+v, and the counts are %+v", a, f.Counts())
		}
		wantHits(t, f, 1)
	})
}

func TestALateRequestArrivesByItself(t *testing.T) {
	m, tap := newMock(t), New(1)
	const by = 20 * time.Millisecond
	tap.Begin(Rule{Fate: history.FateLate, Key: produce, By: by, Jitter: by})
	dial, answers := observed(tap.Dial(tcp))
	connect(t, dial, m, "a").send(produce, "late")
	m.next(t, "late").answer()
	if a := await(t, answers, "the report"); a.Late < by {
		t.Errorf("it was held for %v, want %v at least", a.Late, by)
	}
	await(t, m.ended, "the end of the broker's connection")
}

func TestJitterStaysWithinItsBounds(t *testing.T) {
	tap := New(1)
	tap.Begin(Rule{Fate: history.FateLate, Key: produce, By: time.Second, Jitter: time.Second})
	seen := map[time.Duration]bool{}
	for range 100 {
		_, wait := tap.match(&Request{Key: produce})
		if seen[wait] = true; wait < time.Second || wait > 2*time.Second {
			t.Fatalf("a wait of %v", wait)
		}
	}
	if len(seen) < 90 {
		t.Errorf("%d different waits of 100", len(seen))
	}
}

func TestEverySparesOnlyTheClientThatWasHit(t *testing.T) {
	m, tap := newMock(t), New(1)
	f := tap.Begin(Rule{Fate: history.FateDropped, Key: produce, Every: never})
	isHit := func(id string) {
		t.Helper()
		c := connect(t, tap.Dial(tcp), m, id)
		c.send(produce, "lost")
		c.isCut()
	}
	isHit("a")
	connect(t, tap.Dial(tcp), m, "a").passes(m, produce, "retry")
	isHit("b")
	tap.mu.Lock()
	f.spared[Sender{"a", produce}] = time.Now().Add(-time.Second)
	tap.mu.Unlock()
	isHit("a")
	wantHits(t, f, 3)
}

func TestEachTypeIsHitOnceAndItsRetryPasses(t *testing.T) {
	const apiVersions = 18
	m, tap := newMock(t), New(1)
	f := tap.Begin(Rule{Fate: history.FateDropped, Key: EachKey, Every: never})
	for _, key := range []int16{produce, fetch} {
		c := connect(t, tap.Dial(tcp), m, "a")
		c.passes(m, apiVersions, "handshake")
		c.send(key, "lost")
		c.isCut()
		connect(t, tap.Dial(tcp), m, "a").passes(m, key, "retry")
	}
	if got := f.Keys(); !slices.Equal(got, []int16{produce, fetch}) {
		t.Errorf("it has hit the keys %v", got)
	}
}

func TestWithoutEveryEachRetryIsHit(t *testing.T) {
	m, tap := newMock(t), New(1)
	f := tap.Begin(Rule{Fate: history.FateDropped, Key: produce})
	for range 3 {
		c := connect(t, tap.Dial(tcp), m, "a")
		c.send(produce, "lost")
		c.isCut()
	}
	wantHits(t, f, 3)
}

func TestOtherClientsAndBrokersAreUntouched(t *testing.T) {
	target, other, tap := newMock(t), newMock(t), New(1)
	f := tap.Begin(Rule{Fate: history.FateDropped, Key: produce, Addrs: []string{target.addr()}})
	stranger, second := connect(t, tcp, target, "a"), connect(t, tap.Dial(tcp), target, "b")
	c := connect(t, tap.Dial(tcp), target, "a")
	c.send(produce, "lost")
	c.isCut()
	stranger.passes(target, produce, "not Soak's")
	second.passes(target, fetch, "on another connection")
	connect(t, tap.Dial(tcp), other, "a").passes(other, produce, "to another broker")
	wantHits(t, f, 1)
}

func TestSplitAndJoinedWrites(t *testing.T) {
	m, tap := newMock(t), New(1)
	tap.Begin(Rule{Fate: history.FateDropped, Key: produce})
	c := connect(t, tap.Dial(tcp), m, "a")
	write := func(p []byte) {
		t.Helper()
		if n, err := c.Write(p); n != len(p) || err != nil {
			t.Fatalf("wrote %d of %d bytes: %v", n, len(p), err)
		}
		clear(p) // libraries use their buffers again
	}
	for _, b := range c.frame(fetch, "split") {
		write([]byte{b})
	}
	last := c.frame(produce, "lost")
	write(bytes.Join([][]byte{c.frame(fetch, "second"), c.frame(fetch, "third"), last[:9]}, nil))
	for _, body := range []string{"split", "second", "third"} {
		m.next(t, body).answer()
		c.gets(body)
	}
	write(last[9:])
	c.isCut()
}

func TestPipelinedRequestsAroundADroppedAnswer(t *testing.T) {
	m, tap := newMock(t), New(1)
	tap.Begin(Rule{Fate: history.FateAnswerDropped, Key: produce})
	dial, answers := observed(tap.Dial(tcp))
	c := connect(t, dial, m, "a")
	c.send(fetch, "before")
	c.send(produce, "hit")
	c.send(produce, "behind")
	before, hit := m.next(t, "before"), m.next(t, "hit")
	m.next(t, "behind")
	before.answer()
	hit.answer()
	c.gets("before")
	c.isCut()
	wantAnswer(t, answers, "", "before")
	wantAnswer(t, answers, history.FateAnswerDropped, "hit")
	wantAnswer(t, answers, "", "") // no answer came, so none was dropped
}

// The dropped answer once ended the connection that the late request waited for.
func TestALateRequestOutlivesADroppedAnswerBeforeIt(t *testing.T) {
	m, tap := newMock(t), New(1)
	tap.Begin(Rule{Fate: history.FateAnswerDropped, Key: fetch})
	late := tap.Begin(Rule{Fate: history.FateLate, Key: produce, By: never})
	dial, answers := observed(tap.Dial(tcp))
	c := connect(t, dial, m, "a")
	c.send(fetch, "before")
	c.send(produce, "late")
	m.next(t, "before").answer()
	wantAnswer(t, answers, history.FateAnswerDropped, "before")
	ended := ending(t, late)
	m.next(t, "late").answer()
	await(t, ended, "the end of the fault")
}

// A fetch may wait at the broker for longer than the fault lasts.
func TestNothingIsHitAfterTheEnd(t *testing.T) {
	m, tap := newMock(t), New(1)
	f := tap.Begin(Rule{Fate: history.FateAnswerDropped, Key: fetch})
	dial, answers := observed(tap.Dial(tcp))
	c := connect(t, dial, m, "a")
	c.send(fetch, "waits")
	r := m.next(t, "waits")
	for range 2 {
		if err := f.End(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	r.answer()
	c.gets("waits")
	wantAnswer(t, answers, "", "waits")
	c.passes(m, fetch, "later")
	wantHits(t, f, 0)
}

func TestEndDoesNotWaitForABrokerThatIsGone(t *testing.T) {
	m, tap := newMock(t), New(1)
	f := tap.Begin(Rule{Fate: history.FateLate, Key: produce, By: never})
	dial, answers := observed(tap.Dial(tcp))
	c := connect(t, dial, m, "a")
	c.send(fetch, "before")
	c.send(produce, "late")
	m.next(t, "before").on.Close()
	wantAnswer(t, answers, "", "")
	await(t, ending(t, f), "the end of the fault")
	wantAnswer(t, answers, history.FateLate, "")
}

func TestEndHeedsItsContext(t *testing.T) {
	tap := New(1)
	f := tap.Begin(Rule{Fate: history.FateLate, Key: produce})
	tap.match(&Request{Key: produce}) // a late request that never ends
	defer f.busy.Done()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := f.End(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("End: %v", err)
	}
}

func TestTheConnectionFailsAsARealOne(t *testing.T) {
	m := newMock(t)
	c := connect(t, New(1).Dial(tcp), m, "a")
	_ = c.SetReadDeadline(time.Now().Add(-time.Second))
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("after the deadline: %v", err)
	}
	_ = c.SetReadDeadline(time.Time{})
	c.passes(m, fetch, "goes on")
	c.Close()
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
	await(t, m.ended, "the end of the broker's connection")
}

func TestAnAnswerOfAbsurdSizeEndsTheConnection(t *testing.T) {
	m := newMock(t)
	c := connect(t, New(1).Dial(tcp), m, "a")
	c.send(fetch, "x")
	_, _ = m.next(t, "x").on.Write([]byte("HTTP/1.1 400"))
	c.isCut()
}

func FuzzParseRequest(f *testing.F) {
	f.Add(requestFrame(produce, 1, "soak", "body"))
	f.Add(requestFrame(fetch, 2, "", ""))
	f.Add(sized([]byte{0, 18, 0, 3, 0, 0, 0, 1, 0xff, 0xff, 1}))
	f.Add(sized([]byte{0, 18, 0, 3, 0, 0, 0, 1, 0x7f, 0xff, 1}))
	f.Add([]byte{0, 0})
	f.Fuzz(func(t *testing.T, frame []byte) {
		r, ok := ParseRequest(frame)
		if !ok {
			return
		}
		if !bytes.Equal(frame[sizeBytes+10:], append([]byte(r.Client), r.Rest...)) {
			t.Errorf("%q and %q are not what follows the header of %q", r.Client, r.Rest, frame)
		}
		again, ok := ParseRequest(requestFrame(r.Key, r.correlation, r.Client, string(r.Rest)))
		if !ok || again.Key != r.Key || again.correlation != r.correlation || again.Client != r.Client {
			t.Errorf("%+v became %+v", r, again)
		}
	})
}
