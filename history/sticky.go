package history

import "strings"

// StickyClient begins the names of the clients that stay with one node, whatever happens to it.
const StickyClient = "sticky-"

// Sticky reports whether the operation is of such a client. What it was acknowledged counts as any
// other acknowledgement. Its failures and delays say nothing about the cluster.
func (op *Operation) Sticky() bool { return strings.HasPrefix(op.Client, StickyClient) }
