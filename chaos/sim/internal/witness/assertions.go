package witness

import (
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/broker/meta"
	header "soak/broker/partlog/batch"
	"soak/broker/partlog/producers"
	"soak/history"
)

// An assertion is a condition, and a step with what speaks against it:
//
//	if state.HighWatermark <= offset {
//		n.step("acknowledgement", "acknowledges offset %d", offset).in(place).
//			though(ackedEarly, "that is not replicated yet")
//	}
//
// That makes the run VIOLATED. So an assertion must hold for a correct broker under every fault.
// It runs in every campaign, so it must format and allocate nothing until it fails.

// invariant is a kind of violation. checkers/internal/invariants says what each means.
type invariant string

const (
	ackedEarly      invariant = "acked-early"
	outOfSequence   invariant = "appended-out-of-sequence"
	readBeyondLimit invariant = "read-beyond-limit"
	latestWrong     invariant = "latest-offset-wrong"
	deletionEarly   invariant = "deletion-acked-early"
	compactedEarly  invariant = "compacted-early"
	metadataStale   invariant = "metadata-stale"
	offsetUnstable  invariant = "unstable-offset-served"
	offsetWrong     invariant = "served-offset-wrong"
	markerWrong     invariant = "marker-wrong"
	markerMissing   invariant = "marker-missing"
)

// debugging is the replica id with which a client may read any replica to its end.
const debugging = -2

// assertResponse takes a response to a client.
func (n *Node) assertResponse(c *core.Node, a *asked, resp kmsg.Response) {
	// A response may wait behind others on its connection. Roles, ISRs and topics are as they were
	// when it was made only if the node has applied no raft entry since the request.
	steady := c.Metadata().Index == a.index
	switch resp := resp.(type) {
	case *kmsg.ProduceResponse:
		if steady {
			n.assertWrites(c, a.req.(*kmsg.ProduceRequest), resp)
		}
	case *kmsg.ListOffsetsResponse:
		if steady {
			n.assertLookups(c, a.req.(*kmsg.ListOffsetsRequest), resp)
		}
	case *kmsg.DeleteRecordsResponse:
		if steady {
			n.assertDeletions(c, resp)
		}
	case *kmsg.FetchResponse:
		n.assertReads(a.req.(*kmsg.FetchRequest), resp)
	case *kmsg.OffsetFetchResponse:
		n.assertGroupOffsets(a, resp)
	case *kmsg.MetadataResponse:
		if resp.ErrorCode == 0 {
			n.assertCurrent(c, a)
		}
	case *kmsg.DescribeConfigsResponse:
		if len(resp.Resources) > 0 && resp.Resources[0].ErrorCode != kerr.RequestTimedOut.Code {
			n.assertCurrent(c, a)
		}
	}
}

// led is nil unless the node leads the partition that a request names, by name or else by id.
func (n *Node) led(c *core.Node, name string, id meta.TopicID, number int32) (*replica, core.ReplicaState) {
	if t := c.Metadata().Topic(name); t != nil {
		id = t.ID
	}
	state, _ := c.Replica(meta.PartitionID{Topic: id, Partition: number})
	if p := n.w.topics[id].partition(number); p != nil && state.Leads {
		return p.replicas[n.id], state
	}
	return nil, state
}

func (n *Node) assertWrites(c *core.Node, req *kmsg.ProduceRequest, resp *kmsg.ProduceResponse) {
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for k := range t.Partitions {
			a := &t.Partitions[k]
			r, state := n.led(c, t.Topic, t.TopicID, a.Partition)
			if r == nil || a.ErrorCode != 0 {
				continue
			}
			acknowledges := func() *step {
				return n.step("acknowledgement", "acknowledges a write with acks=%d at offset %d of %s", req.Acks, a.BaseOffset, r.of.place()).
					in(r.of.place()).at(a.BaseOffset, a.BaseOffset)
			}
			if req.Acks == -1 && state.HighWatermark <= a.BaseOffset {
				acknowledges().though(ackedEarly, "that is not replicated yet: its high watermark is %d", state.HighWatermark)
			} else if r.stored <= a.BaseOffset {
				acknowledges().though(ackedEarly, "it has only offsets below %d safely on its disk", r.stored)
			}
		}
	}
}

func (n *Node) assertReads(req *kmsg.FetchRequest, resp *kmsg.FetchResponse) {
	if req.ReplicaID == debugging || req.ReplicaState.ID == debugging {
		return
	}
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for k := range t.Partitions {
			a := &t.Partitions[k]
			limit := a.HighWatermark
			if req.IsolationLevel == 1 {
				limit = a.LastStableOffset
			}
			if last := lastBatchAt(a.RecordBatches); last >= 0 && last >= limit && a.ErrorCode == 0 {
				place := history.TopicPartition{Topic: t.Topic, Partition: a.Partition}
				if known := n.w.topics[t.TopicID]; known != nil {
					place.Topic = known.name
				}
				n.step("read", "gives offset %d of %s to a fetch with isolation level %d", last, place, req.IsolationLevel).in(place).at(limit, last).
					though(readBeyondLimit, "its high watermark is %d and its last stable offset %d", a.HighWatermark, a.LastStableOffset)
			}
		}
	}
}

func (n *Node) assertLookups(c *core.Node, req *kmsg.ListOffsetsRequest, resp *kmsg.ListOffsetsResponse) {
	const latest = -1
	for i, t := range resp.Topics[:min(len(resp.Topics), len(req.Topics))] {
		asked := req.Topics[i].Partitions
		for k, a := range t.Partitions[:min(len(t.Partitions), len(asked))] {
			if a.ErrorCode != 0 || asked[k].Timestamp != latest || req.ReplicaID == debugging {
				continue
			}
			if r, state := n.led(c, t.Topic, meta.TopicID{}, a.Partition); r != nil {
				n.assertLatest(r, state, req.IsolationLevel, a.Offset)
			}
		}
	}
}

// assertLatest takes a leader's latest offset. Its predecessor may have shown any offset up to the
// start of the present epoch, so it must give none until it has committed that far (KIP-207).
func (n *Node) assertLatest(r *replica, state core.ReplicaState, isolation int8, offset int64) {
	began := r.end
	if k := len(r.epochs); k > 0 && r.epochs[k-1].Epoch == state.LeaderEpoch {
		began = r.epochs[k-1].Start
	}
	answers := func() *step {
		return n.step("latest offset", "answers ListOffsets (isolation level %d) that the latest offset of %s is %d", isolation, r.of.place(), offset).in(r.of.place())
	}
	if state.HighWatermark < began {
		answers().though(latestWrong, "its high watermark %d has not reached offset %d, where its leader epoch %d began: it may be stale", state.HighWatermark, began, state.LeaderEpoch)
	} else if offset > state.HighWatermark || isolation == 1 && offset > state.LastStable {
		answers().though(latestWrong, "its high watermark is %d and its last stable offset %d", state.HighWatermark, state.LastStable)
	}
}

func (n *Node) assertDeletions(c *core.Node, resp *kmsg.DeleteRecordsResponse) {
	for _, t := range resp.Topics {
		for _, a := range t.Partitions {
			if r, _ := n.led(c, t.Topic, meta.TopicID{}, a.Partition); r != nil && a.ErrorCode == 0 && c.Metadata().Partition(r.of.id) != nil {
				n.assertDeleted(r.of, c.Metadata().Partition(r.of.id).ISR, a.LowWatermark)
			}
		}
	}
}

// assertDeleted takes an acknowledged log start. A member of the ISR that lacks it would serve the
// records again as the next leader.
func (n *Node) assertDeleted(p *partition, isr []int32, start int64) {
	for id, r := range p.replicas {
		if r != nil && r.trimmed < start && slices.Contains(isr, int32(id)) {
			n.deletes(p.place(), start).though(deletionEarly, "n%d is in the ISR and has deleted only the offsets below %d", id, r.trimmed)
			return
		}
	}
}

// assertCurrent takes a response that was read from the metadata.
func (n *Node) assertCurrent(c *core.Node, a *asked) {
	if at := c.Metadata().Index; at < a.applied {
		n.step("stale read", "answers %s from its metadata as of raft entry %d", kmsg.NameForKey(a.req.Key()), at).onTopic(topicRead(a.req)).
			though(metadataStale, "entry %d was committed, and applied elsewhere, before the request came", a.applied)
	}
}

// assertGroupOffsets compares a response with what the coordinator held when it took the request.
func (n *Node) assertGroupOffsets(a *asked, resp *kmsg.OffsetFetchResponse) {
	req := a.req.(*kmsg.OffsetFetchRequest)
	gives := func(group, topic string, partition int32, offset int64, failed bool) {
		held, known := a.offsets[group]
		if failed || !known {
			return
		}
		p := history.TopicPartition{Topic: topic, Partition: partition}
		answers := func() *step {
			return n.step("offset fetch", "answers OffsetFetch v%d (require_stable: %t) of group %s with %s for %s", req.Version, req.RequireStable, group, offsetWords(offset), p).in(p).inGroup(group)
		}
		if i := slices.IndexFunc(held, func(o core.HeldOffset) bool { return o.TopicPartition == p && o.Producer >= 0 }); i >= 0 && req.RequireStable {
			answers().by(held[i].Producer).though(offsetUnstable, "a transaction of producer %d has offset %d pending there, for which UNSTABLE_OFFSET_COMMIT is due", held[i].Producer, held[i].Offset)
		} else if has := offsetOf(held, p, -1); has != offset {
			answers().though(offsetWrong, "it holds %s as committed", offsetWords(has))
		}
	}
	for _, g := range resp.Groups {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				gives(g.Group, t.Topic, p.Partition, p.Offset, g.ErrorCode != 0 || p.ErrorCode != 0)
			}
		}
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			gives(req.Group, t.Topic, p.Partition, p.Offset, resp.ErrorCode != 0 || p.ErrorCode != 0)
		}
	}
}

// appends takes an append before the witness's log does. Only a leader's own batch is its decision.
func (n *Node) appends(c *core.Node, r *replica, data []byte) {
	h, err := header.ParseHeader(data)
	if err != nil || !h.Idempotent() {
		return
	}
	state, _ := c.Replica(r.of.id)
	if !state.Leads || state.LeaderEpoch != h.LeaderEpoch {
		return
	}
	n.noteAppend(r, h)
	if h.Control() {
		n.assertMarker(r, h)
	} else if !compacts(c.Metadata().TopicByID(r.of.id.Topic)) {
		n.assertSequence(r, state.Start, h)
	}
}

// assertSequence leaves out a producer that the leader may have forgotten with its log's start.
func (n *Node) assertSequence(r *replica, start int64, h header.Header) {
	p := r.byID[h.ProducerID]
	if p == nil || p.latest < start || len(p.last) > 0 && p.last[0].offset < start || len(r.producers) > producers.MaxProducers {
		return
	}
	var next int32
	if k := len(p.last); k > 0 && p.epoch == h.ProducerEpoch {
		next = (p.last[k-1].sequence + p.last[k-1].records) & math.MaxInt32
	}
	if h.ProducerEpoch >= p.epoch && h.BaseSequence == next {
		return
	}
	s := n.step("append", "appends %s to %s at offset %d", batchWords(h), r.of.place(), h.BaseOffset).in(r.of.place()).at(h.BaseOffset, h.NextOffset()-1).by(h.ProducerID)
	switch first := p.stored(h); {
	case h.ProducerEpoch < p.epoch:
		s.though(outOfSequence, "its log has that producer in epoch %d, which fences it", p.epoch)
	case first != nil:
		s.at(first.offset, s.Last).though(outOfSequence, "its log has that batch at offset %d: it does not know the retry", first.offset)
	default:
		s.though(outOfSequence, "the next sequence by its log is %d", next)
	}
}

// assertMarker takes a marker that a leader appends.
func (n *Node) assertMarker(r *replica, h header.Header) {
	t := n.w.transactions[h.ProducerID]
	if t == nil || !n.w.intact(t.state.TopicPartition) {
		return
	}
	if commit, decided := t.outcomes[h.Marker.Number]; decided && commit != h.Marker.Commit {
		n.marks(r, h).though(markerWrong, "the coordinator has decided to %s that transaction", outcomeWords(commit))
	} else if h.Marker.Number == t.state.Number && t.state.Phase == history.PhaseOngoing {
		n.marks(r, h).though(markerWrong, "its coordinator has that transaction as Ongoing")
	}
}

// assertEnded takes a transaction that its coordinator stores as complete.
func (n *Node) assertEnded(t *txnNotes) {
	s := t.state
	for _, at := range t.parts {
		if !n.w.intact(at) || !n.w.intact(s.TopicPartition) {
			continue
		}
		p := n.w.named[at.Topic].partition(at.Partition)
		if r := p.copyOn(p.leader); r != nil && r.damage == "" && r.openAt(s.ProducerID) >= 0 {
			first := r.openAt(s.ProducerID)
			n.step("completion", "stores the transaction of %s (producer %d) as %s", s.ID, s.ProducerID, s.Phase).in(at).at(first, first).by(s.ProducerID).
				though(markerMissing, "no marker was written to %s, where it is open since offset %d", at, first)
		}
	}
}

// intact reports whether a name stands for one partition, which has never lost its last copy.
// After such a loss a transaction's number is used again, and a marker may be gone.
func (w *Witness) intact(at history.TopicPartition) bool {
	p := w.named[at.Topic].partition(at.Partition)
	return p != nil && len(p.isr) > 0 && !p.topic.namesake && p.since == 0
}
