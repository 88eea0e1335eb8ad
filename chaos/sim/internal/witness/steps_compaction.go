package witness

import (
	"fmt"
	"slices"
	"strings"

	"soak/broker/core"
	header "soak/broker/partlog/batch"
)

// A pass of compaction is read off the files before and after it.

func compacted(c *core.Node, k *copyNotes) bool {
	t := c.Metadata().TopicByID(k.id.Topic)
	if t == nil {
		return true // nothing is known of its log any more
	}
	policy, _ := t.Config("cleanup.policy")
	return strings.Contains(policy, "compact")
}

func (n *Node) files(k *copyNotes) []byte {
	if p := n.w.known(k.id); p != nil {
		return slices.Concat(n.notes.fs.Peek(logsDir+p.folder(), segmentSuffix)...)
	}
	return nil
}

func (n *Node) cleans(c *core.Node, k *copyNotes, op *core.DiskOp) {
	if op.Plan != nil && op.Plan.Compact {
		k.uncleaned = n.files(k)
	}
	n.notes.onDone[op.ID] = func(d *core.DiskDone) {
		state, has := c.Replica(k.id)
		if d.More {
			return
		}
		if has && k.uncleaned != nil && d.Removed != nil && len(d.Removed.Offsets) > 0 {
			n.compactedLog(k, state, recordsOf(k.uncleaned), recordsOf(n.files(k)))
		}
		k.uncleaned = nil
	}
}

// record is a record or a marker of a compacted log.
type record struct {
	offset, producer  int64
	key               string
	tombstone, marker bool
	transactional     bool
	endedAt           int64 // the offset of its transaction's marker, -1 if there is none
	commit            bool
}

func (r *record) counts() bool { return !r.marker && (!r.transactional || r.commit) }

func recordsOf(data []byte) (all []record) {
	open := map[int64][]int{} // by producer; for look-ups only
	eachBatch(data, func(h header.Header, whole []byte) {
		if h.Control() {
			for _, i := range open[h.ProducerID] {
				all[i].endedAt, all[i].commit = h.BaseOffset, h.Marker.Commit
			}
			delete(open, h.ProducerID)
			all = append(all, record{offset: h.BaseOffset, producer: h.ProducerID, marker: true, endedAt: -1, commit: h.Marker.Commit})
			return
		}
		_ = header.Each(whole, h, func(r header.Record) { // a batch that cannot be read stays whole
			if h.Transactional() {
				open[h.ProducerID] = append(open[h.ProducerID], len(all))
			}
			all = append(all, record{offset: r.Offset, producer: h.ProducerID, key: string(r.Key), tombstone: r.Tombstone, transactional: h.Transactional(), endedAt: -1})
		})
	})
	return all
}

func (n *Node) compactedLog(k *copyNotes, state core.ReplicaState, before, after []record) {
	kept := map[int64]bool{} // for look-ups only
	for _, r := range after {
		kept[r.offset] = true
	}
	stays := func(r record) bool { return kept[r.offset] && r.offset >= state.Start }
	for i, r := range before {
		if kept[r.offset] || r.offset < state.Start {
			continue
		}
		removes := func(what string) *step {
			return n.step("compaction", "compacts %s, and removes %s at offset %d", k.place, what, r.offset).in(k.place).at(r.offset, r.offset)
		}
		ofKey := func(x record) bool { return !x.marker && x.key == r.key }
		replaced := slices.ContainsFunc(before[i+1:], func(x record) bool { return ofKey(x) && x.counts() && max(x.offset, x.endedAt) < state.HighWatermark })
		switch {
		case r.marker:
			s := removes(fmt.Sprintf("the %s marker of producer %d", outcomeWords(r.commit), r.producer))
			if j := slices.IndexFunc(before, func(x record) bool { return x.endedAt == r.offset && stays(x) }); j >= 0 {
				s.at(before[j].offset, r.offset).though("records of its transaction stay, from offset %d on. Whoever reads the log anew takes them for part of that producer's next transaction", before[j].offset)
			} else if why := n.uncopied(k, r.offset); why != "" {
				s.though("%s", why)
			}
		case r.transactional && r.endedAt < 0:
			removes("the record").though("its transaction is still open")
		case !r.counts() || replaced:
		case r.tombstone:
			if j := slices.IndexFunc(before[:i], func(x record) bool { return ofKey(x) && x.counts() && !x.tombstone && stays(x) }); j >= 0 {
				removes("the tombstone").at(before[j].offset, r.offset).though("an earlier value of its key stays, at offset %d", before[j].offset)
			} else if why := n.uncopied(k, r.offset); why != "" {
				removes("the tombstone").though("%s", why)
			}
		default:
			removes("the record").though("it is the last committed value of its key%s", successor(before[i+1:], ofKey, state.HighWatermark))
		}
	}
}

// successor tells of a later record that a pass may have taken for the key's latest.
func successor(later []record, ofKey func(record) bool, high int64) string {
	i := slices.IndexFunc(later, ofKey)
	if i < 0 {
		return ""
	}
	is := fmt.Sprintf("is not committed: the high watermark is %d", high)
	if x := later[i]; x.transactional && x.endedAt < 0 {
		is = "is in an open transaction"
	} else if !x.counts() {
		is = "is of an aborted transaction"
	}
	return fmt.Sprintf(". The later record of that key, at offset %d, %s, and replaces nothing", later[i].offset, is)
}

// uncopied names a replica that has earlier records and lacks an offset, "" if none does.
func (n *Node) uncopied(k *copyNotes, offset int64) string {
	for id, r := range n.w.known(k.id).replicas {
		if r != nil && len(r.epochs) > 0 && r.end <= offset && r.damage == "" {
			return fmt.Sprintf("n%d has not copied it: its log ends at offset %d, and keeps the records that this was to end", id, r.end)
		}
	}
	return ""
}
