package search

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
)

type codeSet []*kerr.Error

func (set codeSet) has(c code) bool {
	return slices.ContainsFunc(set, func(e *kerr.Error) bool { return e.Code == int16(c) })
}

// passing are the errors of a cluster that is not ready. The request has had no effect, or may be
// sent again without harm.
var passing = codeSet{
	kerr.NotLeaderForPartition, kerr.LeaderNotAvailable, kerr.ReplicaNotAvailable, kerr.NotEnoughReplicas, kerr.OffsetNotAvailable,
	kerr.NotCoordinator, kerr.CoordinatorNotAvailable, kerr.CoordinatorLoadInProgress, kerr.ConcurrentTransactions, kerr.NotController,
}

// waited are the errors that a starved machine can cause.
var waited = append(codeSet{kerr.RequestTimedOut, kerr.NotEnoughReplicasAfterAppend}, passing...)

// lagging are the errors of a broker whose metadata is behind, or of a client whose is.
var lagging = codeSet{
	kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InconsistentTopicID, kerr.OperationNotAttempted,
	kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch,
}

// inEffect are the codes that promise what a change has asked for.
var inEffect = codeSet{none, kerr.ElectionNotNeeded}

var missingTopic = codeSet{kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InconsistentTopicID}

// forbidden are the errors by which a server says that it lacks a feature, or that its settings
// forbid it.
var forbidden = codeSet{
	kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed,
	kerr.PolicyViolation, kerr.TopicDeletionDisabled, kerr.ThrottlingQuotaExceeded, kerr.SecurityDisabled, kerr.UnsupportedCompressionType,
}

// limits are errors that depend on a server's settings, or on how strictly it checks its input.
var limits = codeSet{
	kerr.InvalidRequest, kerr.InvalidConfig, kerr.InvalidTopicException, kerr.InvalidGroupID, kerr.InvalidReplicationFactor,
	kerr.InvalidReplicaAssignment, kerr.InvalidRequiredAcks, kerr.InvalidSessionTimeout, kerr.InvalidTransactionTimeout,
	kerr.OffsetMetadataTooLarge, kerr.UnsupportedVersion, kerr.UnsupportedCompressionType, kerr.UnsupportedEndpointType,
	kerr.MismatchedEndpointType,
}

// reactions groups the errors by what clients do about them. They give up after any other.
var reactions = []codeSet{
	// look up the leader or the topic, and try again
	{kerr.NotLeaderForPartition, kerr.LeaderNotAvailable, kerr.ReplicaNotAvailable, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch,
		kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InconsistentTopicID, kerr.KafkaStorageError},
	// look up the coordinator
	{kerr.NotCoordinator, kerr.CoordinatorNotAvailable},
	// try again
	{kerr.CoordinatorLoadInProgress, kerr.ConcurrentTransactions, kerr.NotController, kerr.RequestTimedOut, kerr.NotEnoughReplicas,
		kerr.NotEnoughReplicasAfterAppend, kerr.UnstableOffsetCommit, kerr.OffsetNotAvailable, kerr.NetworkException},
	// join again, and keep the partitions
	{kerr.RebalanceInProgress},
	// give up the partitions, and join again
	{kerr.UnknownMemberID, kerr.IllegalGeneration, kerr.StaleMemberEpoch},
	{kerr.MemberIDRequired},
	// end, as a successor has taken over
	{kerr.FencedInstanceID},
	{kerr.ProducerFenced, kerr.InvalidProducerEpoch},
	// begin with a new epoch
	{kerr.OutOfOrderSequenceNumber, kerr.UnknownProducerID},
	// count the batch as written
	{kerr.DuplicateSequenceNumber},
	{kerr.OffsetOutOfRange},
	{kerr.MessageTooLarge, kerr.RecordListTooLarge},
	{kerr.FetchSessionIDNotFound, kerr.InvalidFetchSessionEpoch},
	// count the job as done
	{kerr.TopicAlreadyExists},
	{kerr.ElectionNotNeeded},
	{kerr.GroupIDNotFound, kerr.TransactionalIDNotFound},
}

// reaction is the index in reactions, or -1.
func reaction(c code) int {
	return slices.IndexFunc(reactions, func(set codeSet) bool { return set.has(c) })
}
