package exchange

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/request"
)

// Requests to the leaders of partitions.

const (
	anyReplica    = -2 // the replica id of the debugging consumer
	readCommitted = 1
	latest        = -1 // the times of ListOffsets that ask for a log's ends
	earliest      = -2
)

// Where the fields of a record batch begin.
const (
	batchLength   = 8
	batchBody     = 12
	batchMagic    = 16
	batchDelta    = 23
	batchProducer = 43
	batchEpoch    = 51
	batchSequence = 53
	batchRecords  = 57
	batchHead     = 61
)

var be = binary.BigEndian

func isBatch(b []byte) bool { return len(b) >= batchHead && b[batchMagic] == 2 }

func (k *call) askProduce(req *kmsg.ProduceRequest) {
	k.Timeout, k.Acks, k.TransactionalID = req.TimeoutMillis, req.Acks, request.Text(req.TransactionID)
	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			q := &t.Partitions[j]
			p := k.add(ofPartition(t.Topic, q.Partition).by(t.TopicID, req.Version >= 13))
			k.follow(p)
			b := &p.Batch
			if b.Bytes, b.Producer.ID = int32(len(q.Records)), -1; !isBatch(q.Records) {
				continue
			}
			b.Producer = history.ProducerEpoch{ID: int64(be.Uint64(q.Records[batchProducer:])), Epoch: int16(be.Uint16(q.Records[batchEpoch:]))}
			b.Sequence, b.Records = int32(be.Uint32(q.Records[batchSequence:])), int32(be.Uint32(q.Records[batchRecords:]))
			if b.Producer.ID >= 0 {
				p.producer = k.log.producers.of(producerKey{b.Producer.ID, p.state})
				k.Producer, p.Known = b.Producer, p.producer.send(b)
			}
		}
	}
}

func (k *call) answerProduce(resp *kmsg.ProduceResponse) {
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			a := &t.Partitions[j]
			p := k.got(ofPartition(t.Topic, a.Partition).by(t.TopicID, k.Version >= 13), a.ErrorCode)
			p.Got, p.LogStart = a.BaseOffset, a.LogStartOffset
			switch {
			case p.Implied:
			case a.ErrorCode != 0:
				p.producer.refuse(k, &p.Item)
			case a.BaseOffset < 0:
				k.differsIn("BaseOffset", traffic.WrongFields, p, "acknowledges a write to %s without an offset", p)
			case k.Acks == -1:
				p.state.commit(k, a.BaseOffset+int64(p.Batch.Records))
				p.producer.acknowledge(k, &p.Batch, a.BaseOffset)
			}
		}
	}
}

func (k *call) askFetch(req *kmsg.FetchRequest) {
	k.Timeout, k.Stable, k.minBytes, k.maxBytes = req.MaxWaitMillis, req.IsolationLevel == readCommitted, req.MinBytes, req.MaxBytes
	k.Replica = req.Version < 15 && req.ReplicaID == anyReplica || req.Version >= 15 && req.ReplicaState.ID == anyReplica
	inSession := req.Version >= 7 && req.SessionEpoch > 0 // both sides then name only what has changed
	k.open, k.partial = inSession, inSession
	for i := range req.Topics {
		t := &req.Topics[i]
		for j := range t.Partitions {
			q := &t.Partitions[j]
			p := k.add(ofPartition(t.Topic, q.Partition).by(t.TopicID, req.Version >= 13))
			k.follow(p)
			p.Asked, p.limit, p.epoch, p.Known = q.FetchOffset, int64(q.PartitionMaxBytes), q.CurrentLeaderEpoch, p.state.committed
		}
	}
}

func (k *call) answerFetch(resp *kmsg.FetchResponse) {
	k.Code = resp.ErrorCode
	var all batches
	var behind *part // has records to give
	idle := k.Code == 0 && !k.partial && len(k.parts) > 0
	for i := range resp.Topics {
		t := &resp.Topics[i]
		for j := range t.Partitions {
			a := &t.Partitions[j]
			p := k.got(ofPartition(t.Topic, a.Partition).by(t.TopicID, k.Version >= 13), a.ErrorCode)
			p.Got, p.LogStart = a.HighWatermark, a.LogStartOffset
			if a.ErrorCode != 0 || a.DivergingEpoch.EndOffset >= 0 || a.PreferredReadReplica >= 0 {
				idle = false
				continue
			}
			limit := a.HighWatermark
			if k.Stable {
				limit = a.LastStableOffset
			}
			b := batchesIn(a.RecordBatches)
			all.count, all.bytes = all.count+b.count, all.bytes+b.bytes
			if !k.Replica {
				p.state.commit(k, a.HighWatermark)
				k.compareCommitted(p, a, b, limit)
			}
			if !p.Implied {
				k.compareAsked(p, a, b)
				if !k.Replica && p.Asked < limit && p.limit > 0 {
					behind = p
				}
			}
			idle = idle && len(a.RecordBatches) == 0
		}
	}
	took, wait := time.Duration(k.Ended-k.Sent), time.Duration(k.Timeout)*time.Millisecond
	switch {
	case all.count > 1 && all.bytes > int64(k.maxBytes):
		k.differs(traffic.WrongBounds, nil, "has %d bytes in %d batches, where at most %d were asked for", all.bytes, all.count, k.maxBytes)
	case idle && behind != nil:
		k.differs(traffic.Withheld, behind, "has no record, although offset %d of %s lies below the end that it shows", behind.Asked, behind)
	case idle && k.minBytes > 0 && took < wait/2:
		k.differs(traffic.Early, nil, "was empty after %v, where it was to wait for %v", took.Round(time.Microsecond), wait)
	}
}

func (k *call) compareCommitted(p *part, a *kmsg.FetchResponseTopicPartition, b batches, limit int64) {
	k.confirm(p, limit)
	switch {
	case b.unordered:
		k.differs(traffic.WrongBounds, p, "has batches of %s whose offsets do not ascend", p)
	case b.count > 0 && limit >= 0 && b.lastBase >= limit:
		k.differsIn(limitField(k.Stable), traffic.BeyondMarks, p, "has a batch at offset %d of %s, which may be read only up to %d", b.lastBase, p, limit)
		if p.state != nil && p.epoch >= 0 {
			p.state.advance(advance{conn: k.Conn, at: k.Ended, offset: b.lastBase, epoch: p.epoch, stable: k.Stable})
		}
	case a.LastStableOffset > a.HighWatermark:
		k.differsIn("LastStableOffset", traffic.BeyondMarks, p, "has the last stable offset %d of %s above its high watermark %d", a.LastStableOffset, p, a.HighWatermark)
	}
}

// confirm compares the limit of a fetch with a batch that an earlier one got beyond its own. Kafka
// takes its marks one by one, and reads afterwards, so they may be old. But they do not fall on
// one connection in one leader epoch.
func (k *call) confirm(p *part, limit int64) {
	if p.state == nil {
		return
	}
	i := slices.IndexFunc(p.state.advances, func(a advance) bool { return a.conn == k.Conn && a.at <= k.Sent })
	if i < 0 {
		return
	}
	if a := p.state.advances[i]; a.epoch == p.epoch && a.stable == k.Stable && limit >= 0 && limit <= a.offset {
		k.differs(traffic.Uncommitted, p, "lets %s be read only up to %d, after an earlier one had a batch at offset %d", p, limit, a.offset)
	}
	p.state.advances = slices.Delete(p.state.advances, i, i+1)
}

func (k *call) compareAsked(p *part, a *kmsg.FetchResponseTopicPartition, b batches) {
	switch {
	case b.count > 0 && b.firstEnd <= p.Asked:
		k.differs(traffic.WrongBounds, p, "begins with a batch of %s that ends at offset %d, where %d was asked for", p, b.firstEnd-1, p.Asked)
	case b.count > 0 && p.Asked < a.LogStartOffset:
		k.differsIn("LogStartOffset", traffic.WrongBounds, p, "serves offset %d of %s, below its log start %d", p.Asked, p, a.LogStartOffset)
	case b.count > 1 && b.bytes > p.limit:
		k.differs(traffic.WrongBounds, p, "has %d bytes of %s in %d batches, where at most %d were asked for", b.bytes, p, b.count, p.limit)
	}
}

// batches sums up the whole batches of a partition. A broker may cut the last one.
type batches struct {
	count, bytes       int64
	firstEnd, lastBase int64
	unordered          bool
}

func batchesIn(data []byte) (b batches) {
	for end := int64(0); isBatch(data); b.count++ {
		size := batchBody + int64(be.Uint32(data[batchLength:]))
		if size < batchHead || size > int64(len(data)) {
			break
		}
		b.lastBase = int64(be.Uint64(data))
		b.unordered = b.unordered || b.lastBase < end
		if end = b.lastBase + int64(be.Uint32(data[batchDelta:])) + 1; b.count == 0 {
			b.firstEnd = end
		}
		b.bytes, data = b.bytes+size, data[size:]
	}
	return b
}

func (k *call) askListOffsets(req *kmsg.ListOffsetsRequest) {
	k.Stable, k.Replica = req.IsolationLevel == readCommitted, req.ReplicaID == anyReplica
	for _, t := range req.Topics {
		for _, q := range t.Partitions {
			p := k.add(ofPartition(t.Topic, q.Partition))
			k.follow(p)
			p.Asked, p.epoch, p.Known = q.Timestamp, q.CurrentLeaderEpoch, p.state.committed
		}
	}
}

func (k *call) answerListOffsets(resp *kmsg.ListOffsetsResponse) {
	for _, t := range resp.Topics {
		for _, a := range t.Partitions {
			p := k.got(ofPartition(t.Topic, a.Partition), a.ErrorCode)
			switch p.Got = a.Offset; {
			case a.ErrorCode != 0 || p.Implied || k.Version == 0:
			case a.Offset < 0 && (p.Asked == latest || p.Asked == earliest):
				k.differsIn("Offset", traffic.WrongFields, p, "has no offset for an end of %s", p)
			case a.Offset >= 0 && p.Asked >= 0 && a.Timestamp < p.Asked:
				k.differsIn("Timestamp", traffic.WrongBounds, p, "has a record of %s with the time %d, where %d or later was asked for", p, a.Timestamp, p.Asked)
			}
		}
	}
}

func (k *call) askEpochEnds(req *kmsg.OffsetForLeaderEpochRequest) {
	for _, t := range req.Topics {
		for _, q := range t.Partitions {
			p := k.add(ofPartition(t.Topic, q.Partition))
			p.epoch, p.limit = q.CurrentLeaderEpoch, int64(q.LeaderEpoch)
		}
	}
}

func (k *call) answerEpochEnds(resp *kmsg.OffsetForLeaderEpochResponse) {
	for _, t := range resp.Topics {
		for _, a := range t.Partitions {
			p := k.got(ofPartition(t.Topic, a.Partition), a.ErrorCode)
			if p.Got = a.EndOffset; a.ErrorCode == 0 && !p.Implied && p.limit >= 0 && int64(a.LeaderEpoch) > p.limit {
				k.differsIn("LeaderEpoch", traffic.WrongBounds, p, "has the end of epoch %d of %s, where that of %d was asked for", a.LeaderEpoch, p, p.limit)
			}
		}
	}
}

func (k *call) askDeleteRecords(req *kmsg.DeleteRecordsRequest) {
	k.Timeout = req.TimeoutMillis
	for _, t := range req.Topics {
		for _, q := range t.Partitions {
			k.add(ofPartition(t.Topic, q.Partition)).Asked = q.Offset
		}
	}
}

func (k *call) answerDeleteRecords(resp *kmsg.DeleteRecordsResponse) {
	for _, t := range resp.Topics {
		for _, a := range t.Partitions {
			p := k.got(ofPartition(t.Topic, a.Partition), a.ErrorCode)
			if p.Got = a.LowWatermark; a.ErrorCode == 0 && a.LowWatermark < p.Asked {
				k.differsIn("LowWatermark", traffic.WrongBounds, p, "has %s begin at offset %d, where all below %d was to be deleted", p, a.LowWatermark, p.Asked)
			}
		}
	}
}

// limitField names the field of a Fetch response up to which a consumer may read.
func limitField(readCommitted bool) string {
	if readCommitted {
		return "LastStableOffset"
	}
	return "HighWatermark"
}
