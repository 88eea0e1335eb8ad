package judgetest

import (
	"fmt"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// Seen adds what the brokers say of the partition.
func (s *Story) Seen(leader, epoch int32) {
	s.Event(0, &history.PartitionSeen{Topic: "orders", Leader: leader, LeaderEpoch: epoch, ISR: []int32{1001, 1002}, Replicas: []int32{1002, 1001}})
}

// Change is the state of a partition of topic "orders" after an entry.
func Change(leader, leaderEpoch, partitionEpoch int32, isr ...int32) history.PartitionChange {
	return history.PartitionChange{
		Topic: "orders", Leader: leader, LeaderEpoch: leaderEpoch, PartitionEpoch: partitionEpoch, ISR: isr, Replicas: []int32{1, 2, 3},
	}
}

// Changes is an applied command that leaves orders-0 in a state. Creations and registrations expect
// no epoch.
func Changes(command string, ch history.PartitionChange) history.Apply {
	a := history.Apply{Command: command, Key: "orders-0", ExpectedEpoch: ch.PartitionEpoch - 1, Changes: []history.PartitionChange{ch}}
	if command == judge.CreateTopicCommand {
		a.Key, a.ExpectedEpoch = "orders", -1
	}
	return a
}

func (s *Story) Created() {
	s.Enter(1, 1, Changes(judge.CreateTopicCommand, Change(1, 0, 0, 1, 2, 3)), 1, 2, 3)
}

func (s *Story) Deleted(on ...int32) {
	a := TopicCommand("delete_topic", "orders")
	a.Changes = []history.PartitionChange{{Topic: "orders", Leader: -1, Gone: true}}
	s.Enter(1, 1, a, on...)
}

// View is a node's report about its replica of orders-0.
func (s *Story) View(node int32, role string, leader, leaderEpoch, partitionEpoch int32, high, end int64) *history.Partition {
	v := &history.Partition{
		Topic: "orders", Role: role, Leader: leader, LeaderEpoch: leaderEpoch, PartitionEpoch: partitionEpoch, ISR: []int32{1, 2, 3},
		HighWatermark: high, LogEnd: end, Cause: "change",
	}
	s.Event(node, v)
	return v
}

// Starts is the same with the start of the log, and the cause of the event.
func (s *Story) Starts(node int32, role string, start, high, end int64, cause string) *history.Partition {
	v := s.View(node, role, 1, 0, 0, high, end)
	v.LogStart, v.Cause = start, cause
	return v
}

// InSync commits a state of orders-0.
func (s *Story) InSync(leader int32, isr []int32, eligible ...int32) {
	c := Change(leader, int32(s.Index), int32(s.Index), isr...)
	c.Eligible = eligible
	s.Enter(1, 1, Changes("change_isr", c), 1, 2, 3)
}

// ISR adds an entry of the log that leaves a partition of three replicas with a leader and an ISR.
func (s *Story) ISR(at int64, topic, command string, leader int32, isr ...int32) {
	s.Index++
	s.Event(0, &history.Apply{Index: s.Index, Command: command, Key: topic, Outcome: history.Applied, ExpectedEpoch: -1, Changes: []history.PartitionChange{
		{Topic: topic, Leader: leader, PartitionEpoch: int32(s.Index), ISR: isr, Replicas: []int32{1, 2, 3}, Gone: command == "delete_topic"},
	}}).Time = at
}

// Elects has n2 apply its election as leader of some partitions of the topic orders.
func (s *Story) Elects(epoch int32, partitions ...int32) {
	for _, p := range partitions {
		a := Changes("set_partition_leader", Change(2, epoch, epoch, 1, 2, 3))
		a.Key, a.Changes[0].Partition = fmt.Sprintf("orders-%d", p), p
		s.Enter(1, 1, a, 2)
	}
}

func (s *Story) Commits(seconds float64, ch history.PartitionChange) {
	s.At(seconds)
	s.Enter(1, 1, Changes("change_isr", ch), 1, 2)
}

// Placement is a state of orders-0. Each digit is a node.
type Placement struct {
	Leader                          int32
	Replicas, ISR, Adding, Removing string
}

func digits(text string) (ids []int32) {
	for _, c := range text {
		ids = append(ids, c-'0')
	}
	return ids
}

// Place adds an entry of the log. Each has a new leader epoch.
func (s *Story) Place(at int64, p Placement) {
	s.Index++
	s.Event(0, &history.Apply{Index: s.Index, Command: "alter_partition", Key: "orders", Outcome: history.Applied, ExpectedEpoch: -1, Changes: []history.PartitionChange{{
		Topic: "orders", Leader: p.Leader, LeaderEpoch: int32(s.Index), PartitionEpoch: int32(s.Index),
		Replicas: digits(p.Replicas), ISR: digits(p.ISR), Adding: digits(p.Adding), Removing: digits(p.Removing),
	}}}).Time = at
}

func (s *Story) Reassign(from, healAsked, healed int64) {
	s.Faults = append(s.Faults, &history.Fault{ID: 2, Kind: chaos.Reassign, Nodes: []int32{1}, Asked: from, Effective: from, HealAsked: healAsked, Healed: healed})
}

// TakesOver makes n2 leader of orders-0.
func (s *Story) TakesOver(seconds float64) {
	s.At(seconds)
	s.Enter(2, 2, Changes("set_partition_leader", Change(2, 1, 1, 2, 3)), 2, 3)
	s.View(2, "leader", 2, 1, 1, 0, 0)
}

// Rejoins makes the ISR full again.
func (s *Story) Rejoins(seconds float64) {
	s.At(seconds)
	s.Enter(2, 2, Changes("change_isr", Change(2, 1, 2, 1, 2, 3)), 2, 3)
}

func (s *Story) Registers(node int32, changes ...history.PartitionChange) {
	s.Enter(1, 1, history.Apply{Command: "register_broker", Key: fmt.Sprintf("broker-%d", node), ExpectedEpoch: -1, Changes: changes}, 1, 2, 3)
}
