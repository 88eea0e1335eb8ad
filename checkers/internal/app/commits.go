package app

import (
	"slices"

	"soak/history"
)

// This file has the questions that causes ask about the application's commits and transactions.

// sends reports whether the application has sent a commit or a transaction's end of this type.
func (s *story) sends(r history.Request) bool {
	return slices.ContainsFunc(s.commits, func(c request) bool { return c.Request == r })
}

// transactsOutput reports whether it has its offsets in transactions, and all its writes as well.
func (s *story) transactsOutput() bool {
	return s.sends(history.RequestTxnOffsetCommit) && s.inTransactions && !s.outsideTransactions
}

// isOf reports whether a request may be of this producer. In older runs, any may.
func (c request) isOf(producer int64) bool { return c.Producer == nil || *c.Producer == producer }

// endOf finds the EndTxn that followed a request of a producer; nil if there is none. One that got
// an error was tried again, or has decided nothing.
func (s *story) endOf(producer int64, after int64) *request {
	for i, c := range s.commits {
		if c.Request == history.RequestEndTxn && c.Invoke > after && c.isOf(producer) && c.Code == 0 {
			return &s.commits[i]
		}
	}
	return nil
}

// committedWith is the offset of the token's partition in the transaction of a write; -1: none.
func (s *story) committedWith(t *token, x send) int64 {
	offset := int64(-1)
	for _, c := range s.commits {
		switch o, has := offsetOf(t, c.Offsets); {
		case !c.isOf(x.batch.Producer):
		case c.Request == history.RequestTxnOffsetCommit && has:
			offset = o
		case c.Request == history.RequestEndTxn && c.Invoke > x.Invoke:
			return offset
		case c.Request == history.RequestEndTxn:
			offset = -1
		}
	}
	return -1
}

// tookEffect reports whether a commit succeeded, and so did its transaction if it had one.
func (s *story) tookEffect(c request) bool {
	if c.Outcome != history.OK || c.Request == history.RequestOffsetCommit {
		return c.Outcome == history.OK
	}
	if c.Producer == nil {
		return false
	}
	end := s.endOf(*c.Producer, c.Invoke)
	return end != nil && !end.Abort && end.Outcome == history.OK
}

// movedBack finds the commit that took the offset back to a repeated record or before it, when an
// earlier one had passed it. from is that earlier offset. It is nil if no such commit came before
// the record was read again.
func (s *story) movedBack(d damage) (back *request, from int64) {
	if d.restart == nil || d.restart.from > d.At.Offset {
		return nil, 0
	}
	for i, c := range s.commits {
		offset, has := offsetOf(d.token, c.Offsets)
		switch {
		case !has || c.Invoke > d.restart.resumed.Invoke || from == 0 && offset <= d.At.Offset:
		case !s.tookEffect(c):
		case offset > d.At.Offset:
			back, from = nil, offset
		case back == nil:
			back = &s.commits[i]
		}
	}
	return back, from
}

// metadata says how the application's transactional commits name its group.
type metadata int

const (
	metadataUnknown metadata = iota // the run is older, or has no such commit
	metadataLacking                 // in at least one commit
	metadataGiven
)

func (s *story) groupMetadata() (m metadata) {
	for _, c := range s.commits {
		switch {
		case c.Request != history.RequestTxnOffsetCommit || c.Generation == nil:
		case *c.Generation < 0:
			return metadataLacking
		default:
			m = metadataGiven
		}
	}
	return m
}

// startsAtBeginning reports whether the first boot read the token's partition from its start. That
// had a record by then, so the application has auto.offset.reset=earliest.
func (s *story) startsAtBeginning(t *token) bool {
	for _, e := range s.events {
		if offset, has := offsetOf(t, e.Offsets); has && e.Change == history.AppResumed {
			return offset == 0
		}
	}
	return false
}
