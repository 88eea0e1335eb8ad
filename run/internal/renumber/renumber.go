// Package renumber lets a run call its nodes n1, n2, n3, whatever broker ids their server gives
// them. It translates the ids on the connections of Soak's own clients, so that faults, records and
// checkers have one name for a node. Package run calls it.
//
//	dial = renumber.Of([]int32{7001, 0, 42}).Dial(dial) // clients see the brokers 1, 2 and 3
//
// It must hide no defect: different ids stay different, and a message that it cannot read, or that
// names no broker, passes byte for byte. Only the ids that one node has had become one.
package renumber

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Table is a permutation of all ids. The zero value changes none.
type Table struct {
	toNode, toBroker map[int32]int32
	later            *laterIDs // nil: the nodes keep their ids
}

// Of takes the broker ids of n1, n2 and so on, which must differ. A number of a node that is no
// broker's id gets an id in exchange, so a broker that does not exist never passes for a node.
func Of(ids []int32) Table {
	t := Table{toNode: map[int32]int32{}, toBroker: map[int32]int32{}}
	add := func(broker, node int32) {
		if broker != node {
			t.toNode[broker], t.toBroker[node] = node, broker
		}
	}
	spare := slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return id >= 1 && int(id) <= len(ids) })
	for i, id := range ids {
		node := int32(i + 1)
		if add(id, node); !slices.Contains(ids, node) {
			add(node, spare[0])
			spare = spare[1:]
		}
	}
	return t
}

// Changes reports whether any node has another id than its number.
func (t Table) Changes() bool { return len(t.toNode) > 0 }

// translation changes the ids of one message.
type translation struct {
	to      map[int32]int32
	changed bool
}

func (t *translation) id(id *int32) {
	if other, differs := t.to[*id]; differs {
		*id, t.changed = other, true
	}
}

func (t *translation) lists(lists ...[]int32) {
	for _, list := range lists {
		each(list, t.id)
	}
}

func (t *translation) resource(kind kmsg.ConfigResourceType, name *string) {
	if n, err := strconv.ParseInt(*name, 10, 32); err == nil && kind == kmsg.ConfigResourceTypeBroker {
		id := int32(n)
		t.id(&id)
		*name = strconv.Itoa(int(id))
	}
}

func each[T any](list []T, change func(*T)) {
	for i := range list {
		change(&list[i])
	}
}

// The requests of Soak's clients that name brokers, and those whose responses do.
var (
	inRequests = []kmsg.Key{
		kmsg.ApiVersions, kmsg.CreateTopics, kmsg.CreatePartitions, kmsg.AlterPartitionAssignments, kmsg.DescribeConfigs, kmsg.IncrementalAlterConfigs,
	}
	inResponses = []kmsg.Key{
		kmsg.Metadata, kmsg.FindCoordinator, kmsg.Produce, kmsg.Fetch, kmsg.DescribeCluster, kmsg.ListPartitionReassignments,
		kmsg.DescribeConfigs, kmsg.IncrementalAlterConfigs,
	}
)

func (t *translation) request(m message) {
	switch m := m.(type) {
	case *kmsg.ApiVersionsRequest:
		t.id(&m.NodeID)
	case *kmsg.CreateTopicsRequest:
		for _, topic := range m.Topics {
			each(topic.ReplicaAssignment, func(p *kmsg.CreateTopicsRequestTopicReplicaAssignment) { t.lists(p.Replicas) })
		}
	case *kmsg.CreatePartitionsRequest:
		for _, topic := range m.Topics {
			each(topic.Assignment, func(p *kmsg.CreatePartitionsRequestTopicAssignment) { t.lists(p.Replicas) })
		}
	case *kmsg.AlterPartitionAssignmentsRequest:
		for _, topic := range m.Topics {
			each(topic.Partitions, func(p *kmsg.AlterPartitionAssignmentsRequestTopicPartition) { t.lists(p.Replicas) })
		}
	case *kmsg.DescribeConfigsRequest:
		each(m.Resources, func(r *kmsg.DescribeConfigsRequestResource) { t.resource(r.ResourceType, &r.ResourceName) })
	case *kmsg.IncrementalAlterConfigsRequest:
		each(m.Resources, func(r *kmsg.IncrementalAlterConfigsRequestResource) { t.resource(r.ResourceType, &r.ResourceName) })
	}
}

func (t *translation) response(m message) {
	switch m := m.(type) {
	case *kmsg.MetadataResponse:
		t.id(&m.ControllerID)
		each(m.Brokers, func(b *kmsg.MetadataResponseBroker) { t.id(&b.NodeID) })
		for _, topic := range m.Topics {
			each(topic.Partitions, func(p *kmsg.MetadataResponseTopicPartition) {
				t.id(&p.Leader)
				t.lists(p.Replicas, p.ISR, p.OfflineReplicas)
			})
		}
	case *kmsg.FindCoordinatorResponse:
		t.id(&m.NodeID)
		each(m.Coordinators, func(c *kmsg.FindCoordinatorResponseCoordinator) { t.id(&c.NodeID) })
	case *kmsg.ProduceResponse:
		each(m.Brokers, func(b *kmsg.ProduceResponseBroker) { t.id(&b.NodeID) })
		for _, topic := range m.Topics {
			each(topic.Partitions, func(p *kmsg.ProduceResponseTopicPartition) { t.id(&p.CurrentLeader.LeaderID) })
		}
	case *kmsg.FetchResponse:
		each(m.Brokers, func(b *kmsg.FetchResponseBroker) { t.id(&b.NodeID) })
		for _, topic := range m.Topics {
			each(topic.Partitions, func(p *kmsg.FetchResponseTopicPartition) {
				t.id(&p.CurrentLeader.LeaderID)
				t.id(&p.PreferredReadReplica)
			})
		}
	case *kmsg.DescribeClusterResponse:
		t.id(&m.ControllerID)
		each(m.Brokers, func(b *kmsg.DescribeClusterResponseBroker) { t.id(&b.NodeID) })
	case *kmsg.ListPartitionReassignmentsResponse:
		for _, topic := range m.Topics {
			for _, p := range topic.Partitions {
				t.lists(p.Replicas, p.AddingReplicas, p.RemovingReplicas)
			}
		}
	case *kmsg.DescribeConfigsResponse:
		each(m.Resources, func(r *kmsg.DescribeConfigsResponseResource) { t.resource(r.ResourceType, &r.ResourceName) })
	case *kmsg.IncrementalAlterConfigsResponse:
		each(m.Resources, func(r *kmsg.IncrementalAlterConfigsResponseResource) { t.resource(r.ResourceType, &r.ResourceName) })
	}
}
