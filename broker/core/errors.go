package core

// Kafka error codes that the core answers with.
const (
	errNone                    int16 = 0
	errUnknownServer           int16 = -1
	errOffsetOutOfRange        int16 = 1
	errCorruptMessage          int16 = 2
	errUnknownTopicOrPartition int16 = 3
	errLeaderNotAvailable      int16 = 5
	errNotLeader               int16 = 6 // NOT_LEADER_OR_FOLLOWER
	errRequestTimedOut         int16 = 7
	errMessageTooLarge         int16 = 10
	errCoordinatorLoading      int16 = 14
	errCoordinatorUnavailable  int16 = 15
	errNotCoordinator          int16 = 16
	errInvalidTopic            int16 = 17
	errNotEnoughReplicas       int16 = 19
	errNotEnoughAfterAppend    int16 = 20
	errInvalidRequiredAcks     int16 = 21
	errTopicExists             int16 = 36
	errInvalidPartitions       int16 = 37
	errInvalidReplication      int16 = 38
	errInvalidAssignment       int16 = 39
	errInvalidConfig           int16 = 40
	errNotController           int16 = 41
	errInvalidRequest          int16 = 42
	errUnsupportedForFormat    int16 = 43
	errPreferredUnavailable    int16 = 80 // PREFERRED_LEADER_NOT_AVAILABLE
	errEligibleUnavailable     int16 = 83 // ELIGIBLE_LEADERS_NOT_AVAILABLE
	errElectionNotNeeded       int16 = 84
	errUnsupportedEndpoint     int16 = 115
	errFencedLeaderEpoch       int16 = 74
	errUnknownLeaderEpoch      int16 = 75
	errStaleBrokerEpoch        int16 = 77
	errInvalidUpdateVersion    int16 = 95
	errUnknownTopicID          int16 = 100
	errIneligibleReplica       int16 = 107
)

// Those of transactions.
const (
	errTopicAuthorization           int16 = 29
	errPolicyViolation              int16 = 44
	errInvalidTxnState              int16 = 48
	errInvalidProducerIDMapping     int16 = 49
	errTransactionalIDAuthorization int16 = 53
	errNotAttempted                 int16 = 55
	errProducerFenced               int16 = 90
	errTransactionAbortable         int16 = 120
)
