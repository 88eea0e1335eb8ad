package keyed

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// lookup is how a request asks for offsets.
type lookup struct {
	what                      history.Lookup
	committed, replica, stale bool // as in fetch
}

// probe makes one request of any sort.
func (c *keyedClient) probe() {
	node, parts := c.some()
	if parts == nil {
		return
	}
	l := lookup{committed: c.Rand.OneIn(2), stale: c.Rand.OneIn(16)}
	switch n := c.Rand.Intn(20); {
	case n < 8:
		c.readSomewhere(node, parts)
	case n < 15:
		l.what = gen.Pick(c.Rand, history.LookupEarliest, history.LookupLatest, history.LookupLatest, history.LookupTime, history.LookupTime, history.LookupMaxTime)
		if l.what == history.LookupMaxTime && c.config.NoMaxTimestamp {
			l.what = history.LookupTime
		}
		c.record(c.lookUp(node, l, parts...))
	case n < 17:
		c.epochEnds(node, l.stale, parts)
	case n < 19:
		c.producers(node, parts[0])
	case c.config.Policy != policyCompact:
		c.deleteRecords(node, parts)
	}
}

// monitor asks for the leaders and their latest offsets again and again, as a monitor of lag does.
// So it meets a new leader before that knows its high watermark.
func (c *keyedClient) monitor() {
	for c.await() && c.Rest(c.config.Every/2) {
		c.distrust()
		if node, parts := c.some(); parts != nil {
			c.record(c.lookUp(node, lookup{what: history.LookupLatest}, parts...))
		}
	}
}

// lookUpOne asks the leader, and returns nil if that fails. The caller records the operation.
func (c *keyedClient) lookUpOne(p *part, what history.Lookup, committed bool) *history.Operation {
	if node, known := c.leaderOf(p); known {
		if ops := c.lookUp(node, lookup{what: what, committed: committed}, p); len(ops) > 0 {
			return ops[0]
		}
	}
	return nil
}

// lookUp sends ListOffsets. It returns an operation for each success, for the caller to record.
func (c *keyedClient) lookUp(node int32, l lookup, parts ...*part) (ops []*history.Operation) {
	const withIsolation, withEpochs, withMaxTime = 2, 4, 7
	req, oldest := request.ListOffsets(request.Latest), int16(1)
	if l.committed {
		req.IsolationLevel, oldest = request.ReadCommitted, withIsolation
	}
	if l.what == history.LookupMaxTime {
		oldest = withMaxTime
	}
	req.Version = c.Version(kmsg.ListOffsets, oldest, 8)
	if l.replica {
		req.ReplicaID = request.AnyReplica
	}
	for _, p := range parts {
		asked := request.AddToListOffsets(req, p.TopicPartition, c.timestamp(l.what))
		if !l.replica {
			asked.CurrentLeaderEpoch = c.epochOf(p, l.stale)
		}
	}
	invoke := c.Now()
	resp, _ := client.Send[kmsg.ListOffsetsResponse](c.Client, node, req, c.RandomTimeout())
	for _, p := range request.ReadListOffsets(resp) {
		i, listed := indexOf(parts, p.Partition), p.Result
		if i < 0 || listed.ErrorCode != protocol.CodeNone || req.Version < oldest { // a scenario may limit versions
			continue
		}
		asked := req.Topics[0].Partitions[i]
		got := &history.KeyedLookupOp{
			TopicPartition: parts[i].TopicPartition, Lookup: l.what, Asked: max(0, asked.Timestamp), Committed: l.committed,
			LeaderEpoch: -1, Offset: listed.Offset, Time: listed.Timestamp, Epoch: -1,
		}
		if req.Version >= withEpochs {
			got.LeaderEpoch, got.Epoch = asked.CurrentLeaderEpoch, listed.LeaderEpoch
		}
		if l.what == history.LookupEarliest {
			parts[i].start = max(parts[i].start, listed.Offset)
		}
		ops = append(ops, c.answered(node, invoke, got))
	}
	if len(ops) < len(parts) {
		c.distrust()
	}
	return ops
}

// indexOf finds a partition by its number. It returns -1 if it is not there.
func indexOf(parts []*part, partition int32) int {
	return slices.IndexFunc(parts, func(p *part) bool { return p.Partition == partition })
}

func (c *keyedClient) answered(node int32, invoke int64, p *history.KeyedLookupOp) *history.Operation {
	return &history.Operation{Client: c.Name, Node: node, Invoke: invoke, Complete: c.Now(), Outcome: history.OK, Tagged: history.Tag(p)}
}

// timestamp is what ListOffsets asks for.
func (c *keyedClient) timestamp(what history.Lookup) int64 {
	switch what {
	case history.LookupLatest:
		return request.Latest
	case history.LookupEarliest:
		return request.Earliest
	case history.LookupMaxTime:
		return request.MaxTimestamp
	}
	if c.config.Aged && c.Rand.OneIn(2) {
		return c.agedTime()
	}
	return c.Now()/1e6 - int64(c.Rand.Intn(gen.Pick(c.Rand, 2*disorder, 10*disorder, 40*disorder)))
}

// epochEnds asks where any leader epoch so far ends, or the next.
func (c *keyedClient) epochEnds(node int32, stale bool, parts []*part) {
	var queries []request.EpochQuery
	for _, p := range parts {
		epoch := c.epochOf(p, stale)
		asked := max(0, epoch-int32(c.Rand.Intn(gen.Pick(c.Rand, 3, 10))))
		if c.Rand.OneIn(8) {
			asked = epoch + 1
		}
		queries = append(queries, request.EpochQuery{Partition: p.Partition, CurrentLeaderEpoch: epoch, LeaderEpoch: asked})
	}
	c.askEpochEnds(node, queries...)
}

// allEpochEnds asks for each of the last leader epochs. Faults leave some of them without records.
func (c *keyedClient) allEpochEnds(p *part) {
	const most = 32
	node, known := c.leaderOf(p)
	current := c.epochOf(p, false)
	for asked := max(0, current-most); known && asked <= current && c.Serves(kmsg.OffsetForLeaderEpoch); asked++ {
		query := request.EpochQuery{Partition: p.Partition, CurrentLeaderEpoch: current, LeaderEpoch: asked}
		known = c.askEpochEnds(node, query)
	}
}

// askEpochEnds reports whether the node has responded.
func (c *keyedClient) askEpochEnds(node int32, queries ...request.EpochQuery) bool {
	const withEpochs = 2
	req := request.OffsetForLeaderEpoch(c.name, queries...)
	req.Version = c.Version(kmsg.OffsetForLeaderEpoch, withEpochs, 4)
	invoke := c.Now()
	resp, err := client.Send[kmsg.OffsetForLeaderEpochResponse](c.Client, node, req, c.RandomTimeout())
	for _, p := range request.ReadOffsetForLeaderEpoch(resp) {
		i := slices.IndexFunc(queries, func(q request.EpochQuery) bool { return q.Partition == p.Partition })
		if i >= 0 && p.Result.ErrorCode == protocol.CodeNone {
			c.Record(c.answered(node, invoke, &history.KeyedLookupOp{
				TopicPartition: c.parts[p.Partition].TopicPartition, Lookup: history.LookupEpochEnd, Asked: int64(queries[i].LeaderEpoch),
				LeaderEpoch: queries[i].CurrentLeaderEpoch, Offset: p.Result.EndOffset, Epoch: p.Result.LeaderEpoch,
			}))
		}
	}
	return err == nil
}

// producers asks for the high watermark first. That tells which batches the node surely has.
func (c *keyedClient) producers(node int32, p *part) {
	ops := c.lookUp(node, lookup{what: history.LookupLatest}, p)
	if len(ops) == 0 {
		return
	}
	req := request.InVersion(c.Version(kmsg.DescribeProducers, 0, 0), request.DescribeProducers(p.TopicPartition))
	resp, _ := client.Send[kmsg.DescribeProducersResponse](c.Client, node, req, c.ShortTimeout())
	if described, ok := request.ReadDescribeProducers(resp).Sole(); ok && described.ErrorCode == protocol.CodeNone {
		got := ops[0].Payload().(*history.KeyedLookupOp)
		got.Lookup, ops[0].Complete = history.LookupProducers, c.Now()
		for _, a := range described.ActiveProducers {
			producer := history.ProducerEpoch{ID: a.ProducerID, Epoch: int16(a.ProducerEpoch)}
			got.Producers = append(got.Producers, history.KeyedProducer{ProducerEpoch: producer, Sequence: a.LastSequence, Open: a.CurrentTxnStartOffset})
		}
	}
	c.Record(ops[0])
}

// deleteRecords mostly leaves the greater part of a log, for compaction to work on.
func (c *keyedClient) deleteRecords(node int32, parts []*part) {
	wait := c.RandomTimeout()
	var before []history.PartitionOffset
	var ops []*history.Operation
	for _, p := range parts {
		offset := p.start + int64(c.Rand.Intn(int(max(0, p.high-p.start)/3+1)))
		if c.Rand.OneIn(12) {
			offset = gen.Pick(c.Rand, -1, p.high, p.start/2)
		}
		op := lane.Begin(c, c.Name, node)
		op.Tagged = history.Tag(&history.KeyedLookupOp{TopicPartition: p.TopicPartition, Lookup: history.LookupDelete, Asked: offset, LeaderEpoch: -1, Offset: -1, Epoch: -1})
		before = append(before, history.PartitionOffset{TopicPartition: p.TopicPartition, Offset: offset})
		ops = append(ops, op)
		defer lane.End(c, op)
	}
	req := request.InVersion(c.Version(kmsg.DeleteRecords, 0, 2), request.DeleteRecords(c.ServerTimeout(wait), before...))
	resp, lost := client.Send[kmsg.DeleteRecordsResponse](c.Client, node, req, wait)
	for i, op := range ops {
		switch deleted, ok := request.ReadDeleteRecords(resp).Of(parts[i].TopicPartition); {
		case lost != nil:
			protocol.Settle(op, lane.Lost(lost), lost)
		case !ok:
			protocol.Settle(op, history.Unknown, protocol.ErrNotAnswered)
		case deleted.ErrorCode != protocol.CodeNone:
			protocol.Settle(op, history.Unknown, client.CodeError(deleted.ErrorCode))
		default:
			protocol.Settle(op, history.OK, nil)
			op.Payload().(*history.KeyedLookupOp).Offset = deleted.LowWatermark
			parts[i].start = max(parts[i].start, deleted.LowWatermark)
		}
	}
}
