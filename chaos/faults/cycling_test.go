package faults

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"soak/chaos"
	"soak/history"
)

// lazy is a node that takes a second to end, a second to start and a second more to answer.
type lazy struct {
	Node
	id    int32
	say   func(string)
	fails error // of its start

	mu   sync.Mutex
	life *lazyLife
	up   time.Time
}

type lazyLife struct {
	Life
	of       *lazy
	boot     uint64
	expected bool
	signal   syscall.Signal
	ended    chan struct{}
}

func (n *lazy) ID() int32     { return n.id }
func (n *lazy) MayEnd() error { return nil }

func (n *lazy) Life() (Life, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.life, !over(n.life)
}

func (n *lazy) Start(ctx context.Context) error {
	if _, up := n.Life(); up {
		return nil
	}
	n.say(fmt.Sprintf("start n%d", n.id))
	if err := pause(ctx, time.Second, nil); err != nil || n.fails != nil {
		return errors.Join(err, n.fails)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.life, n.up = &lazyLife{of: n, boot: n.life.boot + 1, ended: make(chan struct{})}, time.Now().Add(time.Second)
	return nil
}

func (n *lazy) WaitBoot(context.Context, uint64) (uint64, error) {
	l, _ := n.Life()
	return l.Boot(), nil
}

func (n *lazy) Answers(context.Context) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !time.Now().Before(n.up)
}

func (l *lazyLife) Boot() uint64                         { return l.boot }
func (l *lazyLife) Ended() <-chan struct{}               { return l.ended }
func (l *lazyLife) Killed() bool                         { return l.signal == syscall.SIGKILL }
func (l *lazyLife) InOrder() bool                        { return l.signal == syscall.SIGTERM }
func (l *lazyLife) Status() string                       { return l.signal.String() }
func (l *lazyLife) Expect()                              { l.expected = true }
func (l *lazyLife) Expected() bool                       { return l.expected }
func (l *lazyLife) State(context.Context) (State, error) { return State{Words: "it runs"}, nil }

func (l *lazyLife) Signal(_ context.Context, s syscall.Signal) error {
	l.of.say(fmt.Sprintf("%s n%d", s, l.of.id))
	l.signal = s
	time.AfterFunc(time.Second, func() { close(l.ended) })
	return nil
}

// three nodes and what was done to them, with the second at which.
func three() (nodes []Node, diary func() string) {
	var mu sync.Mutex
	var lines []string
	begin := time.Now()
	for i := range int32(3) {
		n := &lazy{id: i + 1, say: func(what string) {
			mu.Lock()
			defer mu.Unlock()
			lines = append(lines, fmt.Sprintf("%d %s", int(time.Since(begin).Seconds()), what))
		}}
		n.life = &lazyLife{of: n, boot: 1, ended: make(chan struct{})}
		nodes = append(nodes, n)
	}
	return nodes, func() string { mu.Lock(); defer mu.Unlock(); return strings.Join(lines, ", ") }
}

func cycle(t *testing.T, kind string, every time.Duration, nodes []Node) Effect {
	t.Helper()
	f, err := newCycling(chaos.Spec{Kind: kind, Parameters: chaos.Parameters{Every: every}}, nodes, stepLimit, func(history.Body) {})
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func words(evidence []history.Evidence) (all []string) {
	for _, e := range evidence {
		all = append(all, e.Phase+": "+e.What)
	}
	return all
}

func TestARollingRestartTakesOneNodeAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes, diary := three()
		c := cycle(t, chaos.Rolling, 10*time.Second, nodes)
		first, err := c.Inject(t.Context())
		if got := words(first); err != nil || len(got) != 4 || got[3] != "during: n1 ended: terminated" {
			t.Fatalf("%q, %v", got, err)
		}
		time.Sleep(5 * time.Second)
		got, err := c.Probe(t.Context())
		if want := []string{"during: n1 has started again: boot 2, was 1", "during: n1 answers clients again"}; err != nil || !slices.Equal(words(got), want) {
			t.Errorf("%q, %v", words(got), err)
		}
		time.Sleep(6 * time.Second) // n2 is under way, and n3 has another while to go
		got, err = c.Heal(t.Context())
		if err != nil || !slices.Contains(words(got), "after: n1, n2, n3: ended 3 times, started again 3 times in all") {
			t.Errorf("%q, %v", words(got), err)
		}
		if want := "0 terminated n1, 1 start n1, 10 terminated n2, 11 start n2, 13 terminated n3, 14 start n3"; diary() != want {
			t.Errorf("got  %s\nwant %s", diary(), want)
		}
	})
}

func TestACrashLoopKillsAgainAndAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes, diary := three()
		c := cycle(t, chaos.CrashLoop, 5*time.Second, nodes[:1])
		if _, err := c.Inject(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second) // it is 11, in the middle of the third restart
		got, err := c.Heal(t.Context())
		if err != nil || !slices.Contains(words(got), "after: n1: ended 3 times, started again 3 times in all") {
			t.Errorf("%q, %v", words(got), err)
		}
		if want := "0 killed n1, 1 start n1, 5 killed n1, 6 start n1, 10 killed n1, 11 start n1"; diary() != want {
			t.Errorf("got  %s\nwant %s", diary(), want)
		}
	})
}

func TestANodeThatDoesNotComeBackEndsTheCycle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes, diary := three()
		nodes[0].(*lazy).fails = errors.New("no such file")
		c := cycle(t, chaos.Rolling, time.Second, nodes)
		if _, err := c.Inject(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if _, err := c.Probe(t.Context()); err == nil || !strings.Contains(err.Error(), "no such file") {
			t.Errorf("look: %v", err)
		}
		if e, err := c.Heal(t.Context()); err == nil || len(e) != 0 {
			t.Errorf("finish: %v, %v", e, err)
		}
		if strings.Contains(diary(), "n2") {
			t.Errorf("it went on: %s", diary())
		}
	})
}

func TestAnAbandonedCycleTouchesNothingMore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes, diary := three()
		c := cycle(t, chaos.Rolling, time.Second, nodes)
		if _, err := c.Inject(t.Context()); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
		defer cancel()
		if _, err := c.Heal(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("finish: %v", err)
		}
		was := diary()
		time.Sleep(time.Minute)
		if diary() != was {
			t.Errorf("it went on: %s", diary())
		}
	})
}
