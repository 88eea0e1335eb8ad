package admin

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// IsRedpanda recognises Redpanda by its cluster id, which has a prefix for this purpose.
func IsRedpanda(clusterID string) bool { return strings.HasPrefix(clusterID, "redpanda.") }

// FromRedpanda reports whether Redpanda gave the answer.
func FromRedpanda(resp *kmsg.MetadataResponse) bool {
	return resp.ClusterID != nil && IsRedpanda(*resp.ClusterID)
}

// Majority is how many members a raft group needs for a leader and for each write.
func Majority(members int) int { return members/2 + 1 }

// Leadership returns the leader (-1 for none) and in-sync replicas of a partition in resp.
//
// Redpanda lists every replica as in sync, and the former leader when there is none. Only its list
// of live brokers tells more. A replica that is up and lags still counts as in sync.
func Leadership(resp *kmsg.MetadataResponse, p *kmsg.MetadataResponseTopicPartition) (leader int32, isr []int32) {
	if !FromRedpanda(resp) {
		return p.Leader, p.ISR
	}
	isr = slices.DeleteFunc(slices.Clone(p.ISR), func(id int32) bool {
		return !slices.ContainsFunc(resp.Brokers, func(b kmsg.MetadataResponseBroker) bool { return b.NodeID == id })
	})
	if len(isr) < Majority(len(p.Replicas)) || !slices.Contains(isr, p.Leader) {
		return -1, isr
	}
	return p.Leader, isr
}
