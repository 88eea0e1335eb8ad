package group

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka's error codes.
const (
	errUnknownServer           int16 = -1
	errNone                    int16 = 0
	errUnknownTopicOrPartition int16 = 3
	errOffsetMetadataTooLarge  int16 = 12
	errNotAvailable            int16 = 15 // COORDINATOR_NOT_AVAILABLE
	errNotCoordinator          int16 = 16
	errIllegalGeneration       int16 = 22
	errInconsistentProtocol    int16 = 23
	errInvalidGroupID          int16 = 24
	errUnknownMember           int16 = 25
	errInvalidSessionTimeout   int16 = 26
	errRebalanceInProgress     int16 = 27
	errInvalidCommitSize       int16 = 28
	errInvalidRequest          int16 = 42
	errInvalidProducerEpoch    int16 = 47
	errInvalidTxnState         int16 = 48
	errNonEmptyGroup           int16 = 68
	errGroupNotFound           int16 = 69
	errMemberIDRequired        int16 = 79
	errGroupMaxSize            int16 = 81
	errFencedInstance          int16 = 82
	errSubscribedToTopic       int16 = 86
	errUnstableOffsetCommit    int16 = 88
)

// Refuse is the whole answer with one code to a JoinGroup, SyncGroup, Heartbeat, LeaveGroup,
// OffsetCommit, OffsetDelete or TxnOffsetCommit.
func Refuse(req kmsg.Request, code int16) kmsg.Response {
	switch req := req.(type) {
	case *kmsg.JoinGroupRequest:
		return joinAnswer(req.Version, req.MemberID, code)
	case *kmsg.SyncGroupRequest:
		return syncAnswer(req.Version, code)
	case *kmsg.HeartbeatRequest:
		return &kmsg.HeartbeatResponse{Version: req.Version, ErrorCode: code}
	case *kmsg.LeaveGroupRequest:
		return &kmsg.LeaveGroupResponse{Version: req.Version, ErrorCode: code}
	case *kmsg.OffsetCommitRequest:
		return commitAnswer(req, func() int16 { return code })
	case *kmsg.TxnOffsetCommitRequest:
		return txnCommitAnswer(req, func() int16 { return code })
	case *kmsg.OffsetDeleteRequest:
		return &kmsg.OffsetDeleteResponse{Version: req.Version, ErrorCode: code}
	}
	panic(fmt.Sprintf("group: a %T is no request of a group", req))
}

// reply queues resp as the answer to req.
func reply[R kmsg.Response](c *Coordinator, req kmsg.Request, resp R, done func(R)) {
	c.answer(func(replicated bool) {
		if !replicated {
			resp = Refuse(req, errNotAvailable).(R)
		}
		done(resp)
	})
}

// refuse queues a refusal that rests on the state.
func refuse[R kmsg.Response](c *Coordinator, req kmsg.Request, code int16, done func(R)) {
	reply(c, req, Refuse(req, code).(R), done)
}

// turnedAway refuses at once a request that would append, if it has a bad group id or the log takes
// nothing.
func turnedAway[R kmsg.Response](c *Coordinator, req kmsg.Request, validID bool, done func(R)) bool {
	switch {
	case !validID:
		done(Refuse(req, errInvalidGroupID).(R))
	case !c.host.Writable():
		done(Refuse(req, errNotAvailable).(R))
	default:
		return false
	}
	return true
}

func joinAnswer(version int16, memberID string, code int16) *kmsg.JoinGroupResponse {
	return &kmsg.JoinGroupResponse{Version: version, ErrorCode: code, Generation: -1, MemberID: memberID}
}

func syncAnswer(version, code int16) *kmsg.SyncGroupResponse {
	return &kmsg.SyncGroupResponse{Version: version, ErrorCode: code}
}

// commitAnswer asks next for the code of each partition, in the order of the request.
func commitAnswer(req *kmsg.OffsetCommitRequest, next func() int16) *kmsg.OffsetCommitResponse {
	resp := &kmsg.OffsetCommitResponse{Version: req.Version}
	for _, t := range req.Topics {
		rt := kmsg.OffsetCommitResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			rt.Partitions = append(rt.Partitions, kmsg.OffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: next()})
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}

// txnCommitAnswer is commitAnswer for a transaction.
func txnCommitAnswer(req *kmsg.TxnOffsetCommitRequest, next func() int16) *kmsg.TxnOffsetCommitResponse {
	resp := &kmsg.TxnOffsetCommitResponse{Version: req.Version}
	for _, t := range req.Topics {
		rt := kmsg.TxnOffsetCommitResponseTopic{Topic: t.Topic}
		for _, p := range t.Partitions {
			rt.Partitions = append(rt.Partitions, kmsg.TxnOffsetCommitResponseTopicPartition{Partition: p.Partition, ErrorCode: next()})
		}
		resp.Topics = append(resp.Topics, rt)
	}
	return resp
}
