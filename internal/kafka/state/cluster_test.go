package state

import (
	"fmt"
	"slices"
	"testing"

	"soak/history"
)

var orders = history.TopicPartition{Topic: "orders"}

func entry(index uint64, change history.PartitionChange) *history.Event {
	changes := []history.PartitionChange{change}
	return &history.Event{Body: &history.Apply{Index: index, Outcome: history.Applied, Changes: changes}}
}

func TestAnOfflineReplicaIsNotInSync(t *testing.T) {
	both := []int32{1, 2}
	seen := &history.PartitionSeen{Topic: "orders", Leader: 1, ISR: both, Replicas: both, Offline: []int32{2}}
	failed := Polled(seen, 0)
	if listed := failed.AsListed(); !slices.Equal(listed.ISR, []int32{1, 2}) {
		t.Errorf("the listed ISR is %v", listed.ISR)
	}
	if !failed.UnderReplicated() || !slices.Equal(failed.ISR, []int32{1}) {
		t.Errorf("with n2 offline, the ISR is %v", failed.ISR)
	}
}

func TestARunLoopWaitsByTheListedISR(t *testing.T) {
	c := NewCluster([]history.TopicPartition{orders})
	poll := func(isr []int32, offline ...int32) Change {
		seen := &history.PartitionSeen{Topic: "orders", Leader: 1, ISR: isr, Replicas: []int32{1, 2}, Offline: offline}
		return c.Read(&history.Event{Body: seen})[0]
	}
	poll([]int32{1, 2})
	if failed := poll([]int32{1, 2}, 2); failed.ShrinksISR() || failed.New.UnderReplicated() {
		t.Errorf("with n2 offline but listed, the ISR is %v", failed.New.ISR)
	}
	if shrunk := poll([]int32{1}, 2); !shrunk.ShrinksISR() {
		t.Errorf("the ISR went from %v to %v", shrunk.Old.ISR, shrunk.New.ISR)
	}
}

func TestAFixedPartitionGoesByItsEpoch(t *testing.T) {
	c := NewCluster([]history.TopicPartition{orders})
	c.Read(entry(1, history.PartitionChange{Topic: "orders", Leader: 1}))
	c.Read(entry(9, history.PartitionChange{Topic: "other", Leader: 1})) // by a node that got a snapshot
	c.Read(entry(5, history.PartitionChange{Topic: "orders", Leader: 2, PartitionEpoch: 1}))
	repeated := c.Read(entry(1, history.PartitionChange{Topic: "orders", Leader: 1}))
	if len(repeated) > 0 || !c.Of(orders).LedBy(2) || len(c.Partitions) != 1 {
		t.Errorf("n%d leads, and %v are followed", c.Of(orders).Leader, c.Partitions)
	}
}

func TestTopicsComeAndGo(t *testing.T) {
	c := NewCluster(nil)
	c.AllTopics = true
	c.Read(entry(1, history.PartitionChange{Topic: "orders", Leader: 1, PartitionEpoch: 7}))
	c.Read(entry(2, history.PartitionChange{Topic: "orders", Gone: true}))
	if c.Of(orders) != nil || len(c.Partitions) > 0 {
		t.Errorf("after the deletion, %v are followed", c.Partitions)
	}
	c.Read(entry(3, history.PartitionChange{Topic: "orders", Leader: 2}))
	c.Read(entry(1, history.PartitionChange{Topic: "orders", Leader: 1, PartitionEpoch: 7}))
	if !c.Of(orders).LedBy(2) || len(c.Partitions) != 1 {
		t.Errorf("n%d leads, and %v are followed", c.Of(orders).Leader, c.Partitions)
	}
}

func TestNodesGoAndComeBack(t *testing.T) {
	var nodes Nodes
	for _, step := range []struct {
		event history.Event
		want  string // down, and silent
	}{
		{history.Event{Body: &history.Exit{Of: 2}}, "[2] []"},
		{history.Event{Body: &history.Exit{Of: 2}}, "[2] []"},
		{history.Event{Body: &history.BrokerSeen{Of: 3}}, "[2] [3]"},
		{history.Event{Node: 2, Body: &history.Started{}}, "[] [3]"},
		{history.Event{Body: &history.BrokerSeen{Of: 3, Answers: true}}, "[] []"},
	} {
		nodes.Read(&step.event)
		if got := fmt.Sprint(nodes.Down, nodes.Silent); got != step.want {
			t.Errorf("after %+v: %s, want %s", step.event.Body, got, step.want)
		}
	}
}
