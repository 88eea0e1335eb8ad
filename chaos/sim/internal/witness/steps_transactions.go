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
	by       int32
	storedAt int64
	outcomes map[int32]bool // by number, of the last few; for look-ups only
	parts    []*txnPart
	idle     int // seconds in which a marker was owed, and not asked for
}

// txnPart is a partition of that transaction.
type txnPart struct {
	history.TopicPartition
	first, marker int64 // offsets, -1 if there is none
	confirmed     bool  // a leader has answered that it has the marker
	last          string
}

// markerCall is a coordinator's request for a marker.
type markerCall struct {
	producer int64
	header.Marker
	part *txnPart
}

func outcomeWords(commit bool) string {
	if commit {
		return "commit"
	}
	return "abort"
}

func (t *txnNotes) part(p history.TopicPartition) *txnPart {
	if i := slices.IndexFunc(t.parts, func(x *txnPart) bool { return x.TopicPartition == p }); i >= 0 {
		return t.parts[i]
	}
	t.parts = append(t.parts, &txnPart{TopicPartition: p, first: -1, marker: -1})
	return t.parts[len(t.parts)-1]
}

func prepared(phase history.CoordinatedPhase) bool {
	return phase == history.PhasePrepareCommit || phase == history.PhasePrepareAbort
}

// outcomesKept is more transactions than a late marker is behind.
const outcomesKept = 16

func (n *Node) txnStored(s *history.TxnState) {
	t := n.w.scribe.transactions[s.ProducerID]
	if t == nil {
		t = &txnNotes{state: s, outcomes: map[int32]bool{}}
		n.w.scribe.transactions[s.ProducerID] = t
	}
	was := t.state
	if s.LeaderEpoch < was.LeaderEpoch {
		return
	}
	if s.Number != was.Number {
		t.parts = nil
	}
	t.state, t.by, t.storedAt, t.idle = s, n.id, n.instant(), 0
	for _, p := range s.Partitions {
		t.part(p)
	}
	switch {
	case s.Phase == history.PhaseOngoing:
		delete(t.outcomes, s.Number) // what a deposed coordinator had prepared is void
	case prepared(s.Phase):
		t.outcomes[s.Number] = s.Phase == history.PhasePrepareCommit
		delete(t.outcomes, s.Number-outcomesKept)
		if !slices.Contains(n.notes.ending, t) {
			n.notes.ending = append(n.notes.ending, t)
		}
	case s.Cause != history.CauseLoaded && s.Number == was.Number && (prepared(was.Phase) || was.Phase == history.PhaseOngoing):
		for _, p := range t.parts {
			if why := n.unmarked(t, p); why != "" && (p.first >= 0 || slices.Contains(was.Partitions, p.TopicPartition)) {
				n.step("completion", "stores the transaction of %s (producer %d) as %s", s.ID, s.ProducerID, s.Phase).in(p.TopicPartition).at(p.first, p.first).by(s.ProducerID).
					though("%s%s", why, p.last)
			}
		}
	}
}

// unmarked says why a partition's transaction has not ended for good, "" if it has.
func (n *Node) unmarked(t *txnNotes, p *txnPart) string {
	if p.Topic == core.GroupsTopic {
		if group := n.w.scribe.pendingOf(t.state.ProducerID, p.TopicPartition); group != "" {
			return fmt.Sprintf("%s has no marker for it: its offsets of group %s are still pending", p.TopicPartition, group)
		}
		return ""
	}
	at := n.w.named[p.Topic].partition(p.Partition)
	switch {
	case at == nil || len(at.isr) == 0 || at.topic.namesake:
	case p.marker < 0 && p.first >= 0:
		return fmt.Sprintf("no marker was written to %s, where it is open since offset %d", p.TopicPartition, p.first)
	case p.marker >= 0 && at.since == 0 && at.lack(history.Commitment{End: p.marker + 1, Epoch: -1}) != 0:
		return fmt.Sprintf("its marker at offset %d of %s is not replicated yet", p.marker, p.TopicPartition)
	}
	return ""
}

// opens takes a transaction's first batch in a partition.
func (n *Node) opens(k *copyNotes, h header.Header) {
	t, p := n.w.scribe.transactions[h.ProducerID], n.w.known(k.id)
	if t == nil || p == nil || p.epoch != k.view.LeaderEpoch {
		return
	}
	s := n.step("transaction", "opens a transaction of %s (producer %d, epoch %d) in %s at offset %d", t.state.ID, h.ProducerID, h.ProducerEpoch, k.place, h.BaseOffset).
		in(k.place).at(h.BaseOffset, h.NextOffset()-1).by(h.ProducerID)
	part := t.part(k.place)
	switch enlisted := slices.Contains(t.state.Partitions, k.place); {
	case !enlisted:
		s.though("its coordinator n%d has had it as %s in epoch %d for %s, without that partition. So no marker is due there", t.by, t.state.Phase, t.state.ProducerEpoch, n.since(t.storedAt))
	case part.marker >= 0 && k.batchAt(part.marker) != nil && k.batchAt(part.marker).Control():
		s.though("the marker at offset %d has ended that transaction", part.marker)
	default:
		part.first, part.marker = h.BaseOffset, -1
		s.tell()
	}
}

func (n *Node) appendsMarker(k *copyNotes, h header.Header) {
	first, ends := h.BaseOffset, "No transaction of that producer is open there"
	if p := n.w.logOf(n.id, k.id).byID[h.ProducerID]; p != nil && p.openAt >= 0 {
		first, ends = p.openAt, fmt.Sprintf("It ends the transaction that is open since offset %d", p.openAt)
	}
	s := n.step("marker", "appends %s (epoch %d, transaction %d) to %s at offset %d", batchWords(h), h.ProducerEpoch, h.Marker.Number, k.place, h.BaseOffset).
		in(k.place).at(first, h.BaseOffset).by(h.ProducerID)
	if t, p := n.w.scribe.transactions[h.ProducerID], n.w.known(k.id); t != nil && p != nil && p.epoch == k.view.LeaderEpoch {
		part := t.part(k.place)
		if s.But = n.againstMarker(t, h.Marker); h.Marker.Number == t.state.Number {
			part.marker = h.BaseOffset
		} else if part.first == first {
			s.But = fmt.Sprintf("it is late: the records from offset %d on are of transaction %d", first, t.state.Number)
		}
	}
	if s.But == "" {
		s.What += ". " + ends
	}
	s.tell()
}

// againstMarker says why a marker must not be written, "" if it may.
func (n *Node) againstMarker(t *txnNotes, m header.Marker) string {
	commit, decided := t.outcomes[m.Number]
	journal := n.w.named[t.state.Topic].partition(t.state.Partition)
	switch {
	case decided && commit != m.Commit:
		return fmt.Sprintf("the coordinator has decided to %s that transaction", outcomeWords(commit))
	case m.Number != t.state.Number || journal == nil || journal.since > 0:
	case t.state.Phase == history.PhaseOngoing:
		return fmt.Sprintf("its coordinator n%d has that transaction as Ongoing", t.by)
	case prepared(t.state.Phase) && t.state.Cause != history.CauseLoaded && journal.epoch == t.state.LeaderEpoch && journal.lack(history.Commitment{End: t.state.End, Epoch: -1}) != 0:
		return fmt.Sprintf("the coordinator's entry %s, at offset %d of %s, is not replicated yet: its successor may decide otherwise", t.state.Phase, t.state.End-1, t.state.TopicPartition)
	}
	return ""
}

func (n *Node) sentMarker(c *core.TxnCall) {
	t, p := n.w.scribe.transactions[c.ProducerID], n.w.known(c.Part)
	if t == nil || p == nil || c.Marker.Number != t.state.Number {
		return
	}
	part := t.part(p.place())
	n.notes.markers[c.Num], t.idle = &markerCall{c.ProducerID, c.Marker, part}, 0
	part.last = ". Its last request for that marker has got no response"
	if why := n.againstMarker(t, c.Marker); why != "" && t.by == n.id {
		n.step("marker", "asks for the %s marker of %s in %s", outcomeWords(c.Marker.Commit), t.state.ID, p.place()).in(p.place()).at(part.first, part.first).by(c.ProducerID).though("%s", why)
	}
}

func (n *Node) markerAnswered(from int32, a *core.TxnAnswer) {
	c := n.notes.markers[a.Num]
	if delete(n.notes.markers, a.Num); c == nil {
		return
	}
	c.part.confirmed, c.part.last = a.Code == 0, fmt.Sprintf(". Its last request for that marker got %s from n%d, and was not sent again", codeWords(a.Code), from)
	if a.Code != 0 {
		n.step("marker refused", "asks n%d for the %s marker of producer %d (transaction %d) in %s, and gets %s", from, outcomeWords(c.Commit), c.producer, c.Number, c.part.TopicPartition, codeWords(a.Code)).
			in(c.part.TopicPartition).at(c.part.first, c.part.first).by(c.producer).tell()
	}
}

// watchTransactions tells of a coordinator that has decided a transaction, and does not end it.
func (n *Node) watchTransactions(c *core.Node) {
	n.notes.ending = slices.DeleteFunc(n.notes.ending, func(t *txnNotes) bool { return t.by != n.id || !prepared(t.state.Phase) })
	for _, t := range n.notes.ending {
		k := n.named(c, t.state.TopicPartition)
		if k == nil || !k.leads() || k.view.LeaderEpoch != t.state.LeaderEpoch {
			continue
		}
		state, _ := c.Replica(k.id)
		if t.idle++; state.HighWatermark < t.state.End || !n.current() || slices.ContainsFunc(t.state.Partitions, func(p history.TopicPartition) bool { return !writable(c, p) }) || !writable(c, k.place) {
			t.idle = 0
		}
		if t.idle != patience {
			continue
		}
		how := "stored"
		if t.state.Cause == history.CauseLoaded {
			how = "loaded"
		}
		for _, p := range t.parts {
			if !p.confirmed && slices.Contains(t.state.Partitions, p.TopicPartition) {
				n.step("completion", "has %s the transaction of %s as %s, %s before, and neither asks for its marker in %s nor completes it", how, t.state.ID, t.state.Phase, n.since(t.storedAt), p.TopicPartition).
					in(p.TopicPartition).at(p.first, p.first).by(t.state.ProducerID).though("that state is replicated, and all its partitions have leaders%s", p.last)
			}
		}
	}
}

// writable reports whether a partition has a leader and enough replicas in sync.
func writable(c *core.Node, at history.TopicPartition) bool {
	t := c.Metadata().Topic(at.Topic)
	p := t.Partition(at.Partition)
	return p != nil && p.Leader >= 0 && len(p.ISR) >= t.MinISR(at.Partition)
}
