package families

import (
	"context"
	"fmt"
	"hash/crc32"
	"reflect"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
)

// oddPartition gets the requests after which its records may rightly be gone or unreadable.
const oddPartition = 2

// batches writes records of random bytes. A fact is one of them. Batches with odd headers go to
// another partition: the server must outlast them, and start again with those that it has taken.
func batches(s *Session) family {
	const withBatches, withSessions = 3, 7
	var sent []kgo.Record // of the last ordinary batch
	ordinary := func(d *drawing) any {
		batch := d.batch()
		sent = asConsumed(batch)
		return batch.Encode()
	}
	written := func(x exchange) (all []effect) {
		result, isSole := request.ReadProduce(x.ack).Sole()
		for i := 0; isSole && i < len(sent); i++ {
			if result.LogAppendTime > 0 {
				sent[i].Timestamp = time.UnixMilli(result.LogAppendTime)
			}
			all = append(all, effect{recordKey(result.BaseOffset + int64(i)), digest(&sent[i])})
		}
		return all
	}
	describe := func(ctx context.Context, _ int32) (facts, error) {
		leader, err := s.Leader(ctx, s.partition(ownPartition))
		if err != nil {
			return nil, err
		}
		records, err := s.readAll(ctx, leader, s.partition(ownPartition), "")
		return s.knownRecords(records, digest), err
	}
	write := row{key: kmsg.Produce, oldest: withBatches, newest: newestProduce, to: toOwnLeader, effects: written, roles: roles{
		"Topics":     always(length(1)),
		"Topic":      always(s.Topic),
		"Partitions": always(length(1)),
		"Partition":  always(ownPartition),
		"Records":    fixed(drawn(ordinary)),
	}}
	return family{
		needs: kmsg.Produce, describe: describe, routed: true,
		roles: roles{
			"TransactionID": oneOf(nil),
			"Acks":          always(-1),
			"Partition":     always(oddPartition),
			"Records":       drawn(oddBatch),
		},
		rows: []row{
			write, write,
			{key: kmsg.Produce, oldest: withBatches, newest: newestProduce, to: toOddLeader},
			{key: kmsg.Produce, oldest: withBatches, newest: newestProduce, to: toOddLeader},
			{key: kmsg.DeleteRecords, to: toOddLeader, roles: roles{"Offset": oneOf(-1, 0, 1, 5)}},
			{key: kmsg.Fetch, oldest: withSessions, newest: newestFetch, to: toOddLeader, roles: fetchRoles()},
		},
	}
}

// batch has times within the last minute, in any order.
func (d *drawing) batch() request.Batch {
	const mostRecords, mostHeaders, minute = 4, 2, 60_000
	orNone := func() []byte { return pick(d.Rand, [][]byte{nil, {}, d.freeBytes(), d.freeBytes()}) }
	batch := request.Batch{By: noProducer, Millis: time.Now().UnixMilli() - minute/2, Compress: decompress.Stored}
	batch.Codec = pick(d.Rand, []int8{0, 0, decompress.Gzip, decompress.Snappy, decompress.LZ4})
	for i := range 1 + d.IntN(mostRecords) {
		record := kmsg.Record{Key: orNone(), Value: orNone()}
		if i > 0 {
			record.TimestampDelta64 = d.Int64N(minute) - minute/2
		}
		for range d.IntN(mostHeaders + 1) {
			record.Headers = append(record.Headers, kmsg.Header{Key: d.letters(), Value: orNone()})
		}
		batch.Records = append(batch.Records, record)
	}
	return batch
}

// oddBatch has one odd field, and a correct length and checksum.
func oddBatch(d *drawing) any {
	if d.isPlain {
		return d.batch().Encode()
	}
	var header kmsg.RecordBatch
	_ = header.ReadFrom(d.batch().Encode()) // it was just encoded
	name := pick(d.Rand, []string{
		"FirstOffset", "PartitionLeaderEpoch", "Magic", "Attributes", "LastOffsetDelta", "FirstTimestamp",
		"MaxTimestamp", "ProducerID", "ProducerEpoch", "FirstSequence", "NumRecords", "Records",
	})
	field := reflect.ValueOf(&header).Elem().FieldByName(name)
	assign(field, d.odd(field.Type()))
	d.oddFields = append(d.oddFields, "batch."+name)
	return request.Seal(header)
}

func asConsumed(batch request.Batch) (records []kgo.Record) {
	for _, r := range batch.Records {
		record := kgo.Record{Key: r.Key, Value: r.Value, Timestamp: time.UnixMilli(batch.Millis + r.TimestampDelta64)}
		for _, h := range r.Headers {
			record.Headers = append(record.Headers, kgo.RecordHeader(h))
		}
		records = append(records, record)
	}
	return records
}

// digest tells null from empty, as compaction does.
func digest(r *kgo.Record) string {
	sum := func(b []byte) string {
		if b == nil {
			return "null"
		}
		return fmt.Sprintf("%08x", crc32.ChecksumIEEE(b))
	}
	var headers []byte
	for _, h := range r.Headers {
		headers = fmt.Appendln(headers, h.Key, sum(h.Value))
	}
	return fmt.Sprintf("key %s, value %s, headers %s, time %d", sum(r.Key), sum(r.Value), sum(headers), r.Timestamp.UnixMilli())
}
