package member

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

func rebalanced(all []history.TopicPartition, owned [][]history.TopicPartition, generations []int32, first int) (shares [][]history.TopicPartition) {
	var members []kmsg.JoinGroupResponseMember
	for i, partitions := range owned {
		m := &Member{config: Config{Protocol: history.ProtocolCooperative}, generation: generations[i]}
		for _, p := range partitions {
			m.owned = append(m.owned, m.newPartition(p))
		}
		members = append(members, kmsg.JoinGroupResponseMember{MemberID: fmt.Sprint(i), ProtocolMetadata: m.joinRequest().Protocols[0].Metadata})
	}
	for _, a := range assign(all, members, first) {
		shares = append(shares, decodeAssignment(a.MemberAssignment))
	}
	return shares
}

func TestPartitionsMoveOnlyWhenGivenUpAndSettleInTwoRounds(t *testing.T) {
	for seed := range uint64(300) {
		r := gen.NewRand(seed)
		all := workload.Partitions(history.TopicInfo{Name: "a", Partitions: int32(1 + r.Intn(6))}, history.TopicInfo{Name: "b", Partitions: int32(r.Intn(6))})
		n := 1 + r.Intn(5)
		owned, owner := make([][]history.TopicPartition, n), map[history.TopicPartition]int{}
		for _, p := range all {
			if i := r.Intn(n + 1); i < n {
				owned[i], owner[p] = append(owned[i], p), i
			}
		}
		generations := make([]int32, n)
		first := rebalanced(all, owned, generations, r.Intn(n))
		for i, share := range first {
			for _, p := range share {
				if was, had := owner[p]; had && was != i {
					t.Fatalf("seed %d: %s went from %d straight to %d", seed, p, was, i)
				}
			}
		}
		second := rebalanced(all, first, generations, r.Intn(n))
		got := slices.Concat(second...)
		if len(got) != len(all) || slices.ContainsFunc(all, func(p history.TopicPartition) bool { return !slices.Contains(got, p) }) {
			t.Fatalf("seed %d: %v became %v and then %v", seed, owned, first, second)
		}
		for _, share := range second {
			if len(share) < len(all)/n || len(share) > len(all)/n+1 {
				t.Fatalf("seed %d: uneven shares %v", seed, second)
			}
		}
	}
}

func TestTheLaterGenerationKeepsAPartitionThatTwoClaim(t *testing.T) {
	all := workload.Partitions(history.TopicInfo{Name: "a", Partitions: 2})
	got := rebalanced(all, [][]history.TopicPartition{all[:1], all[:1]}, []int32{3, 4}, 0)
	if text := fmt.Sprint(got); text != "[[a-1] [a-0]]" {
		t.Error(text)
	}
}
