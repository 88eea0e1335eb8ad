package clientharm

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var (
	alike   = Consequence{None, "clients get as far as with Kafka's response"}
	notSent = Consequence{None, "no client sends such a request"}
)

// actedOn are the errors of Admin calls that applications commonly catch.
var actedOn = errorCodes{
	kerr.TopicAlreadyExists, kerr.UnknownTopicOrPartition, kerr.GroupIDNotFound, kerr.NonEmptyGroup,
	kerr.TransactionalIDNotFound, kerr.ElectionNotNeeded,
}

// OfError is the consequence of the code got, where Kafka gives want. 0 stands for success.
// The caller has seen that got stays when the request is repeated.
func OfError(request kmsg.Key, got, want int16) Consequence {
	switch {
	case got == want:
		return alike
	case handlers[request] == nil:
		return ofUnlisted(request)
	case unprovoked(request, want):
		return notSent
	case got == 0:
		return ofAccepted(request, want)
	case request == kmsg.Produce && want == kerr.CorruptMessage.Code && got != kerr.DuplicateSequenceNumber.Code:
		return Consequence{None, "no client sends a damaged batch, and this one is refused"}
	case got == kerr.DuplicateSequenceNumber.Code && request == kmsg.Produce && want != 0:
		return Consequence{Data, "a Java producer's send succeeds for a batch that Kafka refuses"}
	}
	return firstHarm(request, want, func(h errorHandler) Consequence { return h.compare(got, want) })
}

// OfClosedConnection is the consequence of a closed connection, where Kafka gives the code want.
func OfClosedConnection(request kmsg.Key, want int16) Consequence {
	if unprovoked(request, want) {
		return notSent
	}
	return firstHarm(request, want, func(h errorHandler) Consequence {
		got, wanted := cmp.Or(h.disconnected, looksUp), h.reactionTo(want)
		switch {
		case got == wanted || got.replaces(wanted) || wanted == reports:
			return alike
		case want == 0:
			return Consequence{Hang, h.name + " " + h.stalls}
		}
		return Consequence{Hang, fmt.Sprintf("%s %s, and never learns of %s", h.name, h.stalls, CodeName(want))}
	})
}

// OfSilence is the consequence of a request that gets no response.
func OfSilence(request kmsg.Key) Consequence {
	return firstHarm(request, 0, func(h errorHandler) Consequence {
		return Consequence{Hang, h.name + " waits for the response until its timeout"}
	})
}

// OfHeldFetch is the consequence of a Fetch that waits for its MaxWaitMillis, where Kafka responds
// at once with records or with the code want.
func OfHeldFetch(want int16) Consequence {
	if want != 0 {
		return Consequence{None, "a consumer only learns of the error after fetch.max.wait.ms"}
	}
	return Consequence{Hang, "a consumer gets records that are there only after fetch.max.wait.ms"}
}

// OfDroppedAborts is the consequence of a Fetch with read_committed that is empty where the log has
// only aborted records. Consumers must not get those anyway, but they move past them.
func OfDroppedAborts() Consequence {
	return Consequence{Failure, "a consumer gets the right records, but its position stays before the aborted ones, so its lag does not reach 0 until the next write"}
}

// OfUnreadable is the consequence of a response whose bytes do not fit its version. It is not for
// extra bytes at the end, which clients ignore.
func OfUnreadable(request kmsg.Key) Consequence {
	// NetworkClient.parseResponse throws.
	return firstHarm(request, 0, func(h errorHandler) Consequence {
		return Consequence{Failure, h.name + " cannot parse the response, and does not succeed"}
	})
}

// OfExtraBytes is the consequence of bytes after a response's last field.
func OfExtraBytes() Consequence {
	return Consequence{Unknown, "clients ignore extra bytes, but whether they read the fields before them rightly is unknown"}
}

// OfCrash is the consequence of a request that ends a node.
func OfCrash() Consequence { return Consequence{Crash, "all clients lose the node"} }

// OfOther is the consequence of a deviation that no other function describes.
func OfOther() Consequence { return unknown }

// Transient reports whether a code, to whatever request, means "try again". It names kinds of
// violation, which gate files store, so it must not change with what clients do.
func Transient(code int16) bool {
	switch code {
	case kerr.RebalanceInProgress.Code, kerr.MemberIDRequired.Code, kerr.BrokerNotAvailable.Code, kerr.ShareSessionLimitReached.Code:
		return true
	}
	return retriableInJava(code)
}

// OfOneError is the consequence of an error that does not come again, instead of a success.
func OfOneError(request kmsg.Key, code int16) Consequence {
	return firstHarm(request, 0, func(h errorHandler) Consequence {
		// Where producers or consumers send the request, an Admin call is the rare case.
		rare := h.admin && !handlers[request][0].admin
		r := h.reactionTo(code)
		disrupts := r.visible() || r == resetsOffset || r == losesPartitions
		if request == kmsg.Heartbeat && r == retries { // nothing prompts the server to answer the next one otherwise
			disrupts = !Transient(code)
		}
		if rare || !disrupts {
			return alike
		}
		return h.compare(code, 0)
	})
}

// OfOneTopLevelError is OfOneError for the code of a whole response, and not of one of its items.
func OfOneTopLevelError(request kmsg.Key, code int16) Consequence {
	if request == kmsg.Fetch {
		return alike // FetchSessionHandler.handleResponse drops the response, and fetches again
	}
	return OfOneError(request, code)
}

// OfOnePartitionError is OfOneError for the code of a partition, where its group has none.
func OfOnePartitionError(request kmsg.Key, code int16) Consequence {
	// ConsumerCoordinator.OffsetFetchResponseHandler retries no other code of a partition.
	if request == kmsg.OffsetFetch && code != kerr.UnstableOffsetCommit.Code {
		return Consequence{Failure, javaCommitted.name + " " + javaCommitted.fails}
	}
	return OfOneError(request, code)
}

// firstHarm is the consequence for the first client that is harmed, of those that can get want.
func firstHarm(request kmsg.Key, want int16, of func(errorHandler) Consequence) Consequence {
	if handlers[request] == nil {
		return ofUnlisted(request)
	}
	for _, h := range handlers[request] {
		c := of(h)
		if c.Harm != None && !h.never.has(want) {
			return c
		}
	}
	return alike
}

// compare derives the consequence for one client from its reactions to the two codes.
func (h errorHandler) compare(gotCode, wantCode int16) Consequence {
	got, want := h.reactionTo(gotCode), h.reactionTo(wantCode)
	harm, effect := Failure, h.does(got, gotCode)
	switch {
	case h.admin && got == fails && want == fails:
		bothMissing := missing.has(gotCode) && missing.has(wantCode)
		caught := actedOn.has(gotCode) || actedOn.has(wantCode)
		if bothMissing || !caught {
			return alike
		}
	case got == want:
		return alike
	case got == takesMemberID && want == goesOn:
		return unknown // harmless only if the request had no member id
	case got == rejoins && want == goesOn:
		return Consequence{Unknown, h.name + " joins its group again; whether it then gets on is unknown"}
	case got.replaces(want):
		return alike
	case got == resetsOffset:
		harm, effect = Data, "resets its position, by default to the end of the partition"
	case got.visible():
		if got < want {
			return alike
		}
	case want == reports:
		return alike // the client tries again either way
	case got == goesOn || got == downgrades:
		// The call ends, but with another result.
	case got == losesPartitions || got == rejoins && want != goesOn:
		// The consumer goes on, but at the cost of a rebalance.
	default:
		harm, effect = Hang, h.stalls
	}
	if wantCode == 0 {
		return Consequence{harm, h.name + " " + effect}
	}
	return Consequence{harm, fmt.Sprintf("%s %s, where with Kafka it %s", h.name, effect, h.does(want, wantCode))}
}

// unprovoked reports whether Kafka gives the code only to requests that clients refuse to send.
func unprovoked(request kmsg.Key, code int16) bool {
	switch code {
	case kerr.InvalidRequiredAcks.Code:
		return true
	case kerr.InvalidRequest.Code, kerr.InvalidGroupID.Code:
		// Admin passes its arguments on unchecked.
		return handlers[request] != nil && !handlers[request][0].admin
	case kerr.UnsupportedVersion.Code:
		// Clients learn the versions first. Only these requests try one out.
		return !slices.Contains(requestKeys{kmsg.ApiVersions, kmsg.ConsumerGroupDescribe, kmsg.ConsumerGroupHeartbeat}, request)
	}
	return false
}

func onlyBetweenNodes(request kmsg.Key) bool { return slices.Contains(betweenNodes, request) }

func ofUnlisted(request kmsg.Key) Consequence {
	if onlyBetweenNodes(request) {
		return notSent
	}
	return unknown
}

// CodeName is Kafka's present name of a code.
func CodeName(code int16) string {
	e := kerr.TypedErrorForCode(code)
	switch {
	case e == nil || e.Code != code:
		return fmt.Sprintf("error %d", code)
	case e == kerr.NotLeaderForPartition:
		return "NOT_LEADER_OR_FOLLOWER"
	}
	return e.Message
}
