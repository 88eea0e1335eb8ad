package attached

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/history"
)

// run is a loop in virtual time, with brokers that answer as the test says and clients whose operations all succeed.
type run struct {
	t      *testing.T
	l      *Loop
	now    int64
	faults []history.Fault
	ops    int
	reads  map[int32]bool // replicas that the drain asked for
	done   bool

	followersRefuse bool // to be read

	inject func(chaos.Spec) // what the run's own faults do; nil where there are none
	heal   func(id int)
}

func newRun(t *testing.T, d time.Duration) *run {
	t.Helper()
	r := &run{t: t, now: int64(time.Hour), reads: map[int32]bool{}}
	var err error
	r.l, err = NewLoop(Config{Topic: "soak-1-records", Partitions: 2, Brokers: []int32{0, 5, 1001}, Workloads: singleRecords(100, 2), Duration: d, Start: r.now})
	if err != nil {
		t.Fatal(err)
	}
	r.act()
	r.l.Step(r.now, runloop.ClusterStarted{})
	for _, id := range []int32{0, 5, 1001} {
		r.see(&history.BrokerSeen{Of: id, Answers: true})
	}
	r.leads(0, 0, 1, 0, 5)
	r.leads(1, 5, 1, 5, 1001)
	return r
}

func (r *run) see(b history.Body) {
	r.l.Step(r.now, runloop.EventSeen{Event: history.Event{Time: r.now, Body: b}})
	r.act()
}

// leads has the brokers say who leads a partition, and which of its replicas are in sync.
func (r *run) leads(p, leader, epoch int32, isr ...int32) {
	replicas := [][]int32{{0, 5}, {5, 1001}}[p]
	r.see(&history.PartitionSeen{Topic: "soak-1-records", Partition: p, Leader: leader, LeaderEpoch: epoch, ISR: isr, Replicas: replicas})
}

func (r *run) act() {
	for _, a := range r.l.Actions() {
		switch a := a.(type) {
		case runloop.Invoke:
			op := *a.Op
			op.Outcome, op.Complete = history.OK, r.now
			if op.Produce != nil {
				r.ops++
			}
			if op.Drain != nil {
				r.reads[op.Drain.Replica] = true
				d := *op.Drain
				d.End, d.High = true, 0
				op.Drain = &d
				if leader := []int32{0, 5}[d.Partition]; r.followersRefuse && d.Replica != leader {
					op.Outcome, op.Error, d.End, d.High = history.Failed, "NOT_LEADER_FOR_PARTITION (6)", false, -1
				}
			}
			r.l.Step(r.now, runloop.OpDone{Op: &op})
			r.act()
		case runloop.Record:
			r.faults = append(r.faults, a.Fault)
		case runloop.Inject:
			r.inject(a.Spec)
			r.act()
		case runloop.Heal:
			r.heal(a.ID)
			r.act()
		case runloop.Finished:
			r.done = true
		}
	}
}

// pass lets time go by.
func (r *run) pass(d time.Duration) {
	for end := r.now + int64(d); r.now < end && !r.done; {
		r.now = min(end, max(r.now+int64(time.Millisecond), r.l.Wake()))
		r.l.Step(r.now, runloop.Tick{})
		r.act()
	}
}

func TestABrokerThatIsRestartedIsOneDisturbance(t *testing.T) {
	r := newRun(t, 0)
	r.pass(12 * time.Second)
	if r.ops < 900 {
		t.Fatalf("%d records written in 10 s", r.ops)
	}
	begun := r.now
	r.leads(0, 5, 2, 0, 5) // an orderly shutdown hands over first
	r.pass(time.Second)
	r.see(&history.BrokerSeen{Of: 0, Error: "refused"})
	r.leads(0, 5, 2, 5)
	r.pass(8 * time.Second)
	r.see(&history.BrokerSeen{Of: 0, Answers: true})
	back := r.now
	r.pass(2 * time.Second)
	if len(r.faults) != 0 || len(r.l.Status().Active) != 1 {
		t.Fatalf("while the broker catches up: over %v, under way %v", r.faults, r.l.Status().Active)
	}
	r.leads(0, 5, 2, 0, 5)
	r.pass(time.Second)
	if len(r.faults) != 1 {
		t.Fatalf("disturbances: %+v", r.faults)
	}
	f := r.faults[0]
	if f.Kind != history.BrokerAway || !f.Observed || !slices.Equal(f.Nodes, []int32{0}) || f.Asked != begun || f.Effective != begun+int64(time.Second) || f.HealAsked != back || f.Healed != back+int64(2*time.Second) {
		t.Errorf("recorded as %+v", f)
	}

	r.leads(0, 0, 3, 0, 5) // the leader goes back to its preferred replica
	r.pass(6 * time.Second)
	if len(r.faults) != 2 || r.faults[1].Kind != history.LeadersMoved {
		t.Fatalf("after the leader moved: %+v", r.faults)
	}

	r.l.Step(r.now, runloop.Conclude{})
	r.pass(20 * time.Second)
	if !r.done || len(r.reads) != 3 || r.l.Problem() != "" || len(r.l.Notes()) != 0 {
		t.Errorf("after Ctrl-C: ended %t, replicas read %v, problem %q, notes %q", r.done, r.reads, r.l.Problem(), r.l.Notes())
	}
	if got := r.l.Topics()[0]; !slices.Equal(got.ReplicasOf(1), []int32{5, 1001}) {
		t.Errorf("replicas of partition 1: %v", got.ReplicasOf(1))
	}
}

// A crash loop is one disturbance, which ends when the broker is in sync at last.
func TestABrokerThatGoesAgainBeforeItIsInSync(t *testing.T) {
	r := newRun(t, 0)
	r.pass(5 * time.Second)
	gone := r.now
	r.see(&history.BrokerSeen{Of: 0, Error: "refused"})
	r.leads(0, 5, 2, 5)
	for range 20 {
		r.pass(time.Second)
		r.see(&history.BrokerSeen{Of: 0, Answers: true})
		r.pass(time.Second)
		r.see(&history.BrokerSeen{Of: 0, Error: "refused"})
	}
	r.pass(time.Second)
	r.see(&history.BrokerSeen{Of: 0, Answers: true})
	back := r.now
	r.leads(0, 5, 2, 0, 5)
	r.pass(time.Second)
	if len(r.faults) != 1 || len(r.l.Status().Active) != 0 {
		t.Fatalf("over %+v, under way %+v", r.faults, r.l.Status().Active)
	}
	f := r.faults[0]
	if f.Effective != gone || f.HealAsked != back || f.Healed != back || len(f.Evidence) > mostEvidence || f.Evidence[len(f.Evidence)-1].What != "answers again" {
		t.Errorf("recorded as %+v", f)
	}
}

func TestARunThatIsCutShortSaysSo(t *testing.T) {
	r := newRun(t, 0)
	r.pass(5 * time.Second)
	r.leads(0, 5, 2, 0, 5)
	r.l.Step(r.now, runloop.EndNow{Reason: "interrupted"})
	r.act()
	if len(r.faults) != 1 || r.faults[0].Healed == 0 {
		t.Errorf("the leader moved, and all replicas are in sync: %+v", r.faults)
	}
	if s := r.l.Status(); s.Phase != runloop.PhaseDone || s.CutShort != "interrupted" {
		t.Errorf("phase %s, cut short by %q", s.Phase, s.CutShort)
	}
}

func TestTheLoadGoesOnUntilTheClusterIsWhole(t *testing.T) {
	r := newRun(t, 10*time.Second)
	r.pass(5 * time.Second)
	r.see(&history.BrokerSeen{Of: 5, Error: "refused"})
	r.pass(60 * time.Second)
	if r.done || r.l.Status().Phase != runloop.PhaseRecover {
		t.Fatalf("with a broker away the run is in its phase %s", r.l.Status().Phase)
	}
	r.see(&history.BrokerSeen{Of: 5, Answers: true})
	r.pass(10 * time.Second)
	if !r.done || len(r.faults) != 1 || r.faults[0].Healed == 0 {
		t.Errorf("ended %t with %+v", r.done, r.faults)
	}
}

func TestABrokerThatStaysAwayEndsTheRunWithAGap(t *testing.T) {
	r := newRun(t, 10*time.Second)
	r.pass(5 * time.Second)
	r.see(&history.BrokerSeen{Of: 5, Error: "refused"})
	r.pass(10 * time.Minute)
	if gaps := r.l.Gaps(); !r.done || len(gaps) != 1 || !strings.Contains(gaps[0].What, "broker 5 does not answer") {
		t.Errorf("ended %t with the gaps %+v", r.done, gaps)
	}
	if len(r.faults) != 1 || r.faults[0].Healed != 0 {
		t.Errorf("the disturbance that did not end: %+v", r.faults)
	}
}

// A server may answer anything. A run that panics leaves its topic behind.
func TestPartitionsThatTheTopicDoesNotHave(t *testing.T) {
	r := newRun(t, 0)
	r.pass(5 * time.Second)
	for _, p := range []int32{-1, 2} {
		r.see(&history.PartitionSeen{Topic: "soak-1-records", Partition: p, Leader: 5})
	}
	if s := r.l.Status(); s.Phase != runloop.PhaseSteady || len(s.Active) != 0 {
		t.Errorf("phase %s, disturbed by %v", s.Phase, s.Active)
	}
}

func TestATopicThatNeverGetsALeader(t *testing.T) {
	l, err := NewLoop(Config{Topic: "soak-1-records", Partitions: 1, Brokers: []int32{1}, Workloads: singleRecords(1, 1), Start: 1})
	if err != nil {
		t.Fatal(err)
	}
	l.Step(1, runloop.ClusterStarted{})
	l.Step(1+int64(2*time.Minute), runloop.Tick{})
	if !strings.Contains(l.Problem(), "no broker knows soak-1-records-0") || l.Status().Phase != runloop.PhaseDone {
		t.Errorf("phase %s, problem %q", l.Status().Phase, l.Problem())
	}
}

func TestServersThatLetNobodyReadFollowers(t *testing.T) {
	r := newRun(t, 5*time.Second)
	r.followersRefuse = true
	r.pass(time.Minute)
	if !r.done || len(r.l.Notes()) != 0 {
		t.Fatalf("done %t, notes %q", r.done, r.l.Notes())
	}
	topic := r.l.Topics()[0]
	if !topic.LeadersOnly || !slices.Equal(topic.ReplicasOf(0), []int32{0}) || !slices.Equal(topic.ReplicasOf(1), []int32{5}) {
		t.Errorf("%+v", topic)
	}
}

// Only the way to the broker failed, unless other brokers have missed it, too.
func TestABrokenPortForwardIsNoDisturbance(t *testing.T) {
	for name, test := range map[string]struct {
		gap   time.Duration // of the forward, up to the broker's return
		moves bool
		want  int
	}{
		"the forward alone":              {4 * time.Second, false, 0},
		"the broker has left the ISR":    {4 * time.Second, true, 1},
		"the broker went before the gap": {time.Second, false, 1},
	} {
		r := newRun(t, 0)
		r.pass(5 * time.Second)
		r.see(&history.BrokerSeen{Of: 0, Error: "EOF"})
		if test.moves {
			r.leads(0, 5, 2, 5)
		}
		r.pass(4 * time.Second)
		r.see(&history.Stall{What: history.StallForward, Nanos: int64(test.gap)})
		r.see(&history.BrokerSeen{Of: 0, Answers: true})
		if test.moves {
			r.leads(0, 5, 2, 0, 5)
		}
		r.pass(time.Second)
		if len(r.faults) != test.want || len(r.l.Status().Active) != 0 {
			t.Errorf("%s: %+v", name, r.faults)
		}
	}
}

func TestABrokerIsReplacedDuringAWatch(t *testing.T) {
	for name, c := range map[string]struct {
		then []*history.BrokerSeen
		ends bool
	}{
		"retired":              {[]*history.BrokerSeen{{Of: 1001, Retired: true}}, true},
		"only away":            {nil, false},
		"back, and away again": {[]*history.BrokerSeen{{Of: 1001, Retired: true}, {Of: 1001, Answers: true}, {Of: 1001}}, false},
		"the new one is away":  {[]*history.BrokerSeen{{Of: 1001, Retired: true}, {Of: 7}}, false},
	} {
		r := newRun(t, 0)
		r.pass(3 * time.Second)
		r.see(&history.BrokerSeen{Of: 7, Answers: true})
		r.see(&history.PartitionSeen{Topic: "soak-1-records", Partition: 1, Leader: 5, LeaderEpoch: 2, ISR: []int32{5, 7}, Replicas: []int32{5, 7}})
		r.see(&history.BrokerSeen{Of: 1001, Error: "refused"})
		for _, b := range c.then {
			r.see(b)
		}
		r.l.Step(r.now, runloop.Conclude{})
		r.pass(20 * time.Second)
		if r.done != c.ends || c.ends && (!r.reads[7] || r.reads[1001] || len(r.l.obstacles(nil)) > 0 || r.faults[0].Words() != "broker 1001 retired") {
			t.Errorf("%s: ended %t, read %v, obstacles %v, faults %v", name, r.done, r.reads, r.l.obstacles(nil), r.faults)
		}
	}
}

// singleRecords is a load with one record in each operation.
func singleRecords(rate, producers int) scenario.Workloads {
	w := scenario.AttachedLoad(rate, false)
	w.Produce.Producers, w.Produce.Batch = producers, 1
	return w
}
