package families

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/request"
)

// logDirs moves replicas between the directories of a broker (KIP-113).
func logDirs(s *Session) family {
	keyOf := func(broker, partition int32) string {
		return fmt.Sprintf("the directory of partition %d on broker %d", partition, broker)
	}
	dirs := map[int32][]string{}
	describe := func(ctx context.Context, _ int32) (facts, error) {
		described := facts{}
		for _, broker := range s.Brokers() {
			req := request.DescribeLogDirs(s.partition(0), s.partition(1), s.partition(2))
			resp, err := request.As[*kmsg.DescribeLogDirsResponse](s.Send(ctx, broker, req))
			if err != nil {
				return nil, err
			}
			dirs[broker] = nil
			for _, dir := range resp.Dirs {
				dirs[broker] = append(dirs[broker], dir.Dir)
			}
			slices.Sort(dirs[broker])
			for _, replica := range request.StoredReplicas(resp) {
				if replica.Future {
					return nil, unfinishedError(fmt.Sprintf("a move between the log directories of broker %d does not end", broker))
				}
				described[keyOf(broker, replica.Partition)] = replica.Dir
			}
		}
		return described, nil
	}
	open := func(ctx context.Context) error {
		described, err := describe(ctx, 0)
		switch {
		case err != nil:
			return err
		case slices.ContainsFunc(s.Brokers(), func(b int32) bool { return len(dirs[b]) < 2 }):
			return fmt.Errorf("%w: a broker has no second log directory", ErrNotOffered)
		case len(described) < Partitions*len(s.Brokers()):
			return unfinishedError("a broker lacks a replica of the new topic")
		}
		return nil
	}
	moved := func(x exchange) (all []effect) {
		for _, dir := range x.req.(*kmsg.AlterReplicaLogDirsRequest).Dirs {
			for _, t := range dir.Topics {
				for _, partition := range t.Partitions {
					if t.Topic == s.Topic {
						all = append(all, effect{keyOf(x.broker, partition), dir.Dir})
					}
				}
			}
		}
		return all
	}
	ownDir := drawn(func(d *drawing) any {
		if len(dirs[d.broker]) == 0 {
			return nil
		}
		return pick(d.Rand, dirs[d.broker])
	})
	return family{
		needs: kmsg.AlterReplicaLogDirs, open: open, describe: describe, routed: true,
		rows: []row{{key: kmsg.AlterReplicaLogDirs, roles: roles{"Dir": ownDir}, effects: moved}},
	}
}

func reassignments(s *Session) family {
	const preferred, cancelOneIn = 0, 5
	target := func(d *drawing) any {
		if d.oneIn(cancelOneIn) {
			return nil
		}
		brokers := slices.Clone(s.Brokers())
		d.Shuffle(len(brokers), func(i, j int) { brokers[i], brokers[j] = brokers[j], brokers[i] })
		return brokers[:max(1, len(brokers)-d.IntN(2))]
	}
	moved := func(req *kmsg.AlterPartitionAssignmentsRequest) (all []effect) {
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				e := effect{replicasKey(p.Partition), asSet(p.Replicas)}
				if p.Replicas == nil { // what a cancellation leaves depends on how far the move has come
					e.value = anyValue
				}
				if t.Topic == s.Topic {
					all = append(all, e)
				}
			}
		}
		return all
	}
	move := row{key: kmsg.AlterPartitionAssignments, effects: effectsOf(moved), roles: roles{
		"Replicas": drawn(target), "AllowReplicationFactorChange": oneOf(true, true, false),
	}}
	return family{
		needs:    kmsg.AlterPartitionAssignments,
		describe: s.describeReplicas,
		rows: []row{
			move, move,
			// An unclean election may rightly lose records.
			{key: kmsg.ElectLeaders, roles: roles{"ElectionType": always(preferred)}},
			{key: kmsg.ListPartitionReassignments},
		},
	}
}

func replicasKey(partition int32) string { return fmt.Sprint("the replicas of partition ", partition) }

// asSet leaves the order of replicas to the server.
func asSet(replicas []int32) string { return fmt.Sprint(slices.Sorted(slices.Values(replicas))) }

func (s *Session) describeTopic(ctx context.Context, broker int32) (*kmsg.MetadataResponse, *kmsg.MetadataResponseTopic, error) {
	resp, err := request.As[*kmsg.MetadataResponse](s.Send(ctx, broker, request.Metadata(s.Topic)))
	if err != nil {
		return nil, nil, err
	}
	topic := request.TopicMetadata(resp, s.Topic)
	if topic == nil || len(topic.Partitions) < Partitions {
		return nil, nil, unfinishedError("Metadata lacks partitions of a topic")
	}
	return resp, topic, nil
}

func (s *Session) describeReplicas(ctx context.Context, broker int32) (facts, error) {
	_, topic, err := s.describeTopic(ctx, broker)
	if err != nil {
		return nil, err
	}
	described := facts{}
	for _, p := range topic.Partitions {
		if len(p.ISR) < len(p.Replicas) {
			return nil, unfinishedError(fmt.Sprintf("of the replicas %v, only %v come into the ISR", p.Replicas, p.ISR))
		}
		described[replicasKey(p.Partition)] = asSet(p.Replicas)
	}
	if _, _, listed := s.Versions(kmsg.ListPartitionReassignments); !listed {
		return described, nil
	}
	req := request.ListPartitionReassignments(waitMillis)
	moves, err := request.As[*kmsg.ListPartitionReassignmentsResponse](s.Send(ctx, broker, req))
	if err != nil {
		return nil, err
	}
	for p, move := range request.Reassignments(moves) {
		if p.Topic == s.Topic {
			return nil, unfinishedError(fmt.Sprintf("a reassignment that adds %v and removes %v does not end", move.AddingReplicas, move.RemovingReplicas))
		}
	}
	return described, nil
}
