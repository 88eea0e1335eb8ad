package clientharm

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	javaPoll       = call{name: "a Java consumer's poll", fails: "throws", stalls: "keeps retrying without progress"}
	javaHeartbeat  = call{name: "a Java consumer", stalls: "keeps sending heartbeats that fail"}
	javaCommit     = call{name: "a Java consumer's commitSync", fails: "throws", stalls: "retries until its timeout"}
	javaCommitted  = call{name: "a Java consumer's committed", fails: "throws", stalls: "retries until its timeout"}
	javaNewPoll    = call{name: "a Java consumer's poll with group.protocol=consumer", stalls: javaPoll.stalls}
	javaSend       = call{name: "a Java producer's send", fails: "fails", stalls: "retries until the delivery timeout"}
	javaTxnSend    = call{name: "a transactional Java producer's send", stalls: javaSend.stalls}
	javaInit       = timedCall("a Java producer's initTransactions")
	javaTxnOffsets = timedCall("a Java producer's sendOffsetsToTransaction")
	rdPoll         = call{name: "a librdkafka consumer's poll", stalls: javaPoll.stalls}
	rdTransaction  = timedCall("a transactional librdkafka producer")
)

var (
	moved       = codes{kerr.NotCoordinator, kerr.CoordinatorNotAvailable}
	movedOrSlow = append(codes{kerr.RequestTimedOut}, moved...)
	loading     = codes{kerr.CoordinatorLoadInProgress}
	staleMember = codes{kerr.UnknownMemberID, kerr.IllegalGeneration}
	replaced    = codes{kerr.FencedInstanceID}
	rebalancing = codes{kerr.RebalanceInProgress}
	fenced      = codes{kerr.ProducerFenced, kerr.InvalidProducerEpoch}
	missing     = codes{kerr.UnknownTopicOrPartition, kerr.UnknownTopicID}
	ofFollowers = codes{kerr.ReplicaNotAvailable} // in Metadata, the partition still has its leader
	notLeader   = codes{
		kerr.NotLeaderForPartition, kerr.ReplicaNotAvailable, kerr.KafkaStorageError, kerr.FencedLeaderEpoch, kerr.OffsetNotAvailable,
	}
	fatalToSend = codes{
		kerr.ProducerFenced, kerr.InvalidProducerIDMapping, kerr.UnsupportedVersion,
		kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed,
	}

	// The defaults of rd_kafka_err_action in rdkafka_request.c.
	rdRefresh = append(codes{
		kerr.LeaderNotAvailable, kerr.NotLeaderForPartition, kerr.BrokerNotAvailable, kerr.ReplicaNotAvailable, kerr.KafkaStorageError,
	}, moved...)
	rdRetry = codes{
		kerr.RequestTimedOut, kerr.NotEnoughReplicas, kerr.NotEnoughReplicasAfterAppend, kerr.CorruptMessage, kerr.CoordinatorLoadInProgress,
	}
)

// handlers has the clients of each request. Java comes first, and so words most sentences.
var handlers = map[kmsg.Key][]handler{
	kmsg.Produce: {
		// Sender.completeBatch; TransactionManager.canRetry and maybeTransitionToErrorState
		{call: javaSend, retriable: retries, otherwise: fails, on: on{
			goesOn: {kerr.DuplicateSequenceNumber}, looksUp: invalidMetadata, splitsBatch: {kerr.MessageTooLarge},
			bumpsEpoch: {kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID}, ends: fatalToSend,
		}, never: append(codes{kerr.InvalidTxnState, kerr.TransactionAbortable, kerr.InvalidProducerIDMapping}, fenced...)},
		{call: javaTxnSend, retriable: retries, otherwise: aborts, on: on{
			goesOn: {kerr.DuplicateSequenceNumber}, looksUp: invalidMetadata, splitsBatch: {kerr.MessageTooLarge}, ends: fatalToSend,
		}},
		// rd_kafka_handle_Produce_error. After PRODUCER_FENCED it is the abort that fails for good.
		{call: rdTransaction, otherwise: aborts, on: on{
			goesOn: {kerr.DuplicateSequenceNumber}, looksUp: append(codes{kerr.UnknownTopicOrPartition}, rdRefresh...),
			retries: rdRetry, ends: append(codes{kerr.OutOfOrderSequenceNumber}, fenced...),
		}, never: codes{kerr.UnknownTopicID, kerr.TransactionAbortable, kerr.ConcurrentTransactions, kerr.InvalidProducerIDMapping}},
	},
	kmsg.Fetch: {
		// FetchCollector.handleInitializeErrors; FetchSessionHandler.handleResponse
		{call: javaPoll, otherwise: fails, on: on{
			looksUp: slices.Concat(notLeader, missing, codes{kerr.InconsistentTopicID}), resetsOffset: {kerr.OffsetOutOfRange},
			retries: {
				kerr.UnknownLeaderEpoch, kerr.UnknownServerError,
				kerr.FetchSessionIDNotFound, kerr.InvalidFetchSessionEpoch, kerr.FetchSessionTopicIDError,
			},
		}},
		// rd_kafka_fetch_reply_handle_partition_error. It opens no fetch sessions.
		{call: rdPoll, otherwise: reports, on: on{
			looksUp:      slices.Concat(notLeader, missing, codes{kerr.LeaderNotAvailable, kerr.BrokerNotAvailable, kerr.UnknownLeaderEpoch}),
			resetsOffset: {kerr.OffsetOutOfRange},
		}, never: codes{kerr.FetchSessionIDNotFound, kerr.InvalidFetchSessionEpoch, kerr.FetchSessionTopicIDError}},
	},
	kmsg.ListOffsets: {
		// OffsetFetcherUtils.handleListOffsetResponse
		{call: timedCall("a Java consumer's endOffsets or offsetsForTimes"), otherwise: looksUp, on: on{
			goesOn: {kerr.UnsupportedForMessageFormat}, fails: {kerr.TopicAuthorizationFailed},
		}},
		// rd_kafka_handle_ListOffsets
		{call: rdPoll, otherwise: reports, on: on{
			looksUp: slices.Concat(rdRefresh, codes{kerr.OffsetNotAvailable, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch}), retries: rdRetry,
		}},
	},
	kmsg.OffsetForLeaderEpoch: {
		// OffsetsForLeaderEpochUtils.handleResponse. rd_kafka_toppar_handle_OffsetForLeaderEpoch
		// also retries.
		{call: javaPoll, otherwise: looksUp, on: on{fails: {kerr.TopicAuthorizationFailed}}},
	},
	kmsg.Metadata: {
		// Metadata.handleMetadataResponse; KafkaProducer.waitOnMetadata
		{call: call{name: javaSend.name, fails: "fails", stalls: "waits until its timeout"}, otherwise: looksUp, on: on{
			goesOn: ofFollowers, fails: {kerr.InvalidTopicException, kerr.TopicAuthorizationFailed},
		}, never: codes{kerr.UnknownTopicID}},
		admin("describeTopics", on{goesOn: ofFollowers}),
		// rd_kafka_propagate_consumer_topic_errors passes on a topic's code, but not a partition's.
		{call: rdPoll, otherwise: reports, on: on{
			goesOn: ofFollowers, looksUp: {kerr.LeaderNotAvailable, kerr.NotLeaderForPartition, kerr.ListenerNotFound, kerr.KafkaStorageError},
		}},
	},
	kmsg.ApiVersions: {
		// NetworkClient.handleApiVersionsResponse; rd_kafka_broker_handle_ApiVersion
		{call: call{name: "a Java client", stalls: "keeps connecting anew"}, otherwise: looksUp, on: on{downgrades: {kerr.UnsupportedVersion}}},
	},

	kmsg.FindCoordinator: {
		// AbstractCoordinator.ensureCoordinatorReady. rd_kafka_cgrp_handle_FindCoordinator always
		// tries again.
		{call: javaPoll, retriable: looksUp, otherwise: fails},
	},
	kmsg.JoinGroup: {
		// AbstractCoordinator.JoinGroupResponseHandler
		{call: javaPoll, otherwise: fails, on: on{
			looksUp: moved, retries: slices.Concat(loading, rebalancing), ends: replaced,
			losesPartitions: {kerr.UnknownMemberID}, takesMemberID: {kerr.MemberIDRequired},
		}},
		// rd_kafka_cgrp_handle_JoinGroup
		{call: rdPoll, otherwise: reports, on: on{
			looksUp: rdRefresh, retries: append(codes{kerr.IllegalGeneration}, rdRetry...), ends: replaced,
			losesPartitions: {kerr.UnknownMemberID}, takesMemberID: {kerr.MemberIDRequired},
		}},
	},
	kmsg.SyncGroup: {
		// AbstractCoordinator.SyncGroupResponseHandler. rd_kafka_cgrp_handle_SyncGroup joins again
		// after any code but FENCED_INSTANCE_ID.
		{call: javaPoll, otherwise: fails, disconnected: rejoins, on: on{
			rejoins: slices.Concat(moved, rebalancing), losesPartitions: staleMember, ends: replaced,
		}},
	},
	kmsg.Heartbeat: {
		// AbstractCoordinator.HeartbeatResponseHandler, whose exceptions the heartbeat thread drops.
		// rd_kafka_cgrp_handle_Heartbeat does the same.
		{call: javaHeartbeat, otherwise: retries, on: on{looksUp: moved, rejoins: rebalancing, losesPartitions: staleMember, ends: replaced}},
	},
	kmsg.LeaveGroup: {
		// AbstractCoordinator.close only logs the error, as does rd_kafka_cgrp_handle_LeaveGroup.
		{call: timedCall("a Java consumer's close"), otherwise: goesOn, disconnected: goesOn},
		admin("removeMembersFromConsumerGroup", atCoordinator),
	},
	kmsg.ConsumerGroupHeartbeat: {
		// AbstractHeartbeatRequestManager.onErrorResponse; rd_kafka_cgrp_handle_ConsumerGroupHeartbeat
		{call: javaNewPoll, otherwise: ends, on: on{
			looksUp: moved, retries: loading, losesPartitions: {kerr.UnknownMemberID, kerr.FencedMemberEpoch},
			reports: {kerr.TopicAuthorizationFailed},
		}},
	},
	kmsg.OffsetCommit: {
		// ConsumerCoordinator.OffsetCommitResponseHandler. rd_kafka_handle_OffsetCommit_error
		// retries all that Java retries.
		{call: javaCommit, otherwise: fails, on: on{
			looksUp: movedOrSlow, retries: slices.Concat(loading, missing),
			failsCommit: slices.Concat(staleMember, rebalancing),
		}},
	},
	kmsg.OffsetFetch: {
		// ConsumerCoordinator.OffsetFetchResponseHandler. It retries the group's retriable codes, and
		// of a partition's only UNSTABLE_OFFSET_COMMIT.
		{call: javaCommitted, retriable: retries, otherwise: fails, on: on{looksUp: moved, fails: missing}},
		// rd_kafka_handle_OffsetFetch reports even NOT_COORDINATOR.
		{call: rdPoll, otherwise: reports, on: on{retries: append(codes{kerr.UnstableOffsetCommit}, rdRetry...)}},
	},

	// Java's are the handlers in TransactionManager, and librdkafka's are in rdkafka_txnmgr.c.
	kmsg.InitProducerID: {
		// rd_kafka_idemp_check_error ends for fewer codes, and retries the others.
		{call: javaInit, retriable: retries, otherwise: ends, on: on{
			looksUp: moved, fails: {kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionAbortable},
		}},
	},
	kmsg.AddPartitionsToTxn: {
		{call: javaTxnSend, retriable: retries, otherwise: aborts, on: on{
			looksUp: moved,
			ends:    append(codes{kerr.InvalidTxnState, kerr.InvalidProducerIDMapping, kerr.TransactionalIDAuthorizationFailed}, fenced...),
		}},
		rdTransactionHandler(moved),
	},
	kmsg.AddOffsetsToTxn: {
		{call: javaTxnOffsets, retriable: retries, otherwise: ends, on: on{
			looksUp: moved, aborts: {kerr.UnknownProducerID, kerr.TransactionAbortable, kerr.GroupAuthorizationFailed},
		}},
		rdTransactionHandler(movedOrSlow),
	},
	kmsg.TxnOffsetCommit: {
		{call: javaTxnOffsets, retriable: retries, otherwise: ends, on: on{
			looksUp: movedOrSlow, aborts: slices.Concat(staleMember, replaced, codes{kerr.TransactionAbortable, kerr.GroupAuthorizationFailed}),
		}},
		rdTransactionHandler(movedOrSlow),
	},
	kmsg.EndTxn: {
		{call: timedCall("a Java producer's commitTransaction"), retriable: retries, otherwise: ends, on: on{
			looksUp: moved, aborts: {kerr.UnknownProducerID, kerr.TransactionAbortable},
		}},
		rdTransactionHandler(moved),
	},

	// Each has a handler in admin/internals, or a Call in KafkaAdminClient. librdkafka's admin calls
	// pass nearly every code on, so two codes differ for them only where they do for Java.
	kmsg.DeleteRecords:                {adminAtLeader("deleteRecords", on{looksUp: invalidMetadata, retries: otherRetriable})},
	kmsg.DescribeProducers:            {adminAtLeader("describeProducers", on{looksUp: {kerr.NotLeaderForPartition}})},
	kmsg.CreateTopics:                 {admin("createTopics", throttledAtController)},
	kmsg.DeleteTopics:                 {admin("deleteTopics", throttledAtController)},
	kmsg.CreatePartitions:             {admin("createPartitions", throttledAtController)},
	kmsg.IncrementalAlterConfigs:      {admin("incrementalAlterConfigs", atController)},
	kmsg.ListPartitionReassignments:   {admin("listPartitionReassignments", atController)},
	kmsg.DescribeQuorum:               {admin("describeMetadataQuorum", atController)},
	kmsg.DescribeGroups:               {admin("describeConsumerGroups", atCoordinator)},
	kmsg.DeleteGroups:                 {admin("deleteConsumerGroups", atCoordinator)},
	kmsg.OffsetDelete:                 {admin("deleteConsumerGroupOffsets", atCoordinator)},
	kmsg.DescribeTransactions:         {admin("describeTransactions", atCoordinator)},
	kmsg.ListGroups:                   {admin("listGroups", on{retries: {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable}})},
	kmsg.ListTransactions:             {admin("listTransactions", on{retries: loading})},
	kmsg.DescribeCluster:              {admin("describeCluster", nil)},
	kmsg.DescribeConfigs:              {admin("describeConfigs", nil)},
	kmsg.DescribeTopicPartitions:      {admin("describeTopics", nil)},
	kmsg.ElectLeaders:                 {admin("electLeaders", nil)},
	kmsg.DescribeLogDirs:              {admin("describeLogDirs", nil)},
	kmsg.DescribeACLs:                 {admin("describeAcls", nil)},
	kmsg.DescribeClientQuotas:         {admin("describeClientQuotas", nil)},
	kmsg.DescribeUserSCRAMCredentials: {admin("describeUserScramCredentials", nil)},
	kmsg.ListConfigResources:          {admin("listConfigResources", nil)},
	kmsg.ConsumerGroupDescribe: {admin("describeConsumerGroups", on{
		looksUp: moved, retries: loading, downgrades: {kerr.UnsupportedVersion, kerr.GroupIDNotFound},
	})},
	// Java 4 no longer sends it.
	kmsg.AlterConfigs: {{call: call{name: "librdkafka's AlterConfigs", stalls: "fails without the server's reason", admin: true}, otherwise: fails}},
}

var (
	atCoordinator         = on{looksUp: moved, retries: loading}
	atController          = on{looksUp: {kerr.NotController}}
	throttledAtController = on{looksUp: {kerr.NotController}, retries: {kerr.ThrottlingQuotaExceeded}}
)

// admin is a method of Java's Admin, which fails with any code that it has no reaction to.
func admin(method string, reactions on) handler {
	h := handler{call: timedCall("Java's Admin." + method), on: reactions, otherwise: fails}
	h.admin = true
	return h
}

// adminAtLeader first finds the partition in Metadata, so it asks no leader about a missing one.
func adminAtLeader(method string, reactions on) handler {
	h := admin(method, reactions)
	h.never = missing
	return h
}

// rdTransactionHandler is what librdkafka's four requests within a transaction have in common.
func rdTransactionHandler(coordinatorLost codes) handler {
	return handler{
		call: rdTransaction, otherwise: aborts,
		on: on{
			looksUp: coordinatorLost,
			retries: {kerr.CoordinatorLoadInProgress, kerr.ConcurrentTransactions, kerr.UnknownTopicOrPartition},
			ends:    append(codes{kerr.InvalidTxnState, kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed}, fenced...),
		},
		// A client gets the second only after its transactional id has expired, which takes days.
		never: codes{kerr.TransactionAbortable, kerr.InvalidProducerIDMapping},
	}
}

// betweenNodes are requests that no client sends.
var betweenNodes = []kmsg.Key{
	kmsg.LeaderAndISR, kmsg.StopReplica, kmsg.UpdateMetadata, kmsg.ControlledShutdown, kmsg.Vote, kmsg.BeginQuorumEpoch,
	kmsg.EndQuorumEpoch, kmsg.AlterPartition, kmsg.Envelope, kmsg.FetchSnapshot, kmsg.BrokerRegistration,
	kmsg.BrokerHeartbeat, kmsg.AllocateProducerIDs,
}
