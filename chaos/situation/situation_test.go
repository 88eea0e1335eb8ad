package situation

import (
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/history"
	"soak/internal/testkit/doctable"
)

func at(seconds int64) int64 { return seconds * int64(time.Second) }

// script builds the timeline of Kafka with a session of 9 s. Its times are seconds.
type script struct {
	Timeline
	writes map[Partition][]*history.Operation
	index  uint64
}

func newScript() *script {
	s := &script{writes: map[Partition][]*history.Operation{}}
	s.Bounds = BoundsOf(9*time.Second, 2*time.Second, &history.Server{MetadataLog: true, Failover: at(10), InSync: at(15)})
	s.Nodes, s.Now = 3, at(500)
	s.Writes = func(p Partition) iter.Seq[*history.Operation] { return slices.Values(s.writes[p]) }
	s.topic("orders")
	return s
}

func (s *script) topic(name string) {
	s.Topics = append(s.Topics, history.TopicInfo{Name: name, Partitions: 1})
	s.apply(1, history.PartitionChange{Topic: name, Leader: 1})
}

func (s *script) apply(when int64, c history.PartitionChange) {
	s.index++
	c.Replicas = []int32{1, 2, 3}
	s.Event(&history.Event{Time: at(when), Body: &history.Apply{Index: s.index, Outcome: history.Applied, Changes: []history.PartitionChange{c}}})
}

func (s *script) leads(when int64, leader int32) {
	s.apply(when, history.PartitionChange{Topic: "orders", Leader: leader})
}

// kill: the nodes take 5 s to start again.
func (s *script) kill(from, to int64, nodes ...int32) *history.Fault {
	f := &history.Fault{Kind: "kill", Nodes: nodes, Asked: at(from), Effective: at(from), HealAsked: at(to), Healed: at(to + 5)}
	s.Faults = append(s.Faults, f)
	return f
}

func (s *script) write(from, to int64, failure string) {
	op := &history.Operation{Node: 1, Invoke: at(from), Complete: at(to), Outcome: history.OK}
	if failure != "" {
		op.Outcome, op.Error = history.Unknown, failure
	}
	p := Partition{Topic: "orders"}
	s.writes[p] = append(s.writes[p], op)
}

// lastDies: n1 acknowledges alone, and is down from 30 s on. The others are back at 37 s.
func (s *script) lastDies(until int64) {
	s.kill(10, 32, 2, 3)
	s.write(20, 21, "")
	s.kill(30, until, 1)
}

// recreate: n1 is away from 10 s, and back at 35 s.
func (s *script) recreate(created, deleted, again int64) {
	s.kill(10, 30, 1)
	s.apply(created, history.PartitionChange{Topic: "a.b"})
	s.apply(deleted, history.PartitionChange{Topic: "a.b", Gone: true})
	s.apply(again, history.PartitionChange{Topic: "a.b", ISR: []int32{2, 3}})
}

func TestSituationsAndTheirNearestMisses(t *testing.T) {
	elect := func(s *script, when int64) {
		s.kill(10, 30, 1).OnRaftLeader = true
		s.Event(&history.Event{Node: 2, Time: at(when), Body: &history.RoleChange{Role: history.RoleLeader}})
	}
	for _, c := range []struct {
		of   history.Situation
		name string
		want string // a part of the sentence; "": it is not shown
		do   func(*script)
	}{
		{history.Failover, "during the fault", "n2 took over orders-0 from n1", func(s *script) { s.kill(10, 30, 1); s.leads(19, 2) }},
		{history.Failover, "to broker 0", "n0 took over", func(s *script) { s.kill(10, 30, 1); s.leads(19, 0) }},
		{history.Failover, "after the fault", "", func(s *script) { s.kill(10, 18, 1); s.leads(19, 2) }},
		{history.Failover, "after the fault lapsed", "", func(s *script) { s.kill(10, 30, 1).Lapsed = at(12); s.leads(19, 2) }},
		{history.Failover, "to nobody", "", func(s *script) { s.kill(10, 30, 1); s.leads(19, -1) }},
		{history.Failover, "a follower was hit", "", func(s *script) { s.kill(10, 30, 3); s.leads(19, 2) }},
		{history.RaftFailover, "during the fault", "n2 became active controller", func(s *script) { elect(s, 12) }},
		{history.RaftFailover, "after the fault", "", func(s *script) { elect(s, 31) }},
		{history.LongOutage, "long enough", "n1 stayed unavailable for 1m0s", func(s *script) { s.kill(10, 70, 1) }},
		{history.LongOutage, "long only for a shorter session", "", func(s *script) { s.kill(10, 40, 1) }},
		{history.LongOutage, "of a majority", "", func(s *script) { s.kill(10, 70, 1, 2) }},
		{history.LongOutage, "with another fault", "", func(s *script) { s.kill(10, 70, 1); s.kill(20, 25, 2) }},

		{history.LastReplica, "acknowledges", "n1 acknowledged", func(s *script) { s.kill(10, 30, 2, 3); s.write(20, 21, "") }},
		{history.LastReplica, "by two faults", "n1 acknowledged", func(s *script) { s.kill(5, 30, 2); s.kill(10, 30, 3); s.write(20, 21, "") }},
		{history.LastReplica, "refuses", "n1 refused", func(s *script) { s.kill(10, 30, 2, 3); s.write(20, 21, "NOT_ENOUGH_REPLICAS") }},
		{history.LastReplica, "still waits for the others", "", func(s *script) { s.kill(10, 99, 2, 3); s.write(90, 93, "timed out") }},
		{history.LastReplica, "needs a majority", "n1 refused", func(s *script) {
			s.Bounds.Silence = time.Minute
			s.kill(10, 99, 2, 3)
			s.write(90, 93, "timed out")
		}},
		{history.LastReplica, "was never asked", "", func(s *script) {
			s.Bounds.Silence = time.Minute
			s.kill(10, 99, 1, 2)
			s.write(90, 93, "timed out")
		}},
		{history.LastReplica, "the others may have the record", "", func(s *script) { s.kill(10, 30, 2, 3); s.write(9, 11, ""); s.write(29, 31, "") }},
		{history.LastReplica, "two are left", "", func(s *script) { s.kill(10, 30, 2); s.write(20, 21, "") }},
		{history.LastReplica, "in one topic of two", "", func(s *script) { s.topic("payments"); s.lastDies(60) }},
		{history.LastReplicaDown, "in time", "then went down", func(s *script) { s.lastDies(60) }},
		{history.LastReplicaDown, "before its session let it go on", "", func(s *script) { s.kill(10, 18, 2, 3); s.write(11, 14, "timed out"); s.kill(17, 31, 1) }},
		{history.LastReplicaDown, "after the others are back", "", func(s *script) { s.kill(10, 25, 2, 3); s.write(20, 21, ""); s.kill(30, 60, 1) }},
		{history.StaleReplicaFirst, "is elected", "n2, n3 came back first, and n2 was elected", func(s *script) { s.lastDies(42); s.leads(39, 2) }},
		{history.StaleReplicaFirst, "is passed over", "none was elected", func(s *script) { s.lastDies(45); s.leads(39, -1) }},
		{history.StaleReplicaFirst, "hardly had a chance", "", func(s *script) { s.lastDies(40); s.leads(39, -1) }},
		{history.StaleReplicaFirst, "the session of the last one lasts", "", func(s *script) { s.lastDies(45) }},
		{history.StaleReplicaFirst, "starts too slowly", "", func(s *script) { s.lastDies(36); s.leads(31, -1) }},

		{history.TopicRecreated, "meanwhile", "a.b was deleted and created again while n1", func(s *script) { s.recreate(2, 15, 16) }},
		{history.TopicRecreated, "the node saw the deletion", "", func(s *script) { s.recreate(2, 9, 16) }},
		{history.TopicRecreated, "the node never had it", "", func(s *script) { s.recreate(11, 15, 16) }},
		{history.TopicRecreated, "too late", "", func(s *script) { s.recreate(2, 15, 31) }},
		{history.RecreatedRejoin, "has its time", "n1 came back to a.b", func(s *script) { s.recreate(2, 15, 16) }},
		{history.RecreatedRejoin, "gets in sync", "n1 came back to a.b", func(s *script) {
			s.recreate(2, 15, 16)
			s.apply(36, history.PartitionChange{Topic: "a.b", ISR: []int32{1, 2, 3}})
			s.Now = at(40)
		}},
		{history.RecreatedRejoin, "deleted too soon", "", func(s *script) {
			s.recreate(2, 15, 16)
			s.apply(40, history.PartitionChange{Topic: "a.b", Gone: true})
		}},
	} {
		t.Run(string(c.of)+"/"+c.name, func(t *testing.T) {
			s, got := newScript(), ""
			c.do(s)
			d, _ := Of(c.of)
			for _, f := range s.Faults {
				if sentence, ok := d.Shown(&s.Timeline, f); ok {
					got = sentence
				}
			}
			if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestManualDefinesTheSituations(t *testing.T) {
	table := doctable.New("situation", "the history shows that", "it needs")
	for _, d := range All() {
		means := d.Means
		if d.Late {
			means += ". No fault can wait for this"
		}
		table.Row(doctable.Code(d.Name), means, d.Needs)
	}
	doctable.Check(t, "docs/scenarios.md", "situations", table.String())
}

func TestOnlyABrokerThatExistsTakesOver(t *testing.T) {
	for leader, want := range map[int32]bool{0: false, 2: true, 4: false} {
		s := newScript()
		f := s.kill(10, 30, 1)
		s.Event(&history.Event{Time: at(20), Body: &history.PartitionSeen{Topic: "orders", Leader: leader}})
		if sentence, got := s.failover(f); got != want {
			t.Errorf("leader %d: %v, %q", leader, got, sentence)
		}
	}
}

func TestALeaderOfBeforeTheFaultsWasNotElected(t *testing.T) {
	for named, want := range map[int64]bool{5: false, 40: true} {
		s := newScript()
		s.reader.Newest = 0 // its brokers are polled
		s.lastDies(50)
		s.Event(&history.Event{Time: at(named), Body: &history.PartitionSeen{Topic: "orders", Leader: 2, Replicas: []int32{1, 2, 3}}})
		if sentence, got := s.staleReplicaFirst(s.Faults[1]); got != want {
			t.Errorf("named at %d s: %v, %q", named, got, sentence)
		}
	}
}
