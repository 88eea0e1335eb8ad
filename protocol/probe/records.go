package probe

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/clientharm"
	"soak/internal/kafka/decompress"
	"soak/internal/kafka/request"
	"soak/protocol/internal/gotest"
)

const (
	firstWithBatches   = 3  // version of Produce; older ones carry message sets
	firstWithIsolation = 4  // version of Fetch; older ones give message sets
	firstWithTimes     = 2  // version of Fetch; older ones give format 0
	firstWithZstd      = 10 // version of Fetch

	perWrite = 2 // records, so that a batch has an inside

	allReplicas = -1 // acks
)

// producer is who writes a batch.
type producer struct {
	id            int64
	epoch         int16
	sequence      int32
	transactional *string
}

func (p producer) identity() history.ProducerEpoch {
	return history.ProducerEpoch{ID: p.id, Epoch: p.epoch}
}

var anonymous = producer{id: -1, epoch: -1, sequence: -1}

// write is a batch of records. Its values say which write they belong to.
type write struct {
	by     producer
	number int64
	millis int64
	offset int64 // of its first record, once that is acknowledged

	keyless bool
}

// newWrite gives each write a later time than the one before, for the search by time.
func (p *prober) newWrite(by producer) *write {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.written++
	p.clock = max(p.clock+1, time.Now().UnixMilli())
	p.times.add(p.clock)
	return &write{by: by, number: p.written, millis: p.clock}
}

func (w *write) value(i int) string { return fmt.Sprintf("write %d, record %d", w.number, i) }

func (w *write) end() int64 { return w.offset + perWrite }

// Places in a record batch (KIP-98), and in a message of the formats before it.
const (
	afterLength     = 12
	formatAt        = 16
	messageAfterCRC = 16
)

func (w *write) batch() []byte {
	b := request.Batch{By: w.by.identity(), Sequence: w.by.sequence, Transactional: w.by.transactional != nil, Millis: w.millis}
	for i := range perWrite {
		r := kmsg.Record{Key: []byte(w.value(i)), Value: []byte(w.value(i))} // a compacted topic needs keys
		if w.keyless {
			r.Key = nil
		}
		b.Records = append(b.Records, r)
	}
	return b.Encode()
}

// messageSet is the write in format 0, which all versions before record batches take.
func (w *write) messageSet() (set []byte) {
	for i := range perWrite {
		m := kmsg.MessageV0{Offset: int64(i), Key: []byte(w.value(i)), Value: []byte(w.value(i))}
		raw := m.AppendTo(nil)
		m.MessageSize, m.CRC = int32(len(raw)-afterLength), int32(crc32.ChecksumIEEE(raw[messageAfterCRC:]))
		set = m.AppendTo(set)
	}
	return set
}

func (t *trial) produceRequest(tp *topic, w *write, acks int16) *kmsg.ProduceRequest {
	records := w.batch()
	if t.oldProduce() {
		records = w.messageSet()
	}
	req := request.Produce(tp.first(), records)
	req.Acks, req.TimeoutMillis, req.TransactionID = acks, t.millis(), w.by.transactional
	req.Topics[0].TopicID = tp.id
	return req
}

func (t *trial) oldProduce() bool {
	return t.check.key == kmsg.Produce && t.version != anyVersion && t.version < firstWithBatches
}

const otherPartition = "the response is not about the partition of the request"

// about reports whether a response names the topic, in either way.
func (tp *topic) about(name string, id [16]byte) bool {
	return name == tp.name || name == "" && id == tp.id
}

func (t *trial) produce(tp *topic, w *write, acks int16) error {
	resp, err := ask[*kmsg.ProduceResponse](t, tp.toLeader, t.produceRequest(tp, w, acks))
	if err != nil {
		return err
	}
	if len(resp.Topics) != 1 || !tp.about(resp.Topics[0].Topic, resp.Topics[0].TopicID) || len(resp.Topics[0].Partitions) != 1 || resp.Topics[0].Partitions[0].Partition != tp.partition {
		return wrong(otherPartition).about("Partitions")
	}
	if w.offset = resp.Topics[0].Partitions[0].BaseOffset; w.offset < 0 {
		return wrong("it acknowledges the write without an offset").inField(kmsg.Produce, "BaseOffset", clientharm.Unset).
			whereKafka(isNot(inPartition("BaseOffset"), w.offset))
	}
	return nil
}

// fetched is the response to one Fetch.
type fetched struct {
	records       []*kgo.Record
	next          int64 // to fetch from
	highWatermark int64
	logStart      int64
}

// Isolation levels.
const (
	uncommitted int8 = iota
	committed
)

// fetch allows for a high watermark that is a moment older than its records, as Kafka reads it
// first. The next response must have caught up.
func (t *trial) fetch(tp *topic, offset int64, isolation int8) (fetched, error) {
	if err := t.knowsOffsets(); err != nil && t.check.area != Read { // whose first write is at 0
		return fetched{}, err
	}
	got, err := t.fetchOnce(tp, offset, isolation)
	if err != nil || got.next <= max(offset, got.highWatermark) {
		return got, err
	}
	later, err := t.fetchOnce(tp, offset, isolation)
	if got.highWatermark = later.highWatermark; err == nil && got.next > got.highWatermark {
		return fetched{}, wrong("it returns records above its high watermark").inField(kmsg.Fetch, "HighWatermark", clientharm.Other).
			whereKafka(isNot(inPartition("HighWatermark"), writtenAt(got.highWatermark)))
	}
	return got, err
}

func (t *trial) fetchOnce(tp *topic, offset int64, isolation int8) (fetched, error) {
	const maxBytes, maxOfResponse = 1 << 20, 50 << 20 // the defaults of Java, librdkafka and franz-go
	req := request.Fetch(maxOfResponse)
	req.MaxWaitMillis, req.MinBytes = 50, 1
	req.IsolationLevel = isolation
	request.AddToFetch(req, tp.first(), offset, maxBytes)
	req.Topics[0].TopicID = tp.id
	resp, err := ask[*kmsg.FetchResponse](t, tp.toLeader, req)
	if err != nil {
		return fetched{}, err
	}
	if len(resp.Topics) != 1 || !tp.about(resp.Topics[0].Topic, resp.Topics[0].TopicID) || len(resp.Topics[0].Partitions) != 1 || resp.Topics[0].Partitions[0].Partition != tp.partition {
		return fetched{}, wrong(otherPartition).about("Partitions")
	}
	if err := readableIn(req.Version, resp.Topics[0].Partitions[0].RecordBatches); err != nil {
		return fetched{}, err
	}
	how := kgo.ProcessFetchPartitionOpts{Offset: offset, IsolationLevel: kgo.ReadUncommitted()}
	if isolation == committed {
		how.IsolationLevel = kgo.ReadCommitted()
	}
	got, next := kgo.ProcessFetchPartition(how, &resp.Topics[0].Partitions[0], decompress.Franz{}, nil)
	if got.Err != nil {
		return fetched{}, wrong("its records cannot be read: %v", got.Err).
			inField(kmsg.Fetch, "Batches", clientharm.Other).whereKafka(givesRecords)
	}
	if isolation == committed {
		t.noteSkipped(&resp.Topics[0].Partitions[0], offset, got.Records)
	}
	if part := resp.Topics[0].Partitions[0]; next <= offset && offset < part.HighWatermark && len(part.RecordBatches) > 0 && isolation == uncommitted {
		return fetched{}, wrong("its bytes have no record from the offset on, so a consumer stays there").
			inField(kmsg.Fetch, "Progress", clientharm.Missing).
			whereKafka(givesRecords)
	}
	return fetched{got.Records, next, got.HighWatermark, got.LogStartOffset}, nil
}

// consumed is the path to the records that a consumer gets.
func consumed(rest ...any) gotest.Path { return append(inPartition(gotest.Consumed{}), rest...) }

var givesRecords = gotest.Expect{That: gotest.Count, Path: consumed(), Value: 0, Not: true}

// noteSkipped keeps the offsets that a response has, and that read_committed skips.
func (t *trial) noteSkipped(p *kmsg.FetchResponseTopicPartition, from int64, given []*kgo.Record) {
	how := kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: kgo.ReadUncommitted()}
	all, _ := kgo.ProcessFetchPartition(how, p, decompress.Franz{}, nil)
	for _, r := range all.Records {
		if !slices.ContainsFunc(given, func(g *kgo.Record) bool { return g.Offset == r.Offset }) {
			t.skipped = append(t.skipped, r.Offset)
		}
	}
}

// readableIn is nil if the clients of a version of Fetch know the format. franz-go reads any.
func readableIn(version int16, records []byte) error {
	if version >= firstWithIsolation || len(records) <= formatAt {
		return nil
	}
	if format := records[formatAt]; format > 1 || format == 1 && version < firstWithTimes {
		return wrong("it gives records in format %d, which clients of this version cannot read", format).
			inField(kmsg.Fetch, "Batches", clientharm.Other).
			whereKafka(isNot(inPartition("RecordBatches", formatAt), format))
	}
	return nil
}

// readTo reads from one offset until it has passed another. That may take many fetches.
func (t *trial) readTo(tp *topic, from, end int64, isolation int8) (records []*kgo.Record, err error) {
	for from < end && err == nil {
		err = t.poll(func() error {
			got, err := t.fetch(tp, from, isolation)
			if has(err, kerr.OffsetOutOfRange) || err == nil && got.next <= from { // the high watermark may lag
				f := passing("acknowledged records do not come").
					inField(kmsg.Fetch, "Records", clientharm.Missing).whereKafka(givesRecords)
				f.vanished = err != nil
				return f
			}
			if err == nil {
				records, from = append(records, got.records...), got.next
			}
			return err
		})
	}
	return records, err
}

// holds is nil if the records have each record of a write at its offset, from an offset on.
func (t *trial) holds(records []*kgo.Record, w *write, from int64) error {
	for i := int(max(from-w.offset, 0)); i < perWrite; i++ {
		offset := w.offset + int64(i)
		if f, field := t.compareRecord(records, offset, w.value(i)); f != nil {
			path := consumed(gotest.Key{Field: "Offset", Value: writtenAt(offset)}, field)
			return f.at(offset).whereKafka(equals(path, w.value(i)))
		}
	}
	return nil
}

// compareRecord is nil if the record at an offset has want as its key and its value. Else it also
// names the field that a test should look at.
func (t *trial) compareRecord(records []*kgo.Record, offset int64, want string) (f *finding, field string) {
	at := slices.IndexFunc(records, func(r *kgo.Record) bool { return r.Offset == offset })
	if at < 0 {
		f = wrong("Fetch lacks the record that was acknowledged at offset %d", offset)
		if slices.Contains(t.skipped, offset) {
			f = wrong("Fetch has the committed records, but read_committed skips them, as its list of aborted transactions is wrong")
		}
		return f.inField(kmsg.Fetch, "Records", clientharm.Missing), "Value"
	}
	r := records[at]
	switch {
	case string(r.Key) != want:
		field = "Key"
	case string(r.Value) != want:
		field = "Value"
	default:
		return nil, ""
	}
	f = wrong("offset %d has the key %.40q and the value %.40q; both were written as %q", offset, r.Key, r.Value, want)
	return f.inField(kmsg.Fetch, field, clientharm.Other), field
}

// log is what was acknowledged in a partition.
type log struct {
	*topic
	mu     sync.Mutex
	writes []*write

	// unsure is set if the latest write has failed. The log may then go on after the known writes.
	unsure bool
}

const unknownEnd = "the end of the log is not known, as the last write got no offset or a wrong one"

// knowsOffsets keeps wrong offsets from being taken for lost or repeated records.
func (p *prober) knowsOffsets() error {
	if p.wrongOffsets.Load() {
		return untested("it needs the offsets of its writes, and Produce gives wrong ones").after(kmsg.Produce)
	}
	return nil
}

// write appends a batch, and compares its offset with those of the others.
func (l *log) write(t *trial, acks int16) error {
	w := t.newWrite(anonymous)
	if err := t.produce(l.topic, w, acks); err != nil {
		return err
	}
	if acks == allReplicas {
		t.mu.Lock()
		t.writes = append(t.writes, t.tested.took)
		t.mu.Unlock()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.ContainsFunc(l.writes, func(o *write) bool { return o.offset < w.end() && w.offset < o.end() }) {
		return wrong("it acknowledges two writes at the same offset").
			inField(kmsg.Produce, "BaseOffset", clientharm.Lower).at(w.offset).
			whereKafka(isNot(inPartition("BaseOffset"), writtenAt(w.offset)))
	}
	l.writes = append(l.writes, w)
	return nil
}

// last is for when the writes are over.
func (l *log) last() *write {
	return slices.MaxFunc(l.writes, func(a, b *write) int { return cmp.Compare(a.offset, b.offset) })
}

func (p *prober) checkRecords(main *topic) {
	if main == nil {
		p.skip(noTopic, kmsg.CreateTopics.Name(), Write, Read, Offsets)
		return
	}
	l := &log{topic: main}
	p.checkWrites(l)
	if len(l.writes) == 0 {
		p.skip("no write was acknowledged", kmsg.Produce.Name(), Read, Offsets)
		return
	}
	records := p.checkReads(l)
	p.checkOffsets(l, records)
	if records != nil && !p.short {
		p.checkMessageSets()
		p.checkKeyless()
	}
}

// checkMessageSets has a topic of its own: a server that takes them for batches spoils the log.
func (p *prober) checkMessageSets() {
	c := check{area: Write, name: "records in the old format", key: kmsg.Produce, before: firstWithBatches, serial: true,
		kafka: "Kafka 3 converts them; Kafka 4 closes the connection"}
	if p.served[kmsg.Produce].min >= firstWithBatches || !p.needs(c) {
		return
	}
	tp, err := p.begin(check{}, anyVersion).newTopic()
	if err != nil {
		p.conclude(c, needed("creating a topic", err))
		return
	}
	p.each(c, func(t *trial) error {
		w := t.newWrite(anonymous)
		err := t.produce(tp, w, allReplicas)
		if f := found(err); f.outcome == Wrong && (f.closed || f.code != 0) {
			return unoffered("it refuses them, as Kafka 4 does, which lists these versions only for librdkafka")
		}
		if err != nil {
			return err
		}
		records, err := t.readTo(tp, w.offset, w.end(), uncommitted)
		if err = cmp.Or(err, t.holds(records, w, 0)); found(err).outcome == Wrong && !found(err).lasted {
			return wrong("it acknowledges them, and Fetch does not give them back").
				inField(kmsg.Fetch, "Records", clientharm.Missing).at(w.offset).
				whereKafka(equals(consumed(0, "Value"), w.value(0)))
		}
		return err
	})
}

func (p *prober) checkWrites(l *log) {
	c := check{area: Write, name: "records with acks=all", key: kmsg.Produce, from: firstWithBatches, kafka: "no error, and the next free offset"}
	write := func(t *trial) error { return l.write(t, allReplicas) }
	a := p.each(c, write)
	if p.replaceStuckTopic(c, l) {
		a = p.each(c, write)
	}
	if !p.passed(c, a) {
		return
	}
	p.once(check{area: Write, name: "records with acks=0", key: kmsg.Produce, kafka: "no response; the next request gets its own"}, func(t *trial) error {
		// Nobody knows when the records are stored, so they stay out of the other checks' log.
		own, err := t.newTopic()
		if err != nil {
			return needed("creating a topic", err)
		}
		// Kafka closes the connection if the new leader is not ready.
		if err := t.produce(own, t.newWrite(anonymous), allReplicas); err != nil {
			return needed("a write with acks=all", err)
		}
		return t.produceUnanswered(own)
	})
	p.once(check{area: Write, name: "records with acks=1", key: kmsg.Produce, kafka: c.kafka}, func(t *trial) error {
		return l.write(t, 1)
	})
	// This one is the end of the log, whatever became of failed writes.
	l.unsure = !p.short
	p.once(check{area: Write, name: "the order of offsets", key: kmsg.Produce, kafka: "an offset above all that it has acknowledged"}, func(t *trial) error {
		before := l.last()
		if err := l.write(t, allReplicas); err != nil || l.last() != before {
			l.unsure = err != nil
			p.wrongOffsets.Store(found(err).field != nil && found(err).field.name == "BaseOffset")
			return err
		}
		p.wrongOffsets.Store(true)
		return wrong("a later write gets a lower offset").inField(kmsg.Produce, "BaseOffset", clientharm.Lower).at(before.offset).
			whereKafka(equals(inPartition("BaseOffset"), writtenAt(before.end())))
	})
}

// A response to acks=0 may come only when the records are stored. The probe listens for some times
// as long as a write takes, but no longer than its Go test does.
const (
	leastSilence = 500 * time.Millisecond
	mostSilence  = 2 * time.Second
)

// produceUnanswered shows that a write gets no response, and that the next request gets its own.
func (t *trial) produceUnanswered(tp *topic) error {
	silence := min(max(leastSilence, 4*t.tested.took), mostSilence)
	req, next := t.produceRequest(tp, t.newWrite(anonymous), 0), request.APIVersions(0)
	var err, errNext error
	req.Version, err = t.choose(kmsg.Produce)
	next.Version, errNext = t.choose(kmsg.ApiVersions)
	leader, _ := tp.toLeader(t, false) // it asks nobody
	if err := cmp.Or(err, errNext, t.ctx.Err()); err != nil {
		return err
	}
	both := func(ctx context.Context, c *conn) error {
		if err := c.write(req); err != nil {
			return err
		}
		unanswered := c.correlation
		_, raw, err := c.exchange(ctx, next)
		if err == nil {
			raw = c.lastFrame(silence)
		}
		if len(raw) >= 4 && int32(binary.BigEndian.Uint32(raw)) == unanswered {
			t.saw(req, nil, raw, 0)
			return wrong("it responds, and a client takes that for the response to its next request").
				inField(kmsg.Produce, "Response", clientharm.Extra).
				whereKafka(gotest.Expect{That: gotest.HeldBack})
		}
		t.saw(req, nil, nil, 0)
		return err
	}
	return t.fly(leader, req, func() error { return t.conns.use(t.ctx, leader, both) })
}

// checkReads returns the partition's records with their times; nil if they cannot be read.
func (p *prober) checkReads(l *log) (all []*kgo.Record) {
	end := l.last().end()
	var reading sync.Mutex
	c := check{area: Read, name: "all records", key: kmsg.Fetch, kafka: "each acknowledged record at its offset, below the high watermark"}
	a := p.each(c, func(t *trial) error {
		records, err := t.readTo(l.topic, 0, end, uncommitted)
		if t.version < firstWithIsolation && has(err, kerr.UnsupportedVersion, kerr.UnsupportedForMessageFormat) {
			return unoffered("it does not convert records to message sets; in Kafka, message.downconversion.enable switches that off")
		}
		if t.version < firstWithZstd && has(err, kerr.UnsupportedCompressionType) {
			if p.survey.Has("compression.type", "zstd") {
				return unoffered("with compression.type=zstd, Kafka refuses these versions too")
			}
			if why := p.unseen("compression.type"); why != "" {
				return untested("UNSUPPORTED_COMPRESSION_TYPE; %s", why)
			}
		}
		if p.knowsOffsets() == nil { // otherwise any of the writes may be at an offset
			for _, w := range l.writes {
				err = cmp.Or(err, t.holds(records, w, 0))
			}
		}
		if err == nil && t.version >= firstWithIsolation {
			reading.Lock()
			defer reading.Unlock()
			all = records
		}
		return err
	})
	if !p.passed(c, a) {
		return nil
	}
	p.once(check{area: Read, name: "from the middle of a batch", key: kmsg.Fetch, kafka: "the batch that has the offset"}, func(t *trial) error {
		records, err := t.readTo(l.topic, end-1, end, uncommitted)
		return cmp.Or(err, t.holds(records, l.last(), end-1))
	})
	p.once(check{area: Read, name: "at the end", key: kmsg.Fetch, kafka: "no error, no records, and the end as the high watermark"}, func(t *trial) error {
		if l.unsure {
			return untested(unknownEnd).after(kmsg.Produce)
		}
		got, err := t.fetch(l.topic, end, uncommitted)
		if err == nil && (len(got.records) > 0 || got.highWatermark != end) {
			return wrong("the last acknowledged record is at %d, and the high watermark is %d", end-1, got.highWatermark).
				inField(kmsg.Fetch, "HighWatermark", clientharm.Other).
				whereKafka(equals(inPartition("HighWatermark"), writtenAt(end)))
		}
		return err
	})
	p.once(check{area: Read, name: "beyond the end", key: kmsg.Fetch, kafka: "OFFSET_OUT_OF_RANGE"}, func(t *trial) error {
		_, err := t.fetch(l.topic, end+1000, uncommitted)
		return refusedWith(err, "it gives no error, so a consumer would wait there", kerr.OffsetOutOfRange)
	})
	p.checkLogStart(l)
	p.checkRecordEpoch(l)
	return all
}

// Times that ListOffsets takes for the ends of a log.
const (
	latest   = -1
	earliest = -2
)

// wroteAt reports whether the probe has given a write this time.
func (p *prober) wroteAt(millis int64) bool { return slices.Contains(p.times.all(), millis) }

// wantOffset is nil if ListOffsets gives the offset for a time.
func (t *trial) wantOffset(tp *topic, millis, want int64) error {
	req := request.ListOffsets(millis, tp.first())
	req.TimeoutMillis = t.millis()
	resp, err := ask[*kmsg.ListOffsetsResponse](t, tp.toLeader, req)
	if err != nil {
		return err
	}
	if len(resp.Topics) != 1 || resp.Topics[0].Topic != tp.name || len(resp.Topics[0].Partitions) != 1 || resp.Topics[0].Partitions[0].Partition != 0 {
		return wrong(otherPartition).about("Partitions")
	}
	got := resp.Topics[0].Partitions[0]
	path := inPartition("Offset")
	if req.Version == 0 {
		path = inPartition("OldStyleOffsets", 0)
		if len(got.OldStyleOffsets) == 0 {
			return wrong("it gives an empty list of offsets").inField(kmsg.ListOffsets, "Offset", clientharm.Unset).
				whereKafka(counts(inPartition("OldStyleOffsets"), 1))
		}
		got.Offset = got.OldStyleOffsets[0]
	}
	if got.Offset != want {
		deviation := clientharm.Lower
		if got.Offset > want {
			deviation = clientharm.Higher
		}
		f := wrong("it gives offset %d instead of %d", got.Offset, want).inField(kmsg.ListOffsets, "Offset", deviation).
			whereKafka(equals(path, writtenAt(want)))
		if millis > 0 && !t.wroteAt(millis) { // the time is the server's own, which a test cannot know
			f = f.whereKafka(isNot(path, got.Offset))
		}
		f.vanished = millis != latest && (got.Offset > want || got.Offset == none)
		return f
	}
	return nil
}

func (p *prober) checkOffsets(l *log, records []*kgo.Record) {
	c := check{area: Offsets, name: "the start and the end", key: kmsg.ListOffsets, kafka: "0, and the offset after the last acknowledged record"}
	a := p.each(c, func(t *trial) error {
		if err := t.wantOffset(l.topic, earliest, 0); err != nil {
			return err
		}
		if l.unsure {
			return untested(unknownEnd).after(kmsg.Produce)
		}
		return t.wantOffset(l.topic, latest, l.last().end())
	})
	if !p.passed(c, a) || len(records) == 0 {
		return
	}
	p.checkEndEpoch(l)
	// The times are those that were read, as a server may stamp records itself.
	millis := records[len(records)-1].Timestamp.UnixMilli()
	first := records[slices.IndexFunc(records, func(r *kgo.Record) bool { return r.Timestamp.UnixMilli() >= millis })]
	p.once(check{area: Offsets, name: "by time", key: kmsg.ListOffsets, from: 1, kafka: "the first offset whose record has that time or a later one"}, func(t *trial) error {
		if millis <= 0 {
			return wrong("records are read without their time").inField(kmsg.Fetch, "Time", clientharm.Unset)
		}
		return t.wantOffset(l.topic, millis, first.Offset)
	})
}
