package wire

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/operror"
	"soak/internal/tap"
	"soak/workloads/protocol"
)

// observed are the requests that a line decodes.
var observed = []kmsg.Key{
	kmsg.Metadata, kmsg.FindCoordinator, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.Heartbeat, kmsg.LeaveGroup,
	kmsg.ConsumerGroupHeartbeat, kmsg.OffsetCommit, kmsg.OffsetFetch,
	kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn, kmsg.TxnOffsetCommit, kmsg.Produce, kmsg.EndTxn,
}

// exchange is one attempt, with what came of it.
type exchange struct {
	*Line
	addr             string
	invoke, complete int64
	txn              *Txn // that was open when the request was written; never nil
	version          int16
	fate             history.Fate
	delivered        int64
	answered         bool
}

func (l *Line) observe(r *tap.Request) func(tap.Answer) {
	if !slices.Contains(observed, kmsg.Key(r.Key)) {
		return nil
	}
	req := kmsg.RequestForKey(r.Key)
	req.SetVersion(r.Version)
	if !decode(req, r.Rest) {
		return nil // no broker reads it either
	}
	x := &exchange{Line: l, addr: r.Addr, invoke: l.site.env.Now(), txn: l.openTxn(), version: r.Version}
	if end, ok := req.(*kmsg.EndTxnRequest); ok && end.Commit {
		x.txn.asked.CompareAndSwap(0, x.invoke)
	}
	return func(a tap.Answer) {
		x.complete, x.fate = l.site.env.Now(), a.Fate
		if a.Fate == history.FateLate {
			x.delivered = x.invoke + int64(a.Late)
		}
		resp := req.ResponseKind()
		if x.answered = a.Rest != nil && decode(resp, a.Rest); !x.answered {
			resp = req.ResponseKind() // without what a broken answer has left in it
		}
		x.take(req, resp)
	}
}

type message interface {
	IsFlexible() bool
	ReadFrom([]byte) error
}

// decode reads what follows the fixed part of a header.
func decode(m message, rest []byte) bool {
	b := kbin.Reader{Src: rest}
	if m.IsFlexible() {
		for n := b.Uvarint(); n > 0 && b.Ok(); n-- {
			b.Uvarint()
			b.Span(int(b.Uvarint()))
		}
	}
	return b.Ok() && m.ReadFrom(b.Src) == nil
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
	case x.fate == history.FateDropped:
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
	*p.Attempted() = history.Attempt{Request: request, Version: x.version, Code: first, Fate: x.fate, Delivered: x.delivered}
	op := &history.Operation{
		Client: x.name, Library: x.Library, Node: x.site.node(x.addr), Invoke: x.invoke, Complete: x.complete,
		Outcome: outcome, Error: protocol.CodeName(first), Tagged: history.Tag(p),
	}
	if !x.answered {
		op.Error = "the connection " + operror.Closed + " without an answer"
	}
	x.site.env.Record(op)
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
