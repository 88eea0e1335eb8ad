package clientharm

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type requestKeys []kmsg.Key

// acceptanceHarm is what follows if a server accepts what Kafka refuses with one of the codes.
type acceptanceHarm struct {
	requests requestKeys // none stands for all
	refusals errorCodes
	harm     Harm
	sentence string
}

var expelled = slices.Concat(staleMember, replaced, errorCodes{kerr.StaleMemberEpoch, kerr.FencedMemberEpoch})

// acceptances is searched in order.
var acceptances = []acceptanceHarm{
	{requestKeys{kmsg.Produce}, fenced, Data, "a Java producer's send succeeds although the producer is fenced"},
	{requestKeys{kmsg.Produce}, errorCodes{kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID}, Data,
		"a Java producer's batch is written although the one before it failed, so records are out of order or missing"},
	{requestKeys{kmsg.Produce}, errorCodes{kerr.InvalidTxnState, kerr.TransactionAbortable}, Data,
		"a Java producer's delayed batch is written after its transaction has ended"},
	{requestKeys{kmsg.Produce}, errorCodes{kerr.NotEnoughReplicas, kerr.NotEnoughReplicasAfterAppend}, Data,
		"a Java producer's send with acks=all succeeds with fewer copies than min.insync.replicas"},
	{requestKeys{kmsg.Produce}, errorCodes{kerr.CorruptMessage}, Failure,
		"a Java producer's batch that was damaged on its way is acknowledged, and not sent again"},
	{requestKeys{kmsg.Produce}, missing, Failure, "a Java producer's send succeeds although its partition has been deleted"},
	{requestKeys{kmsg.Fetch}, errorCodes{kerr.OffsetOutOfRange}, Hang,
		"a Java consumer at an offset outside the log gets no error, so it never applies auto.offset.reset"},
	{requestKeys{kmsg.ListOffsets}, errorCodes{kerr.OffsetNotAvailable}, Failure, "a Java consumer's endOffsets may go back after a change of leader"},
	{requestKeys{kmsg.Metadata}, missing, Failure, "Java's Admin.describeTopics succeeds for a topic that does not exist"},

	{requestKeys{kmsg.JoinGroup}, errorCodes{kerr.UnknownMemberID, kerr.MemberIDRequired}, None, "the consumer joins, as it would with its next request"},
	{requestKeys{kmsg.JoinGroup}, errorCodes{kerr.InconsistentGroupProtocol}, Failure,
		"a Java consumer is admitted to a group with which it shares no assignor"},
	{requestKeys{kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.ConsumerGroupHeartbeat}, expelled, Data,
		"a Java consumer that has lost its place in the group is not told, and reads partitions that another member owns"},
	{requestKeys{kmsg.Heartbeat}, rebalancing, Hang, "a Java consumer does not learn of a rebalance, so the other members wait for it"},
	{requestKeys{kmsg.SyncGroup, kmsg.OffsetCommit}, rebalancing, None, "the consumer learns of the rebalance from its next heartbeat"},
	{requestKeys{kmsg.OffsetCommit, kmsg.TxnOffsetCommit}, expelled, Data,
		"a Java client that is no current member of the group overwrites the group's committed offset"},
	{requestKeys{kmsg.OffsetFetch}, errorCodes{kerr.UnstableOffsetCommit}, Data,
		"a Java consumer starts from the offset before an open transaction's, and repeats its records"},

	{requestKeys{kmsg.EndTxn}, fenced, Data, "a Java producer's commitTransaction or abortTransaction succeeds although the producer is fenced"},
	{requestKeys{kmsg.TxnOffsetCommit}, fenced, Data, "a Java producer's sendOffsetsToTransaction succeeds although the producer is fenced"},
	{requestKeys{kmsg.TxnOffsetCommit}, errorCodes{kerr.InvalidTxnState, kerr.TransactionAbortable}, Data,
		"a Java producer's delayed offsets are accepted after its transaction has ended"},
	{requestKeys{kmsg.InitProducerID}, fenced, Failure, "a fenced Java producer gets a new epoch, and fences its successor"},
	{requestKeys{kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn}, fenced, Failure, "a fenced Java producer goes on with its transaction"},
	{nil, errorCodes{kerr.InvalidTxnState, kerr.InvalidProducerIDMapping, kerr.UnknownProducerID}, None, "clients keep to their own producer id and transaction"},

	{requestKeys{kmsg.DeleteTopics, kmsg.DeleteGroups, kmsg.OffsetDelete, kmsg.LeaveGroup},
		slices.Concat(missing, expelled, errorCodes{kerr.GroupIDNotFound}), None, "it is gone, as the application wants"},
	{requestKeys{kmsg.DescribeGroups, kmsg.OffsetFetch, kmsg.OffsetCommit}, append(errorCodes{kerr.GroupIDNotFound}, missing...), None,
		"clients treat what does not exist as empty"},
	{requestKeys{kmsg.ConsumerGroupDescribe}, errorCodes{kerr.GroupIDNotFound}, Failure,
		"Java's Admin.describeConsumerGroups describes a classic or missing group as one of the new protocol"},
	{nil, errorCodes{kerr.ElectionNotNeeded}, None, "the right replica leads, as the application wants"},
	{nil, errorCodes{
		kerr.InvalidRequest, kerr.InvalidConfig, kerr.InvalidTopicException, kerr.InvalidGroupID, kerr.InvalidRecord,
		kerr.InvalidTimestamp, kerr.MessageTooLarge, kerr.RecordListTooLarge, kerr.OffsetMetadataTooLarge,
		kerr.InvalidCommitOffsetSize, kerr.InvalidSessionTimeout, kerr.InvalidTransactionTimeout, kerr.GroupMaxSizeReached,
		kerr.UnsupportedVersion, kerr.UnsupportedCompressionType, kerr.UnsupportedForMessageFormat, kerr.PolicyViolation,
		kerr.UnsupportedEndpointType, kerr.MismatchedEndpointType, kerr.TopicDeletionDisabled, kerr.SecurityDisabled,
	}, None, "the server is less strict, and the application gets what it asked for"},
}

// ofAccepted is the consequence of a success, where Kafka gives the code want.
func ofAccepted(request kmsg.Key, want int16) Consequence {
	for _, a := range acceptances {
		concerned := a.requests == nil || slices.Contains(a.requests, request)
		if concerned && a.refusals.has(want) {
			return Consequence{a.harm, a.sentence}
		}
	}
	h := handlers[request][0]
	switch r := h.reactionTo(want); {
	case r == retries || r == looksUp || r == goesOn:
		return Consequence{None, "with Kafka, clients would only try again"}
	case h.never.has(want):
		return notSent
	case h.admin:
		return Consequence{Failure, h.name + " succeeds, where with Kafka it " + h.does(r, want)}
	}
	return unknown
}
