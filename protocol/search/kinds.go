package search

import (
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// route says which broker serves a request.
type route int

const (
	toAny route = iota
	toAll       // each knows a part
	toController
	toLeader
	toGroup
	toTransaction
)

// feature is what a server may lack, as in Options.Without.
type feature string

const (
	idempotence  feature = "idempotence"
	groups       feature = "groups"
	transactions feature = "transactions"

	// The search finds out whether a server has these.
	consumerGroups feature = "groups of KIP-848"
	shareGroups    feature = "share groups"
	acls           feature = "authorizer"
)

// kind is a request that the search sends. Its fields come from kmsg's schema, and from roles.
type kind struct {
	key     kmsg.Key
	route   route
	changes bool
	needs   feature
	ruled   bool // the reference broker lacks it, so a sequence with it is judged by rules

	eitherName bool // a topic goes by its name or by its id, as the client likes
	// Versions outside of oldest and newest are never sent, for this reason. A newest of 0 is none.
	oldest, newest int16
	why            string
}

func (k *kind) name() string { return k.key.Name() }

var kinds = []*kind{
	{key: kmsg.Produce, route: toLeader, changes: true, oldest: 3, why: "Soak writes no message sets, which record batches replaced in Kafka 0.11"},
	{key: kmsg.Fetch, route: toLeader},
	{key: kmsg.ListOffsets, route: toLeader},
	{key: kmsg.DeleteRecords, route: toLeader, changes: true},
	{key: kmsg.OffsetForLeaderEpoch, route: toLeader},
	{key: kmsg.DescribeProducers, route: toLeader},

	{key: kmsg.ApiVersions},
	{key: kmsg.Metadata, eitherName: true},
	{key: kmsg.DescribeCluster},
	{key: kmsg.DescribeConfigs},
	{key: kmsg.DescribeTopicPartitions},
	{key: kmsg.CreateTopics, route: toController, changes: true},
	{key: kmsg.DeleteTopics, route: toController, changes: true, eitherName: true},
	{key: kmsg.CreatePartitions, route: toController, changes: true},
	{key: kmsg.AlterConfigs, route: toController, changes: true},
	{key: kmsg.IncrementalAlterConfigs, route: toController, changes: true},
	{key: kmsg.ElectLeaders, route: toController, changes: true},
	{key: kmsg.ListPartitionReassignments, route: toController},

	{key: kmsg.FindCoordinator, needs: groups},
	{key: kmsg.JoinGroup, route: toGroup, changes: true, needs: groups},
	{key: kmsg.SyncGroup, route: toGroup, changes: true, needs: groups},
	{key: kmsg.Heartbeat, route: toGroup, needs: groups},
	{key: kmsg.LeaveGroup, route: toGroup, changes: true, needs: groups},
	{key: kmsg.DescribeGroups, route: toGroup, needs: groups},
	{key: kmsg.ConsumerGroupDescribe, route: toGroup, needs: groups},
	{key: kmsg.ListGroups, route: toAll, needs: groups},
	{key: kmsg.DeleteGroups, route: toGroup, changes: true, needs: groups},
	{key: kmsg.OffsetCommit, route: toGroup, changes: true, needs: groups, oldest: 1, why: "it keeps offsets in ZooKeeper"},
	{key: kmsg.OffsetFetch, route: toGroup, needs: groups, oldest: 1, why: "it reads offsets from ZooKeeper"},
	{key: kmsg.OffsetDelete, route: toGroup, changes: true, needs: groups},

	{key: kmsg.ConsumerGroupHeartbeat, route: toGroup, changes: true, needs: consumerGroups, ruled: true},
	{key: kmsg.ShareGroupHeartbeat, route: toGroup, changes: true, needs: shareGroups, ruled: true, oldest: 1, why: "it was early access"},
	{key: kmsg.ShareGroupDescribe, route: toGroup, needs: shareGroups, ruled: true, oldest: 1, why: "it was early access"},
	{key: kmsg.CreateACLs, route: toController, changes: true, needs: acls, ruled: true, oldest: 1, why: "it has no prefixed ACLs"},
	{key: kmsg.DeleteACLs, route: toController, changes: true, needs: acls, ruled: true, oldest: 1, why: "it has no prefixed ACLs"},

	{key: kmsg.InitProducerID, route: toTransaction, changes: true, needs: idempotence},
	{key: kmsg.AddPartitionsToTxn, route: toTransaction, changes: true, needs: transactions, newest: 3, why: "only brokers send it"},
	{key: kmsg.AddOffsetsToTxn, route: toTransaction, changes: true, needs: transactions},
	{key: kmsg.TxnOffsetCommit, route: toGroup, changes: true, needs: transactions},
	{key: kmsg.EndTxn, route: toTransaction, changes: true, needs: transactions},
	{key: kmsg.DescribeTransactions, route: toTransaction, needs: transactions},
	{key: kmsg.ListTransactions, route: toAll, needs: transactions},

	// These describe the cluster and not a sequence's objects. They must only get a response.
	{key: kmsg.DescribeLogDirs},
	{key: kmsg.DescribeQuorum},
	{key: kmsg.DescribeACLs},
	{key: kmsg.DescribeClientQuotas},
	{key: kmsg.DescribeUserSCRAMCredentials},
	{key: kmsg.ListConfigResources},
}

func kindOf(key kmsg.Key) *kind {
	for _, k := range kinds {
		if k.key == key {
			return k
		}
	}
	return nil
}

// newestKnown is the newest version that kmsg has of a request; -1 if it lacks the request.
func newestKnown(key kmsg.Key) int16 {
	if newest, isKnown := newestVersions()[key]; isKnown {
		return newest
	}
	return -1
}

// newestVersions spares each step the making of many empty requests.
var newestVersions = sync.OnceValue(func() map[kmsg.Key]int16 {
	newest := map[kmsg.Key]int16{}
	for key := range kmsg.Key(kmsg.MaxKey + 1) {
		if req := key.Request(); req != nil {
			newest[key] = req.MaxVersion()
		}
	}
	return newest
})

// unsent says why the search never sends a version; "" if it does.
func unsent(key kmsg.Key, version int16) string {
	k := kindOf(key)
	switch {
	case version > newestKnown(key):
		return "it is newer than Soak's schemas"
	case k == nil:
		return "the search has no objects for it"
	case version < k.oldest || k.newest > 0 && version > k.newest:
		return k.why
	}
	return ""
}

// Versions from which a request has a property.
const (
	metadataWithoutCreation    = 4  // older ones may create the topics that they ask for
	metadataByID               = 12 // 10 and 11 have the field, and Kafka refuses it
	produceWithZstd            = 7
	fetchOfBatches             = 4
	apiVersionsWithAllFeatures = 4 // older ones leave out a feature whose lowest level is 0
	joinOfStaticMembers        = 5
)

// newProtocol are the first versions of the transaction protocol of KIP-890.
var newProtocol = map[kmsg.Key]int16{kmsg.Produce: 12, kmsg.EndTxn: 5, kmsg.TxnOffsetCommit: 5}
