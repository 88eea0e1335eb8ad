package request

import (
	"errors"
	"io"
	"maps"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

func partitionOf(topic string, number int32) history.TopicPartition {
	return history.TopicPartition{Topic: topic, Partition: number}
}

func expectEqual(t *testing.T, got, want any) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.IgnoreTypes(kmsg.Tags{})); diff != "" {
		t.Errorf("%T (-want +got):\n%s", want, diff)
	}
}

// Each row has what a broker decodes. The version is that of the decoded request.
func TestABrokerDecodesAdminRequests(t *testing.T) {
	const topic, broker = kmsg.ConfigResourceTypeTopic, kmsg.ConfigResourceTypeBroker
	mixed := []history.TopicPartition{partitionOf("b", 1), partitionOf("a", 0), partitionOf("b", 0)}
	configs := []TopicConfig{{Name: "x", Value: new("1")}, {Name: "y", Value: new("")}}
	sorted := SortedConfigs(map[string]string{"y": "", "x": "1"})
	targets := map[history.TopicPartition][]int32{mixed[0]: {2, 3}}
	acl := kmsg.CreateACLsRequestCreation{
		ResourceType: 2, ResourceName: "a", ResourcePatternType: 4, Principal: "User:b", Host: "*", Operation: 8, PermissionType: 3,
	}
	for _, c := range []struct{ built, decoded kmsg.Request }{
		{Metadata(), &kmsg.MetadataRequest{Version: 1, Topics: []kmsg.MetadataRequestTopic{}}},
		{MetadataOfAll(), &kmsg.MetadataRequest{Version: 1}},
		{MetadataOfAll(), &kmsg.MetadataRequest{Version: 13}},
		{SASLHandshake("PLAIN"), &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "PLAIN"}},
		{SASLAuthenticate([]byte("m")), &kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte("m")}},
		{APIVersions(0), &kmsg.ApiVersionsRequest{Version: 5, ClientSoftwareName: "soak", ClientSoftwareVersion: "1", NodeID: -1}},
		{CreateTopics(5, NewTopic("a", 3, 2, sorted...)), &kmsg.CreateTopicsRequest{
			TimeoutMillis: 5, Topics: []TopicSpec{{Topic: "a", NumPartitions: 3, ReplicationFactor: 2, Configs: configs}},
		}},
		{CreateTopics(5, NewPlacedTopic("a", [][]int32{{1, 2}, {3}})), &kmsg.CreateTopicsRequest{
			Version: 7, TimeoutMillis: 5, Topics: []TopicSpec{{
				Topic: "a", NumPartitions: -1, ReplicationFactor: -1,
				ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1, 2}}, {Partition: 1, Replicas: []int32{3}}},
			}},
		}},
		{DeleteTopics(5, "a", "b"), &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: 5, TopicNames: []string{"a", "b"}}},
		{DeleteTopics(5, "a", "b"), &kmsg.DeleteTopicsRequest{
			Version: 6, TimeoutMillis: 5, Topics: []kmsg.DeleteTopicsRequestTopic{{Topic: new("a")}, {Topic: new("b")}},
		}},
		{DeleteTopicByID(5, [16]byte{7}), &kmsg.DeleteTopicsRequest{
			Version: 6, TimeoutMillis: 5, Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: [16]byte{7}}},
		}},
		{CreateACLs(acl), &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{acl}}},
		{DeleteACLs(acl), &kmsg.DeleteACLsRequest{Version: 1, Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: 2, ResourceName: new("a"), ResourcePatternType: 4, Principal: new("User:b"), Operation: 8, PermissionType: 3,
		}}}},
		{DescribeTopicConfigs(nil, "a", "b"), &kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: topic, ResourceName: "a"}, {ResourceType: topic, ResourceName: "b"},
		}}},
		{DescribeBrokerConfigs([]string{"x"}, 2), &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
			{ResourceType: broker, ResourceName: "2", ConfigNames: []string{"x"}},
		}}},
		{AlterConfigs("a", Config("x", "1")), &kmsg.AlterConfigsRequest{Version: 2, Resources: []kmsg.AlterConfigsRequestResource{
			{ResourceType: topic, ResourceName: "a", Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: "x", Value: new("1")}}},
		}}},
		{IncrementalAlterConfigs(broker, "1", SetConfig("x", "2"), SetConfig("y", "")), &kmsg.IncrementalAlterConfigsRequest{
			Resources: []kmsg.IncrementalAlterConfigsRequestResource{
				{ResourceType: broker, ResourceName: "1", Configs: []ConfigChange{{Name: "x", Value: new("2")}, {Name: "y", Op: 1}}},
			},
		}},
		{IncrementalAlterConfigsOfMany(topic, map[string][]ConfigChange{"b": nil, "a": nil}), &kmsg.IncrementalAlterConfigsRequest{
			Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: topic, ResourceName: "a"}, {ResourceType: topic, ResourceName: "b"}},
		}},
		{DescribeLogDirsOfAll(), &kmsg.DescribeLogDirsRequest{Version: 1}},
		{DescribeLogDirs(), &kmsg.DescribeLogDirsRequest{Version: 1, Topics: []kmsg.DescribeLogDirsRequestTopic{}}},
		{DescribeLogDirs(mixed...), &kmsg.DescribeLogDirsRequest{Version: 4, Topics: []kmsg.DescribeLogDirsRequestTopic{
			{Topic: "b", Partitions: []int32{1, 0}}, {Topic: "a", Partitions: []int32{0}},
		}}},
		{CreatePartitions(5, "a", 4), &kmsg.CreatePartitionsRequest{
			Version: 3, TimeoutMillis: 5, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "a", Count: 4}},
		}},
		{ElectLeadersOfAll(DefaultTimeoutMillis), kmsg.NewPtrElectLeadersRequest()},
		{ElectLeaders(5), &kmsg.ElectLeadersRequest{TimeoutMillis: 5, Topics: []kmsg.ElectLeadersRequestTopic{}}},
		{ElectLeaders(5, mixed[1]), &kmsg.ElectLeadersRequest{
			Version: 2, TimeoutMillis: 5, Topics: []kmsg.ElectLeadersRequestTopic{{Topic: "a", Partitions: []int32{0}}},
		}},
		{AlterPartitionReassignments(5, []history.TopicPartition{mixed[2], mixed[0]}, targets), &kmsg.AlterPartitionAssignmentsRequest{
			Version: 1, TimeoutMillis: 5, AllowReplicationFactorChange: true, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
				Topic: "b", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{}, {Partition: 1, Replicas: []int32{2, 3}}},
			}},
		}},
		{ListPartitionReassignments(5), &kmsg.ListPartitionReassignmentsRequest{TimeoutMillis: 5}},
		{DescribeClientQuotas(), &kmsg.DescribeClientQuotasRequest{Version: 1}},
		{DescribeQuorum(), &kmsg.DescribeQuorumRequest{Version: 2, Topics: []kmsg.DescribeQuorumRequestTopic{
			{Topic: "__cluster_metadata", Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)},
		}}},
		{UpdateFeatures(5, "f", 2), &kmsg.UpdateFeaturesRequest{
			Version: 2, TimeoutMillis: 5, FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "f", MaxVersionLevel: 2, UpgradeType: 1}},
		}},
		{FetchSnapshot(SnapshotID{EndOffset: 9, Epoch: 1}, 2, 3, 4), &kmsg.FetchSnapshotRequest{
			ReplicaID: -1, MaxBytes: 4, Topics: []kmsg.FetchSnapshotRequestTopic{{
				Topic:      "__cluster_metadata",
				Partitions: []kmsg.FetchSnapshotRequestTopicPartition{{CurrentLeaderEpoch: 2, Position: 3, SnapshotID: SnapshotID{EndOffset: 9, Epoch: 1}}},
			}},
		}},
		{DescribeCluster(), &kmsg.DescribeClusterRequest{Version: 1, EndpointType: 1}},
	} {
		expectEqual(t, arrived(t, c.built, c.decoded.GetVersion()), c.decoded)
	}
}

func TestMetadataIsReadWithoutNamelessTopics(t *testing.T) {
	resp := &kmsg.MetadataResponse{
		Brokers: []kmsg.MetadataResponseBroker{{NodeID: 2, Host: "::1", Port: 9}, {NodeID: 1, Host: "localhost", Port: 8}},
		Topics: []kmsg.MetadataResponseTopic{
			{Partitions: []kmsg.MetadataResponseTopicPartition{{}}},
			{Topic: new("a"), Partitions: []kmsg.MetadataResponseTopicPartition{{Partition: 1, Leader: 2}}},
		},
	}
	expectEqual(t, BrokerIDs(resp), []int32{2, 1})
	expectEqual(t, BrokerAddress(resp.Brokers[0]), "[::1]:9")
	expectEqual(t, BrokerAddress(resp.Brokers[1]), "localhost:8")
	expectEqual(t, TopicMetadata(resp, "a"), &resp.Topics[1])
	expectEqual(t, TopicMetadata(resp, "") == nil, true)
	expectEqual(t, maps.Collect(PartitionMetadata(resp)),
		map[history.TopicPartition]kmsg.MetadataResponseTopicPartition{partitionOf("a", 1): {Partition: 1, Leader: 2}})
}

func TestAdminResponsesAreRead(t *testing.T) {
	versions := &kmsg.ApiVersionsResponse{
		SupportedFeatures: []kmsg.ApiVersionsResponseSupportedFeature{{Name: "f", MinVersion: 1, MaxVersion: 4}},
		FinalizedFeatures: []kmsg.ApiVersionsResponseFinalizedFeature{{Name: "f", MinVersionLevel: 2, MaxVersionLevel: 3}},
	}
	expectEqual(t, SupportedFeatures(versions), map[string]int16{"f": 4})
	expectEqual(t, FinalizedFeatures(versions), map[string]int16{"f": 3})

	dirs := &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{{Dir: "/d", Topics: []kmsg.DescribeLogDirsResponseDirTopic{
		{Topic: "a", Partitions: []kmsg.DescribeLogDirsResponseDirTopicPartition{{Partition: 1, Size: 7, IsFuture: true}}},
	}}}}
	expectEqual(t, StoredReplicas(dirs), []StoredReplica{{partitionOf("a", 1), "/d", 7, true}})

	election := &kmsg.ElectLeadersResponse{Topics: []kmsg.ElectLeadersResponseTopic{
		{Topic: "a", Partitions: []kmsg.ElectLeadersResponseTopicPartition{{ErrorCode: 84}, {Partition: 1}}},
	}}
	expectEqual(t, Elected(election), []history.TopicPartition{partitionOf("a", 1)})

	move := Reassignment{Partition: 1, Replicas: []int32{1, 2}, AddingReplicas: []int32{2}}
	moves := &kmsg.ListPartitionReassignmentsResponse{Topics: []kmsg.ListPartitionReassignmentsResponseTopic{
		{Topic: "a", Partitions: []Reassignment{move}},
	}}
	expectEqual(t, Reassignments(moves), map[history.TopicPartition]Reassignment{partitionOf("a", 1): move})
}

func TestARequestGetsItsVersionAndAResponseItsType(t *testing.T) {
	sent := InVersion(9, Metadata()).ResponseKind()
	if resp, err := As[*kmsg.MetadataResponse](sent, nil); err != nil || resp.Version != 9 {
		t.Errorf("got %+v, %v", resp, err)
	}
	if resp, err := As[*kmsg.MetadataResponse](nil, io.EOF); resp != nil || !errors.Is(err, io.EOF) {
		t.Errorf("a lost response gives %+v, %v", resp, err)
	}
}
