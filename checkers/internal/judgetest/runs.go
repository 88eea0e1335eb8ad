package judgetest

import (
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// AttachedRun is a run on somebody's cluster of brokers 1001 and 1002: 1,200 records, all read back
// from both replicas, and a restart of broker 1001.
func AttachedRun() *Story {
	s := NewStory()
	s.Run.Driver = "attached"
	s.Run.Attached = &history.Attached{Software: "Kafka 4.3", Brokers: []history.Broker{{ID: 1001}, {ID: 1002}}}
	s.Run.Nodes = 2
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1001, 1002}, Assigned: [][]int32{{1002, 1001}}}}
	begin := s.Now
	s.Seen(1001, 4)
	for i := range int64(120) {
		s.SendTimes(1, uint64(i*10), 10, begin+i*100e6, begin+i*100e6+5e6, i*10)
	}
	s.Now = begin + 12e9
	s.Seen(1002, 5)
	s.Op(history.Operation{Node: 1002, Consume: &history.ConsumeOp{Topic: "orders", To: 1000, High: 1000, Spans: []history.Span{{Producer: 1, Incarnation: 1, Count: 1000}}}})
	s.Faults = []*history.Fault{{ID: 1, Kind: history.BrokerAway, Observed: true, Nodes: []int32{1001}, Asked: begin + 5e9, Effective: begin + 5e9, HealAsked: begin + 8e9, Healed: begin + 9e9}}
	for _, replica := range []int32{1001, 1002} {
		s.Op(history.Operation{Node: replica, Drain: &history.DrainOp{
			Topic: "orders", Replica: replica, To: 1200, LogEnd: 1200, High: 1200, End: true,
			Spans: []history.Span{{Producer: 1, Incarnation: 1, Count: 1200}}, Stretches: []history.Stretch{{To: 1200, Hash: 7}},
		}})
	}
	s.Run.Phases = []history.Phase{{Name: "steady", Start: begin, End: begin + 12e9}, {Name: "drain", Start: begin + 12e9, End: s.Now}}
	return s
}

// FullRun is a run that exactly meets its minimums: 10 intervals of 2 s, 3 faults, and work of each
// kind.
func FullRun() *Story {
	s := NewStory()
	s.Run.ElectionInterval, s.Run.SessionTimeout = 2*Second, Second
	s.Run.Minimums = history.Minimums{
		Intervals: 10, Faults: 3, LongFaults: 2, LeaderFaults: 1, LeaderChanges: 1, AckedRecords: 8, MetaOps: 4, MetaOverlaps: 1, AutoCreated: 1,
	}
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1, 2}}}
	s.Leads(1, 1)
	s.Check(1, 1, history.RoleLeader) // while starting: does not count
	s.Run.Phases = []history.Phase{{Name: "start", Start: 1, End: s.Tick()}, {Name: "steady", Start: s.Now}}
	for range 4 {
		s.Check(1, 1, history.RoleLeader)
	}
	s.Leads(2, 2)
	s.Check(1, 1, history.RoleLeader) // a deposed leader: does not count
	for range 6 {
		s.Check(2, 2, history.RoleLeader)
	}
	s.Event(2, &history.LeaderCheck{Term: 2, Role: history.RoleLeader, Cause: history.CauseExpiry})
	s.Event(1, &history.LeaderCheck{Term: 2, Role: history.RoleFollower, Cause: history.CauseInterval})
	for i, id := range []string{"by-follower", "by-leader"} {
		s.Enter(2, 2, history.Apply{Command: "create_topic", Key: id, Via: int32(i + 1), Cause: "auto_create_produce"}, 1, 2)
	}
	s.Enter(2, 2, history.Apply{Command: "create_topic", Key: "asked-for", Via: 1, Cause: "create_topics"}, 1, 2)
	fault := func(length int64, onLeader bool) {
		begin := s.Tick()
		s.Faults = append(s.Faults, &history.Fault{
			ID: len(s.Faults) + 1, Kind: "kill", Target: "raft-leader", Asked: begin, Effective: begin + 1, HealAsked: begin + 1 + length, Healed: begin + 2 + length, OnRaftLeader: onLeader,
		})
	}
	fault(3*Second+1, true)
	fault(3*Second+1, false)
	fault(3*Second, false) // not longer than session + interval
	l := &LedgerStory{Story: s, Logs: map[int32][]Record{}, Next: map[uint32]uint64{}}
	l.Send(1, 8)
	l.Attempt(1, 5, history.Unknown)
	l.Drain(1, 0, 8, 8, true)
	l.Drain(2, 0, 8, 8, true)
	for _, op := range []history.Operation{Create(2000, 2009, "a"), Misses(2005, 2008), Sees(2010, 2011, "a"), Remove(2012, 2013), With(Create(2014, 2015, ""), history.Unknown)} {
		s.Op(op)
	}
	other := Misses(2006, 2007) // an operation of the set-up: does not count
	other.Meta.Owner = "setup"
	s.Op(other)
	s.Run.Phases = append(s.Run.Phases, history.Phase{Name: "drain", Start: s.Now, End: s.Tick()})
	return s
}

// CalmRun is a run of a minute. Every 100 ms a write of ten records takes 5 ms, and a fetch returns
// them 2 ms later.
func CalmRun() *Story {
	s := NewStory()
	s.Run.SessionTimeout, s.Run.ElectionInterval = int64(time.Second), int64(2*time.Second)
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1, 2, 3}}}
	s.Run.Phases = []history.Phase{{Name: "steady", Start: s.Now, End: s.Now + 2*1e9}, {Name: "faults", Start: s.Now + 2*1e9, End: s.Now + 60*1e9}, {Name: "drain", Start: s.Now + 60*1e9, End: s.Now + 61*1e9}}
	for i := range int64(600) {
		at := s.Now + i*100*Millisecond
		w := s.SendTimes(1, uint64(i*10), 10, at, at+5*Millisecond, i*10)
		w.Node = 1
		s.Op(history.Operation{Node: 1, Invoke: at - 50*Millisecond, Complete: at + 7*Millisecond, Consume: &history.ConsumeOp{
			Topic: "orders", From: i * 10, To: i*10 + 10, High: i*10 + 10, Spans: []history.Span{{Offset: i * 10, Producer: 1, Incarnation: 1, Seq: uint64(i * 10), Count: 10}},
		}})
	}
	return s
}

// ForeignRun is a minute of load on a server whose metadata log was read. It promises another
// leader within 10 s, and a replica in sync within 15 s.
func ForeignRun() (s *Story, at func(seconds int64) int64) {
	s = NewStory()
	begin := s.Now
	s.Run.Nodes = 3
	s.Run.Server = &history.Server{Profile: "kafka", MetadataLog: true, Failover: 10e9, InSync: 15e9}
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1, 2, 3}}}
	s.Run.Phases = []history.Phase{{Name: "steady", Start: begin, End: begin + 60e9}, {Name: "drain", Start: begin + 60e9}}
	return s, func(seconds int64) int64 { return begin + seconds*1e9 }
}

// LastingFault is a minute with a write every second to each of two partitions. n1 is dead from
// second 10 to second 50. In the first four seconds of that, no write is acknowledged.
func LastingFault() *Story {
	s := NewStory()
	s.Run.Nodes, s.Run.SessionTimeout, s.Run.ElectionInterval = 3, int64(time.Second), int64(2*time.Second)
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 2, Replicas: []int32{1, 2, 3}}}
	begin := s.Now
	for p := range int32(2) {
		s.Enter(2, 1, history.Apply{Command: judge.CreateTopicCommand, Key: "orders", Changes: []history.PartitionChange{
			{Topic: "orders", Partition: p, Leader: 1, ISR: []int32{1, 2, 3}, Replicas: []int32{1, 2, 3}},
		}}, 1, 2, 3)
	}
	s.Faults = []*history.Fault{{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: begin + 10e9, Effective: begin + 10e9 + 1, HealAsked: begin + 50e9, Healed: begin + 51e9}}
	for i := range int64(60) {
		for p := range int32(2) {
			op := s.SendTimes(1, uint64(i), 1, begin+1e9*i+5e8, begin+1e9*i+6e8, i)
			op.Produce.Partition = p
			if i >= 10 && i < 14 {
				op.Outcome, op.Error = history.Unknown, "i/o timeout"
			}
		}
	}
	s.Run.Phases = []history.Phase{{Name: "steady", Start: begin, End: begin + 5e9}, {Name: "faults", Start: begin + 5e9, End: begin + 60e9}, {Name: "drain", Start: begin + 60e9, End: begin + 61e9}}
	return s
}

// OutageStory is a cluster of three nodes with one partition, led by n1, and a fault on n1 that
// lasts four seconds. The bounds are 3 s for a failover, and 9 s for the first write and for the
// full ISR.
func OutageStory(kind string) *Story {
	s := ThreeNodes()
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1, 2, 3}}}
	s.Created()
	s.View(1, "leader", 1, 0, 0, 0, 0)
	s.Now += Second
	s.Faults = append(s.Faults, &history.Fault{
		ID: 1, Kind: kind, Target: "raft-leader", Nodes: []int32{1}, Asked: s.Now, Effective: s.Now, HealAsked: s.Now + 4*Second, Healed: s.Now + 4*Second,
	})
	return s
}
