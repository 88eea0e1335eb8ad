package attached

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/admin"
	"soak/internal/kafka/request"
	"soak/workloads/connect"
)

// State is what the brokers say of all topics at one time.
type State struct {
	Topics []TopicState // by name

	live []int32 // brokers that are up
}

// TopicState is one topic, whoever it belongs to.
type TopicState struct {
	Name       string
	MinISR     int // in-sync replicas that a write with acks=all needs; 0: not readable
	Partitions []PartitionState

	raft bool // as on Redpanda, a partition needs a majority of its replicas, whatever MinISR is

	holdsBack bool // below MinISR the high watermark stands still, as from Kafka 3.7 on (KIP-966)
}

// PartitionState is one of its partitions.
type PartitionState struct {
	ID            int32
	Leader        int32 // -1: none
	Replicas, ISR []int32
}

// noteRelease takes a broker of an unknown release for a new one: that warns of more.
func (s *State) noteRelease(to *connect.Cluster) {
	holdsBack := !allBefore37(to)
	for i := range s.Topics {
		s.Topics[i].holdsBack = holdsBack
	}
}

// listState asks a broker, or any, for all topics, without their settings.
func listState(ctx context.Context, of kmsg.Requestor) (*State, error) {
	resp, err := request.MetadataOfAll().RequestWith(ctx, of)
	if err != nil {
		return nil, err
	}
	s := &State{live: request.BrokerIDs(resp)}
	for _, t := range resp.Topics {
		if t.Topic == nil || t.ErrorCode != 0 { // one that is being created or deleted
			continue
		}
		now := TopicState{Name: *t.Topic, raft: admin.FromRedpanda(resp)}
		for _, p := range t.Partitions {
			leader, isr := admin.Leadership(resp, &p)
			now.Partitions = append(now.Partitions, PartitionState{ID: p.Partition, Leader: leader, Replicas: p.Replicas, ISR: isr})
		}
		slices.SortFunc(now.Partitions, func(a, b PartitionState) int { return cmp.Compare(a.ID, b.ID) })
		s.Topics = append(s.Topics, now)
	}
	slices.SortFunc(s.Topics, func(a, b TopicState) int { return cmp.Compare(a.Name, b.Name) })
	return s, nil
}

// minISRs reads min.insync.replicas of topics. It is 0 where the server has no such setting. A
// topic that cannot be read is missing, and unread says why.
func minISRs(ctx context.Context, of kmsg.Requestor, names []string) (least map[string]int, unread, err error) {
	least = map[string]int{}
	if len(names) == 0 {
		return least, nil, nil
	}
	resp, err := request.DescribeTopicConfigs([]string{minISR}, names...).RequestWith(ctx, of)
	if err != nil {
		return least, nil, err
	}
	for _, topic := range resp.Resources {
		if topic.ErrorCode != 0 {
			if topic.ErrorCode != kerr.UnknownTopicOrPartition.Code { // deleted since it was listed
				unread = kerr.ErrorForCode(topic.ErrorCode)
			}
			continue
		}
		least[topic.ResourceName], _ = strconv.Atoi(request.Configs(topic.Configs).Value(minISR))
	}
	return least, unread, nil
}

// Own reports whether a run of Soak made the topic.
func (t *TopicState) Own() bool { return ofAnyRun(t.Name) }

// needs is how many replicas of a partition must be in sync for a write with acks=all.
func (t *TopicState) needs(p *PartitionState) int {
	if t.raft {
		return admin.Majority(len(p.Replicas))
	}
	return max(1, min(t.MinISR, len(p.Replicas)))
}

// Replicas is how many the partition with the fewest has.
func (t *TopicState) Replicas() int {
	least := 0
	for i := range t.Partitions {
		if n := len(t.Partitions[i].Replicas); i == 0 || n < least {
			least = n
		}
	}
	return least
}

// Suffers says what clients of the topic meet while so many brokers are away, "" for nothing but a
// change of leaders.
func (t *TopicState) Suffers(away int) string {
	says := ""
	for i := range t.Partitions {
		p := &t.Partitions[i]
		switch left := len(p.ISR) - away; {
		case left <= 0, t.raft && left < t.needs(p):
			return "can neither be written nor read"
		case left < t.needs(p):
			if says = "takes no writes with acks=all"; t.holdsBack {
				says += ", and consumers get no new records"
			}
		}
	}
	return says
}

// Lagging counts the partitions that lack replicas in sync, and names the first.
func (s *State) Lagging() (n int, first string) {
	for i := range s.Topics {
		t := &s.Topics[i]
		for _, p := range t.Partitions {
			if len(p.ISR) >= len(p.Replicas) && p.Leader >= 0 {
				continue
			}
			if n++; n == 1 {
				first = fmt.Sprintf("%s-%d", t.Name, p.ID)
			}
		}
	}
	return n, first
}

// Sufferers are the topics of others for which Suffers says something, those with the fewest
// replicas first.
func (s *State) Sufferers(away int) []*TopicState {
	var out []*TopicState
	for i := range s.Topics {
		if t := &s.Topics[i]; !t.Own() && t.Suffers(away) != "" {
			out = append(out, t)
		}
	}
	slices.SortStableFunc(out, func(a, b *TopicState) int { return a.Replicas() - b.Replicas() })
	return out
}
