package liveness

import (
	"reflect"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// A topic is created while n1 is away. When n1 is back it must get in sync, whatever topic it is.
func TestReplicasThatAreLeftOut(t *testing.T) {
	for _, c := range []struct {
		name  string
		more  func(s *judgetest.Story, at func(int64) int64)
		kinds []string
	}{
		{"it never gets in sync", func(*judgetest.Story, func(int64) int64) {}, []string{judge.KindLeftOut}},
		{"it does in time", func(s *judgetest.Story, at func(int64) int64) { s.ISR(at(19), "new", "alter_partition", 2, 1, 2, 3) }, nil},
		{"it does too late", func(s *judgetest.Story, at func(int64) int64) { s.ISR(at(21), "new", "alter_partition", 2, 1, 2, 3) }, []string{judge.KindLeftOut}},
		{"the topic is deleted", func(s *judgetest.Story, at func(int64) int64) { s.ISR(at(19), "new", "delete_topic", 2, 2, 3) }, nil},
		{"it has one leader after the other", func(s *judgetest.Story, at func(int64) int64) {
			for i := range int64(5) {
				s.ISR(at(15+10*i), "new", "alter_partition", 2+int32(i+1)%2, 2, 3)
			}
		}, nil},
		{"it is down", func(s *judgetest.Story, at func(int64) int64) { s.Event(0, &history.Exit{Of: 1}).Time = at(6) }, nil},
		{"it comes back", func(s *judgetest.Story, at func(int64) int64) {
			s.Event(0, &history.Exit{Of: 1}).Time = at(6)
			s.Event(1, &history.Started{}).Time = at(40)
		}, []string{judge.KindLeftOut}},
		{"it is paused", func(s *judgetest.Story, at func(int64) int64) { s.Pause(1, at(5), at(50)) }, nil},
		{"its leader is paused", func(s *judgetest.Story, at func(int64) int64) { s.Pause(2, at(5), at(50)) }, nil},
		{"the third node is paused", func(s *judgetest.Story, at func(int64) int64) { s.Pause(3, at(5), at(58)) }, []string{judge.KindLeftOut}},
		{"the third node is paused, and it gets in sync after a failover", func(s *judgetest.Story, at func(int64) int64) {
			s.Pause(3, at(5), at(58))
			s.ISR(at(29), "new", "alter_partition", 2, 1, 2, 3)
		}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, at := judgetest.ForeignRun()
			s.ISR(at(5), "new", judge.CreateTopicCommand, 2, 2, 3)
			c.more(s, at)
			v := s.Verdict(Recovery)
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

// A cluster that lacks a replica is not itself yet, and has as long as after a fault.
func TestAForeignClusterIsNotQuietWhileItLacksReplicas(t *testing.T) {
	s, at := judgetest.ForeignRun()
	s.ISR(at(1), "orders", judge.CreateTopicCommand, 1, 1, 2, 3)
	s.ISR(at(10), "orders", "alter_partition", 1, 1, 2)
	s.ISR(at(20), "orders", "alter_partition", 1, 1, 2, 3)
	x := judgetest.Alone(&s.Run)
	for _, e := range s.Events {
		judgetest.IntakeOf(x).Event(e)
	}
	if got, want := x.Quiet(), []judge.Window{{From: at(0), To: at(10)}, {From: at(35), To: at(60)}}; !reflect.DeepEqual(got, want) {
		t.Errorf("quiet in %v, want %v", got, want)
	}
}
