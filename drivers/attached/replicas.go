package attached

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"soak/internal/kafka/admin"
)

// targetReplicas is how many replicas a topic has once its reassignments are over. Until then,
// Metadata lists both the old and the new ones. The partition with the fewest counts.
func targetReplicas(ctx context.Context, client *kadm.Client, t kadm.TopicDetail) (int, error) {
	var counts []int
	lagging := kadm.TopicsSet{} // a reassignment ends when its replicas are in sync
	for _, p := range t.Partitions {
		if len(p.ISR) >= len(p.Replicas) {
			counts = append(counts, len(p.Replicas))
		} else {
			lagging.Add(t.Topic, p.Partition)
		}
	}
	if len(lagging) > 0 {
		ctx, cancel := context.WithTimeout(ctx, quorumTimeout)
		defer cancel()
		moves, err := client.ListPartitionReassignments(ctx, lagging)
		if err != nil && len(counts) == 0 {
			return 0, fmt.Errorf("its replicas may be in transit; wait until they are in sync, or allow %s: %w", admin.DescribeCluster, err)
		}
		for id := range lagging[t.Topic] {
			counts = append(counts, len(t.Partitions[id].Replicas)-len(moves[t.Topic][id].RemovingReplicas))
		}
	}
	if len(counts) == 0 {
		return 0, errors.New("it has no partitions")
	}
	return slices.Min(counts), nil
}
