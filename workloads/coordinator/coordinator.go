// Package coordinator finds out, before a run's load begins, whether a server can coordinate the
// consumer groups and transactions that the workloads need. Packages run and drivers/attached call
// it.
//
//	err := coordinator.Offered("the cluster", needs, knows)  // sends nothing
//	err = probe.Permitted(ctx)                               // changes nothing
//	err = probe.Await(ctx, time.Minute)                      // Kafka creates its internal topics
//	err = probe.Use(ctx, need, true, time.Minute)            // instead of that: it joins a group
//
// It must not judge: a server that it refuses has no verdict.
package coordinator

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/text/hinted"
	"soak/workloads/workload"
)

// Refusal says why a run cannot begin on a server. The user can change that.
type Refusal struct{ hinted.Problem }

// Sparing settings use groups or transactions without requiring them.
type Sparing interface {
	// Without returns settings that leave the feature alone.
	Without(workload.Feature) workload.Settings
}

// feature is how Kafka provides a workload.Feature.
type feature struct {
	requests []kmsg.Key
	keyType  int8   // in FindCoordinator
	topic    string // in which the coordinators keep their state
	replicas string // the brokers' setting for that topic
}

var features = map[workload.Feature]feature{
	workload.Groups: {
		requests: []kmsg.Key{kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.OffsetCommit, kmsg.OffsetFetch},
		keyType:  0, topic: "__consumer_offsets", replicas: "offsets.topic.replication.factor",
	},
	workload.Transactions: {
		requests: []kmsg.Key{kmsg.FindCoordinator, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn},
		keyType:  1, topic: "__transaction_state", replicas: "transaction.state.log.replication.factor",
	},
	workload.ShareGroups: {
		requests: []kmsg.Key{kmsg.ShareGroupHeartbeat, kmsg.ShareFetch, kmsg.ShareAcknowledge},
		keyType:  2, topic: "__share_group_state", replicas: "share.coordinator.state.topic.replication.factor",
	},
}

// Needs lists what workloads need of a server, each once.
func Needs(active []workload.Configured) []workload.Feature {
	var needs []workload.Feature
	for _, c := range active {
		needs = append(needs, c.Requires()...)
	}
	slices.Sort(needs)
	return slices.Compact(needs)
}

// Involved adds to Needs what a share group uses on the side: the group coordinator has its
// members, and its writer may have transactions. No fault can be aimed at these.
func Involved(active []workload.Configured) []workload.Feature {
	needs := Needs(active)
	if slices.Contains(needs, workload.ShareGroups) {
		if needs = append(needs, workload.Groups); workload.NamesOf(active, "").TransactionalIDs != nil {
			needs = append(needs, workload.Transactions)
		}
	}
	slices.Sort(needs)
	return slices.Compact(needs)
}

// Offered returns a *Refusal if a server does not know the requests of a feature.
func Offered(server string, needs []workload.Feature, knows func(kmsg.Key) bool) error {
	var lacks, unknown []string
	for _, need := range needs {
		if i := slices.IndexFunc(features[need].requests, func(k kmsg.Key) bool { return !knows(k) }); i >= 0 {
			lacks, unknown = append(lacks, string(need)), append(unknown, features[need].requests[i].Name())
		}
	}
	if lacks == nil {
		return nil
	}
	hint := "run the scenario on a server that has them, as the reference broker and --profile kafka do; or choose another scenario"
	if slices.Contains(lacks, string(workload.ShareGroups)) {
		hint = SharesHint
	}
	return &Refusal{hinted.Problem{
		Msg:  fmt.Sprintf("%s has no %s, which the scenario needs: it does not know %s", server, strings.Join(lacks, " and no "), strings.Join(slices.Compact(unknown), " or ")),
		Hint: hint,
	}}
}
