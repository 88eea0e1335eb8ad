package index

import "soak/history"

type groupPartition struct {
	group string
	Partition
}

// Deliveries holds those deliveries of a partition to a group that identify their records. nil is
// an empty one.
func (r *Operations) Deliveries(group string, p Partition) *OperationLog {
	return r.delivered[groupPartition{group, p}]
}

func (r *Operations) addDelivery(op *history.Operation, d *history.DeliveryOp) {
	if d.Got == nil || len(d.Got.Spans) == 0 {
		return
	}
	at := groupPartition{d.Group, Partition{Topic: d.Topic, Partition: d.Partition}}
	if r.delivered[at] == nil {
		r.delivered[at] = &OperationLog{spill: r.spill, code: at.delivery}
	}
	r.delivered[at].add(op)
}

// delivery codes an operation of Deliveries. One that is read is valid until the next one.
func (at groupPartition) delivery(c *coder, op *history.Operation) *history.Operation {
	if c.reads {
		op = &c.operation
		*op = history.Operation{}
		c.delivery.Group = at.group
		c.delivery.Topic, c.delivery.Partition = at.Topic, at.Partition.Partition
	}
	c.head(op)
	d := payloadOf(c, op, &c.delivery)
	number(c, &d.From)
	c.after(d.From, &d.To)
	number(c, &d.Tenure)
	if d.Got == nil { // in the first one that is read
		d.Got = new(history.Delivered)
	}
	c.spans(d.From, &d.Got.Spans)
	c.badRecords(&d.Got.Bad)
	return op
}
