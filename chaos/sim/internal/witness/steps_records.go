package witness

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/core"
	"soak/broker/meta"
	header "soak/broker/partlog/batch"
	"soak/history"
)

// The steps in which a node answers clients about records.

// call is a client's request that has no response yet.
type call struct {
	conn    core.ConnID
	corr    int32
	req     kmsg.Request
	at      int64
	applied uint64 // the last raft entry that any node had applied by then

	parts   []callPart // of a write or a read, in the request's order
	changes []*change
	offsets map[string][]core.HeldOffset // by group; for look-ups only
}

// callPart is a partition of a request, as it was when that came.
type callPart struct {
	k     *copyNotes // nil: the node has no such replica
	end   int64
	batch header.Header
	fits  string // why that must not be refused for its sequence
}

func firstBatch(data []byte) (header.Header, bool) {
	if len(data) == 0 {
		return header.Header{}, false
	}
	h, err := header.ParseHeader(data)
	return h, err == nil
}

func (n *Node) requested(c *core.Node, in *core.ClientRequest) {
	x := &call{conn: in.Conn, corr: in.Corr, req: in.Req, at: n.instant(), applied: n.w.applied}
	add := func(name string, id meta.TopicID, partition int32, records []byte) {
		if t := c.Metadata().Topic(name); t != nil {
			id = t.ID
		}
		p := callPart{k: n.reportedCopy(meta.PartitionID{Topic: id, Partition: partition})}
		if p.k != nil {
			p.batch, _ = firstBatch(records)
			p.end, p.fits = n.w.logOf(n.id, p.k.id).end, n.fits(p.k, p.batch)
		}
		x.parts = append(x.parts, p)
	}
	switch req := in.Req.(type) {
	case *kmsg.ProduceRequest:
		for _, t := range req.Topics {
			for _, q := range t.Partitions {
				add(t.Topic, t.TopicID, q.Partition, q.Records)
			}
		}
	case *kmsg.FetchRequest:
		for _, t := range req.Topics {
			for _, q := range t.Partitions {
				add(t.Topic, t.TopicID, q.Partition, nil)
			}
		}
	default:
		x.changes = n.askedChanges(in)
		n.askedOfGroup(c, x)
	}
	n.notes.calls = append(n.notes.calls, x)
}

func (n *Node) hungUp(conn core.ConnID) {
	n.notes.calls = slices.DeleteFunc(n.notes.calls, func(x *call) bool {
		if x.conn == conn {
			for _, ch := range x.changes {
				ch.waits = false
			}
		}
		return x.conn == conn
	})
}

func (n *Node) answered(c *core.Node, r *core.Response) {
	i := slices.IndexFunc(n.notes.calls, func(x *call) bool { return x.conn == r.Conn && x.corr == r.Corr })
	if i < 0 {
		return
	}
	x := n.notes.calls[i]
	n.notes.calls = slices.Delete(n.notes.calls, i, i+1)
	if r.Kmsg == nil || r.Kmsg.Key() != x.req.Key() {
		return
	}
	switch resp := r.Kmsg.(type) {
	case *kmsg.ProduceResponse:
		n.answeredWrite(c, x, resp)
	case *kmsg.FetchResponse:
		n.answeredRead(c, x, resp)
	case *kmsg.ListOffsetsResponse:
		n.answeredOffsets(c, x, resp)
	case *kmsg.DeleteRecordsResponse:
		n.answeredDeletion(c, x, resp)
	case *kmsg.OffsetFetchResponse:
		n.answeredGroupOffsets(x, resp)
	default:
		n.answeredAdmin(c, x, resp)
	}
}

// producerOf is nil if the log has nothing of a producer above its start.
func (n *Node) producerOf(k *copyNotes, id int64) *producer {
	p := n.w.logOf(n.id, k.id).byID[id]
	if p == nil || p.latest < k.view.LogStart || len(p.last) > 0 && p.last[0].offset < k.view.LogStart {
		return nil
	}
	return p
}

// stored is the batch of the log that h repeats, nil if there is none among the last.
func (p *producer) stored(h header.Header) *batch {
	i := slices.IndexFunc(p.last, func(b batch) bool { return b.sequence == h.BaseSequence && b.records == h.Records })
	if i < 0 || p.epoch != h.ProducerEpoch {
		return nil
	}
	return &p.last[i]
}

// next is the sequence that follows in an epoch.
func (p *producer) next(epoch int16) int32 {
	if epoch != p.epoch || len(p.last) == 0 {
		return 0
	}
	last := p.last[len(p.last)-1]
	return last.sequence + last.records
}

// fits says why the log must take a batch, "" if it need not.
func (n *Node) fits(k *copyNotes, h header.Header) string {
	p := n.producerOf(k, h.ProducerID)
	switch {
	case h.Size == 0 || p == nil || h.ProducerEpoch < p.epoch:
	case p.stored(h) != nil:
		return fmt.Sprintf("it is a retry of one of that producer's last five batches, which its log has at offset %d", p.stored(h).offset)
	case h.BaseSequence == p.next(h.ProducerEpoch):
		return fmt.Sprintf("that sequence is the next one by its log, which has the producer in epoch %d", p.epoch)
	}
	return ""
}

// appendsSequence takes a leader's append of an idempotent producer's batch.
func (n *Node) appendsSequence(k *copyNotes, h header.Header) {
	appends := func() *step {
		return n.step("append", "appends %s to %s at offset %d", batchWords(h), k.place, h.BaseOffset).in(k.place).at(h.BaseOffset, h.NextOffset()-1).by(h.ProducerID)
	}
	switch p := n.producerOf(k, h.ProducerID); {
	case p == nil:
	case h.ProducerEpoch < p.epoch:
		appends().though("its log has that producer in epoch %d, which fences it", p.epoch)
	case p.stored(h) != nil:
		s := appends()
		s.at(p.stored(h).offset, s.Last).though("its log has that batch at offset %d: it does not know the retry. It has led for %s", p.stored(h).offset, n.since(k.tookAt))
	case h.BaseSequence != p.next(h.ProducerEpoch):
		appends().though("the next sequence by its log is %d", p.next(h.ProducerEpoch))
	}
	if p := n.w.logOf(n.id, k.id).byID[h.ProducerID]; h.Transactional() && (p == nil || p.openAt < 0) {
		n.opens(k, h)
	}
}

func (n *Node) answeredWrite(c *core.Node, x *call, resp *kmsg.ProduceResponse) {
	parts := x.parts
	for _, t := range resp.Topics {
		for _, a := range t.Partitions {
			if len(parts) == 0 {
				return
			}
			switch p := &parts[0]; {
			case p.k == nil || p.batch.Size == 0 || p.k.place.Partition != a.Partition:
			case a.ErrorCode == 0 && a.BaseOffset >= 0:
				n.acknowledges(c, x, p, a.BaseOffset)
			case a.ErrorCode == kerr.OutOfOrderSequenceNumber.Code, a.ErrorCode == kerr.UnknownProducerID.Code:
				s := n.step("sequence", "refuses %s for %s with %s", batchWords(p.batch), p.k.place, codeWords(a.ErrorCode)).in(p.k.place).by(p.batch.ProducerID)
				if p.fits != "" && p.fits == n.fits(p.k, p.batch) {
					s.though("%s", p.fits)
				}
			}
			parts = parts[1:]
		}
	}
}

func (n *Node) acknowledges(c *core.Node, x *call, p *callPart, offset int64) {
	k, next := p.k, offset+int64(p.batch.Records)
	state, has := c.Replica(k.id)
	if !has || offset < state.Start {
		return
	}
	logged, acks := k.batchAt(offset), x.req.(*kmsg.ProduceRequest).Acks
	retry := offset < p.end && p.batch.Idempotent()
	acknowledges := func() *step {
		how := fmt.Sprintf("after it has waited for %s", n.since(x.at))
		if retry && logged != nil {
			how = fmt.Sprintf("as a duplicate of what it appended %s before", n.since(logged.at))
		}
		return n.step("acknowledgement", "acknowledges %s at offset %d of %s, %s", batchWords(p.batch), offset, k.place, how).in(k.place).at(offset, next-1).by(p.batch.ProducerID)
	}
	role := ""
	if k.tookAt > x.at && n.steady(k) {
		role = fmt.Sprintf(". It has become %s in leader epoch %d while the request waited, %s before", k.view.Role, k.view.LeaderEpoch, n.since(k.tookAt))
	}
	switch compacted := compacted(c, k); {
	case compacted && (logged == nil || logged.Gap()):
	case logged == nil:
		acknowledges().though("its log has nothing there%s", role)
	case !logged.is(p.batch, compacted):
		acknowledges().though("its log has another there: %s, of leader epoch %d%s", batchWords(logged.Header), logged.LeaderEpoch, role)
	case acks == -1 && state.HighWatermark < next:
		acknowledges().though("that is not replicated yet: its high watermark is %d%s", state.HighWatermark, role)
	case acks == 1 && n.w.logOf(n.id, k.id).stored < next:
		acknowledges().though("it has only offsets below %d safely on its disk", n.w.logOf(n.id, k.id).stored)
	case retry:
		acknowledges().tell()
	}
}

// debugging is the replica id with which a client may read any replica to its end.
const debugging = -2

func (n *Node) answeredRead(c *core.Node, x *call, resp *kmsg.FetchResponse) {
	req, parts := x.req.(*kmsg.FetchRequest), x.parts
	if len(resp.Topics) != len(req.Topics) {
		return
	}
	consumer := req.ReplicaID != debugging && req.ReplicaState.ID != debugging
	empty := !slices.ContainsFunc(resp.Topics, func(t kmsg.FetchResponseTopic) bool {
		return slices.ContainsFunc(t.Partitions, func(a kmsg.FetchResponseTopicPartition) bool { return len(a.RecordBatches) > 0 })
	})
	for i, t := range resp.Topics {
		if len(t.Partitions) != len(req.Topics[i].Partitions) || len(t.Partitions) > len(parts) {
			return
		}
		for j := range t.Partitions {
			// A response may wait behind others on its connection, while the log changes.
			if k := parts[j].k; k != nil && k.rebuiltAt < x.at && k.tookAt < x.at {
				r := read{n, k, req, &req.Topics[i].Partitions[j], &t.Partitions[j]}
				if r.ofLog(compacted(c, k)); consumer {
					r.ofConsumer(c, parts[j].end, empty)
				}
			}
		}
		parts = parts[len(t.Partitions):]
	}
}

// read is one partition of a client's fetch.
type read struct {
	n   *Node
	k   *copyNotes
	req *kmsg.FetchRequest
	q   *kmsg.FetchRequestTopicPartition
	a   *kmsg.FetchResponseTopicPartition
}

func (r read) step(format string, args ...any) *step {
	how := ""
	if r.req.IsolationLevel == 1 {
		how = " with read_committed"
	}
	return r.n.step("read", "answers a fetch of %s from offset %d%s: %s", r.k.place, r.q.FetchOffset, how, fmt.Sprintf(format, args...)).
		in(r.k.place).at(r.q.FetchOffset, r.q.FetchOffset)
}

// ofLog compares the batches of a response with the log.
func (r read) ofLog(compacted bool) {
	eachBatch(r.a.RecordBatches, func(h header.Header, _ []byte) {
		if why := r.n.unlogged(r.k, h, compacted); why != "" {
			r.step("at offset %d it gives %s, of leader epoch %d", h.BaseOffset, batchWords(h), h.LeaderEpoch).at(h.BaseOffset, h.NextOffset()-1).though("%s", why)
		}
	})
}

// unlogged says how a batch that is given out differs from the log, "" if it does not.
func (n *Node) unlogged(k *copyNotes, h header.Header, compacted bool) string {
	logged := k.batchAt(h.BaseOffset)
	if logged == nil || h.Gap() || logged.Gap() || logged.LeaderEpoch == h.LeaderEpoch && logged.is(h, compacted) {
		return ""
	}
	why := fmt.Sprintf("its log on disk has %s there, of epoch %d", batchWords(logged.Header), logged.LeaderEpoch)
	if k.cutAt != 0 && h.BaseOffset >= k.cutTo && h.LeaderEpoch != logged.LeaderEpoch {
		why += fmt.Sprintf(". It had truncated its log to offset %d, %s before, and serves from memory what it cut", k.cutTo, n.since(k.cutAt))
	}
	return why
}

func (r read) ofConsumer(c *core.Node, end int64, empty bool) {
	k, a, from := r.k, r.a, r.q.FetchOffset
	state, has := c.Replica(k.id)
	if a.ErrorCode == kerr.OffsetOutOfRange.Code && has && state.Start <= from && from <= end {
		r.step("OFFSET_OUT_OF_RANGE").though("its log reaches from offset %d to %d. Its high watermark is %d, and it has led for %s", state.Start, state.End, state.HighWatermark, r.n.since(k.tookAt))
	}
	if a.ErrorCode != 0 || !has || a.DivergingEpoch.Epoch >= 0 && r.req.Version >= 12 {
		return
	}
	r.n.showsHigh(c, k, a)
	limit, stable := a.HighWatermark, r.n.w.logOf(r.n.id, k.id).lastStable(a.HighWatermark)
	if r.req.IsolationLevel == 1 {
		limit = a.LastStableOffset
	}
	first, gives := firstBatch(a.RecordBatches)
	switch next := k.batchAt(from); {
	case !k.leads():
		r.step("it serves it").though("it is %s in leader epoch %d", k.view.Role, k.view.LeaderEpoch)
	case stable != a.LastStableOffset && stable >= state.Start:
		r.step("the last stable offset is %d, at the high watermark %d", a.LastStableOffset, a.HighWatermark).at(min(stable, a.LastStableOffset), max(stable, a.LastStableOffset)).
			though("by the transactions in its log it is %d", stable)
	case gives && first.BaseOffset > from && next != nil && !next.Control() && !compacted(c, k):
		r.step("its first batch begins at offset %d", first.BaseOffset).at(from, first.BaseOffset-1).though("its log has a batch from offset %d on, which it leaves out", next.BaseOffset)
	case empty && from < limit && next != nil:
		r.step("no records and no error").though("consumers may read up to offset %d. The next batch has %d bytes, and the fetch's limits are %d for the partition and %d in all. A first batch is given whatever its size",
			limit, next.Size, r.q.PartitionMaxBytes, r.req.MaxBytes)
	}
	eachBatch(a.RecordBatches, func(h header.Header, _ []byte) {
		if h.BaseOffset >= limit {
			r.step("it gives offset %d", h.BaseOffset).at(h.BaseOffset, h.NextOffset()-1).
				though("its high watermark is %d and its last stable offset %d", a.HighWatermark, a.LastStableOffset)
		} else if r.req.IsolationLevel == 1 && h.Transactional() && !h.Control() && h.Left() > 0 && h.NextOffset() > from {
			r.ofTransaction(h)
		}
	})
}

// ofTransaction compares the response's list of aborted transactions with a batch's marker.
func (r read) ofTransaction(h header.Header) {
	marker := r.k.markerAfter(h.ProducerID, h.BaseOffset)
	if marker == nil {
		return
	}
	listed, all := false, []string{}
	for _, t := range r.a.AbortedTransactions {
		// A consumer drops a producer's records from that offset on, until it meets a marker.
		ends := r.k.markerAfter(t.ProducerID, max(t.FirstOffset, r.q.FetchOffset))
		listed = listed || t.ProducerID == h.ProducerID && t.FirstOffset <= h.BaseOffset && ends == marker
		all = append(all, fmt.Sprintf("producer %d from offset %d;", t.ProducerID, t.FirstOffset))
	}
	if listed != marker.Marker.Commit {
		return
	}
	lists := "does not list its transaction as aborted"
	if listed {
		lists = "lists its transaction as aborted"
	}
	r.step("it gives offset %d, of producer %d, and %s (the list: %v)", h.BaseOffset, h.ProducerID, lists, all).at(h.BaseOffset, marker.BaseOffset).by(h.ProducerID).
		though("%s at offset %d has ended that", batchWords(marker.Header), marker.BaseOffset)
}

func (n *Node) answeredOffsets(c *core.Node, x *call, resp *kmsg.ListOffsetsResponse) {
	const latest = -1
	req := x.req.(*kmsg.ListOffsetsRequest)
	for i, t := range resp.Topics[:min(len(resp.Topics), len(req.Topics))] {
		asked := req.Topics[i].Partitions
		for j, a := range t.Partitions[:min(len(t.Partitions), len(asked))] {
			k := n.named(c, history.TopicPartition{Topic: t.Topic, Partition: a.Partition})
			if k == nil || a.ErrorCode != 0 || asked[j].Timestamp != latest || req.ReplicaID == debugging || req.Version == 0 || !k.leads() || k.tookAt >= x.at {
				continue
			}
			state, _ := c.Replica(k.id)
			s := n.step("latest offset", "answers ListOffsets v%d (isolation level %d) that the latest offset of %s is %d", req.Version, req.IsolationLevel, k.place, a.Offset).in(k.place)
			switch {
			case state.HighWatermark < k.ledFrom:
				s.though("it has led for only %s, and its high watermark %d has not reached offset %d, where its epoch began: it may be stale", n.since(k.tookAt), state.HighWatermark, k.ledFrom)
			case a.Offset > state.HighWatermark || req.IsolationLevel == 1 && a.Offset > state.LastStable:
				s.though("its high watermark is %d and its last stable offset %d", state.HighWatermark, state.LastStable)
			}
		}
	}
}

func (n *Node) answeredDeletion(c *core.Node, x *call, resp *kmsg.DeleteRecordsResponse) {
	req := x.req.(*kmsg.DeleteRecordsRequest)
	for i, t := range resp.Topics[:min(len(resp.Topics), len(req.Topics))] {
		asked := req.Topics[i].Partitions
		for j, a := range t.Partitions[:min(len(t.Partitions), len(asked))] {
			k := n.named(c, history.TopicPartition{Topic: t.Topic, Partition: a.Partition})
			if k == nil || a.ErrorCode != 0 || c.Metadata().Partition(k.id) == nil {
				continue
			}
			s := n.step("deletion", "acknowledges DeleteRecords below offset %d of %s, with the log start %d", asked[j].Offset, k.place, a.LowWatermark).in(k.place).at(0, a.LowWatermark)
			for _, id := range c.Metadata().Partition(k.id).ISR {
				if !n.w.has(id) {
					continue
				}
				if other := n.w.nodes[id].reportedCopy(k.id); other != nil && max(other.floor, other.view.LogStart) < a.LowWatermark {
					s.But = fmt.Sprintf("n%d is in the ISR and has not stored that: its log starts at %d", id, other.view.LogStart)
				}
			}
			s.tell()
		}
	}
}
