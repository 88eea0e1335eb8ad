package share

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/protocol"
)

// mostAcquired is far above what a fetch asks for, and bounds what a wrong response costs.
const mostAcquired = 10_000

// acquired lists the offsets that a response has locked, ascending. It may carry other records too:
// brokers send whole batches.
func acquired(a kmsg.ShareFetchResponseTopicPartition) (all []history.ShareAcquired, damage string) {
	r := reader{records: map[int64]uint32{}}
	if err := protocol.ReadBatches(a.Records, &r); err != nil {
		r.damage = cmp.Or(r.damage, err.Error())
	}
	for _, span := range a.AcquiredRecords {
		if span.FirstOffset < 0 || span.LastOffset < span.FirstOffset || span.LastOffset-span.FirstOffset >= int64(mostAcquired-len(all)) {
			r.damage = cmp.Or(r.damage, fmt.Sprintf("it acquires the offsets %d to %d", span.FirstOffset, span.LastOffset))
			continue
		}
		for i := range span.LastOffset - span.FirstOffset + 1 {
			offset := span.FirstOffset + i
			all = append(all, history.ShareAcquired{Offset: offset, Record: r.records[offset], Delivery: span.DeliveryCount})
		}
	}
	slices.SortStableFunc(all, func(a, b history.ShareAcquired) int { return cmp.Compare(a.Offset, b.Offset) })
	n := len(all)
	if all = slices.CompactFunc(all, func(a, b history.ShareAcquired) bool { return a.Offset == b.Offset }); len(all) < n {
		r.damage = cmp.Or(r.damage, "it acquires an offset twice")
	}
	return all, r.damage
}

// reader implements protocol.Visitor.
type reader struct {
	records map[int64]uint32 // by offset
	damage  string
}

func (r *reader) Record(offset int64, value []byte) {
	n, err := strconv.ParseUint(string(value), 10, 32)
	if err != nil || n == 0 {
		r.damage = cmp.Or(r.damage, fmt.Sprintf("no writer has made the value at offset %d", offset))
		return
	}
	r.records[offset] = uint32(n)
}

func (r *reader) Damaged(first, _ int64, err error) {
	r.damage = cmp.Or(r.damage, fmt.Sprintf("the batch at offset %d: %v", first, err))
}

func (*reader) End([]byte, int64, int64) {}

// batches has one for each run of consecutive offsets. One verdict stands for a run that is alike.
func (a ack) batches() (all []request.AcknowledgementBatch) {
	for i, r := range a.offsets {
		if i == 0 || a.offsets[i-1].Offset+1 != r.Offset {
			all = append(all, request.AcknowledgementBatch{FirstOffset: r.Offset})
		}
		b := &all[len(all)-1]
		b.LastOffset, b.AcknowledgeTypes = r.Offset, append(b.AcknowledgeTypes, int8(a.verdicts[i]))
	}
	for i, b := range all {
		if slices.Min(b.AcknowledgeTypes) == slices.Max(b.AcknowledgeTypes) {
			all[i].AcknowledgeTypes = b.AcknowledgeTypes[:1]
		}
	}
	return all
}
