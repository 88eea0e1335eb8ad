package clientharm

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	javaPoll       = clientCall{name: "a Java consumer's poll", fails: "throws", stalls: "keeps retrying without progress"}
	javaHeartbeat  = clientCall{name: "a Java consumer", stalls: "keeps sending heartbeats that fail"}
	javaCommit     = clientCall{name: "a Java consumer's commitSync", fails: "throws", stalls: "retries until its timeout"}
	javaCommitted  = clientCall{name: "a Java consumer's committed()", fails: "throws", stalls: "retries until its timeout"}
	javaNewPoll    = clientCall{name: "a Java consumer's poll with group.protocol=consumer", stalls: javaPoll.stalls}
	javaSend       = clientCall{name: "a Java producer's send", fails: "fails", stalls: "retries until the delivery timeout"}
	javaTxnSend    = clientCall{name: "a transactional Java producer's send", stalls: javaSend.stalls}
	javaInit       = timedCall("a Java producer's initTransactions")
	javaTxnOffsets = timedCall("a Java producer's sendOffsetsToTransaction")
	rdPoll         = clientCall{name: "a librdkafka consumer's poll", stalls: javaPoll.stalls}
	rdTransaction  = timedCall("a transactional librdkafka producer")
)

var (
	moved       = errorCodes{kerr.NotCoordinator, kerr.CoordinatorNotAvailable}
	movedOrSlow = append(errorCodes{kerr.RequestTimedOut}, moved...)
	loading     = errorCodes{kerr.CoordinatorLoadInProgress}
	staleMember = errorCodes{kerr.UnknownMemberID, kerr.IllegalGeneration}
	replaced    = errorCodes{kerr.FencedInstanceID}
	rebalancing = errorCodes{kerr.RebalanceInProgress}
	fenced      = errorCodes{kerr.ProducerFenced, kerr.InvalidProducerEpoch}
	missing     = errorCodes{kerr.UnknownTopicOrPartition, kerr.UnknownTopicID}
	ofFollowers = errorCodes{kerr.ReplicaNotAvailable} // in Metadata, the partition still has its leader
	notLeader   = errorCodes{
		kerr.NotLeaderForPartition, kerr.ReplicaNotAvailable, kerr.KafkaStorageError, kerr.FencedLeaderEpoch, kerr.OffsetNotAvailable,
	}
	fatalToSend = errorCodes{
		kerr.ProducerFenced, kerr.InvalidProducerIDMapping, kerr.UnsupportedVersion,
		kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed,
	}

	// The defaults of rd_kafka_err_action in rdkafka_request.c.
	rdRefresh = append(errorCodes{
		kerr.LeaderNotAvailable, kerr.NotLeaderForPartition, kerr.BrokerNotAvailable, kerr.ReplicaNotAvailable, kerr.KafkaStorageError,
	}, moved...)
	rdRetry = errorCodes{
		kerr.RequestTimedOut, kerr.NotEnoughReplicas, kerr.NotEnoughReplicasAfterAppend, kerr.CorruptMessage, kerr.CoordinatorLoadInProgress,
	}
)

// handlers has the clients of each request. Java comes first, and so words most sentences.
var handlers = map[kmsg.Key][]errorHandler{
	kmsg.Produce: {
		// Sender.completeBatch; TransactionManager.canRetry and maybeTransitionToErrorState
		{clientCall: javaSend, retriable: retries, otherwise: fails, on: codesByReaction{
			goesOn: {kerr.DuplicateSequenceNumber}, looksUp: invalidMetadata, splitsBatch: {kerr.MessageTooLarge},
			bumpsEpoch: {kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID}, ends: fatalToSend,
		}, never: append(errorCodes{kerr.InvalidTxnState, kerr.TransactionAbortable, kerr.InvalidProducerIDMapping}, fenced...)},
		{clientCall: javaTxnSend, retriable: retries, otherwise: aborts, on: codesByReaction{
			goesOn: {kerr.DuplicateSequenceNumber}, looksUp: invalidMetadata, splitsBatch: {kerr.MessageTooLarge}, ends: fatalToSend,
		}},
		// rd_kafka_handle_Produce_error. After PRODUCER_FENCED it is the abort that fails for good.
		{clientCall: rdTransaction, otherwise: aborts, on: codesByReaction{
			goesOn: {kerr.DuplicateSequenceNumber}, looksUp: append(errorCodes{kerr.UnknownTopicOrPartition}, rdRefresh...),
			retries: rdRetry, ends: append(errorCodes{kerr.OutOfOrderSequenceNumber}, fenced...),
		}, never: errorCodes{kerr.UnknownTopicID, kerr.TransactionAbortable, kerr.ConcurrentTransactions, kerr.InvalidProducerIDMapping}},
	},
	kmsg.Fetch: {
		// FetchCollector.handleInitializeErrors; FetchSessionHandler.handleResponse
		{clientCall: javaPoll, otherwise: fails, on: codesByReaction{
			looksUp: slices.Concat(notLeader, missing, errorCodes{kerr.InconsistentTopicID}), resetsOffset: {kerr.OffsetOutOfRange},
			retries: {
				kerr.UnknownLeaderEpoch, kerr.UnknownServerError,
				kerr.FetchSessionIDNotFound, kerr.InvalidFetchSessionEpoch, kerr.FetchSessionTopicIDError,
			},
		}},
		// rd_kafka_fetch_reply_handle_partition_error. It opens no fetch sessions.
		{clientCall: rdPoll, otherwise: reports, on: codesByReaction{
			looksUp:      slices.Concat(notLeader, missing, errorCodes{kerr.LeaderNotAvailable, kerr.BrokerNotAvailable, kerr.UnknownLeaderEpoch}),
			resetsOffset: {kerr.OffsetOutOfRange},
		}, never: errorCodes{kerr.FetchSessionIDNotFound, kerr.InvalidFetchSessionEpoch, kerr.FetchSessionTopicIDError}},
	},
	kmsg.ListOffsets: {
		// OffsetFetcherUtils.handleListOffsetResponse
		{clientCall: timedCall("a Java consumer's endOffsets or offsetsForTimes"), otherwise: looksUp, on: codesByReaction{
			goesOn: {kerr.UnsupportedForMessageFormat}, fails: {kerr.TopicAuthorizationFailed},
		}},
		// rd_kafka_handle_ListOffsets
		{clientCall: rdPoll, otherwise: reports, on: codesByReaction{
			looksUp: slices.Concat(rdRefresh, errorCodes{kerr.OffsetNotAvailable, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch}), retries: rdRetry,
		}},
	},
	kmsg.OffsetForLeaderEpoch: {
		// OffsetsForLeaderEpochUtils.handleResponse. rd_kafka_toppar_handle_OffsetForLeaderEpoch
		// also retries.
		{clientCall: javaPoll, otherwise: looksUp, on: codesByReaction{fails: {kerr.TopicAuthorizationFailed}}},
	},
	kmsg.Metadata: {
		// Metadata.handleMetadataResponse; KafkaProducer.waitOnMetadata
		{clientCall: clientCall{name: javaSend.name, fails: "fails", stalls: "waits until its timeout"}, otherwise: looksUp, on: codesByReaction{
			goesOn: ofFollowers, fails: {kerr.InvalidTopicException, kerr.TopicAuthorizationFailed},
		}, never: errorCodes{kerr.UnknownTopicID}},
		admin("describeTopics", codesByReaction{goesOn: ofFollowers}),
		// rd_kafka_propagate_consumer_topic_errors passes on a topic's code, but not a partition's.
		{clientCall: rdPoll, otherwise: reports, on: codesByReaction{
			goesOn: ofFollowers, looksUp: {kerr.LeaderNotAvailable, kerr.NotLeaderForPartition, kerr.ListenerNotFound, kerr.KafkaStorageError},
		}},
	},
	kmsg.ApiVersions: {
		// NetworkClient.handleApiVersionsResponse; rd_kafka_broker_handle_ApiVersion
		{clientCall: clientCall{name: "a Java client", stalls: "keeps connecting anew"}, otherwise: looksUp, on: codesByReaction{downgrades: {kerr.UnsupportedVersion}}},
	},

	kmsg.FindCoordinator: {
		// AbstractCoordinator.ensureCoordinatorReady. rd_kafka_cgrp_handle_FindCoordinator always
		// tries again.
		{clientCall: javaPoll, retriable: looksUp, otherwise: fails},
	},
	kmsg.JoinGroup: {
		// AbstractCoordinator.JoinGroupResponseHandler
		{clientCall: javaPoll, otherwise: fails, on: codesByReaction{
			looksUp: moved, retries: slices.Concat(loading, rebalancing), ends: replaced,
			losesPartitions: {kerr.UnknownMemberID}, takesMemberID: {kerr.MemberIDRequired},
		}},
		// rd_kafka_cgrp_handle_JoinGroup
		{clientCall: rdPoll, otherwise: reports, on: codesByReaction{
			looksUp: rdRefresh, retries: append(errorCodes{kerr.IllegalGeneration}, rdRetry...), ends: replaced,
			losesPartitions: {kerr.UnknownMemberID}, takesMemberID: {kerr.MemberIDRequired},
		}},
	},
	kmsg.SyncGroup: {
		// AbstractCoordinator.SyncGroupResponseHandler. rd_kafka_cgrp_handle_SyncGroup joins again
		// after any code but FENCED_INSTANCE_ID.
		{clientCall: javaPoll, otherwise: fails, disconnected: rejoins, on: codesByReaction{
			rejoins: slices.Concat(moved, rebalancing), losesPartitions: staleMember, ends: replaced,
		}},
	},
	kmsg.Heartbeat: {
		// AbstractCoordinator.HeartbeatResponseHandler, whose exceptions the heartbeat thread drops.
		// rd_kafka_cgrp_handle_Heartbeat does the same.
		{clientCall: javaHeartbeat, otherwise: retries, on: codesByReaction{looksUp: moved, rejoins: rebalancing, losesPartitions: staleMember, ends: replaced}},
	},
	kmsg.LeaveGroup: {
		// AbstractCoordinator.close only logs the error, as does rd_kafka_cgrp_handle_LeaveGroup.
		{clientCall: timedCall("a Java consumer's close"), otherwise: goesOn, disconnected: goesOn},
		admin("removeMembersFromConsumerGroup", atCoordinator),
	},
	kmsg.ConsumerGroupHeartbeat: {
		// AbstractHeartbeatRequestManager.onErrorResponse; rd_kafka_cgrp_handle_ConsumerGroupHeartbeat
		{clientCall: javaNewPoll, otherwise: ends, on: codesByReaction{
			looksUp: moved, retries: loading, losesPartitions: {kerr.UnknownMemberID, kerr.FencedMemberEpoch},
			reports: {kerr.TopicAuthorizationFailed},
		}},
	},
	kmsg.OffsetCommit: {
		// ConsumerCoordinator.OffsetCommitResponseHandler. rd_kafka_handle_OffsetCommit_error
		// retries all that Java retries.
		{clientCall: javaCommit, otherwise: fails, on: codesByReaction{
			looksUp: movedOrSlow, retries: slices.Concat(loading, missing),
			failsCommit: slices.Concat(staleMember, rebalancing),
		}},
	},
	kmsg.OffsetFetch: {
		// ConsumerCoordinator.OffsetFetchResponseHandler. These are its reactions to a group's code;
		// OfOnePartitionError has those to a partition's.
		{clientCall: javaCommitted, retriable: retries, otherwise: fails, on: codesByReaction{looksUp: moved, fails: missing}},
		// rd_kafka_handle_OffsetFetch reports even NOT_COORDINATOR.
		{clientCall: rdPoll, otherwise: reports, on: codesByReaction{retries: append(errorCodes{kerr.UnstableOffsetCommit}, rdRetry...)}},
	},

	// Java's are the handlers in TransactionManager, and librdkafka's are in rdkafka_txnmgr.c.
	kmsg.InitProducerID: {
		// rd_kafka_idemp_check_error ends for fewer codes, and retries the others.
		{clientCall: javaInit, retriable: retries, otherwise: ends, on: codesByReaction{
			looksUp: moved, fails: {kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionAbortable},
		}},
	},
	kmsg.AddPartitionsToTxn: {
		{clientCall: javaTxnSend, retriable: retries, otherwise: aborts, on: codesByReaction{
			looksUp: moved,
			ends:    append(errorCodes{kerr.InvalidTxnState, kerr.InvalidProducerIDMapping, kerr.TransactionalIDAuthorizationFailed}, fenced...),
		}},
		rdTransactionHandler(moved, kerr.UnknownTopicOrPartition),
	},
	kmsg.AddOffsetsToTxn: {
		{clientCall: javaTxnOffsets, retriable: retries, otherwise: ends, on: codesByReaction{
			looksUp: moved, aborts: {kerr.UnknownProducerID, kerr.TransactionAbortable, kerr.GroupAuthorizationFailed},
		}},
		rdTransactionHandler(movedOrSlow, kerr.UnknownTopicOrPartition),
	},
	kmsg.TxnOffsetCommit: {
		{clientCall: javaTxnOffsets, retriable: retries, otherwise: ends, on: codesByReaction{
			looksUp: movedOrSlow, aborts: slices.Concat(staleMember, replaced, errorCodes{kerr.TransactionAbortable, kerr.GroupAuthorizationFailed}),
		}},
		rdTransactionHandler(movedOrSlow, kerr.UnknownTopicOrPartition),
	},
	kmsg.EndTxn: {
		{clientCall: timedCall("a Java producer's commitTransaction"), retriable: retries, otherwise: ends, on: codesByReaction{
			looksUp: moved, aborts: {kerr.UnknownProducerID, kerr.TransactionAbortable},
		}},
		rdTransactionHandler(moved),
	},

	// Each has a handler in admin/internals, or a Call in KafkaAdminClient. librdkafka's admin calls
	// pass nearly every code on, so two codes differ for them only where they do for Java.
	kmsg.DeleteRecords:                {adminAtLeader("deleteRecords", codesByReaction{looksUp: invalidMetadata, retries: otherRetriable})},
	kmsg.DescribeProducers:            {adminAtLeader("describeProducers", codesByReaction{looksUp: {kerr.NotLeaderForPartition}})},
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
	kmsg.ListGroups:                   {admin("listGroups", codesByReaction{retries: {kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable}})},
	kmsg.ListTransactions:             {admin("listTransactions", codesByReaction{retries: loading})},
	kmsg.DescribeCluster:              {admin("describeCluster", nil)},
	kmsg.DescribeConfigs:              {admin("describeConfigs", nil)},
	kmsg.DescribeTopicPartitions:      {admin("describeTopics", nil)},
	kmsg.ElectLeaders:                 {admin("electLeaders", nil)},
	kmsg.DescribeLogDirs:              {admin("describeLogDirs", nil)},
	kmsg.DescribeACLs:                 {admin("describeAcls", nil)},
	kmsg.DescribeClientQuotas:         {admin("describeClientQuotas", nil)},
	kmsg.DescribeUserSCRAMCredentials: {admin("describeUserScramCredentials", nil)},
	kmsg.ListConfigResources:          {admin("listConfigResources", nil)},
	kmsg.ConsumerGroupDescribe: {admin("describeConsumerGroups", codesByReaction{
		looksUp: moved, retries: loading, downgrades: {kerr.UnsupportedVersion, kerr.GroupIDNotFound},
	})},
	// Java 4 no longer sends it.
	kmsg.AlterConfigs: {{clientCall: clientCall{name: "librdkafka's AlterConfigs", stalls: "fails without the server's reason", admin: true}, otherwise: fails}},
}

var (
	atCoordinator         = codesByReaction{looksUp: moved, retries: loading}
	atController          = codesByReaction{looksUp: {kerr.NotController}}
	throttledAtController = codesByReaction{looksUp: {kerr.NotController}, retries: {kerr.ThrottlingQuotaExceeded}}
)

// admin is a method of Java's Admin, which fails with any code that it has no reaction to.
func admin(method string, reactions codesByReaction) errorHandler {
	h := errorHandler{clientCall: timedCall("Java's Admin." + method), on: reactions, otherwise: fails}
	h.admin = true
	return h
}

// adminAtLeader first finds the partition in Metadata, so it asks no leader about a missing one.
func adminAtLeader(method string, reactions codesByReaction) errorHandler {
	h := admin(method, reactions)
	h.never = missing
	return h
}

// rdTransactionHandler is what librdkafka's four requests within a transaction have in common.
func rdTransactionHandler(coordinatorLost errorCodes, alsoRetried ...*kerr.Error) errorHandler {
	return errorHandler{
		clientCall: rdTransaction, otherwise: aborts,
		on: codesByReaction{
			looksUp: coordinatorLost,
			retries: append(errorCodes{kerr.CoordinatorLoadInProgress, kerr.ConcurrentTransactions}, alsoRetried...),
			ends:    append(errorCodes{kerr.InvalidTxnState, kerr.TransactionalIDAuthorizationFailed, kerr.ClusterAuthorizationFailed}, fenced...),
		},
		// A client gets the second only after its transactional id has expired, which takes days.
		never: errorCodes{kerr.TransactionAbortable, kerr.InvalidProducerIDMapping},
	}
}

// betweenNodes are requests that no client sends.
var betweenNodes = []kmsg.Key{
	kmsg.LeaderAndISR, kmsg.StopReplica, kmsg.UpdateMetadata, kmsg.ControlledShutdown, kmsg.Vote, kmsg.BeginQuorumEpoch,
	kmsg.EndQuorumEpoch, kmsg.AlterPartition, kmsg.Envelope, kmsg.FetchSnapshot, kmsg.BrokerRegistration,
	kmsg.BrokerHeartbeat, kmsg.AllocateProducerIDs,
}
