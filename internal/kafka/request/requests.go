package request

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// The kinds of key that have a coordinator.
const (
	OfGroup int8 = iota
	OfTransaction
)

// FindCoordinator has the key in the fields of all versions.
func FindCoordinator(kind int8, key string) *kmsg.FindCoordinatorRequest {
	return &kmsg.FindCoordinatorRequest{CoordinatorType: kind, CoordinatorKey: key, CoordinatorKeys: []string{key}}
}

// Coordinator reads a response to FindCoordinator of any version. It is empty if resp is nil.
func Coordinator(resp kmsg.Response) (c kmsg.FindCoordinatorResponseCoordinator) {
	if r, _ := resp.(*kmsg.FindCoordinatorResponse); r != nil && len(r.Coordinators) > 0 {
		c = r.Coordinators[0]
	} else if r != nil {
		c.NodeID, c.Host, c.Port, c.ErrorCode = r.NodeID, r.Host, r.Port, r.ErrorCode
	}
	return c
}

// OffsetFetch names the partitions in the fields of all versions. Those of a topic must be
// neighbours.
func OffsetFetch(group string, stable bool, partitions ...history.TopicPartition) *kmsg.OffsetFetchRequest {
	req, g := &kmsg.OffsetFetchRequest{Group: group, RequireStable: stable}, kmsg.NewOffsetFetchRequestGroup()
	for _, p := range partitions {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
			req.Topics = append(req.Topics, kmsg.OffsetFetchRequestTopic{Topic: p.Topic})
		}
		t := &req.Topics[len(req.Topics)-1]
		t.Partitions = append(t.Partitions, p.Partition)
	}
	for _, t := range req.Topics {
		g.Topics = append(g.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	g.Group = group
	req.Groups = append(req.Groups, g)
	return req
}
