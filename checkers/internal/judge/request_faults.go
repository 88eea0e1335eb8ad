package judge

import (
	"slices"

	"soak/history"
)

// A fault of requests harms no node. It explains trouble of clients that send its type of request,
// and nothing else: not a late failover, a short ISR or an election, nor another client's errors.

// Hindering are the faults of nodes and links, and those of these types of request.
func (s *Shared) Hindering(requests ...history.Request) []*history.Fault {
	all := s.Faults()
	other := func(f *history.Fault) bool { return !f.Hinders(requests...) }
	if !slices.ContainsFunc(all, other) {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), other)
}

// ClusterFaults are those of nodes and links.
func (s *Shared) ClusterFaults() []*history.Fault { return s.Hindering() }

// WriteFaults are those that can keep a write to a record topic from being acknowledged.
func (s *Shared) WriteFaults() []*history.Fault { return s.Hindering(history.PlainWrite()...) }

// RequestsOf lists the requests that an operation depends on, of those that a fault can hit. A
// workload's own kind of operation may depend on any.
func RequestsOf(op *history.Operation) []history.Request {
	switch {
	case op.Produce != nil && op.Produce.Idempotent:
		return history.PlainWrite()
	case op.Produce != nil, op.Create != nil:
		return []history.Request{history.RequestProduce}
	case op.Consume != nil:
		return []history.Request{history.RequestFetch}
	case op.Meta != nil: // no fault names its requests
		return []history.Request{history.EachRequest}
	}
	return history.Requests()
}
