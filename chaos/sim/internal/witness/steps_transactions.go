package witness

import (
	"fmt"
	"slices"

	"soak/broker/core"
	header "soak/broker/partlog/batch"
	"soak/history"
)

// The life of a transaction: its first write in each partition, its outcome, and its markers.

// txnNotes are about a producer id's last transaction, as its newest coordinator has it.
type txnNotes struct {
	state    *history.TxnState
	outcomes map[int32]bool           // by number, of the last few; for look-ups only
	parts    []history.TopicPartition // all that it has had
}

func outcomeWords(commit bool) string {
	if commit {
		return "commit"
	}
	return "abort"
}

func prepared(phase history.CoordinatedPhase) bool {
	return phase == history.PhasePrepareCommit || phase == history.PhasePrepareAbort
}

// outcomesKept is more transactions than a late marker is behind.
const outcomesKept = 16

func (n *Node) txnStored(s *history.TxnState) {
	t := n.w.transactions[s.ProducerID]
	if t == nil {
		t = &txnNotes{state: s, outcomes: map[int32]bool{}}
		n.w.transactions[s.ProducerID] = t
	}
	was := t.state
	if s.LeaderEpoch < was.LeaderEpoch {
		return
	}
	if t.state = s; s.Number != was.Number {
		t.parts = t.parts[:0]
	}
	for _, p := range s.Partitions {
		if !slices.Contains(t.parts, p) {
			t.parts = append(t.parts, p)
		}
	}
	switch {
	case s.Phase == history.PhaseOngoing:
		delete(t.outcomes, s.Number) // what a deposed coordinator had prepared is void
	case prepared(s.Phase):
		t.outcomes[s.Number] = s.Phase == history.PhasePrepareCommit
		delete(t.outcomes, s.Number-outcomesKept)
	case s.Cause != history.CauseLoaded && (prepared(was.Phase) || was.Phase == history.PhaseOngoing):
		n.assertEnded(t)
	}
}

// noteAppend takes a leader's own batch of an idempotent producer.
func (n *Node) noteAppend(r *replica, h header.Header) {
	if n.w.scribe == nil || !h.Transactional() && !h.Control() {
		return
	}
	switch t, first := n.w.transactions[h.ProducerID], r.openAt(h.ProducerID); {
	case h.Control():
		s, ends := n.marks(r, h), ". No transaction of that producer is open there"
		if first >= 0 {
			ends = fmt.Sprintf(". It ends the transaction that is open since offset %d", first)
		}
		s.What += ends
		s.tell()
	case first < 0 && t != nil:
		n.step("transaction", "opens a transaction of %s (producer %d, epoch %d) in %s at offset %d", t.state.ID, h.ProducerID, h.ProducerEpoch, r.of.place(), h.BaseOffset).
			in(r.of.place()).at(h.BaseOffset, h.NextOffset()-1).by(h.ProducerID).tell()
	}
}

func (n *Node) marks(r *replica, h header.Header) *step {
	first := r.openAt(h.ProducerID)
	if first < 0 {
		first = h.BaseOffset
	}
	return n.step("marker", "appends %s (epoch %d, transaction %d) to %s at offset %d", batchWords(h), h.ProducerEpoch, h.Marker.Number, r.of.place(), h.BaseOffset).
		in(r.of.place()).at(first, h.BaseOffset).by(h.ProducerID)
}

func (n *Node) markerAnswered(from int32, a *core.TxnAnswer) {
	c, asked := n.w.scribe.markers[markerCall{n.id, a.Num}]
	if delete(n.w.scribe.markers, markerCall{n.id, a.Num}); asked && a.Code != 0 {
		place := n.w.partition(c.Part).place()
		n.step("marker refused", "asks n%d for the %s marker of producer %d (transaction %d) in %s, and gets %s", from, outcomeWords(c.Marker.Commit), c.ProducerID, c.Marker.Number, place, codeWords(a.Code)).
			in(place).by(c.ProducerID).tell()
	}
}

// markerCall names a coordinator's request for a marker.
type markerCall struct {
	node   int32
	number uint64
}
