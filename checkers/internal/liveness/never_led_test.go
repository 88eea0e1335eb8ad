package liveness

import (
	"slices"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestNeverLed(t *testing.T) {
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"it led", func(s *judgetest.Story) {
			s.Elects(3, 0)
			s.View(2, "leader", 2, 3, 3, 0, 0)
		}, judge.NotApplicable, "", nil},
		{"it did not", func(s *judgetest.Story) {
			s.Elects(3, 0)
		}, judge.Violated, "n2 was elected leader of orders-0 (leader epoch 3) at 2.000 s and never led", []string{judge.KindNeverLed}},
		{"it reports that it follows another", func(s *judgetest.Story) {
			s.Elects(3, 0)
			s.View(2, "follower", 1, 0, 0, 0, 0)
		}, judge.Violated, "and never led", []string{judge.KindNeverLed}},
		{"it led in an earlier epoch only", func(s *judgetest.Story) {
			s.Elects(2, 0)
			s.View(2, "leader", 2, 2, 2, 0, 0)
			s.Elects(3, 0)
		}, judge.Violated, "(leader epoch 3)", []string{judge.KindNeverLed}},
		{"it follows the next leader", func(s *judgetest.Story) {
			s.Enter(1, 1, judgetest.Changes("set_partition_leader", judgetest.Change(3, 1, 1, 1, 2, 3)), 2)
			s.View(2, "follower", 3, 1, 1, 0, 0)
		}, judge.NotApplicable, "", nil},
		{"it follows the last leader still", func(s *judgetest.Story) {
			s.Enter(1, 1, judgetest.Changes("set_partition_leader", judgetest.Change(3, 1, 1, 1, 2, 3)), 2)
			s.View(2, "follower", 1, 0, 0, 0, 0)
		}, judge.Violated, "n3 was elected leader of orders-0 (leader epoch 1), which n2 knew at 2.000 s, and n2 never followed it", []string{judge.KindNeverFollowed}},
		{"many at once are one violation", func(s *judgetest.Story) {
			s.Elects(1, 0, 1, 2, 3, 4, 5, 6)
		}, judge.Violated, "of orders-0 (leader epoch 1) at 2.000 s and never led; the same happened to 6 other partitions (orders-1, orders-2, orders-3, orders-4, …)", []string{judge.KindNeverLed}},
		{"many, again after a while", func(s *judgetest.Story) {
			s.Elects(1, 0, 1)
			s.Now += 10 * judgetest.Second
			s.Elects(2, 0, 1)
		}, judge.Violated, "(and 1 more)", []string{judge.KindNeverLed, judge.KindNeverLed}},
		{"another is elected before a failover is due", func(s *judgetest.Story) {
			s.Elects(3, 0)
			s.Now += 2 * judgetest.Second
			s.Enter(1, 1, judgetest.Changes("set_partition_leader", judgetest.Change(1, 4, 4, 1, 2, 3)), 2)
			s.View(2, "follower", 1, 4, 4, 0, 0)
		}, judge.NotApplicable, "", nil},
		{"the node dies before a failover is due", func(s *judgetest.Story) {
			s.Elects(3, 0)
			s.Restart(2)
		}, judge.NotApplicable, "", nil},
		{"its report may be among missing events", func(s *judgetest.Story) {
			s.Elects(3, 0)
			s.View(2, "leader", 2, 3, 3, 0, 0)
			s.Events = slices.Delete(s.Events, len(s.Events)-1, len(s.Events))
		}, judge.NotApplicable, "", nil},
		{"the topic is gone", func(s *judgetest.Story) {
			s.Elects(3, 0)
			s.Deleted(2)
		}, judge.NotApplicable, "", nil},
		{"a snapshot replaced what it knew", func(s *judgetest.Story) {
			s.Elects(3, 0)
			s.Snapshot(2, history.SnapshotInstalled, 100, 1)
		}, judge.NotApplicable, "", nil},
		{"it applies the past after a start, without a quorum", func(s *judgetest.Story) {
			s.Restart(2)
			s.Elects(3, 0)
		}, judge.NotApplicable, "", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.ThreeNodes()
			s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 7, Replicas: []int32{1, 2, 3}}}
			s.Run.Phases = []history.Phase{{Name: "steady", Start: s.Now}}
			s.Created()
			s.View(2, "follower", 1, 0, 0, 0, 0)
			s.Now = s.Run.Phases[0].Start + 2*judgetest.Second - 1_000_000
			c.tell(s)
			s.Now += 10 * judgetest.Second
			s.Event(2, &history.RoleChange{Term: 1, Role: history.RoleFollower, Leader: 1})
			judgetest.Wants(t, s.Verdict(Recovery), c.outcome, c.reason, c.kinds...)
		})
	}
}
