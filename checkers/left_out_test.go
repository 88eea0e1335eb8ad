package checkers

import (
	"reflect"
	"testing"

	"soak/history"
)

// foreignRun is a minute of load on a server whose metadata log was read. It promises another
// leader within 10 s, and a replica in sync within 15 s.
func foreignRun() (s *story, at func(seconds int64) int64) {
	s = newStory()
	begin := s.now
	s.run.Nodes = 3
	s.run.Server = &history.Server{Profile: "kafka", MetadataLog: true, Failover: 10e9, InSync: 15e9}
	s.run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1, 2, 3}}}
	s.run.Phases = []history.Phase{{Name: "steady", Start: begin, End: begin + 60e9}, {Name: "drain", Start: begin + 60e9}}
	return s, func(seconds int64) int64 { return begin + seconds*1e9 }
}

// isr adds an entry of the log that leaves a partition of three replicas with a leader and an ISR.
func (s *story) isr(at int64, topic, command string, leader int32, isr ...int32) {
	s.index++
	s.event(0, &history.Apply{Index: s.index, Command: command, Key: topic, Outcome: history.Applied, ExpectedEpoch: -1, Changes: []history.PartitionChange{
		{Topic: topic, Leader: leader, PartitionEpoch: int32(s.index), ISR: isr, Replicas: []int32{1, 2, 3}, Gone: command == "delete_topic"},
	}}).Time = at
}

// A topic is created while n1 is away. When n1 is back it must get in sync, whatever topic it is.
func TestReplicasThatAreLeftOut(t *testing.T) {
	for _, c := range []struct {
		name  string
		more  func(s *story, at func(int64) int64)
		kinds []string
	}{
		{"it never gets in sync", func(*story, func(int64) int64) {}, []string{KindLeftOut}},
		{"it does in time", func(s *story, at func(int64) int64) { s.isr(at(19), "new", "alter_partition", 2, 1, 2, 3) }, nil},
		{"it does too late", func(s *story, at func(int64) int64) { s.isr(at(21), "new", "alter_partition", 2, 1, 2, 3) }, []string{KindLeftOut}},
		{"the topic is deleted", func(s *story, at func(int64) int64) { s.isr(at(19), "new", "delete_topic", 2, 2, 3) }, nil},
		{"it has one leader after the other", func(s *story, at func(int64) int64) {
			for i := range int64(5) {
				s.isr(at(15+10*i), "new", "alter_partition", 2+int32(i+1)%2, 2, 3)
			}
		}, nil},
		{"it is down", func(s *story, at func(int64) int64) { s.event(0, &history.Exit{Of: 1}).Time = at(6) }, nil},
		{"it comes back", func(s *story, at func(int64) int64) {
			s.event(0, &history.Exit{Of: 1}).Time = at(6)
			s.event(1, &history.Started{}).Time = at(40)
		}, []string{KindLeftOut}},
		{"it is paused", func(s *story, at func(int64) int64) { s.pause(1, at(5), at(50)) }, nil},
		{"its leader is paused", func(s *story, at func(int64) int64) { s.pause(2, at(5), at(50)) }, nil},
		{"the third node is paused", func(s *story, at func(int64) int64) { s.pause(3, at(5), at(58)) }, []string{KindLeftOut}},
		{"the third node is paused, and it gets in sync after a failover", func(s *story, at func(int64) int64) {
			s.pause(3, at(5), at(58))
			s.isr(at(29), "new", "alter_partition", 2, 1, 2, 3)
		}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, at := foreignRun()
			s.isr(at(5), "new", createTopicCommand, 2, 2, 3)
			c.more(s, at)
			v := feed(newRecovery(alone(&s.run)), s)
			var kinds []string
			for _, x := range v.Violations {
				kinds = append(kinds, x.Kind)
			}
			if !reflect.DeepEqual(kinds, c.kinds) {
				t.Errorf("%v, want %v: %s", kinds, c.kinds, v.Reason)
			}
		})
	}
}

func (s *story) pause(node int32, from, to int64) {
	s.faults = append(s.faults, &history.Fault{ID: 1, Kind: "pause", Nodes: []int32{node}, Asked: from, Effective: from, HealAsked: to, Healed: to})
}

// A cluster that lacks a replica is not itself yet, and has as long as after a fault.
func TestAForeignClusterIsNotQuietWhileItLacksReplicas(t *testing.T) {
	s, at := foreignRun()
	s.isr(at(1), "orders", createTopicCommand, 1, 1, 2, 3)
	s.isr(at(10), "orders", "alter_partition", 1, 1, 2)
	s.isr(at(20), "orders", "alter_partition", 1, 1, 2, 3)
	x := alone(&s.run)
	for _, e := range s.events {
		x.intake().event(e)
	}
	if got, want := x.quiet(), []window{{at(0), at(10)}, {at(35), at(60)}}; !reflect.DeepEqual(got, want) {
		t.Errorf("quiet in %v, want %v", got, want)
	}
}
