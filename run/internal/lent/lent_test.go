package lent

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/history"
	"soak/servers"
)

// heard is a run's sink.
type heard struct{ lines []string }

func (*heard) Stats(history.NodeMetric) {}

func (h *heard) Event(e history.Event) {
	line := fmt.Sprintf("n%d %d/%d %s", e.Node, e.Boot, e.Seq, e.Body.Kind())
	if a, is := e.Body.(*history.Apply); is {
		line += fmt.Sprintf(" %d %s", a.Index, a.Command)
		for _, c := range a.Changes {
			line += fmt.Sprintf(" %s:n%d", c.Topic, c.Leader)
		}
	}
	h.lines = append(h.lines, line)
}

func (h *heard) wants(t *testing.T, lines ...string) {
	t.Helper()
	if !slices.Equal(h.lines, lines) {
		t.Errorf("the run has got\n%s\nand wants\n%s", strings.Join(h.lines, "\n"), strings.Join(lines, "\n"))
	}
	h.lines = nil
}

func entry(index uint64, topic string, leader int32) *history.Apply {
	change := history.PartitionChange{Topic: topic, Leader: leader, Gone: leader < 0}
	return &history.Apply{Index: index, Command: "change", Outcome: history.Applied, Changes: []history.PartitionChange{change}}
}

func TestALaterRunBeginsWithTheStateAndStillSeesGaps(t *testing.T) {
	r := newRelay()
	emit := func(boot, first uint64, bodies ...history.Body) {
		for i, b := range bodies {
			r.Event(history.Event{Node: 1, Boot: boot, Seq: first + uint64(i), Body: b})
		}
	}
	first, second := &heard{}, &heard{}
	r.attach(first)
	emit(1, 1, &history.Started{}, &history.RoleChange{Term: 2}, entry(1, "old", 1), entry(2, "gone", 1), &history.Partition{Topic: "gone"})
	first.wants(t, "n1 1/1 started", "n1 1/2 role", "n1 1/3 apply 1 change old:n1", "n1 1/4 apply 2 change gone:n1", "n1 1/5 partition")
	r.detach()
	emit(1, 6, entry(3, "gone", -1), entry(4, "old", 2), &history.Partition{Topic: "old"})

	r.attach(second)
	second.wants(t, "n1 1/1 started", "n1 1/2 role", "n1 1/3 apply 4 carried_over old:n2", "n1 1/4 partition")
	emit(1, 9, entry(5, "new", 1))
	emit(1, 12, &history.LeaderCheck{})
	second.wants(t, "n1 1/5 apply 5 change new:n1", "n1 1/8 leader_check")

	restored := &history.Snapshot{What: history.SnapshotRestored, Index: 2}
	emit(2, 1, &history.Started{}, restored, &history.StateHash{Index: 2}, entry(3, "gone", -1), entry(4, "old", 2), entry(5, "new", 1))
	second.wants(t, "n1 2/1 started", "n1 2/2 apply 4 carried_over old:n2", "n1 2/3 apply 5 change new:n1")
	emit(3, 1, &history.Started{}, &history.Snapshot{What: history.SnapshotRestored, Index: 5}, entry(6, "new", 2))
	second.wants(t, "n1 3/1 started", "n1 3/2 snapshot", "n1 3/3 apply 6 change new:n2")
	first.wants(t)
}

func TestAnExitBetweenRunsGoesToTheNext(t *testing.T) {
	r, next := newRelay(), &heard{}
	r.Event(history.Event{Node: 2, Boot: 3, Seq: 1, Body: &history.Started{}})
	r.Event(history.Event{Body: entry(9, "old", 2)})
	r.Event(history.Event{Body: &history.Exit{Of: 2}})
	if node := r.down(); node != 0 {
		t.Fatalf("the night would end for n%d before a run has seen its exit", node)
	}
	r.attach(next)
	next.wants(t, "n2 3/1 started", "n0 0/0 apply 9 carried_over old:n2", "n0 0/0 exit")
	if node := r.down(); node != 2 {
		t.Errorf("n%d is down", node)
	}
}

// driver has one node, and notes what it is asked.
type driver struct {
	chaos.Cluster
	log   *servers.Collector
	asked []string
}

func (d *driver) Start(context.Context) error { d.asked = append(d.asked, "start"); return nil }
func (d *driver) Close(context.Context) error { d.asked = append(d.asked, "close"); return nil }

func (d *driver) Inject(_ context.Context, s chaos.Spec) ([]history.Evidence, error) {
	d.asked = append(d.asked, fmt.Sprint("inject ", s.ID))
	return nil, nil
}

func TestRunsShareTheNodesAndHaveTheirOwnLogsAndFaults(t *testing.T) {
	d := &driver{}
	c, err := New(servers.Config{Nodes: 1}, t.TempDir(), func(cfg servers.Config) (chaos.Cluster, error) {
		d.log = cfg.Collector(1)
		return d, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for run := range 2 {
		logs, line := t.TempDir(), fmt.Sprintf("a line of run %d\n", run)
		fmt.Fprint(d.log, line) // before the run, which must get it all the same
		l := c.Lend(&heard{}, Terms{Logs: logs, Ending: func(context.Context) bool { return run == 1 }})
		if err := l.Start(t.Context()); err != nil || c.Lost() != "" {
			t.Fatal(err, c.Lost())
		}
		if _, err := l.Inject(t.Context(), chaos.Spec{ID: 1}); err != nil {
			t.Fatal(err)
		}
		if err := l.Close(t.Context()); err != nil {
			t.Fatal(err)
		}
		if text, err := os.ReadFile(filepath.Join(logs, "n1.log")); string(text) != line {
			t.Errorf("the log of run %d is %q, %v", run, text, err)
		}
	}
	if want := []string{"start", "inject 1", "inject 1000001", "close"}; !slices.Equal(d.asked, want) {
		t.Errorf("the driver was asked %q", d.asked)
	}
	if err := c.Tidy(); err != nil {
		t.Error(err)
	}
}

// lastEvent is a sink that keeps only that.
type lastEvent struct {
	heard
	event history.Event
}

func (l *lastEvent) Event(e history.Event) { l.event = e }

func TestAnEventNamesAFaultByItsIDInTheRun(t *testing.T) {
	r, sink := newRelay(), &lastEvent{}
	r.attach(sink)
	r.Event(history.Event{Body: &history.DiskFaultSeen{Fault: 2*idsOfRun + 7}})
	if seen, is := sink.event.Body.(*history.DiskFaultSeen); !is || seen.Fault != 7 {
		t.Errorf("the run has got %+v, and wants the fault 7", sink.event.Body)
	}
}

func TestAViewEndsWithItsTopic(t *testing.T) {
	r, next := newRelay(), &heard{}
	for i, b := range []history.Body{entry(1, "t", 1), &history.Partition{Topic: "t"}, entry(2, "t", -1), entry(3, "t", 2)} {
		r.Event(history.Event{Node: 1, Boot: 1, Seq: uint64(i + 1), Body: b})
	}
	r.attach(next)
	next.wants(t, "n1 1/1 apply 3 carried_over t:n2")
}
