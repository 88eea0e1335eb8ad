package witness

import (
	"slices"
	"strings"

	"soak/broker/core"
	"soak/broker/meta"
	header "soak/broker/partlog/batch"
)

// compacts reports whether a topic, which may be nil, is compacted.
func compacts(t *meta.Topic) bool {
	if t == nil {
		return false
	}
	policy, _ := t.Config("cleanup.policy")
	return strings.Contains(policy, "compact")
}

// pass is a node's pass of compaction. It has one under way at most.
type pass struct {
	op     uint64 // of its present step
	r      *replica
	before []byte // the log; nil if every replica has all that the pass may remove
}

func (n *Node) cleans(op *core.DiskOp) {
	if op.Plan != nil {
		n.pass = pass{}
		if p := n.w.partition(op.Part); op.Plan.Compact && p.lacks(op.Plan.Stable-1) != 0 {
			n.pass = pass{r: p.replicas[n.id], before: slices.Concat(n.fs.Peek(logsDir+p.folder(), segmentSuffix)...)}
		}
	}
	n.pass.op = op.ID
}

func (n *Node) cleaned(d *core.DiskDone) {
	if d.More {
		return
	}
	if n.pass.r != nil && d.Removed != nil && d.Removed.Tombstones+d.Removed.Markers > 0 {
		n.assertRemoved(n.pass.r.of, recordsOf(n.pass.before, d.End), d.Removed.Offsets)
	}
	n.pass = pass{}
}

// lacks is a node that has earlier records and has never had an offset, 0 if there is none. One
// that has lost it does not count: the others may not know yet.
func (p *partition) lacks(offset int64) int {
	return max(slices.IndexFunc(p.replicas, func(r *replica) bool { return r != nil && len(r.epochs) > 0 && r.reached <= offset }), 0)
}

// assertRemoved takes the offsets that a pass has removed. A replica that misses a tombstone keeps
// the value for good, and one that misses a marker keeps the transaction open.
func (n *Node) assertRemoved(p *partition, before []record, removed []int64) {
	for i, r := range before {
		id := p.lacks(r.offset)
		if !r.marker && !r.tombstone || id == 0 || !slices.Contains(removed, r.offset) {
			continue
		}
		what := "marker"
		if r.tombstone {
			if what = "tombstone"; !r.counts || slices.ContainsFunc(before[i+1:], func(x record) bool { return !x.marker && x.key == r.key }) {
				continue // it was aborted, or may have been replaced
			}
		}
		n.step("compaction", "compacts %s, and removes the %s at offset %d", p.place(), what, r.offset).in(p.place()).at(r.offset, r.offset).
			though(compactedEarly, "n%d has not copied it: its log ends at offset %d, and keeps the records that this was to end", id, p.replicas[id].end)
	}
}

// record is a record or a marker of a compacted log.
type record struct {
	offset            int64
	key               string
	tombstone, marker bool
	counts            bool // it is committed, or of no transaction
}

// recordsOf lists those below an offset.
func recordsOf(data []byte, below int64) (all []record) {
	open := map[int64][]int{} // by producer; for look-ups only
	for len(data) > 0 {
		h, err := header.ParseHeader(data)
		if err != nil || h.Size > int64(len(data)) {
			break
		}
		if h.Control() {
			for _, i := range open[h.ProducerID] {
				all[i].counts = h.Marker.Commit
			}
			delete(open, h.ProducerID)
			all = append(all, record{offset: h.BaseOffset, marker: true})
		} else {
			_ = header.Each(data[:h.Size], h, func(r header.Record) { // a batch that cannot be read stays whole
				if h.Transactional() {
					open[h.ProducerID] = append(open[h.ProducerID], len(all))
				}
				all = append(all, record{offset: r.Offset, key: string(r.Key), tombstone: r.Tombstone && r.Key != nil, counts: !h.Transactional()})
			})
		}
		data = data[h.Size:]
	}
	return slices.DeleteFunc(all, func(r record) bool { return r.offset >= below })
}
