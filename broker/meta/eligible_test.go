package meta

import (
	"slices"
	"testing"
)

func TestEligibleReplicasReplaceALastMemberWithoutLogs(t *testing.T) {
	minISR := func(value string) Change {
		return &AlterConfigs{Name: "orders", Set: []Config{{"min.insync.replicas", value}}}
	}
	_, id := newOrders(t)
	isr := func(epoch int32, members ...int32) Change {
		return &SetLeader{At: At{PartitionID: PartitionID{Topic: id}, Name: "orders", ExpectedEpoch: epoch}, Leader: 1, ISR: members}
	}
	restart := func(node int32, unclean uint64) Change {
		return &Register{Broker: Broker{ID: node, Boot: 2}, Unclean: unclean}
	}
	for _, c := range []struct {
		name    string
		changes []Change
		want    []int32
	}{
		{"both left at once", []Change{isr(0, 1)}, []int32{2, 3}},
		{"one left while writes went on", []Change{isr(0, 1, 2), isr(1, 1)}, []int32{2}},
		{"writes went on after one came back", []Change{isr(0, 1), isr(1, 1, 3), isr(2, 1)}, []int32{3}},
		{"a restart loses nothing", []Change{isr(0, 1), restart(2, 0)}, []int32{2, 3}},
		{"one has lost records too", []Change{isr(0, 1), restart(2, 1)}, []int32{3}},
		{"one left because it had lost records", []Change{isr(0, 1, 2), restart(2, 1)}, nil},
		{"a higher minimum", []Change{minISR("3"), isr(0, 1, 2), restart(2, 1)}, []int32{3}},
		{"it took writes alone for a while", []Change{isr(0, 1), minISR("1"), minISR("2")}, nil},
		{"another member is left", []Change{minISR("3"), isr(0, 1, 2)}, nil},
		{"it is registered already", []Change{isr(0, 1), restart(1, 1)}, nil},
	} {
		// It makes no difference which of the changes are still on their way through raft.
		for applied := range len(c.changes) + 1 {
			s, _ := newOrders(t)
			for _, change := range c.changes[:applied] {
				s.Apply(s.Index+1, &Command{Do: change})
			}
			s, err := Restore(s.Snapshot())
			if err != nil {
				t.Fatal(err)
			}
			handovers := s.Handovers(c.changes[applied:], &Register{Broker: Broker{ID: 1, Boot: 2}, Unclean: 1})
			for _, change := range c.changes[applied:] {
				s.Apply(s.Index+1, &Command{Do: change})
			}
			var got []int32
			for _, h := range handovers {
				if r := s.Apply(s.Index+1, &Command{Do: h}); r.Refused == "" && h.Partition == 0 {
					got = h.ISR
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%s, %d applied: the ISR becomes %v, want %v", c.name, applied, got, c.want)
			}
		}
	}
}

// Older releases share a cluster with this one, and may get its data directory back.
func TestOnlyEligibleReplicasRaiseTheVersionOfASnapshot(t *testing.T) {
	s, id := newOrders(t)
	s.Apply(s.Index+1, &Command{Do: &SetLeader{At: At{PartitionID: PartitionID{Topic: id}}, Leader: 1, ISR: []int32{1}}})
	marked, hash := s.Snapshot(), s.Hash()
	s.Topic("orders").Partitions[0].Eligible = nil
	if plain := s.Snapshot(); plain[0] != snapshotVersion || marked[0] != markedVersion || len(plain) != len(marked) || s.Hash() != hash {
		t.Errorf("without them:\n%x\nwith them:\n%x", plain, marked)
	}
}
