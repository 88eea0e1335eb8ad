package judgetest

import (
	"cmp"

	"soak/history"
)

func (s *Story) Leads(node int32, term uint64) {
	s.Event(node, &history.RoleChange{Term: term, Role: history.RoleLeader, Leader: node})
}

func (s *Story) Follows(node int32, term uint64, leader int32) {
	s.Event(node, &history.RoleChange{Term: term, Role: history.RoleFollower, Leader: leader})
}

func (s *Story) Check(node int32, term uint64, role history.Role) {
	s.Event(node, &history.LeaderCheck{Term: term, Role: role, Cause: history.CauseInterval})
}

// Commit proposes a command on the leader and applies it on the given nodes.
func (s *Story) Commit(leader int32, term uint64, a history.Apply, on ...int32) *history.Apply {
	s.tries[leader]++
	s.Event(leader, &history.Propose{Command: a.Command, Key: a.Key, Term: term, Role: history.RoleLeader, Leader: leader, Attempt: s.tries[leader], Outcome: history.ProposeAccepted})
	return s.Enter(leader, term, a, on...)
}

// Enter applies a committed entry on the given nodes.
func (s *Story) Enter(proposer int32, term uint64, a history.Apply, on ...int32) *history.Apply {
	s.Index++
	a.Index, a.Term, a.Proposer, a.ProposerTerm, a.ProposerBoot, a.Attempt = s.Index, term, proposer, term, 1, s.tries[proposer]
	a.Outcome = cmp.Or(a.Outcome, history.Applied)
	for _, n := range on {
		b := a
		s.Event(n, &b)
	}
	return &a
}

// Snapshot has a node report that a snapshot replaced its state, and the hash of the new state.
func (s *Story) Snapshot(node int32, what string, index, hash uint64) {
	s.Event(node, &history.Snapshot{What: what, Index: index, Term: 1, Bytes: 100})
	s.Event(node, &history.StateHash{Index: index, Hash: hash})
}

func Election(partition string, epoch int32) history.Apply {
	return history.Apply{Command: "set_partition_leader", Key: partition, ExpectedEpoch: epoch}
}

func TopicCommand(command, topic string) history.Apply {
	return history.Apply{Command: command, Key: topic, ExpectedEpoch: -1}
}

// Interval is a periodic check of the raft leader, two seconds after the last.
func (s *Story) Interval(node int32, term uint64) {
	s.Now += 2 * Second
	s.Check(node, term, history.RoleLeader)
}

// ThreeNodes is a cluster with its first controller.
func ThreeNodes() *Story {
	s := NewStory()
	s.Run.Nodes = 3
	s.Run.ElectionInterval, s.Run.SessionTimeout = 2*Second, Second
	for n := int32(1); n <= 3; n++ {
		s.Event(n, &history.Started{Nodes: []int32{1, 2, 3}})
	}
	s.Leads(1, 1)
	return s
}

// Life is a topic that is created, given a leader, and deleted, as the given nodes report it.
func (s *Story) Life(topic string, on ...int32) {
	s.Commit(2, 3, TopicCommand("create_topic", topic), on...)
	s.Commit(2, 3, Election(topic+"-0", 0), on...)
	s.Commit(2, 3, TopicCommand("delete_topic", topic), on...)
}
