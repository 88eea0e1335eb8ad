package faults

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
)

// fake is a driver whose nodes do at once what they are told, and write it down.
type fake struct {
	mu    sync.Mutex
	told  []string
	nodes []Node
}

func newFake(nodes int) (*Engine, *fake) {
	f := &fake{}
	for id := range int32(nodes) {
		n := &fakeNode{of: f, id: id + 1}
		n.life = &fakeLife{of: n, boot: 1, ended: make(chan struct{})}
		f.nodes = append(f.nodes, n)
	}
	return New(Config{Driver: f}), f
}

func (f *fake) say(format string, args ...any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.told = append(f.told, fmt.Sprintf(format, args...))
}

func (f *fake) Capabilities() chaos.Capabilities {
	return chaos.Capabilities{chaos.Kill: "", chaos.Stop: "", chaos.Pause: "", chaos.Partition: "", chaos.DiskFull: "", chaos.Loss: "not here"}
}
func (f *fake) Members() []Node                               { return f.nodes }
func (f *fake) Controllers() []Node                           { return nil }
func (f *fake) Links(s chaos.Spec, of []Node) (Effect, error) { return fakeLinks{f}, nil }

func (f *fake) Observe(b history.Body) {
	if line, is := b.(*history.LogLine); is && line.What == "no_stop" {
		f.say("n%d hangs %s", line.Of, line.Line)
	}
}

type fakeLinks struct{ of *fake }

func (l fakeLinks) Inject(context.Context) ([]history.Evidence, error) { return nil, nil }
func (l fakeLinks) Probe(context.Context) ([]history.Evidence, error)  { return nil, nil }
func (l fakeLinks) Release(context.Context) error                      { l.of.say("links pass"); return nil }
func (l fakeLinks) Heal(context.Context) ([]history.Evidence, error)   { return nil, nil }
func (l fakeLinks) Abandon()                                           {}

type fakeNode struct {
	of   *fake
	id   int32
	life *fakeLife
}

func (n *fakeNode) ID() int32 { return n.id }
func (n *fakeNode) Life() (Life, bool) {
	select {
	case <-n.life.ended:
		return n.life, false
	default:
		return n.life, true
	}
}
func (n *fakeNode) Start(context.Context) error {
	n.of.say("start n%d", n.id)
	n.life = &fakeLife{of: n, boot: n.life.boot + 1, ended: make(chan struct{})}
	return nil
}
func (n *fakeNode) WaitBoot(context.Context, uint64) (uint64, error)      { return n.life.boot, nil }
func (n *fakeNode) Answers(context.Context) bool                          { return true }
func (n *fakeNode) MayEnd() error                                         { return nil }
func (n *fakeNode) Limit(context.Context, time.Duration) error            { return nil }
func (n *fakeNode) Limited(context.Context, time.Duration) (int64, error) { return 0, nil }
func (n *fakeNode) Cores(context.Context, int) (float64, error)           { return 0, nil }

type fakeLife struct {
	of       *fakeNode
	boot     uint64
	frozen   bool
	expected bool
	crashes  bool // instead of ending in order
	deaf     bool // to SIGTERM
	signal   syscall.Signal
	ended    chan struct{}
}

func (l *fakeLife) Dial(context.Context) (net.Conn, error) { return nil, errors.New("no shim") }
func (l *fakeLife) Ended() <-chan struct{}                 { return l.ended }
func (l *fakeLife) Status() string                         { return "as it ended" }
func (l *fakeLife) StoppedByFault() bool                   { return false }
func (l *fakeLife) Killed() bool                           { return l.signal == syscall.SIGKILL }
func (l *fakeLife) InOrder() bool                          { return l.signal == syscall.SIGTERM && !l.crashes }
func (l *fakeLife) Boot() uint64                           { return l.boot }
func (l *fakeLife) Expect()                                { l.expected = true }
func (l *fakeLife) Expected() bool                         { return l.expected }
func (l *fakeLife) Signal(_ context.Context, s syscall.Signal) error {
	if l.deaf && s == syscall.SIGTERM {
		return nil
	}
	l.signal = s
	close(l.ended)
	return nil
}
func (l *fakeLife) StopWithin() time.Duration {
	if l.deaf {
		return time.Millisecond
	}
	return 0
}
func (l *fakeLife) Guard(context.Context) error  { return nil }
func (l *fakeLife) Freeze(context.Context) error { l.frozen = true; return nil }
func (l *fakeLife) Thaw(context.Context) error {
	l.of.of.say("thaw n%d", l.of.id)
	l.frozen = false
	return nil
}
func (l *fakeLife) State(context.Context) (State, error) { return State{l.frozen, "fine"}, nil }

// A node that starts needs its links, and others that go on.
func TestHealAllGoesInASafeOrder(t *testing.T) {
	e, f := newFake(3)
	for id, kind := range []string{chaos.Kill, chaos.Partition, chaos.Pause} {
		if _, err := e.Inject(t.Context(), chaos.Spec{ID: id + 1, Kind: kind, Nodes: []int32{int32(id + 1)}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := e.HealAll(t.Context()); err != nil {
		t.Fatal(err)
	}
	if want := []string{"thaw n3", "links pass", "thaw n3", "start n1"}; !slices.Equal(f.told, want) {
		t.Errorf("it did %q, want %q", f.told, want)
	}
}

func TestFaultsThatAreRefused(t *testing.T) {
	e, f := newFake(2)
	close(f.nodes[1].(*fakeNode).life.ended)
	f.nodes[0].(*fakeNode).life.crashes = true
	for i, c := range []struct {
		kind string
		node int32
		want string
		heal string // what healing it says, "" if it has nothing to do
	}{
		{"meteor", 1, "unknown kind", "has not been injected"},
		{chaos.Loss, 1, "not here", "has not been injected"},
		{chaos.Kill, 3, "there is no n3", "has not been injected"},
		{chaos.Kill, 2, "n2 is not running", ""},
		{chaos.DiskFull, 1, "without their fault shim", ""},
		{chaos.Stop, 1, "n1 was to end by SIGTERM and ended of something else: as it ended", ""},
	} {
		if _, err := e.Inject(t.Context(), chaos.Spec{ID: i, Kind: c.kind, Nodes: []int32{c.node}}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s of n%d: %v, want %q", c.kind, c.node, err, c.want)
		}
		if _, err := e.Heal(t.Context(), i); (err == nil) != (c.heal == "") || err != nil && !strings.Contains(err.Error(), c.heal) {
			t.Errorf("healing %s of n%d: %v, want %q", c.kind, c.node, err, c.heal)
		}
	}
	if _, up := f.nodes[0].Life(); !up {
		t.Error("a node that did not stop as it was told to is left down")
	}
}

// A server may wait for others before it ends, for minutes.
func TestANodeThatDoesNotStopIsKilled(t *testing.T) {
	e, f := newFake(1)
	f.nodes[0].(*fakeNode).life.deaf = true
	evidence, err := e.Inject(t.Context(), chaos.Spec{ID: 1, Kind: chaos.Stop, Nodes: []int32{1}})
	if err != nil {
		t.Fatal(err)
	}
	if what := evidence[len(evidence)-1].What; what != "n1 ended: as it ended, as it had not stopped in time" {
		t.Errorf("the evidence is %q", what)
	}
	if len(f.told) != 1 || !strings.HasSuffix(f.told[0], "s; it still responds to clients") {
		t.Errorf("it recorded %q", f.told)
	}
}
