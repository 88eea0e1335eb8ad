package core

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
)

func TestOldLogReopenedShows(t *testing.T) {
	for set, want := range map[bugs.Set]int64{bugs.Set{}: 0, bugs.Set{}.With(bugs.OldLogReopened): 1} {
		c, lead := newTopicCluster(t, func(cfg *Config) { cfg.Bugs = set })
		produce(c, lead, "orders", -1, "old")
		remove := kmsg.NewPtrDeleteTopicsRequest()
		remove.Version, remove.Topics = 6, []kmsg.DeleteTopicsRequestTopic{{Topic: new("orders")}}
		call[*kmsg.DeleteTopicsResponse](c, 1, remove)

		next := lead%3 + 1
		create := kmsg.NewPtrCreateTopicsRequest()
		create.Version, create.Topics = 7, []kmsg.CreateTopicsRequestTopic{{
			Topic: "orders", NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{next}}},
		}}
		call[*kmsg.CreateTopicsResponse](c, next, create)
		c.run(time.Second)
		if a := call[*kmsg.FetchResponse](c, next, fetchRequest("orders", -1, 0, 0)).Topics[0].Partitions[0]; a.ErrorCode != errNone || a.HighWatermark != want {
			t.Errorf("with the bugs %v the new topic has code %d and %d records, want %d", set.Names(), a.ErrorCode, a.HighWatermark, want)
		}
	}
}
