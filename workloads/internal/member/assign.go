package member

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// claim is a cooperative member's word that it still has a partition.
type claim struct {
	member     int
	generation int32
}

// assign shares the partitions evenly, and leaves each with its owner where it can. One that must
// move goes to nobody, until its owner has given it up and joined again. Eager members own nothing.
//
// The member with the number first is served first. Leaders draw it, so that their assignments
// differ if a coordinator hands out one generation twice.
func assign(all []history.TopicPartition, members []kmsg.JoinGroupResponseMember, first int) []kmsg.SyncGroupRequestGroupAssignment {
	n := len(members)
	if n == 0 {
		return nil
	}
	claims, shares := claimsOf(members), make([][]history.TopicPartition, n)
	larger := len(all) % n // so many members get one more
	var free []history.TopicPartition
	for _, p := range all {
		switch c, claimed := claims[p]; {
		case !claimed:
			free = append(free, p)
		case len(shares[c.member]) < len(all)/n:
			shares[c.member] = append(shares[c.member], p)
		case len(shares[c.member]) == len(all)/n && larger > 0:
			shares[c.member] = append(shares[c.member], p)
			larger--
		}
	}
	for _, p := range free {
		poorest := first % n
		for i := range n {
			if other := (first + i) % n; len(shares[other]) < len(shares[poorest]) {
				poorest = other
			}
		}
		shares[poorest] = append(shares[poorest], p)
	}
	out := make([]kmsg.SyncGroupRequestGroupAssignment, n)
	for i, m := range members {
		share := slices.DeleteFunc(slices.Clone(all), func(p history.TopicPartition) bool { return !slices.Contains(shares[i], p) })
		out[i].MemberID, out[i].MemberAssignment = m.MemberID, (&kmsg.ConsumerMemberAssignment{Topics: byTopic(share)}).AppendTo(nil)
	}
	return out
}

// claimsOf believes the later generation if two members claim one partition.
func claimsOf(members []kmsg.JoinGroupResponseMember) map[history.TopicPartition]claim {
	claims := map[history.TopicPartition]claim{}
	for i, m := range members {
		var subscription kmsg.ConsumerMemberMetadata
		if subscription.ReadFrom(m.ProtocolMetadata) != nil {
			continue
		}
		for _, t := range subscription.OwnedPartitions {
			for _, number := range t.Partitions {
				p := history.TopicPartition{Topic: t.Topic, Partition: number}
				if old, claimed := claims[p]; !claimed || old.generation < subscription.Generation {
					claims[p] = claim{i, subscription.Generation}
				}
			}
		}
	}
	return claims
}

// byTopic takes partitions that are in the order of their topics.
func byTopic(partitions []history.TopicPartition) (topics []kmsg.ConsumerMemberAssignmentTopic) {
	for _, p := range partitions {
		if n := len(topics); n == 0 || topics[n-1].Topic != p.Topic {
			topics = append(topics, kmsg.ConsumerMemberAssignmentTopic{Topic: p.Topic})
		}
		t := &topics[len(topics)-1]
		t.Partitions = append(t.Partitions, p.Partition)
	}
	return topics
}

func decodeAssignment(raw []byte) (partitions []history.TopicPartition) {
	var given kmsg.ConsumerMemberAssignment
	if given.ReadFrom(raw) != nil { // a member without partitions may get no bytes
		return nil
	}
	for _, t := range given.Topics {
		for _, number := range t.Partitions {
			partitions = append(partitions, history.TopicPartition{Topic: t.Topic, Partition: number})
		}
	}
	return partitions
}
