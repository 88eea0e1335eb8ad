package runloop

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/history"
)

// starting runs the start on a profile's server for a minute at most. Every node answers, and
// creations get a code. It returns what the loop said last that it waits for.
func starting(t *testing.T, code int16, partitions int32) (l *Loop, waited string) {
	t.Helper()
	s, err := scenario.Parse("s.yaml", []byte("topics: [{name: orders, partitions: 3}]"))
	if err == nil {
		l, err = New(Config{Scenario: s, Start: 1, Outside: true, Server: &history.Server{}, Startup: &Startup{WaitsFor: func() string { return "etcd" }}})
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := l.Status().Waiting; got != "etcd" {
		t.Errorf("before the nodes are up it waits for %q", got)
	}
	l.Step(1, ClusterStarted{})
	for p := range partitions {
		l.Step(1, EventSeen{history.Event{Body: &history.PartitionSeen{Topic: "orders", Partition: p, Leader: 1}}})
	}
	for now := int64(2); now < 60*second && l.Status().Phase == PhaseStart; now += second / 10 {
		waited = l.Status().Waiting
		for _, a := range l.Actions() {
			if in, is := a.(Invoke); is && in.Op.Meta != nil {
				op := in.Op
				op.Outcome, op.Meta.Exists = history.OK, true
				if op.Meta.Kind == history.MetaCreate {
					op.Meta.Code = code
				}
				l.Step(now, OpDone{op})
			}
		}
		l.Step(now, Tick{})
	}
	return l, waited
}

func TestTheStartSaysWhatItWaitsFor(t *testing.T) {
	const notController, invalidReplication = 41, 38
	l, waited := starting(t, notController, 0)
	if !strings.HasPrefix(waited, "the test topics: create of orders") || !strings.HasSuffix(waited, " times)") || l.Problem() != "" {
		t.Errorf("it waits for %q; %s", waited, l.Problem())
	}
	if l.Step(61*second, EndNow{}); !strings.Contains(l.Problem(), "waited for the test topics") {
		t.Errorf("after an interrupt: %q", l.Problem())
	}
	if l, _ = starting(t, invalidReplication, 0); !strings.Contains(l.Problem(), "refuses the test topics") {
		t.Errorf("after a minute of refusals: %q", l.Problem())
	}
}

func TestATopicThatExistsAlreadyMustHaveItsPartitions(t *testing.T) {
	for partitions, want := range map[int32]string{1: "3 partitions, and has 1", 3: "", 4: "3 partitions, and has 4"} {
		l, _ := starting(t, codeTopicExists, partitions)
		if got := l.Problem(); !strings.Contains(got, want) || want == "" && l.Status().Phase != PhaseSteady {
			t.Errorf("%d partitions: %q in the phase %s", partitions, got, l.Status().Phase)
		}
	}
}

// The profile promises a failover, and no time until a replica is in sync.
func TestOnlyLaggingReplicasAreLeftUnjudgedAtTheEnd(t *testing.T) {
	for _, c := range []struct {
		leader, silent int32
		want           string
	}{{1, 0, ""}, {1, 2, "no answer from n2"}, {-1, 0, "no leader is named for orders-0"}} {
		l, _ := starting(t, 0, 3)
		l.c.Server.Failover, l.c.Server.RequestTimeout = second, second
		l.view.event(&history.Event{Body: &history.PartitionSeen{Topic: "orders", Leader: c.leader, ISR: []int32{1}, Replicas: []int32{1, 2, 3}}})
		l.run.Enter(PhaseRecover, l.now)
		l.now += l.recoverBound()
		for id := int32(1); id <= 3; id++ {
			if l.polls.answered[id] = l.now; id == c.silent {
				l.polls.answered[id] = 0
			}
		}
		if l.advanceRecover(); !strings.HasSuffix(l.Unrecovered(), c.want) || (l.Unrecovered() == "") != (c.want == "") {
			t.Errorf("got %q, want %q", l.Unrecovered(), c.want)
		}
	}
}
