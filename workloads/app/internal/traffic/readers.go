package traffic

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/tap"
)

// reader is where the application reads a partition. Connections do not say which instance they
// belong to, so a new owner shows by its OffsetFetch, and by a fetch that does not follow the last.
type reader struct {
	conn     *conn
	offset   int64 // of the last fetch
	assigned bool  // an OffsetFetch has come since
	// committed is what that got; nil: no offset.
	committed []history.PartitionOffset
}

// readerOf is nil for a partition beyond the bound. It needs w.mu, as do assigned and fetches.
func (w *Watch) readerOf(p history.TopicPartition) *reader {
	if w.readers[p] == nil && len(w.readers) < maxNames {
		w.readers[p] = &reader{}
	}
	return w.readers[p]
}

// HasFetched reports whether the application has asked for the records behind this one.
func (w *Watch) HasFetched(at history.PartitionOffset) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	x := w.readers[at.TopicPartition]
	return x != nil && at.Offset >= 0 && x.offset > at.Offset
}

func (r *Request) assigns() bool { return r.key == kmsg.OffsetFetch && r.body != nil }

// assigned takes the response to an OffsetFetch.
func (w *Watch) assigned(r *Request, rest []byte) {
	resp := &kmsg.OffsetFetchResponse{Version: r.body.GetVersion()}
	if !tap.Decode(resp, rest) {
		return
	}
	note := func(topic string, partition int32, offset int64, code int16) {
		at := history.TopicPartition{Topic: topic, Partition: partition}
		if x := w.readerOf(at); x != nil && code == 0 {
			if x.assigned, x.committed = true, nil; offset >= 0 {
				x.committed = []history.PartitionOffset{{TopicPartition: at, Offset: offset}}
			}
		}
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			note(t.Topic, p.Partition, p.Offset, p.ErrorCode)
		}
	}
	for _, g := range resp.Groups {
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				note(w.topic(t.Topic, t.TopicID), p.Partition, p.Offset, p.ErrorCode)
			}
		}
	}
}

// fetches records where each partition is resumed: after a start, and after a rebalance.
func (w *Watch) fetches(c *conn, r *Request, body *kmsg.FetchRequest) {
	f := &w.facts
	if f.Fetched.IsZero() && r.OfInput {
		f.Fetched = r.at
	}
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			at := history.TopicPartition{Topic: w.topic(t.Topic, t.TopicID), Partition: p.Partition}
			x := w.readerOf(at)
			if x == nil || r.Boot < w.first { // a zombie's fetch resumes nothing
				continue
			}
			_, known := f.Resumed[at]
			if !known {
				f.Resumed[at] = p.FetchOffset
				add(&f.Reads, at)
			}
			if !known || x.assigned && (x.conn != c || p.FetchOffset < x.offset) {
				w.event(r.at, history.AppEventOp{
					Change: history.AppResumed, Boot: r.Boot, Committed: x.committed,
					Offsets: []history.PartitionOffset{{TopicPartition: at, Offset: p.FetchOffset}},
				})
			}
			*x = reader{conn: c, offset: p.FetchOffset}
		}
	}
}
