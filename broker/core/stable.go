package core

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/partlog/batch"
)

// readCommitted is the isolation level that reads below the last stable offset (KIP-98).
const readCommitted int8 = 1

// lastStable is the last stable offset. While a truncation is under way nobody knows which
// transactions are open, so nothing is stable.
func (l *replicaLog) lastStable() int64 {
	if l.producers == nil {
		return l.start
	}
	return max(l.producers.LastStable(l.hw), l.start)
}

// give puts batches into a partition's answer, with the aborted transactions among them.
func (c *fetchCall) give(p *fetchPart, data []byte) {
	if len(data) == 0 {
		return
	}
	p.a.RecordBatches = data
	if !c.committed() || p.r.producers == nil {
		return
	}
	end := p.q.FetchOffset
	var markers []int64 // ascending
	for len(data) > 0 {
		h, err := batch.ParseHeader(data)
		if err != nil {
			break
		}
		if h.Control() {
			markers = append(markers, h.BaseOffset)
		}
		data, end = data[h.Size:], h.NextOffset()
	}
	for _, s := range p.r.producers.Aborted(p.q.FetchOffset, end) {
		if _, there := slices.BinarySearch(markers, s.Marker); !there && s.Marker < end {
			continue // compacted away just now: without its marker it would hide what follows
		}
		add(&p.a.AbortedTransactions, kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: s.ProducerID, FirstOffset: s.First})
	}
}

func (c *fetchCall) committed() bool {
	return c.kind == fetchConsumer && c.req.IsolationLevel == readCommitted
}
