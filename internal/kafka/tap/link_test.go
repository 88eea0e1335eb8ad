package tap

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"soak/history"
)

// pipe is a Socket in memory, for tests in virtual time. Those fail if a goroutine is left.
type pipe struct{ net.Conn }

func (p pipe) CloseWrite() error { return p.Close() }
func (pipe) SetLinger(int) error { return nil }

// sides are the two ways onto a link.
var sides = map[string]func(*Tap, Socket) net.Conn{
	"conn":  func(t *Tap, s Socket) net.Conn { return newConn(s, "n1", t) },
	"relay": func(t *Tap, s Socket) net.Conn { return t.Relay(s, "n1") },
}

// echo is a broker that answers each request at once. The channel has their bodies.
func echo() (Socket, <-chan string) {
	ours, its := net.Pipe()
	got := make(chan string, 10)
	go func() {
		defer its.Close()
		for {
			frame, err := readFrame(its)
			if err != nil {
				return
			}
			r, _ := ParseRequest(frame)
			got <- string(r.Rest)
			received{r, its}.answer()
		}
	}()
	return pipe{ours}, got
}

func TestAFaultDoesTheSameOnBothSides(t *testing.T) {
	const by = time.Minute
	for _, want := range []struct {
		fate     history.Fate
		arrived  int           // requests at the broker, in the end
		answered bool          // the client gets the answer; else it is cut off
		after    time.Duration // when the client learns that
		counts   Counts
	}{
		{history.FateDropped, 0, false, 0, Counts{Hit: 1}},
		{history.FateAnswerDropped, 1, false, 0, Counts{Hit: 1}},
		{history.FateLate, 1, false, 0, Counts{Hit: 1, Answered: 1}},
		{history.FateDelayed, 1, true, by, Counts{Hit: 1}},
		{history.FateAnswerDelayed, 1, true, by, Counts{Hit: 1}},
	} {
		for name, side := range sides {
			t.Run(string(want.fate)+"/"+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					tap, began := New(1), time.Now()
					f := tap.Begin(Rule{Fate: want.fate, Key: produce, By: by, Count: 1})
					broker, got := echo()
					c := &client{Conn: side(tap, broker), t: t, id: "a"}
					c.send(produce, "hit")
					synctest.Wait() // the reader comes only after the fault has done its part
					_, err := readFrame(c)
					if took := time.Since(began); (err == nil) != want.answered || took != want.after {
						t.Errorf("after %v the client's read ended with %v", took, err)
					}
					_ = c.SetWriteDeadline(began) // neither may stop a late request
					c.Close()
					<-f.Spent()
					if len(got) != want.arrived || f.Counts() != want.counts {
						t.Errorf("%d requests arrived; %+v", len(got), f.Counts())
					}
				})
			})
		}
	}
}

func TestALateRequestWaitsOnlySoLongForItsAnswer(t *testing.T) {
	for name, side := range sides {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tap, began := New(1), time.Now()
				f := tap.Begin(Rule{Fate: history.FateLate, Key: produce, Count: 1})
				ours, silent := net.Pipe()
				go io.Copy(io.Discard, silent)
				(&client{Conn: side(tap, pipe{ours}), t: t}).send(produce, "late")
				<-f.Spent()
				if took := time.Since(began); took != lateAnswer || f.Counts() != (Counts{Hit: 1}) {
					t.Errorf("it ended after %v with %+v", took, f.Counts())
				}
			})
		})
	}
}

func TestTheObserverLearnsAnswersThatComeOutOfOrder(t *testing.T) {
	m := newMock(t)
	dial, answers := observed(tcp)
	c := connect(t, dial, m, "a")
	c.send(fetch, "first")
	c.send(fetch, "second")
	first, second := m.next(t, "first"), m.next(t, "second")
	for _, r := range []received{second, first} {
		r.answer()
		c.gets(string(r.Rest))
		wantAnswer(t, answers, "", string(r.Rest))
	}
}

func TestTheObserverLearnsOfEachRequestThatIsNeverAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ours, silent := net.Pipe()
		go io.Copy(io.Discard, silent)
		reports := 0
		dial := Observed(func(context.Context, string, string) (net.Conn, error) { return ours, nil },
			func(*Request) func(Answer) { return func(Answer) { reports++ } })
		inner, _ := dial(t.Context(), "tcp", "n1")
		c := &client{Conn: inner, t: t}
		const sent = maxAwaited + 3
		for range sent {
			c.send(produce, "as with acks=0")
		}
		if reports != sent-maxAwaited {
			t.Errorf("%d of %d requests were given up", reports, sent)
		}
		c.Close()
		if synctest.Wait(); reports != sent {
			t.Errorf("%d reports of %d requests", reports, sent)
		}
	})
}
