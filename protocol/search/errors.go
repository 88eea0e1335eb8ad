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
