package clientharm

import "github.com/twmb/franz-go/pkg/kmsg"

// oldestSent is the lower of the newest versions of Java 2.1 and librdkafka 1.8.2, the oldest
// clients that Kafka 4 supports (KIP-896). It is 0 for the other requests.
var oldestSent = map[kmsg.Key]int16{
	kmsg.Produce: 7, kmsg.Fetch: 10, kmsg.ListOffsets: 2, kmsg.Metadata: 4, kmsg.OffsetForLeaderEpoch: 2,
	kmsg.OffsetCommit: 6, kmsg.OffsetFetch: 5, kmsg.FindCoordinator: 2,
	kmsg.JoinGroup: 3, kmsg.SyncGroup: 2, kmsg.Heartbeat: 2, kmsg.LeaveGroup: 1, kmsg.DeleteGroups: 1,
	kmsg.InitProducerID: 1, kmsg.EndTxn: 1, kmsg.TxnOffsetCommit: 2,
	kmsg.CreateTopics: 3, kmsg.DeleteTopics: 1, kmsg.DeleteRecords: 1, kmsg.DescribeConfigs: 1, kmsg.DescribeLogDirs: 1,
	kmsg.DescribeACLs: 1, kmsg.CreateACLs: 1, kmsg.DeleteACLs: 1,
}

// addPartitionsOfBrokers is the first version of AddPartitionsToTxn that only brokers send.
const addPartitionsOfBrokers = 4

// Sent reports whether a supported client sends this version to a server whose newest is newest.
// A client sends the newest version that both sides have.
func Sent(request kmsg.Key, version, newest int16) bool {
	switch {
	case onlyBetweenNodes(request):
		return false
	case request == kmsg.AddPartitionsToTxn && version >= addPartitionsOfBrokers:
		return false
	}
	return version >= min(oldestSent[request], newest)
}

// OldestNeeded is the oldest version of a request that a supported client may have as its newest.
// A server that offers only later ones shuts such a client out. isSent is false if applications do
// not send the request.
func OldestNeeded(request kmsg.Key) (version int16, isSent bool) {
	return oldestSent[request], handlers[request] != nil
}

// oldestServed are the first versions that Kafka 4 has kept, where that is not 0. Old clients, and
// libraries with fixed versions such as kafka-go, send those below oldestSent.
var oldestServed = map[kmsg.Key]int16{
	kmsg.Produce: 3, kmsg.Fetch: 4, kmsg.ListOffsets: 1, kmsg.OffsetForLeaderEpoch: 2, kmsg.OffsetCommit: 2, kmsg.OffsetFetch: 1,
	kmsg.CreateTopics: 2, kmsg.DeleteTopics: 1, kmsg.DescribeConfigs: 1, kmsg.DescribeLogDirs: 1,
	kmsg.DescribeACLs: 1, kmsg.CreateACLs: 1, kmsg.DeleteACLs: 1,
}

// Dropped reports whether Kafka 4 has dropped this version, and the server has a newer one. Any
// client that works with Kafka 4 then leaves it alone.
func Dropped(request kmsg.Key, version, newest int16) bool {
	return version < min(oldestServed[request], newest)
}

// Client is a current client, with the versions that it has.
type Client struct {
	Name string
	// oldest and newest lack the requests for which the client has no limit.
	oldest, newest map[kmsg.Key]int16
}

// Clients are the Java client 4.4 and librdkafka 2.15.
var Clients = []Client{
	{Name: "the Java client", oldest: oldestServed},
	{Name: "librdkafka", newest: map[kmsg.Key]int16{
		kmsg.Metadata: 13, kmsg.Produce: 10, kmsg.Fetch: 16, kmsg.ListOffsets: 7,
		kmsg.FindCoordinator: 2, kmsg.JoinGroup: 5, kmsg.SyncGroup: 3, kmsg.Heartbeat: 3, kmsg.LeaveGroup: 1,
		kmsg.OffsetCommit: 9, kmsg.OffsetFetch: 9,
		kmsg.InitProducerID: 4, kmsg.AddPartitionsToTxn: 0, kmsg.AddOffsetsToTxn: 0, kmsg.EndTxn: 1,
		kmsg.CreateTopics: 4, kmsg.DeleteTopics: 4, kmsg.CreatePartitions: 2, kmsg.DescribeConfigs: 1, kmsg.DeleteGroups: 2,
	}},
}

// uses say what a client needs requests for, the most important first.
var uses = []struct {
	what     string
	requests requestKeys
}{
	{"connect", requestKeys{kmsg.Metadata}},
	{"produce", requestKeys{kmsg.Produce}},
	{"consume", requestKeys{kmsg.Fetch, kmsg.ListOffsets}},
	{"use groups", requestKeys{
		kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.OffsetCommit, kmsg.OffsetFetch,
	}},
	{"produce idempotently", requestKeys{kmsg.InitProducerID}},
	{"use transactions", requestKeys{kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.EndTxn}},
	{"make some admin calls", requestKeys{
		kmsg.CreateTopics, kmsg.DeleteTopics, kmsg.CreatePartitions, kmsg.DescribeConfigs, kmsg.DeleteGroups,
	}},
}

// Lacks lists the offered requests of which the client has no version, the most important first.
// The consequence is that of the first one.
func (c Client) Lacks(offered map[kmsg.Key][2]int16) (requests []kmsg.Key, consequence Consequence) {
	for _, use := range uses {
		for _, key := range use.requests {
			versions, isOffered := offered[key]
			newest, isLimited := c.newest[key]
			tooOld, tooNew := versions[1] < c.oldest[key], isLimited && versions[0] > newest
			if !isOffered || (!tooOld && !tooNew) {
				continue
			}
			if requests == nil {
				consequence = Consequence{Failure, c.Name + " cannot " + use.what}
			}
			requests = append(requests, key)
		}
	}
	return requests, consequence
}
