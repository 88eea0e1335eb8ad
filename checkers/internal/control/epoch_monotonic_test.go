package control

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestEpochMonotonic(t *testing.T) {
	elect := func(leader, leaderEpoch, partitionEpoch int32, isr ...int32) history.Apply {
		return judgetest.Changes("set_partition_leader", judgetest.Change(leader, leaderEpoch, partitionEpoch, isr...))
	}
	isr := func(leader, leaderEpoch, partitionEpoch int32, isr ...int32) history.Apply {
		return judgetest.Changes("change_isr", judgetest.Change(leader, leaderEpoch, partitionEpoch, isr...))
	}
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"a failover and back", func(s *judgetest.Story) {
			s.View(1, "leader", 1, 0, 0, 0, 0)
			s.Enter(1, 1, elect(2, 1, 1, 2, 3), 1, 2, 3)
			s.View(2, "leader", 2, 1, 1, 0, 0)
			s.Enter(1, 1, isr(2, 1, 2, 1, 2, 3), 1, 2, 3)
			s.Enter(1, 1, elect(1, 2, 3, 1, 2, 3), 1, 2, 3)
			s.View(1, "leader", 1, 2, 3, 0, 0)
		}, judge.Holds, "epochs rose along 4 changes", nil},
		{"a paused node speaks late", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(2, 1, 1, 2, 3), 2, 3)
			s.View(2, "leader", 2, 1, 1, 0, 0)
			s.View(1, "leader", 1, 0, 0, 0, 0)
		}, judge.Holds, "", nil},
		{"a restart replays the past", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(2, 1, 1, 2, 3), 1, 2, 3)
			s.Restart(1)
			s.Index -= 2
			s.Created()
			s.Enter(1, 1, elect(2, 1, 1, 2, 3), 1)
			s.View(1, "follower", 2, 1, 1, 0, 0)
		}, judge.Holds, "", nil},
		{"nobody leads, and then somebody", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(-1, 1, 1, 1, 2, 3), 1, 2, 3)
			s.View(2, "none", -1, 1, 1, 0, 0)
			s.Enter(1, 1, elect(2, 2, 2, 2), 1, 2, 3)
		}, judge.Holds, "", nil},
		{"deleted and created anew", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(2, 1, 1, 2, 3), 1, 2, 3)
			s.View(2, "leader", 2, 1, 1, 0, 0)
			s.Deleted(1, 2, 3)
			s.Created()
			s.View(2, "follower", 1, 0, 0, 0, 0)
			s.Enter(1, 1, elect(3, 1, 1, 2, 3), 1, 2, 3)
			s.View(3, "leader", 3, 1, 1, 0, 0)
		}, judge.Holds, "", nil},
		{"of a node that has not applied the new creation yet", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(2, 1, 1, 2, 3), 1, 2, 3)
			s.Deleted(1, 3)
			s.Enter(1, 1, judgetest.Changes(judge.CreateTopicCommand, judgetest.Change(3, 0, 0, 1, 2, 3)), 1, 3)
			s.Enter(1, 1, elect(1, 1, 1, 1, 2, 3), 1, 3)
			s.View(1, "leader", 1, 1, 1, 0, 0)
			s.View(2, "leader", 2, 1, 1, 0, 0)
		}, judge.Holds, "", nil},
		{"a gap hides what was created anew", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(2, 1, 1, 2, 3), 1, 2, 3)
			s.View(2, "leader", 2, 1, 1, 0, 0)
			s.Deleted(1, 3)
			s.Enter(1, 1, judgetest.Changes(judge.CreateTopicCommand, judgetest.Change(1, 0, 0, 1, 2, 3)), 1, 3)
			s.Seqs[judge.Boot{Node: 2, Number: 1}] += 2
			s.View(2, "follower", 1, 0, 0, 0, 0)
		}, judge.Inconclusive, "2 events of n2", nil},
		{"the leader epoch goes back", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(2, 3, 1, 2, 3), 1, 2, 3)
			s.Enter(1, 1, elect(3, 2, 2, 2, 3), 1, 2, 3)
		}, judge.Violated, "went back from 3 to 2", []string{KindEpochBack}},
		{"a partition epoch is used twice", func(s *judgetest.Story) {
			s.Enter(1, 1, isr(1, 0, 1, 1, 2), 1, 2, 3)
			s.Enter(1, 1, isr(1, 0, 1, 1, 3), 1, 2, 3)
		}, judge.Violated, "it must rise", []string{KindEpochBack}},
		{"a stale command takes effect", func(s *judgetest.Story) {
			s.Enter(1, 1, isr(1, 0, 1, 1, 2), 1, 2, 3)
			late := elect(2, 1, 2, 1, 2)
			late.ExpectedEpoch = 0
			s.Enter(1, 1, late, 1, 2, 3)
		}, judge.Violated, "was made for partition epoch 0 of orders-0 and took effect on 1", []string{KindStaleApplied}},
		{"a stale command is refused", func(s *judgetest.Story) {
			s.Enter(1, 1, isr(1, 0, 1, 1, 2), 1, 2, 3)
			s.Enter(1, 1, history.Apply{Command: "set_partition_leader", Key: "orders-0", Outcome: history.Refused}, 1, 2, 3)
		}, judge.Holds, "", nil},
		{"a new leader in the same epoch", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(2, 0, 1, 2, 3), 1, 2, 3)
		}, judge.Violated, "led by n1 and by n2 in leader epoch 0", []string{KindEpochLeaders}},
		{"a leader outside its ISR", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(2, 1, 1, 1, 3), 1, 2, 3)
		}, judge.Violated, "whose ISR is n1, n3", []string{KindLeaderOutside}},
		{"an unclean election", func(s *judgetest.Story) {
			s.Enter(1, 1, isr(1, 0, 1, 1), 1, 2, 3)
			s.Enter(1, 1, elect(2, 1, 2, 2), 1, 2, 3)
		}, judge.Violated, "whose ISR was n1", []string{KindLeaderOutside}},
		{"an unclean election that the contract allows", func(s *judgetest.Story) {
			s.Run.Contract.Unclean = true
			s.Enter(1, 1, isr(1, 0, 1, 1), 1, 2, 3)
			s.Enter(1, 1, elect(2, 1, 2, 2), 1, 2, 3)
		}, judge.Holds, "", nil},
		{"an unclean election that the user allows everywhere", func(s *judgetest.Story) {
			s.Run.Server = &history.Server{MetadataLog: true, Unclean: []string{history.AllTopics}}
			s.Enter(1, 1, isr(1, 0, 1, 1), 1, 2, 3)
			s.Enter(1, 1, elect(2, 1, 2, 2), 1, 2, 3)
		}, judge.NotApplicable, "", nil},
		{"an unclean election that the user allows for another topic", func(s *judgetest.Story) {
			s.Run.Server = &history.Server{MetadataLog: true, Unclean: []string{"other"}}
			s.Enter(1, 1, isr(1, 0, 1, 1), 1, 2, 3)
			s.Enter(1, 1, elect(2, 1, 2, 2), 1, 2, 3)
		}, judge.Violated, "whose ISR was n1", []string{KindLeaderOutside}},
		{"an election after a change that nobody told", func(s *judgetest.Story) {
			s.Enter(1, 1, isr(1, 0, 1, 1), 1, 2, 3)
			s.Enter(1, 1, elect(2, 1, 3, 1, 2), 1, 2, 3)
		}, judge.Holds, "", nil},
		{"two nodes lead one epoch", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(-1, 1, 1, 1, 2, 3), 1, 2, 3)
			s.View(1, "leader", 1, 1, 1, 0, 0)
			s.View(2, "leader", 2, 1, 1, 0, 0)
			s.View(2, "leader", 2, 1, 1, 0, 0)
		}, judge.Violated, "n1 and n2 both led orders-0 in leader epoch 1", []string{KindEpochLeaders}},
		{"a node leads that was not elected", func(s *judgetest.Story) {
			s.View(2, "leader", 2, 0, 0, 0, 0)
		}, judge.Violated, "n2 led orders-0 in leader epoch 0, for which n1 was elected", []string{KindEpochLeaders}},
		{"an epoch of an earlier boot", func(s *judgetest.Story) {
			s.View(1, "leader", 1, 0, 0, 0, 0)
			s.Restart(1)
			s.Index--
			s.Enter(1, 1, judgetest.Changes(judge.CreateTopicCommand, judgetest.Change(1, 0, 0, 1, 2, 3)), 1)
			s.View(1, "leader", 1, 0, 0, 0, 0)
		}, judge.Violated, "in its boot 1 and again in boot 2", []string{KindEpochOfOldBoot}},
		{"a node's own view goes back", func(s *judgetest.Story) {
			s.Enter(1, 1, elect(2, 1, 1, 2, 3), 1, 2, 3)
			s.View(3, "follower", 2, 1, 1, 0, 0)
			s.View(3, "follower", 1, 0, 0, 0, 0)
		}, judge.Violated, "within one boot", []string{KindEpochBack}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewStory()
			s.Created()
			c.tell(s)
			judgetest.Wants(t, s.Verdict(EpochMonotonic), c.outcome, c.reason, c.kinds...)
		})
	}
	s := judgetest.NewStory()
	s.FetchedStale(1, 0, fencedError)
	s.View(1, "leader", 1, 0, 0, 0, 0)
	judgetest.Wants(t, s.Verdict(EpochMonotonic), judge.NotApplicable, "do not report")
}
