package history

import "strings"

// StickyClient begins the names of the clients that stay with one node, whatever happens to it.
const StickyClient = "sticky-"

// Sticky reports whether the operation is of such a client. What it was acknowledged counts as any
// other acknowledgement. Its failures and delays say nothing about the cluster.
func (op *Operation) Sticky() bool { return strings.HasPrefix(op.Client, StickyClient) }

// ProducerClient begins the client names of the workload produce.
const ProducerClient = "produce"

// HasWeakAcks reports whether the operation is a write of that workload with acks=1 or 0. Its
// success promises nothing, and says nothing about the replicas, so it has no offsets either.
func (op *Operation) HasWeakAcks() bool {
	return op.Produce != nil && op.Produce.Acks != -1 && strings.HasPrefix(op.Client, ProducerClient+"-")
}
