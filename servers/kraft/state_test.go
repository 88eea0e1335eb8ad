package kraft

import (
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kbin"

	"soak/history"
)

var orders = topicID{1: 7}

// record begins a metadata record: frame 1, its type and version.
func record(kind, version uint32) []byte {
	return kbin.AppendUvarint(kbin.AppendUvarint([]byte{1}, kind), version)
}

func appendIDs(b []byte, ids ...int32) []byte {
	b = kbin.AppendCompactArrayLen(b, len(ids))
	for _, id := range ids {
		b = kbin.AppendInt32(b, id)
	}
	return b
}

func topic(name string, id topicID) []byte {
	b := kbin.AppendCompactString(record(topicRecord, 0), name)
	return append(append(b, id[:]...), 0)
}

// created is a partition of version 1, which has directories, with replicas 1, 2 and 3.
func created(id topicID, number, leader int32, isr ...int32) []byte {
	b := append(kbin.AppendInt32(record(partitionRecord, 1), number), id[:]...)
	b = appendIDs(appendIDs(appendIDs(appendIDs(b, 1, 2, 3), isr...)))
	b = kbin.AppendInt32(kbin.AppendInt32(kbin.AppendInt32(b, leader), 0), 0)
	b = append(kbin.AppendCompactArrayLen(b, 3), make([]byte, 3*16)...)
	return append(b, 0)
}

// changed has one field for each tag.
func changed(id topicID, number int32, fields map[uint32][]byte) []byte {
	b := append(kbin.AppendInt32(record(partitionChangeRecord, 0), number), id[:]...)
	b = kbin.AppendUvarint(b, uint32(len(fields)))
	for tag, field := range fields {
		b = append(kbin.AppendUvarint(kbin.AppendUvarint(b, tag), uint32(len(field))), field...)
	}
	return b
}

func TestTheStateThatTheLogGives(t *testing.T) {
	of := func(leader, epoch, change int32, isr ...int32) history.PartitionChange {
		return history.PartitionChange{Topic: "orders", Leader: leader, LeaderEpoch: epoch, PartitionEpoch: change, ISR: isr, Replicas: []int32{1, 2, 3}}
	}
	withEligible := of(-1, 2, 3)
	withEligible.ISR, withEligible.Eligible = nil, []int32{1, 2}
	gone := withEligible
	gone.Gone = true
	s := newState()
	for _, step := range []struct {
		what    string
		record  []byte
		command string
		after   []history.PartitionChange
	}{
		{"a topic", topic("orders", orders), createTopic, nil},
		{"its partition", created(orders, 0, 1, 3, 1, 2), createTopic, []history.PartitionChange{of(1, 0, 0, 1, 2, 3)}},
		{"a smaller ISR, with the same leader", changed(orders, 0, map[uint32][]byte{0: appendIDs(nil, 1, 2)}), alterPartition, []history.PartitionChange{of(1, 0, 1, 1, 2)}},
		{"another leader", changed(orders, 0, map[uint32][]byte{0: appendIDs(nil, 2), 1: kbin.AppendInt32(nil, 2)}), alterPartition, []history.PartitionChange{of(2, 1, 2, 2)}},
		{"no leader, and one that may lead later", changed(orders, 0, map[uint32][]byte{0: appendIDs(nil), 1: kbin.AppendInt32(nil, -1), 6: appendIDs(nil, 2), 7: appendIDs(nil, 1)}), alterPartition, []history.PartitionChange{withEligible}},
		{"a record of another kind", record(17, 0), "", nil},
		{"a change of a partition that is not there", changed(orders, 9, nil), "", nil},
		{"the end of the topic", append(append(record(removeTopicRecord, 0), orders[:]...), 0), deleteTopic, []history.PartitionChange{gone}},
	} {
		c, err := s.apply(step.record)
		if err != nil {
			t.Fatalf("%s: %v", step.what, err)
		}
		if c.command != step.command || !reflect.DeepEqual(c.after, step.after) {
			t.Errorf("%s: %s gives\n%+v, want %s with\n%+v", step.what, c.command, c.after, step.command, step.after)
		}
	}
	if len(s.names) != 0 || len(s.partitions) != 0 {
		t.Error("something is left of the topic")
	}
}

func TestAReassignmentInTheLog(t *testing.T) {
	s := newState()
	for _, step := range []struct {
		record                     []byte
		replicas, adding, removing []int32
	}{
		{created(orders, 0, 1, 1, 2, 3), []int32{1, 2, 3}, nil, nil},
		{changed(orders, 0, map[uint32][]byte{2: appendIDs(nil, 4, 2, 3, 1), 3: appendIDs(nil, 1), 4: appendIDs(nil, 4)}), []int32{4, 2, 3, 1}, []int32{4}, []int32{1}},
		{changed(orders, 0, map[uint32][]byte{0: appendIDs(nil, 1, 2)}), []int32{4, 2, 3, 1}, []int32{4}, []int32{1}},
		{changed(orders, 0, map[uint32][]byte{2: appendIDs(nil, 4, 2, 3), 3: appendIDs(nil), 4: appendIDs(nil)}), []int32{4, 2, 3}, nil, nil},
	} {
		c, err := s.apply(step.record)
		if err != nil {
			t.Fatal(err)
		}
		p := c.after[0]
		if got, want := [][]int32{p.Replicas, p.Adding, p.Removing}, [][]int32{step.replicas, step.adding, step.removing}; !reflect.DeepEqual(got, want) {
			t.Errorf("replicas, adding and removing are %v, want %v", got, want)
		}
	}
}

func TestDamagedMetadataRecords(t *testing.T) {
	for what, value := range map[string][]byte{
		"nothing":           nil,
		"another frame":     {2, 3, 0},
		"half a topic":      topic("orders", orders)[:8],
		"half a partition":  created(orders, 0, 1, 1, 2, 3)[:40],
		"half a tag":        changed(orders, 0, map[uint32][]byte{0: {9}}),
		"an unknown length": append(changed(orders, 0, nil)[:23], 1, 0, 200, 1),
	} {
		s := newState()
		s.partitions[partitionID{topic: orders}] = &partition{}
		if c, err := s.apply(value); err == nil {
			t.Errorf("%s is taken for %+v", what, c)
		}
	}
}

func FuzzMetadataRecord(f *testing.F) {
	f.Add(topic("orders", orders))
	f.Add(created(orders, 0, 1, 1, 2, 3))
	f.Add(changed(orders, 0, map[uint32][]byte{1: {0, 0, 0, 2}}))
	f.Fuzz(func(t *testing.T, value []byte) {
		s := newState()
		s.partitions[partitionID{topic: orders}] = &partition{}
		if c, err := s.apply(value); err != nil && c.command != "" {
			t.Errorf("a refused record still means %+v", c)
		}
	})
}
