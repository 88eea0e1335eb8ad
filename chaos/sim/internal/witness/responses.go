package witness

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/history"
)

// A response says that a log is committed if it acknowledges a write with acks=all, shows a high
// watermark, or is a coordinator's success.

// asked is a client's request that has no response yet.
type asked struct {
	conn core.ConnID
	corr int32
	req  kmsg.Request

	at      int64
	index   uint64 // of the node's metadata
	applied uint64 // the last raft entry that any node had applied

	journal *partition // of the coordinator whose success will say that it is committed up to end
	end     int64
	epoch   int32

	epochs  []epochAsked
	offsets map[string][]core.HeldOffset // by group; for look-ups only
}

// Took takes an input, directly after the node has.
func (n *Node) Took(c *core.Node, in core.Input) {
	n.noteInput(c, in)
	switch in := in.(type) {
	case core.ConnClosed:
		n.asked = slices.DeleteFunc(n.asked, func(a asked) bool { return a.conn == in.Conn })
	case *core.ClientRequest:
		a := asked{conn: in.Conn, corr: in.Corr, req: in.Req, at: n.w.now(), index: c.Metadata().Index, applied: n.w.applied}
		if req, is := in.Req.(*kmsg.OffsetFetchRequest); is {
			a.offsets = heldOffsets(c, req)
		} else if req, is := in.Req.(*kmsg.OffsetForLeaderEpochRequest); is && req.Version > 0 { // v0 gives no epoch
			a.epochs = epochsAsked(c, req)
		} else if topic, key := coordinated(in.Req); topic != "" {
			if id, end, epoch := c.JournalEnd(topic, key); end > 0 {
				a.journal, a.end, a.epoch = n.w.partition(id), end, epoch
			}
		}
		n.asked = append(n.asked, a)
	}
}

// coordinated names the coordinator of a request whose success must outlive that coordinator.
func coordinated(req kmsg.Request) (topic, key string) {
	switch req := req.(type) {
	case *kmsg.OffsetCommitRequest:
		return core.GroupsTopic, req.Group
	case *kmsg.JoinGroupRequest:
		return core.GroupsTopic, req.Group
	case *kmsg.SyncGroupRequest:
		return core.GroupsTopic, req.Group
	case *kmsg.EndTxnRequest:
		return core.TransactionsTopic, req.TransactionalID
	case *kmsg.AddPartitionsToTxnRequest:
		return core.TransactionsTopic, req.TransactionalID
	case *kmsg.AddOffsetsToTxnRequest:
		return core.TransactionsTopic, req.TransactionalID
	case *kmsg.InitProducerIDRequest:
		if req.TransactionalID != nil {
			return core.TransactionsTopic, *req.TransactionalID
		}
	}
	return "", ""
}

// succeeded reports whether the response to such a request is a success.
func succeeded(resp kmsg.Response) bool {
	switch resp := resp.(type) {
	case *kmsg.OffsetCommitResponse:
		return len(resp.Topics) > 0 && len(resp.Topics[0].Partitions) > 0 && resp.Topics[0].Partitions[0].ErrorCode == 0
	case *kmsg.AddPartitionsToTxnResponse:
		return len(resp.Topics) > 0 && len(resp.Topics[0].Partitions) > 0 && resp.Topics[0].Partitions[0].ErrorCode == 0
	case *kmsg.JoinGroupResponse:
		return resp.ErrorCode == 0
	case *kmsg.SyncGroupResponse:
		return resp.ErrorCode == 0
	case *kmsg.EndTxnResponse:
		return resp.ErrorCode == 0
	case *kmsg.AddOffsetsToTxnResponse:
		return resp.ErrorCode == 0
	case *kmsg.InitProducerIDResponse:
		return resp.ErrorCode == 0
	}
	return false
}

func (n *Node) responded(c *core.Node, r *core.Response) {
	if resp, is := r.Kmsg.(*kmsg.FetchResponse); is {
		n.fetched(resp)
	}
	i := 0
	for i < len(n.asked) && (n.asked[i].conn != r.Conn || n.asked[i].corr != r.Corr) {
		i++
	}
	if i == len(n.asked) {
		return
	}
	a := n.asked[i]
	if n.asked = slices.Delete(n.asked, i, i+1); r.Kmsg == nil || r.Kmsg.Key() != a.req.Key() {
		return
	}
	n.noteResponse(&a, r)
	n.assertResponse(c, &a, r.Kmsg)
	if resp, is := r.Kmsg.(*kmsg.ProduceResponse); is && a.req.(*kmsg.ProduceRequest).Acks == -1 {
		n.produced(resp)
	} else if resp, is := r.Kmsg.(*kmsg.OffsetForLeaderEpochResponse); is {
		n.toldEpochEnds(c, a.epochs, resp)
	} else if a.journal != nil && succeeded(r.Kmsg) {
		a.journal.commit(history.Commitment{End: a.end, Epoch: a.epoch, By: n.id, In: kmsg.NameForKey(r.Kmsg.Key())})
	}
}

func (n *Node) produced(resp *kmsg.ProduceResponse) {
	for i := range resp.Topics {
		rt := &resp.Topics[i]
		t := n.w.meant(rt.Topic, rt.TopicID)
		for k := range rt.Partitions {
			if a := &rt.Partitions[k]; a.ErrorCode == 0 && a.BaseOffset >= 0 {
				n.says(t.partition(a.Partition), a.BaseOffset+1, "Produce")
			}
		}
	}
}

func (n *Node) fetched(resp *kmsg.FetchResponse) {
	for i := range resp.Topics {
		rt := &resp.Topics[i]
		t := n.w.meant(rt.Topic, rt.TopicID)
		for k := range rt.Partitions {
			a := &rt.Partitions[k]
			if p := t.partition(a.Partition); p != nil && a.ErrorCode == 0 && a.HighWatermark > p.committed.End {
				n.says(p, a.HighWatermark, "Fetch")
			}
		}
	}
}

// meant is the topic of a response, nil if its name leaves that open.
func (w *Witness) meant(name string, id [16]byte) *topic {
	if name == "" {
		return w.topics[id]
	}
	if t := w.named[name]; t != nil && !t.namesake {
		return t
	}
	return nil
}

// says takes the node's word that its own log is committed up to end. p may be nil.
func (n *Node) says(p *partition, end int64, in string) {
	if p != nil && p.replicas[n.id] != nil {
		p.commit(history.Commitment{End: end, Epoch: p.replicas[n.id].epochAt(end - 1), By: n.id, In: in})
	}
}
