package suites_test

import (
	"strings"
	"testing"

	// So that go.mod and go.sum have the libraries, and what their tests import.
	_ "github.com/segmentio/kafka-go"
	_ "github.com/twmb/franz-go/pkg/kgo"
)

const (
	noKIP848 = "ConsumerGroupHeartbeat (KIP-848)"
	noShares = "ShareFetch (share groups)"
	panics   = "it panics with any broker: its helper getOffsets calls a function that it has not set"
)

// Its two ETL tests pass records through a chain of groups whose members come and go, and want each
// record exactly once.
func TestFranzGo(t *testing.T) {
	addrs := freeAddrs(t, 3)
	startCluster(t, addrs)
	suite{
		pkg:   "github.com/twmb/franz-go/pkg/kgo",
		flags: []string{"-parallel=4"},
		env:   []string{"KGO_SEEDS=" + strings.Join(addrs, ","), "KGO_TEST_RECORDS=30000", "KGO_LOG_LEVEL=none"},
		tests: []string{
			"TestGroupETL", "TestTxnEtl", "TestGroupSimple", "TestIssue523", "TestUnknownGroupOffsetFetchPinned",
			"Test848RegexBrokerResolves", "TestConsumeRegexShareSkipsInternal",
			"TestShareGroup", "TestShareGroupETL", "TestShareGroupAckOnClose", "TestShareGroupOffsetsAdmin",
		},
		skips: map[string]string{
			"TestGroupETL/range/848": noKIP848, "TestGroupETL/sticky/848": noKIP848, "TestGroupETL/sticky/848/static": noKIP848,
			"TestTxnEtl/range/848": noKIP848, "TestTxnEtl/sticky/848": noKIP848, "TestTxnEtl/sticky/848/static": noKIP848,
			"TestGroupSimple/848": noKIP848, "Test848RegexBrokerResolves": noKIP848,
			"TestShareGroup": noShares, "TestShareGroupETL": noShares, "TestShareGroupAckOnClose": noShares,
			"TestShareGroupOffsetsAdmin": noShares, "TestConsumeRegexShareSkipsInternal": noShares,
		},
	}.run(t)
}

// Its tests take the one broker at localhost:9092 for the leader and coordinator of everything.
func TestKafkaGo(t *testing.T) {
	const port = "9092"
	if err := unused(port); err != nil {
		t.Fatal(err)
	}
	startCluster(t, []string{"127.0.0.1:" + port}, "--advertise", "localhost:"+port)
	suite{
		pkg:   "github.com/segmentio/kafka-go",
		env:   []string{"KAFKA_VERSION=2.8.1"}, // from 3.0.0 on, TestClientAddOffsetsToTxn skips itself
		flags: []string{"-parallel=16"},        // they mostly wait
		tests: []string{
			"TestConn/find_the_group_coordinator", "TestConn/test_join_group_with_an_invalid_groupID",
			"TestConn/test_join_group_with_an_invalid_sessionTimeout", "TestConn/test_heartbeat_once_group_has_been_created",
			"TestConn/test_leave_group_returns_error_when_called_outside_group", "TestConn/test_sync_group_with_bad_memberID",
			"TestConn/test_list_groups", "TestConn/test_fetch_and_commit_offset",
			"TestConsumerGroup", "TestReaderConsumerGroup", "TestCloseLeavesGroup", "TestRebalanceTooManyConsumers",
			"TestConsumerGroupWithTopic", "TestConsumerGroupWithGroupTopicsSingle",
			"TestConsumerGroupWithGroupTopicsMultiple", "TestClient", "TestClientFindCoordinator", "TestClientJoinGroup",
			"TestClientSyncGroup", "TestClientHeartbeat", "TestClientLeaveGroup", "TestClientDescribeGroups", "TestClientListGroups",
			"TestClientDeleteGroups", "TestClientOffsetCommit", "TestClientDeleteOffset", "TestOffsetFetchRequestWithNoTopic",
			"TestOffsetFetchRequestWithOneTopic", "TestClientInitProducerId", "TestClientAddPartitionsToTxn",
			"TestClientAddOffsetsToTxn",
		},
		leftOut: map[string]string{
			"TestReaderConsumerGroup/verify_offset_committed":                               panics,
			"TestReaderConsumerGroup/verify_offset_committed_when_using_interval_committer": panics,
			"TestReaderConsumerGroup/consumer_group_commits_on_close":                       panics,
			"TestConn/test_join_group_with_an_invalid_refreshTimeout":                       "it wants a session of 3 s refused, as by Kafka's default; the broker takes it",
			"TestClientTxnOffsetCommit":                                                     "it names an instance id that its member does not have, and skips itself on Kafka 3 and 4, which refuse that too",
			"TestReaderConsumerGroup/consumer_group_rebalance":                              "it passes only by a race: each of two readers must get 12 records, and three partitions have 8 each",
			"TestConsumerGroupWithMissingTopic":                                             "it always skips itself",
			"TestErrorCannotConnectGroupSubscription":                                       "it needs no broker, and dials a port that is not ours",
		},
	}.run(t)
}
