package core

import (
	"slices"
	"time"

	"soak/broker/bugs"
	"soak/broker/internal/compact"
	"soak/broker/partlog/batch"
)

// Compaction. Each replica compacts its own log, as in Kafka; package compact says what stays. The
// node goes round its replicas, one disk operation at a time. So it holds the keys of one pass at
// most, and appends wait for one step at most.

// cleanEvery is the pause between two rounds, unless retention is checked more often.
const cleanEvery = time.Second

// cleaned reports whether a replica's log is compacted, or its segments end by age.
func (r *replica) cleaned() bool {
	if r.deleted || r.topic == nil || internalTopic(r.topic.Name) {
		return false
	}
	_, ages := r.topic.Config("segment.ms")
	return ages || policyOf(r.topic).compact
}

// wakeCleaner starts the rounds if a replica needs them. They end when none does.
func (n *Node) wakeCleaner(r *replica) {
	if n.repl.cleaning || !r.cleaned() {
		return
	}
	n.repl.cleaning = true
	n.after(min(cleanEvery, n.cfg.RetentionCheck), func() { n.cleanEach(slices.Clone(n.repl.order)) })
}

// cleanEach goes on with a round.
func (n *Node) cleanEach(todo []*replica) {
	for i, r := range todo {
		if r.cleaned() && r.onDisk && r.producers != nil {
			n.clean(r, n.cleaningPlan(r), func() { n.cleanEach(todo[i+1:]) })
			return
		}
	}
	n.repl.cleaning = false
	for _, r := range n.repl.order {
		n.wakeCleaner(r)
	}
}

// clean begins a pass by a plan, or goes on with it if that is nil, and calls done at its end.
func (n *Node) clean(r *replica, plan *compact.Plan, done func()) {
	truncations := r.truncations
	if plan != nil {
		r.cleanedEverywhere = plan.Everywhere
	}
	n.submit(DiskOp{Kind: OpLogClean, Part: r.id, Plan: plan}, func(d *DiskDone) {
		switch {
		case r.deleted:
			done()
		case d.More && policyOf(r.topic).compact:
			n.clean(r, nil, done)
		case d.More:
			n.clean(r, &compact.Plan{}, done) // the policy has changed: this ends the pass
		default:
			n.tellCompaction(r, d)
			if r.truncations == truncations {
				r.compactedBelow(d.End)
			}
			done()
		}
	})
}

func (n *Node) cleaningPlan(r *replica) *compact.Plan {
	number := func(key string) int64 { return numberOf(r.topic, key) }
	policy := policyOf(r.topic)
	p := &compact.Plan{Now: n.nowMillis(), SegmentAge: number("segment.ms"), Compact: policy.compact}
	if !p.Compact {
		return p
	}
	p.Stable, p.Everywhere = r.lastStable(), r.everywhere()
	p.Aborted = r.producers.Aborted(r.start, p.Stable)
	if len(p.Aborted) > 0 && n.cfg.Bugs.Has(bugs.AbortedRecordsCompact) {
		n.bugHit(bugs.AbortedRecordsCompact)
		p.Aborted = nil
	}
	p.DeleteRetention, p.MinLag, p.MaxLag = number("delete.retention.ms"), number("min.compaction.lag.ms"), number("max.compaction.lag.ms")
	if p.MinLag > 0 && n.cfg.Bugs.Has(bugs.CompactionIgnoresLag) {
		n.bugHit(bugs.CompactionIgnoresLag)
		p.MinLag = 0
	}
	ratio, set := r.topic.Config("min.cleanable.dirty.ratio")
	if !set {
		ratio = defaultOf("min.cleanable.dirty.ratio")
	}
	p.DirtyPermille, _ = parsePermille(ratio)
	p.SegmentBytes, p.Expires = r.topic.Number("segment.bytes", 0), policy.delete && number("retention.ms") >= 0
	return p
}

// everywhere is the offset up to which every replica has the committed log, as far as is known.
func (r *replica) everywhere() int64 {
	if r.role != replicaLeader {
		return min(r.hw, r.leaderEverywhere)
	}
	low := r.hw
	for i := range r.followers {
		low = min(low, r.followers[i].end)
	}
	return low
}

// compactedBelow forgets the aborted transactions that a pass has removed, and all copies of their
// records in memory. Reads that are under way may still hold some: they are repeated.
func (l *replicaLog) compactedBelow(offset int64) {
	if offset <= l.start || offset > l.hw || l.producers == nil {
		return
	}
	l.passes++
	l.cache.evict(-1, offset)
	l.producers.Settle(offset, l.hw)
}

// forgetCleaned follows a table of producers that was read from the disk. It knows nothing of the
// aborted records that a pass has removed so far, so no copy of them may be served.
func (r *replica) forgetCleaned() {
	if r.cleaned() {
		r.passes++
		r.cache.evict(-1, r.hw)
	}
}

// losesCompacted reports whether a cut would take committed records from a compacted log, which
// only a leader that has lost data asks for. The records that these replaced are gone here, but
// perhaps not there.
func (r *replica) losesCompacted(to int64) bool {
	return to < r.compacted || to < r.hw && policyOf(r.topic).compact
}

// maxUnpacked bounds what the compressed batches of one request may cost, in bytes. They are
// unpacked in the node's only loop, which must not miss its heartbeats.
const maxUnpacked = 64 << 20

// checkKeys checks a batch for a compacted topic, once. As in Kafka, each record needs a key.
func (p *producePart) checkKeys(h batch.Header) int16 {
	compressed := h.Compression() != 0
	switch {
	case p.keyed:
		return errNone
	case compressed && p.call.unpacked >= maxUnpacked:
		return errMessageTooLarge
	}
	keyless, size := false, 0
	err := batch.Each(p.q.Records, h, func(r batch.Record) { keyless, size = keyless || r.Key == nil, size+r.Size() })
	if err != nil {
		size = maxUnpacked // as much may have been unpacked before it failed
	}
	if compressed {
		p.call.unpacked += size
	}
	if err != nil || keyless {
		return errInvalidRecord
	}
	if _, stamped := h.Horizon(); stamped { // only a broker sets it
		return errInvalidRecord
	}
	p.keyed = true
	return errNone
}

// fitFetched copies fetched batches for a follower's log, and says at which offset they must begin.
// The leader's first batch can begin earlier than the follower asked for: a gap, of which the rest
// is taken; or the batch that holds the log start, which an empty log takes whole.
func (l *replicaLog) fitFetched(data []byte) (_ []byte, from int64) {
	h, err := batch.ParseHeader(data)
	if err == nil && h.BaseOffset < l.end && h.BaseOffset >= 0 && l.end < h.NextOffset() {
		if _, err := batch.Parse(data); err == nil && h.Gap() {
			return append(batch.NewGap(l.end, h.NextOffset(), h.LeaderEpoch, h.MaxTimestamp), data[h.Size:]...), l.end
		}
		if l.start == l.end {
			return slices.Clone(data), h.BaseOffset
		}
	}
	return slices.Clone(data), l.end
}

// forConsumer leaves out the batches that hold nothing for a consumer. If all are such, the last
// stays, which moves the consumer on; next is where it ends then, and else 0.
func (c *fetchCall) forConsumer(p *fetchPart, data []byte) (_ []byte, next int64) {
	if c.kind != fetchConsumer || len(data) == 0 {
		return data, 0
	}
	readable, last := batch.Readable(data, p.q.FetchOffset)
	if len(readable) > 0 {
		return readable, 0
	}
	h, _ := batch.ParseHeader(last) // Readable has parsed it
	return last, h.NextOffset()
}
