package clientharm

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
)

// clientReaction is what a client does about an error code.
type clientReaction int

const (
	goesOn clientReaction = iota + 1 // as after a success

	// The client tries to recover, and its application sees no error.
	retries
	looksUp // the leader, the coordinator or the controller, and retries
	downgrades
	splitsBatch
	bumpsEpoch
	resetsOffset
	takesMemberID
	rejoins
	losesPartitions

	// The application sees an error. The mildest comes first.
	reports     // librdkafka's consumer passes the error on, and tries again
	failsCommit // applications expect this at a rebalance
	fails
	aborts
	ends
)

func (r clientReaction) visible() bool { return r >= reports }

// replaces reports whether a client that reacts with r gets as far as with want.
func (r clientReaction) replaces(want clientReaction) bool {
	switch r {
	case looksUp:
		return want == retries
	case rejoins:
		return want == retries || want == looksUp || want == losesPartitions
	case splitsBatch, bumpsEpoch, takesMemberID:
		// The next request is another one, so it may get Kafka's response.
		return true
	case losesPartitions:
		return want == fails || want == reports
	}
	return false
}

var verbs = map[clientReaction]string{
	goesOn:          "succeeds",
	retries:         "retries",
	looksUp:         "looks up the right broker",
	downgrades:      "falls back to an older version",
	splitsBatch:     "splits the batch",
	bumpsEpoch:      "goes on with a new epoch",
	resetsOffset:    "resets its position",
	takesMemberID:   "joins with the given member id",
	rejoins:         "joins its group again",
	losesPartitions: "takes its partitions for lost and joins again",
	reports:         "returns an error",
	failsCommit:     "fails as at a rebalance",
	aborts:          "fails and must abort the transaction",
	ends:            "fails for good",
}

type errorCodes []*kerr.Error

func (set errorCodes) has(code int16) bool {
	return slices.ContainsFunc(set, func(e *kerr.Error) bool { return e.Code == code })
}

// Java's subclasses of InvalidMetadataException, and its other subclasses of RetriableException.
var (
	invalidMetadata = errorCodes{
		kerr.UnknownTopicOrPartition, kerr.LeaderNotAvailable, kerr.NotLeaderForPartition, kerr.ReplicaNotAvailable,
		kerr.NetworkException, kerr.KafkaStorageError, kerr.ListenerNotFound, kerr.FencedLeaderEpoch, kerr.UnknownTopicID,
		kerr.InconsistentTopicID, kerr.PreferredLeaderNotAvailable, kerr.EligibleLeadersNotAvailable, kerr.ElectionNotNeeded,
	}
	otherRetriable = errorCodes{
		kerr.CorruptMessage, kerr.RequestTimedOut, kerr.CoordinatorLoadInProgress, kerr.CoordinatorNotAvailable,
		kerr.NotCoordinator, kerr.NotEnoughReplicas, kerr.NotEnoughReplicasAfterAppend, kerr.NotController,
		kerr.ConcurrentTransactions, kerr.FetchSessionIDNotFound, kerr.InvalidFetchSessionEpoch, kerr.UnknownLeaderEpoch,
		kerr.OffsetNotAvailable, kerr.UnstableOffsetCommit, kerr.ThrottlingQuotaExceeded, kerr.FetchSessionTopicIDError,
	}
)

func retriableInJava(code int16) bool { return invalidMetadata.has(code) || otherRetriable.has(code) }

// clientCall is where an application meets a request, in the words of a Sentence.
type clientCall struct {
	name   string
	fails  string
	stalls string // what retries without progress look like
	admin  bool
}

func timedCall(name string) clientCall {
	return clientCall{name: name, fails: "fails", stalls: "retries until its timeout"}
}

// codesByReaction lists the codes for each reaction. No code may be in two lists.
type codesByReaction map[clientReaction]errorCodes

// errorHandler is how one client treats the errors of one request.
type errorHandler struct {
	clientCall
	on           codesByReaction
	retriable    clientReaction // to the other codes of Java's RetriableException, if they are special
	otherwise    clientReaction
	disconnected clientReaction // to a closed connection, if it is not looksUp
	never        errorCodes     // Kafka gives these only to other clients
}

func (h errorHandler) reactionTo(code int16) clientReaction {
	if code == 0 {
		return goesOn
	}
	for r, set := range h.on {
		if set.has(code) {
			return r
		}
	}
	if h.retriable != 0 && retriableInJava(code) {
		return h.retriable
	}
	return h.otherwise
}

// does words a reaction to a code, to follow the name of the call.
func (h errorHandler) does(r clientReaction, code int16) string {
	switch {
	case r == fails && h.admin:
		return "fails with " + CodeName(code)
	case r == fails:
		return h.fails
	}
	return verbs[r]
}
