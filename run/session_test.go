package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/chaos/runner"
	"soak/chaos/scenario"
	"soak/history"
	"soak/servers"
)

// fake is a cluster that does at once what it is asked. n2 leads.
type fake struct {
	chaos.Cluster
	sink   servers.Sink
	mu     sync.Mutex
	calls  []string
	inject func(chaos.Spec) ([]history.Evidence, error)
	probe  func() ([]history.Evidence, error)
	heal   func() error
}

func (c *fake) called(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls = append(c.calls, fmt.Sprintf(format, args...))
}

func (c *fake) told() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return strings.Join(c.calls, ", ")
}

func (c *fake) Addr(n int32) string { return fmt.Sprintf("127.0.0.1:%d", n) } // where nobody listens

func (c *fake) Start(context.Context) error {
	c.sink.Event(history.Event{Node: 2, Boot: 1, Seq: 1, Body: &history.RoleChange{Term: 1, Role: history.RoleLeader, Leader: 2}})
	return nil
}

func (c *fake) Inject(_ context.Context, s chaos.Spec) ([]history.Evidence, error) {
	c.called("inject %d %s %v", s.ID, s.Kind, s.Nodes)
	if c.inject != nil {
		return c.inject(s)
	}
	return []history.Evidence{{Phase: "before", What: "was there"}, {Phase: "during", What: "seen"}}, nil
}

func (c *fake) Probe(context.Context, int) ([]history.Evidence, error) {
	if c.probe != nil {
		return c.probe()
	}
	return []history.Evidence{{Phase: "during", What: "looked"}}, nil
}

func (c *fake) Heal(_ context.Context, id int) ([]history.Evidence, error) {
	c.called("heal %d", id)
	if c.heal != nil {
		if err := c.heal(); err != nil {
			return nil, err
		}
	}
	return []history.Evidence{{Phase: "after", What: "gone"}}, nil
}

func (c *fake) HealAll(context.Context) error { return nil }
func (c *fake) Close(context.Context) error   { return nil }

// answering are clients of nodes that answer everything.
type answering struct{}

func (answering) Do(_ context.Context, op *history.Operation) {
	op.Complete, op.Outcome = op.Invoke, history.OK
}

func (answering) Read(context.Context, []history.TopicInfo, int, func() int64, func(*history.Operation)) {
}
func (answering) Close() {}

// kept is a session with such a cluster, which lasts until the test ends. Its time may be virtual.
func kept(t *testing.T, c *fake) *Session {
	t.Helper()
	r, err := New(Options{
		Plan: &scenario.Scenario{Name: "cluster", Nodes: 3, ElectionInterval: 2 * time.Second, SessionTimeout: time.Second}, Driver: "process", Seed: 1, Steered: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	r.home = t.TempDir()
	if err := r.newLoop(); err != nil {
		t.Fatal(err)
	}
	r.parts = parts{
		loop:    r.loop,
		cluster: func(sink servers.Sink) (chaos.Cluster, error) { c.sink = sink; return c, nil },
		clients: func(func(int32) string) (runner.Clients, error) { return answering{}, nil },
	}
	s := r.Begin(Hooks{})
	if !s.Wait(func(s runloop.Status) bool { return s.Phase == runloop.PhaseFaults && s.RaftLeader == 2 }) {
		t.Fatal(s.Why())
	}
	return s
}

func end(s *Session) {
	s.Stop()
	<-s.Done()
}

func kill(target string) map[string]string {
	return map[string]string{"kind": "kill", "target": target}
}

func TestAFaultStaysUntilItIsHealed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fake{}
		s := kept(t, c)
		defer end(s)
		f, err := s.Break(kill("raft-leader"), true)
		if err != nil || !slices.Equal(f.Nodes, []int32{2}) || !f.OnRaftLeader || !f.Proven() {
			t.Fatalf("the fault is %+v, %v", f, err)
		}
		time.Sleep(time.Hour) // of virtual time: looked at all along, and never healed
		synctest.Wait()
		now, look := s.Active(), s.Status().Looks[f.ID]
		if len(now) != 1 || look.Seen < f.Effective+int64(59*time.Minute) || len(look.Evidence) != 1 {
			t.Fatalf("after an hour: %+v, last look %+v", now, look)
		}
		healed, err := s.HealAll()
		if err != nil || len(healed) != 1 || healed[0].Healed == 0 || len(s.Active()) != 0 {
			t.Fatalf("healing gave %+v, %v, and left %v", healed, err, s.Active())
		}
		if got := c.told(); got != "inject 1 kill [2], heal 1" {
			t.Errorf("the driver was asked: %s", got)
		}
	})
}

// A cluster that somebody works with is never left broken because a driver failed three times.
func TestAFaultWithALengthEndsByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tries atomic.Int32
		c := &fake{heal: func() error {
			if tries.Add(1) < 6 {
				return errors.New("not yet")
			}
			return nil
		}}
		s := kept(t, c)
		defer end(s)
		fields := kill("n1")
		fields["for"] = "2 intervals"
		f, err := s.Break(fields, true)
		if ends := s.Status().Ends[1]; err != nil || ends-f.Effective != int64(4*time.Second) {
			t.Fatalf("the fault is %+v, %v, and ends at %d, want that after 4 s", f, err, ends)
		}
		time.Sleep(4*time.Second - 1)
		synctest.Wait()
		if len(s.Active()) != 1 || tries.Load() > 0 {
			t.Fatal("it ended early")
		}
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if tries.Load() != 6 || len(s.Active()) != 0 {
			t.Fatalf("after its time it was asked to end %d times, and these are in effect: %v", tries.Load(), s.Active())
		}
	})
}

func TestWhatIsNoFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := kept(t, &fake{})
		defer end(s)
		if _, err := s.Break(kill("n1"), true); err != nil {
			t.Fatal(err)
		}
		for _, x := range []struct {
			fields     map[string]string
			want, hint string
		}{
			{kill("n1"), "not free of other faults now, and two such faults on one node would heal each other: fault 1 (kill of n1)", "heal"},
			{map[string]string{"kind": "pause", "target": "n1"}, "fault 1 (kill of n1", "heal"},
			{kill("n1+n3"), "fault 1 (kill of n1", "heal"},
			{kill("leader(none-0)"), "target leader(none-0): no node that is up is that now", "status"},
			{map[string]string{"kind": "kill"}, "it has no target", "raft-leader"},
			{map[string]string{"kind": "kil", "target": "n2"}, `unknown kind "kil"`, `"kill"`},
			{kill("n7"), "n7", ""},
			{map[string]string{"kind": "packet-loss", "target": "n2", "ppm": "10"}, "a proxy of TCP connections loses no bytes", "soak faults"},
			{map[string]string{"kind": "kill", "target": "n2", "when": "leader_check"}, "belongs to the schedule of a run", "leave it out"},
		} {
			_, err := s.Break(x.fields, true)
			refused := (*scenario.Error)(nil)
			if !errors.As(err, &refused) || !strings.Contains(refused.Msg, x.want) || !strings.Contains(refused.Hint, x.hint) {
				t.Errorf("%v: %+v, want %q with the hint %q", x.fields, err, x.want, x.hint)
			}
		}
		// A delay is no such fault: it may come on top.
		if _, err := s.Break(map[string]string{"kind": "link-delay", "target": "n1", "by": "50ms"}, true); err != nil {
			t.Error(err)
		}
	})
}

// A person who has killed the leader need not know when there is another one.
func TestAFaultWaitsForAnElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fake{}
		s := kept(t, c)
		defer end(s)
		if _, err := s.Break(kill("raft-leader"), true); err != nil {
			t.Fatal(err)
		}
		c.sink.Event(history.Event{Body: &history.Exit{Of: 2}})
		time.AfterFunc(2*time.Second, func() {
			c.sink.Event(history.Event{Node: 3, Boot: 1, Seq: 1, Body: &history.RoleChange{Term: 2, Role: history.RoleLeader, Leader: 3}})
		})
		if f, err := s.Break(map[string]string{"kind": "pause", "target": "raft-leader"}, true); err != nil || !slices.Equal(f.Nodes, []int32{3}) {
			t.Errorf("the fault is %+v, %v", f, err)
		}
	})
}

func TestAFaultWithoutEvidenceIsHealedAtOnce(t *testing.T) {
	for name, inject := range map[string]func(chaos.Spec) ([]history.Evidence, error){
		"an error":    func(chaos.Spec) ([]history.Evidence, error) { return nil, errors.New("no evidence was seen") },
		"no evidence": func(chaos.Spec) ([]history.Evidence, error) { return []history.Evidence{{Phase: "before"}}, nil },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := &fake{inject: inject}
				s := kept(t, c)
				defer end(s)
				_, err := s.Break(kill("n1"), true)
				refused := (*scenario.Error)(nil)
				if err == nil || errors.As(err, &refused) || !strings.Contains(err.Error(), "evidence") || len(s.Active()) != 0 || c.told() != "inject 1 kill [1], heal 1" {
					t.Errorf("it said %v, left %v, and asked: %s", err, s.Active(), c.told())
				}
			})
		})
	}
}

func TestAFaultThatEndsByItselfIsSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := kept(t, &fake{probe: func() ([]history.Evidence, error) { return nil, fmt.Errorf("n1 runs: %w", chaos.ErrLapsed) }})
		defer end(s)
		if _, err := s.Break(kill("n1"), true); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if look := s.Status().Looks[1]; !look.Lapsed || !strings.Contains(look.Trouble, "n1 runs") {
			t.Errorf("the last look is %+v, want one that has lapsed", look)
		}
	})
}

func TestPausedNodesGoOnFirstAndDeadOnesStartLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fake{}
		s := kept(t, c)
		defer end(s)
		for _, f := range []map[string]string{kill("n1"), {"kind": "partition", "target": "n2"}, {"kind": "pause", "target": "n3"}} {
			if _, err := s.Break(f, true); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := s.HealAll(); err != nil {
			t.Fatal(err)
		}
		if want := "heal 3, heal 2, heal 1"; !strings.HasSuffix(c.told(), want) {
			t.Errorf("the driver was asked: %s, want %s", c.told(), want)
		}
	})
}
