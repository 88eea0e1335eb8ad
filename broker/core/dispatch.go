package core

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/api"
	"soak/history"
)

// dispatch gives a client's request to its handler.
func (n *Node) dispatch(rq *request) {
	switch req := rq.Req.(type) {
	case *kmsg.ApiVersionsRequest:
		n.reply(rq, api.Response(req.Version))
	case *kmsg.MetadataRequest:
		n.onMetadata(rq, req)
	case *kmsg.ProduceRequest:
		n.onProduce(rq, req)
	case *kmsg.FetchRequest:
		n.onFetch(rq, req)
	case *kmsg.ListOffsetsRequest:
		n.onListOffsets(rq, req)
	case *kmsg.OffsetForLeaderEpochRequest:
		n.onOffsetForLeaderEpoch(rq, req)
	case *kmsg.CreateTopicsRequest:
		if req.ValidateOnly {
			n.onValidateTopics(rq, req)
		} else {
			n.passOn(rq, "create_topics")
		}
	case *kmsg.DeleteRecordsRequest:
		n.onDeleteRecords(rq, req)
	case *kmsg.DeleteTopicsRequest:
		n.passOn(rq, "delete_topics")
	case *kmsg.DescribeConfigsRequest:
		n.onDescribeConfigs(rq, req)
	case *kmsg.IncrementalAlterConfigsRequest, *kmsg.AlterConfigsRequest:
		n.passOn(rq, "alter_configs")
	case *kmsg.CreatePartitionsRequest:
		n.passOn(rq, "create_partitions")
	case *kmsg.ElectLeadersRequest:
		if req.ElectionType == electPreferred || req.ElectionType == electUnclean {
			n.passOn(rq, "elect_leaders")
		} else {
			n.reply(rq, answerAll(req, errInvalidRequest))
		}
	case *kmsg.DescribeClusterRequest:
		n.onDescribeCluster(rq, req)
	case *kmsg.FindCoordinatorRequest:
		n.onFindCoordinator(rq, req)
	case *kmsg.InitProducerIDRequest:
		n.onInitProducerID(rq, req)
	default:
		if !n.dispatchGroup(rq) && !n.dispatchTransaction(rq) {
			n.closeConn(rq) // the wire lets none through that is not advertised
		}
	}
}

// confirmedRead answers a request from metadata that is linearizable. Without a confirmation no
// answer is made up: the code is not errNone then, and the index 0.
func (n *Node) confirmedRead(rq *request, answer func(code int16, index uint64)) {
	n.linearizable(func() {
		if rq.Op != "" {
			n.emit(&history.Read{Op: rq.Op, Index: n.applied})
		}
		answer(errNone, n.applied)
	}, func() { answer(errRequestTimedOut, 0) })
}

// passOn has the controller, wherever it is, carry out a client's request, and answers what became
// of it: as the controller did, or with NOT_CONTROLLER (surely no effect) or REQUEST_TIMED_OUT (it
// may have reached the log) for all of it.
func (n *Node) passOn(rq *request, cause string) {
	n.controllerRequest(rq.Req, ctlInfo{cause: cause, op: rq.Op, via: n.cfg.ID}, func(r ctlResult) {
		code := errRequestTimedOut
		switch {
		case r.status == ctlRefused:
			code = errNotController
		case r.status == ctlAnswered && r.resp != nil && r.resp.Key() == rq.Req.Key():
			n.replyAt(rq, r.resp, r.index)
			return
		}
		if _, id := rq.Req.(*kmsg.InitProducerIDRequest); id {
			code = errCoordinatorLoading // on which every client asks again
		}
		n.reply(rq, answerAll(rq.Req, code))
	})
}
