package request

import "github.com/twmb/franz-go/pkg/kmsg"

// ofTransactions are the requests that are of no use without transactions.
var ofTransactions = []kmsg.Key{
	kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.EndTxn, kmsg.WriteTxnMarkers,
	kmsg.DescribeTransactions, kmsg.ListTransactions,
}

// ofFeatures are the requests of each feature that a profile may deny. FindCoordinator is in none,
// as it serves both groups and transactions.
var ofFeatures = map[string][]kmsg.Key{
	"transactions": ofTransactions,
	"idempotence":  append([]kmsg.Key{kmsg.InitProducerID}, ofTransactions...),
	"groups": {
		kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.DescribeGroups, kmsg.ListGroups,
		kmsg.DeleteGroups, kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.OffsetDelete, kmsg.AddOffsetsToTxn,
		kmsg.TxnOffsetCommit, kmsg.ConsumerGroupHeartbeat, kmsg.ConsumerGroupDescribe,
		kmsg.ShareGroupHeartbeat, kmsg.ShareGroupDescribe, kmsg.StreamsGroupHeartbeat, kmsg.StreamsGroupDescribe,
	},
}

// Offered returns the oldest and the newest version of each request that a server offers. A request
// without a version is not offered: some servers list those as -1 to -1. Nor are the requests of
// the features in without, which has a profile's words: "idempotence", "groups", "transactions".
func Offered(resp *kmsg.ApiVersionsResponse, without ...string) map[kmsg.Key][2]int16 {
	offered := map[kmsg.Key][2]int16{}
	for _, k := range resp.ApiKeys {
		oldest := max(k.MinVersion, 0)
		if k.MaxVersion >= oldest {
			offered[kmsg.Key(k.ApiKey)] = [2]int16{oldest, k.MaxVersion}
		}
	}
	for _, feature := range without {
		for _, key := range ofFeatures[feature] {
			delete(offered, key)
		}
	}
	return offered
}
