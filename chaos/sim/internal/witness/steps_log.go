package witness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/broker/core"
	"soak/broker/meta"
	header "soak/broker/partlog/batch"
	"soak/history"
)

// The steps that change a log: recovery, appends and truncations.

// copyNotes are about a node's replica in one boot.
type copyNotes struct {
	id             meta.PartitionID
	place          history.TopicPartition
	heads          []head
	floor, floorAt int64  // that DeleteRecords has stored, and when
	wrote          uint64 // the turn of its last append

	view     history.Partition // as the node last reported it; without a Topic before that
	tookTurn uint64            // in which it took that role and leader epoch
	tookAt   int64
	ledFrom  int64
	high     int64 // the highest high watermark that it has shown since
	heldAt   int64 // a high watermark that it could have raised
	heldFor  int   // in seconds

	rebuilt   string // why it has read its log anew since its state last agreed with that
	rebuiltAt int64
	agreedTo  int64

	cutTo, cutAt int64 // its last truncation

	cutting int // truncations under way

	asked   *history.ISRRequest // its last as the leader
	askedAt int64

	following following
	followers []followerNotes // by node
	uncleaned []byte          // the log before a pass of compaction
}

// head is a batch of a log.
type head struct {
	header.Header
	at int64 // when it was appended or recovered
}

// is reports whether a batch is this one, whatever compaction has left of it.
func (h *head) is(other header.Header, compacted bool) bool {
	return h.ProducerID == other.ProducerID && h.ProducerEpoch == other.ProducerEpoch && h.BaseSequence == other.BaseSequence &&
		(compacted || h.Idempotent() || h.Records == other.Records && h.MaxTimestamp == other.MaxTimestamp)
}

// eachBatch visits whole batches.
func eachBatch(data []byte, visit func(h header.Header, whole []byte)) {
	for len(data) > 0 {
		h, err := header.ParseHeader(data)
		if err != nil || h.Size > int64(len(data)) {
			return
		}
		visit(h, data[:h.Size])
		data = data[h.Size:]
	}
}

// from are the batches that end above an offset.
func (k *copyNotes) from(offset int64) []head {
	i, _ := slices.BinarySearchFunc(k.heads, offset+1, func(h head, next int64) int { return cmp.Compare(h.NextOffset(), next) })
	return k.heads[i:]
}

// batchAt is nil if no batch holds the offset.
func (k *copyNotes) batchAt(offset int64) *head {
	if rest := k.from(offset); len(rest) > 0 && rest[0].BaseOffset <= offset {
		return &rest[0]
	}
	return nil
}

// markerAfter ends the transaction that a producer has open at an offset. It is nil if none does.
func (k *copyNotes) markerAfter(producer, offset int64) *head {
	rest := k.from(offset)
	if i := slices.IndexFunc(rest, func(h head) bool { return h.Control() && h.ProducerID == producer }); i >= 0 {
		return &rest[i]
	}
	return nil
}

func (k *copyNotes) leads() bool { return k.view.Role == string(history.RoleLeader) }

func (k *copyNotes) follows() bool { return k.view.Role == string(history.RoleFollower) }

func (n *Node) copyOf(id meta.PartitionID) *copyNotes {
	k := n.notes.byID[id]
	if k == nil {
		k = &copyNotes{id: id, followers: make([]followerNotes, len(n.w.nodes))}
		n.notes.byID[id], n.notes.copies = k, append(n.notes.copies, k)
	}
	return k
}

// named is nil unless the node has reported that replica.
func (n *Node) named(c *core.Node, p history.TopicPartition) *copyNotes {
	if t := c.Metadata().Topic(p.Topic); t != nil {
		return n.reportedCopy(meta.PartitionID{Topic: t.ID, Partition: p.Partition})
	}
	return nil
}

func (n *Node) reportedCopy(id meta.PartitionID) *copyNotes {
	if n.notes == nil {
		return nil
	}
	if k := n.notes.byID[id]; k != nil && k.place.Topic != "" {
		return k
	}
	return nil
}

// has reports whether there is such a node. A broken controller may name any.
func (w *Witness) has(node int32) bool { return node > 0 && int(node) < len(w.nodes) }

// known is nil for a partition that the witness has not met.
func (w *Witness) known(id meta.PartitionID) *partition {
	return w.topics[id.Topic].partition(id.Partition)
}

// logOf is an empty log if the node has none. The caller must not change it.
func (w *Witness) logOf(node int32, id meta.PartitionID) *replica {
	if p := w.known(id); p != nil && w.has(node) && p.replicas[node] != nil {
		return p.replicas[node]
	}
	return &replica{}
}

// steady reports whether the replica has had its role for all of this turn.
func (n *Node) steady(k *copyNotes) bool { return k.tookTurn != n.notes.turn }

func (n *Node) viewed(c *core.Node, v *history.Partition) {
	t := c.Metadata().Topic(v.Topic)
	if t == nil {
		return
	}
	k := n.copyOf(meta.PartitionID{Topic: t.ID, Partition: v.Partition})
	if k.view.Role != v.Role || k.view.LeaderEpoch != v.LeaderEpoch {
		k.tookTurn, k.tookAt, k.ledFrom, k.high = n.notes.turn, n.instant(), v.LogEnd, v.HighWatermark
		k.following.idle, k.following.repeats = 0, 0
		clear(k.followers)
	}
	k.view, k.place = *v, history.TopicPartition{Topic: v.Topic, Partition: v.Partition}
}

// recovered compares the logs that a node has found with those that it had.
func (n *Node) recovered(boot core.Boot, before *nodeNotes) {
	for _, l := range boot.Logs {
		k, was, r := n.copyOf(l.ID), before.byID[l.ID], n.w.logOf(n.id, l.ID)
		k.floor, k.rebuilt, k.rebuiltAt = l.Floor, "restarted and recovered its log", n.instant()
		if r.of == nil {
			continue
		}
		for _, data := range n.notes.fs.Peek(logsDir+r.of.folder(), segmentSuffix) {
			eachBatch(data, func(h header.Header, _ []byte) { k.heads = append(k.heads, head{h, n.instant()}) })
		}
		if was == nil || was.place.Topic == "" || len(was.heads) == 0 && was.floor == 0 || len(r.of.isr) == 0 || n.erased || was.cutting > 0 {
			continue
		}
		s := n.step("recovery", "restarts, and recovers %s with log start %d and log end %d", was.place, l.Start, l.End).in(was.place)
		switch {
		case l.Start < was.floor:
			s.at(l.Start, was.floor).though("DeleteRecords had moved its start to offset %d before the restart", was.floor)
		case l.End < r.stored && (n.exposed == "" || r.of.mustSync()):
			s.at(l.End, r.stored-1).though("it had stored it up to offset %d", r.stored)
		case l.End > r.end && was.cutAt != 0:
			s.at(r.end, l.End-1).though("it had truncated it to offset %d, %s before, and its log ended at %d: what it cut is back", was.cutTo, n.since(was.cutAt), r.end)
		case len(k.heads) > 0 && k.heads[len(k.heads)-1].NextOffset() != l.End && l.End > l.Start:
			s.though("its files end at offset %d", k.heads[len(k.heads)-1].NextOffset())
		}
	}
}

// noteWrite takes a disk operation before the witness's log does.
func (n *Node) noteWrite(c *core.Node, op *core.DiskOp) {
	if n.notes == nil || op.Kind == core.OpRaftSave || op.Kind == core.OpRaftSnapshot || op.Kind == core.OpLogRead {
		return
	}
	k := n.copyOf(op.Part)
	if op.Kind == core.OpLogTruncate || op.Kind == core.OpLogRestart || op.Kind == core.OpLogDelete {
		k.cutting++
		n.notes.onDone[op.ID] = func(*core.DiskDone) { k.cutting-- }
	}
	switch op.Kind {
	case core.OpLogAppend:
		k.wrote = n.notes.turn
		n.appends(k, op)
	case core.OpLogTruncate:
		n.truncates(k, op.Offset)
		k.cutTo, k.cutAt = op.Offset, n.instant()
		k.heads, k.uncleaned = k.heads[:len(k.heads)-len(k.from(op.Offset))], nil
		k.rebuilt, k.rebuiltAt = fmt.Sprintf("truncated its log to offset %d", op.Offset), n.instant()
	case core.OpLogRestart, core.OpLogDelete:
		k.heads, k.uncleaned, k.floor = nil, nil, 0
		k.rebuilt, k.rebuiltAt = fmt.Sprintf("gave up its log to begin anew at offset %d", op.Offset), n.instant()
	case core.OpLogTrim:
		floor, rebuilt := op.Offset, k.rebuiltAt
		n.notes.onDone[op.ID] = func(*core.DiskDone) {
			if k.rebuiltAt == rebuilt {
				k.floor, k.floorAt = max(k.floor, floor), n.instant()
			}
		}
	case core.OpLogClean:
		n.cleans(c, k, op)
	}
}

func (n *Node) appends(k *copyNotes, op *core.DiskOp) {
	if k.follows() && n.steady(k) {
		if why := n.unbidden(k); why != "" {
			n.step("append", "appends records to %s at offset %d", k.place, op.Offset).in(k.place).at(op.Offset, op.Offset).though("%s", why)
		}
	}
	eachBatch(op.Data, func(h header.Header, _ []byte) {
		switch own := k.leads() && h.LeaderEpoch == k.view.LeaderEpoch; {
		case own && h.Control():
			n.appendsMarker(k, h)
		case own && h.Idempotent():
			n.appendsSequence(k, h)
		}
		k.heads = append(k.heads, head{h, n.instant()})
	})
}

func (n *Node) truncates(k *copyNotes, to int64) {
	if k.place.Topic == "" {
		return
	}
	own := n.w.logOf(n.id, k.id)
	s := n.step("truncation", "truncates %s from log end %d to %d, with its high watermark at %d", k.place, own.end, to, k.view.HighWatermark).in(k.place).at(to, own.end-1)
	last := k.following.last
	if k.following.turn != n.notes.turn || !k.following.told {
		s.though("no leader has told it that its log diverges")
	} else if why := n.unbidden(k); why != "" && n.steady(k) {
		s.though("%s", why)
	} else if epoch := own.epochAt(to); epoch >= 0 && epoch == last.leaderEpochAt(n.w, to) {
		s.though("its leader n%d has the same records of leader epoch %d there. That had answered that %s", last.leader, epoch, last.answer())
	}
}

// noteBelief tells after which step a node's state of a replica has parted from its log.
func (n *Node) noteBelief(id meta.PartitionID, believed, logged *history.LogState, differed bool) {
	k := n.reportedCopy(id)
	switch {
	case k == nil:
	case equal(believed, logged):
		k.rebuilt, k.agreedTo = "", logged.End
	case !differed:
		did := fmt.Sprintf("has appended offsets %d to %d of %s as its %s", k.agreedTo, logged.End-1, k.place, k.view.Role)
		if k.rebuilt != "" {
			did = fmt.Sprintf("has %s (%s, %s before)", k.rebuilt, k.place, n.since(k.rebuiltAt))
		} else if k.agreedTo == logged.End {
			did = fmt.Sprintf("has been %s of %s for %s, without a write since its state last fitted its log", k.view.Role, k.place, n.since(k.tookAt))
		}
		seen := history.ReplicaSeen{Of: n.id, TopicPartition: k.place, Believed: *believed, Logged: *logged}
		n.step("state", "%s, and goes on with the state that this left", did).in(k.place).though("that does not fit its log: %s", seen.Words())
	}
}

func batchWords(h header.Header) string {
	switch {
	case h.Control():
		return fmt.Sprintf("the %s marker of producer %d", outcomeWords(h.Marker.Commit), h.ProducerID)
	case h.Idempotent():
		return fmt.Sprintf("the batch of producer %d, epoch %d, sequences %d to %d", h.ProducerID, h.ProducerEpoch, h.BaseSequence, h.BaseSequence+h.LastOffsetDelta)
	}
	return fmt.Sprintf("a batch of %d records with the timestamp %d", h.Records, h.MaxTimestamp)
}

// epochWords lists the last leader epochs of a log.
func (l *log) epochWords() string {
	var parts []string
	for _, e := range l.epochs[max(len(l.epochs)-fewEpochs, 0):] {
		parts = append(parts, fmt.Sprintf("epoch %d from offset %d", e.Epoch, e.Start))
	}
	return fmt.Sprintf("%s, and ends at %d", cmp.Or(strings.Join(parts, ", "), "no record"), l.end)
}
