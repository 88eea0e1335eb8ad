package protocol

import (
	"soak/history"
	"soak/workloads/gen"
)

// Deliver adds the record at the offset d.To to a delivery, with the identity that its value has.
func Deliver(d *history.DeliveryOp, value []byte, runHash uint64) {
	if d.Got == nil {
		d.Got = new(history.Delivered)
	}
	r := reader{runHash: runHash, hash: gen.PartitionHash(d.Topic, d.Partition), to: &d.To, spans: &d.Got.Spans, bad: &d.Got.Bad}
	r.Record(d.To, value)
}
