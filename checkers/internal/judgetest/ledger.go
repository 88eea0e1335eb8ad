package judgetest

import "soak/history"

// Record is what a replica holds at an offset.
type Record struct {
	Producer uint32
	Seq      uint64
	Bad      string
	Reborn   bool // a record of the producer's second incarnation
}

// LedgerStory writes records to one partition, orders-0, and reads its three replicas back.
type LedgerStory struct {
	*Story
	Logs map[int32][]Record
	Next map[uint32]uint64
}

func NewLedgerStory() *LedgerStory {
	s := &LedgerStory{Story: NewStory(), Logs: map[int32][]Record{}, Next: map[uint32]uint64{}}
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1, 2, 3}}}
	return s
}

// Send stores a batch on all replicas and acknowledges it.
func (s *LedgerStory) Send(producer uint32, count int32) *history.Operation {
	op := s.Attempt(producer, count, history.OK)
	for i := range count {
		op.Produce.Offsets = append(op.Produce.Offsets, int64(len(s.Logs[1])))
		s.Store(Record{Producer: producer, Seq: op.Produce.FirstSeq + uint64(i)})
	}
	return op
}

// Attempt is a send of which nothing is stored.
func (s *LedgerStory) Attempt(producer uint32, count int32, o history.Outcome) *history.Operation {
	first := s.Next[producer]
	s.Next[producer] += uint64(count)
	return s.Op(history.Operation{Outcome: o, Produce: &history.ProduceOp{
		Topic: "orders", Producer: producer, Incarnation: 1, FirstSeq: first, Count: count, Acked: -1, Acks: -1,
	}})
}

func (s *LedgerStory) Store(r Record) {
	for n := int32(1); n <= 3; n++ {
		s.Logs[n] = append(s.Logs[n], r)
	}
}

// Drain reads a replica from an offset to its end in several operations, which report the given
// high watermark.
func (s *LedgerStory) Drain(node int32, from, to, high int64, end bool) *history.Operation {
	d := &history.DrainOp{Topic: "orders", Replica: node, From: from, To: to, LogEnd: -1, High: high, End: end}
	if end {
		d.LogEnd = to
	}
	for at := from; at < to; at++ {
		r := s.Logs[node][at]
		switch {
		case r.Bad == "hole":
		case r.Bad != "":
			d.Bad = append(d.Bad, history.BadRecord{Offset: at, Why: r.Bad})
		default:
			span := history.Span{Offset: at, Producer: r.Producer, Incarnation: 1, Seq: r.Seq, Count: 1}
			if r.Reborn {
				span.Incarnation = 2
			}
			d.Spans = append(d.Spans, span)
		}
	}
	return s.Op(history.Operation{Drain: d})
}

func (s *LedgerStory) DrainAll() {
	for n := int32(1); n <= 3; n++ {
		end := int64(len(s.Logs[n]))
		s.Drain(n, 0, end/2, end, false)
		s.Drain(n, end/2, end, end, true)
	}
}

// FetchedOne adds a fetch that got the first record of a send at an offset.
func (s *LedgerStory) FetchedOne(offset int64, of *history.ProduceOp) {
	s.Op(history.Operation{Client: "consume-1", Node: 2, Consume: &history.ConsumeOp{
		Topic: "orders", From: offset, To: offset + 1, High: offset + 1,
		Spans: []history.Span{{Offset: offset, Producer: of.Producer, Incarnation: 1, Seq: of.FirstSeq, Count: 1}},
	}})
}

// Idempotent marks a producer's sends as those of an idempotent producer.
func (s *LedgerStory) Idempotent(producer uint32) {
	for _, op := range s.Ops {
		if op.Produce != nil && op.Produce.Producer == producer {
			op.Produce.Idempotent = true
		}
	}
}

// Hashes gives the last operation of the final read a hash for each batch of five offsets, from the
// bytes that the function returns for its first offset.
func Hashes(op *history.Operation, bytes func(first int64) uint64) {
	d := op.Drain
	for at := d.From - d.From%5; at < d.To; at += 5 {
		to := at + 5
		if n := len(d.Stretches); n > 0 && d.Stretches[n-1].To == at && (to <= d.High || at > d.High) && at%20 != 0 {
			d.Stretches[n-1].To, d.Stretches[n-1].Hash = to, d.Stretches[n-1].Hash+bytes(at)
			continue
		}
		d.Stretches = append(d.Stretches, history.Stretch{From: at, To: to, Hash: bytes(at)})
	}
}

func SameBytes(first int64) uint64 { return uint64(first+1) * 0x9e3779b97f4a7c15 }

// OtherBytes returns the same bytes, except for one batch.
func OtherBytes(at int64) func(int64) uint64 {
	return func(first int64) uint64 {
		if first == at {
			return 1
		}
		return SameBytes(first)
	}
}

// Ages sets the retention of topic orders, in milliseconds.
func (s *Story) Ages(ms int64) { s.Run.RecordTopics[0].RetentionMillis = ms }

// Retires has a node decide as leader, a second later, and delete everything below an offset.
func (s *Story) Retires(node int32, start, end int64) {
	s.Now += Second
	s.Starts(node, "leader", 0, end, end, history.CauseRetention)
	s.Starts(node, "leader", start, end, end, history.CauseRetained)
}

// Begins has the final read find a replica whose log begins at an offset.
func (s *LedgerStory) Begins(node int32, start int64) {
	end := int64(len(s.Logs[node]))
	op := s.Drain(node, start, end, end, true)
	op.Drain.From, op.Drain.LogStart = 0, start
}

// RetentionStory is a history of ten records in orders-0, which n1 leads. Each has a send of its
// own, ten milliseconds apart.
func RetentionStory(ms, bytes int64) *LedgerStory {
	s := NewLedgerStory()
	s.Run.Contract.ValueBytes = 100
	s.Run.RecordTopics[0].RetentionMillis, s.Run.RecordTopics[0].RetentionBytes = ms, bytes
	s.Starts(1, "leader", 0, 0, 0, "boot")
	for range 10 {
		s.Send(1, 1)
		s.Now += 8_000_000
	}
	return s
}
