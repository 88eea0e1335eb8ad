package lineage

import (
	"slices"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
	"soak/internal/kafka/state"
)

const second = int64(1e9)

var orders = history.TopicPartition{Topic: "orders"}

// play gives events to a lineage as a report does: only those that it wants by their lines.
func play(l *Lineage, events ...*history.Event) string {
	for _, e := range events {
		if l.wants([]byte(e.Body.Kind()), e.Time, history.AppendEvent(nil, e)) {
			l.event(e)
		}
	}
	var lines []string
	for _, link := range l.Links(10) {
		lines = append(lines, link.Text)
	}
	return strings.Join(lines, "\n")
}

func event(at int64, node int32, b history.Body) *history.Event {
	return &history.Event{Node: node, Boot: 1, Time: at * second, Body: b}
}

func entry(at int64, cause string, partition, leader int32, isr ...int32) *history.Event {
	change := history.PartitionChange{Topic: "orders", Partition: partition, Leader: leader, LeaderEpoch: leader, PartitionEpoch: int32(at), ISR: isr}
	return event(at, 1, &history.Apply{Index: uint64(at), Outcome: history.Applied, Cause: cause, Changes: []history.PartitionChange{change}})
}

func inOrders(at int64) *checkers.Violation {
	return &checkers.Violation{Time: at * second, Facts: checkers.Facts{Topic: "orders", Partition: new(int32)}}
}

func wants(t *testing.T, text string, present, absent []string) {
	t.Helper()
	rest := text
	for _, want := range present {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%q is missing, or out of order:\n%s", want, text)
		}
	}
	for _, unwanted := range absent {
		if strings.Contains(text, unwanted) {
			t.Errorf("%q is told:\n%s", unwanted, text)
		}
	}
}

func TestItSaysHowTheLeaderCameIntoTheISRHoweverLongAgo(t *testing.T) {
	faults := []history.Fault{
		{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: 898 * second, Effective: 898 * second, Healed: 905 * second},
		{ID: 2, Kind: "pause", Nodes: []int32{1}, Asked: 906 * second, Effective: 906 * second},
	}
	text := play(Of(inOrders(910), nil, nil, faults),
		entry(1, "", 0, 1, 1, 2),
		event(2, 1, &history.ISRRequest{TopicPartition: orders, PartitionEpoch: 1, Replica: 3, Joins: true, ReplicaEnd: 7, HighWatermark: 40}),
		entry(3, "alter_partition", 0, 1, 1, 2, 3),
		entry(4, "", 1, 1, 1), entry(5, "expiry", 1, 2, 2),
		event(899, 2, &history.Session{Broker: 1, State: "expired", Silent: 2 * second}),
		entry(900, "expiry", 0, 3, 2, 3),
		event(901, 3, &history.Partition{Topic: "orders", Role: "leader", LeaderEpoch: 3, LogEnd: 9}),
		entry(911, "rebalance", 0, 2, 2, 3))
	wants(t, text, []string{
		"n3 joins the ISR of orders-0", "at offset 7, with the high watermark at 40",
		"n3 becomes the leader of orders-0", "the session of n1 has expired", "fault 1", "n3 begins with log end 9",
	}, []string{"orders-1", "fault 2", "n2 becomes"})
}

func TestItSaysWhatACoordinatorLoaded(t *testing.T) {
	log := history.Journal{TopicPartition: history.TopicPartition{Topic: state.OffsetsTopic, Partition: 2}, End: 5}
	v := &checkers.Violation{Time: 60 * second, Facts: checkers.Facts{Group: "billing"}}
	text := play(Of(v, nil, nil, nil),
		event(1, 1, &history.GroupState{Journal: log, Group: "billing", Phase: history.PhaseStable, Generation: 4}),
		event(2, 1, &history.MemberRemoval{Journal: log, Group: "billing-2", Member: history.CoordinatedMember{ID: "stranger"}}),
		event(9, 2, &history.GroupState{Journal: log, Group: "billing", Loaded: true, Phase: history.PhaseStable, Generation: 3}),
		event(9, 2, &history.CoordinatorChange{Journal: log, Loaded: true}),
		event(20, 2, &history.MemberRemoval{Journal: log, Group: "billing", Member: history.CoordinatedMember{ID: "m1"}, Cause: history.CauseSessionTimeout}))
	wants(t, text, []string{"n2 coordinates", "loads group billing as Stable in generation 3", "n1 has group billing as Stable in generation 4",
		"n2 removes member m1", "session expire"}, []string{"stranger"})
}

func TestResponsesShowThatACoordinatorMoved(t *testing.T) {
	l := Of(&checkers.Violation{Time: 60 * second, Facts: checkers.Facts{Group: "billing"}}, nil, nil, nil)
	for i, node := range []int32{1, 1, 3, 3} {
		at := int64(i+1) * second
		commit := &history.OffsetCommitOp{}
		commit.Group = "billing"
		l.Operation(&history.Operation{Node: node, Invoke: at, Complete: at + 1, Outcome: history.OK, Tagged: history.Tag(commit)})
	}
	if text := play(l); text != "n3 answers as the coordinator of group billing. Before, that was n1" {
		t.Error(text)
	}
}

func TestANightKeepsWhatSurroundsTheEvidence(t *testing.T) {
	write := &history.Operation{Invoke: 5000*second + 1, Produce: &history.ProduceOp{Topic: "orders"}}
	l := Of(inOrders(10000), nil, []*history.Operation{write}, nil)
	for at := range int64(20000) {
		l.event(entry(at+1, "rebalance", 0, int32(at%2+1), 1, 2))
	}
	var times []int64
	for _, link := range l.Links(100) {
		times = append(times, link.At/second)
	}
	if want := []int64{4999, 5000, 5001, 9999, 10000}; !slices.Equal(times, want) {
		t.Errorf("links at %v s, want %v", times, want)
	}
}

func TestItSaysWhatCameToAHalt(t *testing.T) {
	v := inOrders(30)
	v.Facts.Bound = 9e9
	l := Of(v, nil, nil, nil)
	l.applied(3, 1, second)
	l.applied(1, 8, 29*second)
	begin := entry(1, "", 0, 1, 1)
	begin.Body.(*history.Apply).Changes[0].Replicas = []int32{1, 2, 3}
	join := &history.ISRRequest{TopicPartition: orders, Replica: 2, Joins: true}
	txn := func(id string, phase history.CoordinatedPhase) *history.TxnState {
		return &history.TxnState{ID: id, Phase: phase, Partitions: []history.TopicPartition{orders}}
	}
	text := play(l, begin, event(5, 1, join), event(6, 1, &history.ISRRefusal{TopicPartition: orders, Code: 107}), event(8, 1, join),
		event(9, 2, txn("stuck", history.PhasePrepareCommit)),
		event(9, 2, txn("done", history.PhaseOngoing)), event(10, 2, txn("done", history.PhaseCompleteCommit)))
	wants(t, text, []string{
		"n3 applies raft entry 1, and none after it", "asks that n2 join", "It asks again for 3", "INELIGIBLE_REPLICA",
		"transactional id stuck as PrepareCommit", "n3 is missing from the ISR of orders-0",
	}, []string{"id done", "n2 is missing"})
}

func TestItNamesThePassThatRemovedTheRecord(t *testing.T) {
	v := inOrders(30)
	v.Facts.Offsets = &checkers.Range{First: 55, Last: 55}
	text := play(Of(v, nil, nil, nil),
		event(5, 2, &history.Compaction{TopicPartition: orders, Below: 60, Offsets: []int64{3, 55}}),
		event(9, 2, &history.Compaction{TopicPartition: orders, Below: 90, Offsets: []int64{54, 56}}))
	wants(t, text, []string{"n2 compacts orders-0 below offset 60", "Offset 55 is among them"}, []string{"offset 90"})
}

func TestTheCutOfTheOffsetIsToldEvenIfItCameLater(t *testing.T) {
	v := inOrders(30)
	v.Facts.Offsets = &checkers.Range{First: 55, Last: 55}
	text := play(Of(v, nil, nil, nil),
		event(40, 1, &history.Truncation{TopicPartition: orders, To: 50, LogEnd: 60}),
		event(50, 2, &history.Truncation{TopicPartition: orders, To: 70, LogEnd: 80}))
	wants(t, text, []string{"n1 cuts offsets 50 to 59"}, []string{"n2"})
}

func TestARefusedChangeStandsBesideItsEntry(t *testing.T) {
	l := Of(&checkers.Violation{Time: 60 * second, Facts: checkers.Facts{Topic: "orders"}}, nil, nil, nil)
	l.Operation(&history.Operation{
		Node: 2, Invoke: second, Complete: 4 * second, Outcome: history.Failed, Error: "NOT_CONTROLLER",
		Meta: &history.MetaOp{Kind: history.MetaCreate, Name: "orders"},
	})
	text := play(l, event(2, 1, &history.Apply{Index: 9, Command: "create_topic", Key: "orders", Outcome: history.Applied}))
	wants(t, text, []string{"commits entry 9: create topic orders", "NOT_CONTROLLER"}, nil)
}

func TestALossIsFollowedToTheEndOfItsCause(t *testing.T) {
	faults := []history.Fault{{ID: 1, Kind: "power-loss", Nodes: []int32{2}, Asked: 99 * second, Effective: 100 * second, Healed: 127 * second}}
	lost := inOrders(30)
	lost.Kind, lost.Facts.Cause = "lost-overwritten", new(1)
	events := []*history.Event{
		entry(15, "", 0, 1, 1, 2, 3), entry(103, "", 0, 2, 2), entry(107, "", 0, -1, 2), entry(128, "", 0, 2, 2), entry(200, "", 0, 3, 2, 3),
	}
	wants(t, play(Of(lost, nil, nil, faults), events...),
		[]string{"orders-0 loses its leader n2", "fault 1", "n2 becomes the leader"}, []string{"n3 becomes"})
	lost.Kind = "phantom-read"
	wants(t, play(Of(lost, nil, nil, faults), events...), []string{"orders-0 begins"}, []string{"fault 1"})
}

func TestAFaultIsNamedByTheRunnersClock(t *testing.T) {
	faults := []history.Fault{
		{ID: 1, Kind: "kill", Nodes: []int32{2}, Asked: 9 * second, Effective: 9 * second, Healed: 11 * second},
		{ID: 2, Kind: "pause", Nodes: []int32{2}, Asked: 19 * second, Effective: 19 * second},
	}
	l := Of(inOrders(30), nil, nil, faults)
	l.UseClocks(state.Clocks{1: {{Node: 1, Boot: 1, Ahead: 10 * second}}})
	text := play(l, entry(11, "", 0, 2, 1, 2), entry(20, "expiry", 0, 1, 1))
	wants(t, text, []string{"n1 becomes the leader", "fault 1"}, []string{"fault 2"})
}

func TestAnOfflineReplicaIsNotInSync(t *testing.T) {
	seen := func(at int64, offline ...int32) *history.Event {
		return event(at, 0, &history.PartitionSeen{Topic: "orders", Leader: 1, ISR: []int32{1, 2}, Offline: offline})
	}
	text := play(Of(inOrders(30), nil, nil, nil), seen(1), seen(2, 2))
	wants(t, text, []string{"n2 leaves the ISR of orders-0, which is now n1, as its replica is offline"}, nil)
}
