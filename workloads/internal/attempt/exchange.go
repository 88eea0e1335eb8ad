package attempt

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/operror"
	"soak/workloads/protocol"
)

// observed are the requests that a Log wants to see.
var observed = []kmsg.Key{
	kmsg.Metadata, kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup,
	kmsg.ConsumerGroupHeartbeat, kmsg.OffsetCommit, kmsg.OffsetFetch,
	kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.Produce, kmsg.EndTxn,
}

// Observed reports whether requests with this key go through Log.Sent.
func Observed(key int16) bool { return slices.Contains(observed, kmsg.Key(key)) }

// Ending is what came of an attempt.
type Ending struct {
	At        int64
	Node      int32 // -1: not known
	Fate      history.Fate
	Delivered int64         // when a late request was sent on
	Answer    kmsg.Response // the broker's, even if the client never got it; nil: none
}

// exchange is one attempt, with what came of it.
type exchange struct {
	*Log
	Ending
	invoke   int64
	txn      *Txn // that was open when the request was written; never nil
	version  int16
	answered bool
}

// Sent notes that the client writes a request now. The caller calls end once, and must not change
// the request before.
func (l *Log) Sent(now int64, req kmsg.Request) (end func(Ending)) {
	x := &exchange{Log: l, invoke: now, txn: l.openTxn(), version: req.GetVersion()}
	if end, ok := req.(*kmsg.EndTxnRequest); ok && end.Commit {
		x.txn.asked.CompareAndSwap(0, now)
	}
	return func(e Ending) {
		if x.answered = e.Answer != nil; !x.answered {
			e.Answer = req.ResponseKind()
		}
		x.Ending = e
		x.take(req, e.Answer)
	}
}

// take records an exchange. Without an answer, resp is empty.
func (x *exchange) take(req kmsg.Request, resp kmsg.Response) {
	switch req := req.(type) {
	case *kmsg.MetadataRequest:
		x.site.learn(resp.(*kmsg.MetadataResponse))
	case *kmsg.FindCoordinatorRequest:
		x.findCoordinator(req, resp.(*kmsg.FindCoordinatorResponse))
	case *kmsg.JoinGroupRequest:
		x.join(req, resp.(*kmsg.JoinGroupResponse))
	case *kmsg.SyncGroupRequest:
		x.sync(req, resp.(*kmsg.SyncGroupResponse))
	case *kmsg.HeartbeatRequest:
		x.heartbeat(req, resp.(*kmsg.HeartbeatResponse))
	case *kmsg.LeaveGroupRequest:
		x.leave(req, resp.(*kmsg.LeaveGroupResponse))
	case *kmsg.ConsumerGroupHeartbeatRequest:
		x.groupHeartbeat(req, resp.(*kmsg.ConsumerGroupHeartbeatResponse))
	case *kmsg.OffsetCommitRequest:
		x.commit(req, resp.(*kmsg.OffsetCommitResponse))
	case *kmsg.TxnOffsetCommitRequest:
		x.txnCommit(req, resp.(*kmsg.TxnOffsetCommitResponse))
	case *kmsg.OffsetFetchRequest:
		x.fetch(req, resp.(*kmsg.OffsetFetchResponse))
	case *kmsg.InitProducerIDRequest:
		x.initProducer(req, resp.(*kmsg.InitProducerIDResponse))
	case *kmsg.AddPartitionsToTxnRequest:
		x.addPartitions(req, resp.(*kmsg.AddPartitionsToTxnResponse))
	case *kmsg.AddOffsetsToTxnRequest:
		x.addOffsets(req, resp.(*kmsg.AddOffsetsToTxnResponse))
	case *kmsg.ProduceRequest:
		x.produce(req, resp.(*kmsg.ProduceResponse))
	case *kmsg.EndTxnRequest:
		x.endTxn(req, resp.(*kmsg.EndTxnResponse))
	}
}

// refusals surely mean that nothing was done. Every other error can follow the append to the
// coordinator's log: even PRODUCER_FENCED is given for a transaction that has committed.
var refusals = []*kerr.Error{
	kerr.IllegalGeneration, kerr.UnknownMemberID, kerr.StaleMemberEpoch, kerr.FencedInstanceID, kerr.RebalanceInProgress,
	kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed,
}

// outcome judges an error code of the answer, or that there was none.
func (x *exchange) outcome(code int16) history.Outcome {
	switch {
	case x.Fate == history.FateDropped:
		return history.Failed
	case !x.answered:
		return history.Unknown
	case code == 0:
		return history.OK
	case slices.ContainsFunc(refusals, func(e *kerr.Error) bool { return e.Code == code }):
		return history.Failed
	}
	return history.Unknown
}

// attemptOp is a payload that embeds history.Attempt.
type attemptOp interface {
	history.Payload
	Attempted() *history.Attempt
}

// record writes an attempt down. The answer has one code, or one for each partition.
func (x *exchange) record(request history.Request, p attemptOp, codes ...int16) {
	outcome, first := x.outcome(0), int16(0)
	for i, code := range codes {
		if first == 0 {
			first = code
		}
		if o := x.outcome(code); i == 0 {
			outcome = o
		} else if o != outcome {
			outcome = history.Unknown
		}
	}
	if x.forgotten() && outcome != history.OK {
		return
	}
	*p.Attempted() = history.Attempt{Request: request, Version: x.version, Code: first, Fate: x.Fate, Delivered: x.Delivered}
	op := &history.Operation{
		Client: x.name, Library: x.Library, Node: x.Node, Invoke: x.invoke, Complete: x.At,
		Outcome: outcome, Error: protocol.CodeName(first), Tagged: history.Tag(p),
	}
	if !x.answered {
		op.Error = "the connection " + operror.Closed + " without an answer"
	}
	x.site.record(op)
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
