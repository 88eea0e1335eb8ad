package request

import "github.com/twmb/franz-go/pkg/kmsg"

// ListTransactions asks a broker for the transactional IDs that it coordinates: all, or those in
// these states (KIP-664). Version 1 can filter by duration (KIP-994); this request does not.
func ListTransactions(states ...string) *kmsg.ListTransactionsRequest {
	req := kmsg.NewPtrListTransactionsRequest()
	req.StateFilters = states
	return req
}
