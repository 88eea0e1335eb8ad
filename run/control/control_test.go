package control

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/drivers/owner"
	"soak/history"
	"soak/internal/kafka/tap"
	"soak/results"
	"soak/run"
	"soak/servers"
)

// fake is a cluster of three nodes on addresses where nobody listens. n2 leads.
type fake struct{ active []history.Fault }

func (c *fake) Addrs() []string { return []string{"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"} }

func (c *fake) Status() runloop.Status {
	return runloop.Status{
		RaftLeader: 2, Term: 1, Nodes: []runloop.NodeStatus{{ID: 1}, {ID: 2, Role: "raft-leader"}, {ID: 3}},
		Looks: map[int]runloop.Look{1: {Seen: 9, Evidence: []history.Evidence{{Phase: "during", What: "looked"}}}},
	}
}

func (c *fake) Active() []history.Fault { return c.active }

func (c *fake) Break(fields map[string]string, now bool) (history.Fault, error) {
	if _, err := scenario.ParseFault(fields, 3); err != nil {
		return history.Fault{}, err
	}
	if !now {
		return history.Fault{}, errors.New("a person waits")
	}
	c.active = append(c.active, history.Fault{ID: 1, Kind: fields["kind"], Nodes: []int32{3}, Effective: 7})
	return c.active[0], nil
}

func (c *fake) Heal(int) (history.Fault, error) {
	f := c.active[0]
	f.Healed, c.active = 8, nil
	return f, nil
}

func (c *fake) HealAll() ([]history.Fault, error) {
	f, err := c.Heal(0)
	return []history.Fault{f}, err
}

// served is a cluster that others can ask for.
func served(t *testing.T, i Info) *Server {
	t.Helper()
	lock, err := owner.Acquire(i.ID)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { lock.Release() })
	if i.Home, err = Home(i.ID); err != nil {
		t.Fatal(err)
	}
	i.Nodes = 3
	s, err := Serve(i, &fake{})
	if err != nil {
		t.Fatal(err)
	}
	topic := "orders"
	s.ask = func(context.Context, int32) (*kmsg.MetadataResponse, error) {
		return &kmsg.MetadataResponse{Brokers: []kmsg.MetadataResponseBroker{{NodeID: 1}}, Topics: []kmsg.MetadataResponseTopic{{Topic: &topic}}}, nil
	}
	return s
}

// state gives the test a state directory of its own, with a short path: sockets lie in it.
func state(t *testing.T) {
	dir, err := os.MkdirTemp("", "hand")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	t.Setenv("XDG_STATE_HOME", dir)
}

func TestOthersReachTheOwner(t *testing.T) {
	state(t)
	ctx := t.Context()
	h := served(t, Info{ID: "aabbccdd00112233"})
	i, err := Find("aabb")
	if err != nil || !i.Alive || i.ID != h.Info().ID || len(i.Bootstrap) != 3 {
		t.Fatalf("found %+v, %v", i, err)
	}
	socket := filepath.Join(i.Home, socketFile)
	for path, want := range map[string]os.FileMode{socket: 0o600, i.Home: 0o700} {
		if s, err := os.Stat(path); err != nil || s.Mode().Perm() != want {
			t.Errorf("%s is open to others: %v, %v", path, s, err)
		}
	}
	f, err := AskFault(ctx, i, map[string]string{"kind": "pause", "target": "n3"})
	if err != nil || f.ID != 1 {
		t.Fatalf("asking for a fault gave %+v, %v", f, err)
	}
	s, err := AskStatus(ctx, i)
	if err != nil || s.Leader != 2 || len(s.Faults) != 1 || s.State[2].State != "paused" || s.State[0].State != "up" || s.State[0].Answers {
		t.Fatalf("the status is %+v, %v", s, err)
	}
	if healed, err := AskHeal(ctx, i, 0); err != nil || len(healed) != 1 {
		t.Fatalf("healing gave %+v, %v", healed, err)
	}
	p := (*Problem)(nil)
	if _, err := AskFault(ctx, i, map[string]string{"kind": "kill", "target": "n7"}); !errors.As(err, &p) || !p.Refused {
		t.Errorf("n7 of three nodes: %v", err)
	}
	for what, text := range map[string]string{
		"speaks version 1": `{"v":2,"op":"down"}`, "unknown request": `{"v":1,"op":"dance"}`, "reading the request": `{"v":1,"op":"status","more":1}`,
		"unexpected EOF": `{"v":1,"op":"` + strings.Repeat("x", 2*maxRequest),
	} {
		conn, err := net.Dial("unix", socket)
		if err != nil {
			t.Fatal(err)
		}
		go io.WriteString(conn, text)
		got, _ := io.ReadAll(conn)
		conn.Close()
		if !bytes.Contains(got, []byte(what)) {
			t.Errorf("%.40s was answered %s, want %q", text, got, what)
		}
	}

	down := make(chan error)
	go func() { down <- AskDown(ctx, i) }()
	<-h.Asked()
	if err := h.Close(nil); err != nil {
		t.Fatal(err)
	}
	if err := <-down; err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(i.Home); err == nil {
		t.Error("something of it is left")
	}
	if _, err := Find(""); !errors.Is(err, ErrNone) {
		t.Errorf("found one that is down: %v", err)
	}
}

func TestWhatCannotBeRemovedIsFoundLater(t *testing.T) {
	state(t)
	h := served(t, Info{ID: "aa11"})
	if got, err := Clean(); err != nil || got != nil {
		t.Fatalf("a living cluster was cleaned: %v, %v", got, err)
	}
	if err := h.Close(errors.New("the engine is gone")); err == nil || err.Error() != "the engine is gone" {
		t.Fatalf("closing gave %v", err)
	}
	if i, err := Find(""); err != nil || i.ID != "aa11" {
		t.Fatalf("found %+v, %v", i, err)
	}
}

// Those of Go tests are found by their id, or where there is no other. They end with their test.
func TestOneOfSeveralIsNamedByItsBeginning(t *testing.T) {
	state(t)
	for _, i := range []Info{{ID: "aa11"}, {ID: "aa22"}, {ID: "bb33", Test: "TestOrders"}} {
		defer served(t, i).Close(nil)
	}
	several := (*Ambiguous)(nil)
	for _, prefix := range []string{"", "aa"} {
		if _, err := Find(prefix); !errors.As(err, &several) || !strings.Contains(err.Error(), "aa11, aa22") {
			t.Errorf("%q: %v", prefix, err)
		}
	}
	i, err := Find("b")
	if err != nil || i.ID != "bb33" {
		t.Errorf("b is %+v, %v", i, err)
	}
	if _, err := Find("c"); !errors.Is(err, ErrNone) {
		t.Errorf("c: %v", err)
	}
	if err := AskDown(t.Context(), i); err == nil || !strings.Contains(err.Error(), "TestOrders") {
		t.Errorf("the cluster of a test was taken down: %v", err)
	}
}

func TestAClusterThatDoesNotComeUpLeavesNothing(t *testing.T) {
	state(t)
	id := results.NewID()
	r, err := run.New(run.Options{
		Plan: &scenario.Scenario{Name: "cluster", Nodes: 1, ElectionInterval: time.Second, SessionTimeout: time.Second}, Driver: "process", Seed: 1, Steered: true, ID: id,
		Configure: func(c *servers.Config) { c.Executable = filepath.Join(t.TempDir(), "none") },
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Up(t.Context(), r, Info{ID: id}, func(string, ...any) {}); err == nil || !strings.Contains(err.Error(), "none") {
		t.Fatalf("it came up: %v", err)
	}
	if dir, _ := homes(); owner.Alive(id) {
		t.Error("its owner is alive")
	} else if left, _ := os.ReadDir(dir); len(left) != 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestTheStatusOfNodesBehindAGateway(t *testing.T) {
	state(t)
	s := served(t, Info{ID: "aabbccdd00112244"})
	defer s.Close(nil)
	s.info.Bootstrap = s.info.Bootstrap[:1]
	if nodes := s.Status(t.Context()).State; len(nodes) != 3 || nodes[2].Addr != s.info.Bootstrap[0] {
		t.Errorf("%+v", nodes)
	}
}

var errOfFence = errors.New("the fence was asked")

type fencedFake struct{ fake }

func (*fencedFake) Dialer() tap.Dial {
	return func(context.Context, string, string) (net.Conn, error) { return nil, errOfFence }
}

func TestTheOwnersClientDialsThroughTheFenceOfItsRun(t *testing.T) {
	state(t)
	home, err := Home("aabbccdd00112233")
	if err != nil {
		t.Fatal(err)
	}
	s, err := Serve(Info{ID: "aabbccdd00112233", Home: home}, &fencedFake{})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close(nil)
	if err := s.client.Ping(t.Context()); !errors.Is(err, errOfFence) {
		t.Errorf("another dialer was used: %v", err)
	}
}
