package workload

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/protocol"
)

// Deliveries describes the records that one poll of a member returned of one partition. Each run of
// consecutive offsets is one delivery.
func Deliveries(group string, tenure int64, records []*kgo.Record, runHash uint64) (all []*history.DeliveryOp) {
	var d *history.DeliveryOp
	for _, r := range records {
		if d == nil || d.To != r.Offset {
			at := history.TopicPartition{Topic: r.Topic, Partition: r.Partition}
			d = &history.DeliveryOp{Group: group, TopicPartition: at, From: r.Offset, To: r.Offset, Tenure: tenure}
			all = append(all, d)
		}
		protocol.Deliver(d, r.Value, runHash)
	}
	return all
}
