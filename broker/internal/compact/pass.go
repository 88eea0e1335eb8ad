package compact

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"slices"

	"soak/broker/partlog/batch"
	"soak/broker/partlog/producers"
)

// MaxKeys bounds the memory of a pass to about 15 MB. With more new keys it ends earlier, and the
// next one goes on from there.
const MaxKeys = 1 << 18

// maxBatch is the most bytes that a rewritten batch may have. It can grow, if its producer
// compressed better, and must still fit into a message to a follower.
const maxBatch = 16 << 20

// digest stands for a key. Nobody can find two keys with the same one.
type digest [20]byte

func digestOf(key []byte) digest {
	sum := sha256.Sum256(key)
	return digest(sum[:len(digest{})])
}

// Pass compacts the beginning of one log. Its maps are for look-ups only, never ranged over.
type Pass struct {
	plan              Plan
	start, dirty, end int64
	maxKeys           int

	aborted map[int64][]producers.Span // by producer, ascending
	latest  map[digest]int64           // of each key from dirty on, its last offset
	known   *producers.Table           // as of end: unlike the replica's, no truncation can undo it

	unmarked  map[int64]bool // producers with kept records whose marker has not come yet
	gap       gap
	changes   int
	leftovers Leftovers
	removed   Removed
}

// Removed counts what a pass has removed, for the node's report.
type Removed struct {
	Replaced, Tombstones, Aborted, Markers int
	Offsets                                []int64 // the first few; of an aborted batch its first
}

// maxRemovedOffsets keeps the report to a line.
const maxRemovedOffsets = 100

func (r *Removed) add(sort *int, n int, offset int64) {
	*sort += n
	if n > 0 && len(r.Offsets) < maxRemovedOffsets {
		r.Offsets = append(r.Offsets, offset)
	}
}

// gap is the run of removed batches that has not been written yet. It is empty if base == next.
type gap struct {
	base, next int64
	epoch      int32
	time       int64
}

// NewPass begins a pass over a log that starts at start. Below dirty, an earlier pass has left one
// record of each key. Nothing changes from end on.
func NewPass(plan Plan, start, dirty, end int64, maxKeys int) *Pass {
	p := &Pass{
		plan: plan, start: start, dirty: max(dirty, start), end: end, maxKeys: maxKeys,
		aborted: map[int64][]producers.Span{}, latest: map[digest]int64{}, known: producers.New(0),
		unmarked: map[int64]bool{}, leftovers: NoLeftovers(),
	}
	for _, s := range plan.Aborted {
		p.aborted[s.ProducerID] = append(p.aborted[s.ProducerID], s)
	}
	return p
}

// End is the offset from which nothing changes. Scan lowers it when it has too many keys.
func (p *Pass) End() int64 { return p.end }

// Changes counts the batches that Rewrite has changed or removed.
func (p *Pass) Changes() int { return p.changes }

// Removed describes what Rewrite has removed so far.
func (p *Pass) Removed() *Removed { return &p.removed }

// Leftovers describes the batches rewritten so far.
func (p *Pass) Leftovers() Leftovers { return p.leftovers }

// Scan takes the log's next batch, and returns how many bytes of records it has read.
func (p *Pass) Scan(b []byte, h batch.Header) (work int) {
	// A batch that cannot be read stays whole, and must replace nothing.
	if h.NextOffset() > p.dirty && !h.Control() && !p.isAborted(h) && batch.Each(b, h, func(r batch.Record) { work += r.Size() }) == nil {
		_ = batch.Each(b, h, p.note) // it has just been read
	}
	if h.NextOffset() <= p.end {
		p.known.Add(h)
		p.known.Settle(math.MaxInt64, math.MaxInt64)
	}
	return work
}

func (p *Pass) note(r batch.Record) {
	if r.Key == nil || r.Offset < p.dirty || r.Offset >= p.end {
		return
	}
	key := digestOf(r.Key)
	if _, have := p.latest[key]; !have && len(p.latest) >= p.maxKeys {
		p.end = r.Offset
		return
	}
	p.latest[key] = r.Offset
}

func (p *Pass) isAborted(h batch.Header) bool {
	if !h.Transactional() {
		return false
	}
	spans := p.aborted[h.ProducerID]
	i, _ := slices.BinarySearchFunc(spans, h.BaseOffset, func(s producers.Span, offset int64) int { return cmp.Compare(s.Marker, offset) })
	return i < len(spans) && spans[i].First <= h.BaseOffset
}

// Rewrite takes the log's next batch, and appends to out what is to be stored. work is as for Scan.
// After an error the pass must be given up.
func (p *Pass) Rewrite(out, b []byte, h batch.Header) (_ []byte, work int, err error) {
	kept := b
	switch {
	case h.BaseOffset >= p.end:
	case h.Gap():
		return p.skip(out, h), 0, nil
	case h.Control():
		kept = p.marker(b, h)
	default:
		if kept, work, err = p.records(b, h); err != nil {
			return out, work, fmt.Errorf("compact the batch at offset %d: %w", h.BaseOffset, err)
		}
	}
	if !slices.Equal(kept, b) {
		p.changes++
	}
	if kept == nil {
		return p.skip(out, h), work, nil
	}
	return append(p.Flush(out), kept...), work, nil
}

// skip adds a batch to the gap. A gap has one leader epoch: replicas compare their logs by epochs.
func (p *Pass) skip(out []byte, h batch.Header) []byte {
	if h.LeaderEpoch != p.gap.epoch || h.NextOffset()-p.gap.base > batch.MaxGap {
		out = p.Flush(out)
	}
	if p.gap.base == p.gap.next {
		p.gap = gap{base: h.BaseOffset, epoch: h.LeaderEpoch, time: h.MaxTimestamp}
	}
	p.gap.next, p.gap.time = h.NextOffset(), max(p.gap.time, h.MaxTimestamp)
	return out
}

// Flush appends the gap that Rewrite has held back, if there is one.
func (p *Pass) Flush(out []byte) []byte {
	if g := p.gap; g.base < g.next {
		out = append(out, batch.NewGap(g.base, g.next, g.epoch, g.time)...)
	}
	p.gap = gap{}
	return out
}

// marker returns what stays of a marker, nil if nothing does.
func (p *Pass) marker(b []byte, h batch.Header) []byte {
	needed := p.unmarked[h.ProducerID]
	delete(p.unmarked, h.ProducerID)
	// The producers table learns the last transaction's number from a marker, and perhaps the epoch.
	s := p.known.Status(h.ProducerID)
	last := s.Epoch >= 0 && (h.Marker.Number >= s.Ended || h.ProducerEpoch == s.Epoch && s.LastSequence < 0)
	switch _, stamped := h.Horizon(); {
	case needed || last:
		return b
	case !stamped:
		return batch.Stamped(b, h, p.newHorizon())
	case p.expired(h):
		p.removed.add(&p.removed.Markers, 1, h.BaseOffset)
		return nil
	}
	p.keepUntilExpired(h)
	return b
}

// records returns what stays of a batch of records, nil if nothing does.
func (p *Pass) records(b []byte, h batch.Header) (kept []byte, work int, err error) {
	whole, expired := h.NextOffset() <= p.end, p.expired(h)
	keep := func(r batch.Record) bool {
		if r.Offset >= p.end {
			return true
		}
		return r.Offset >= p.start && r.Key != nil && !(r.Tombstone && expired) && r.Offset >= p.latest[digestOf(r.Key)]
	}
	left, tombstones := int32(0), false
	count := func(r batch.Record) {
		switch work += r.Size(); {
		case keep(r):
			left, tombstones = left+1, tombstones || r.Tombstone
		case r.Offset < p.start: // nobody could read it any more
		case r.Tombstone && expired:
			p.removed.add(&p.removed.Tombstones, 1, r.Offset)
		default:
			p.removed.add(&p.removed.Replaced, 1, r.Offset)
		}
	}
	if p.isAborted(h) {
		p.removed.add(&p.removed.Aborted, int(h.Left()), h.BaseOffset)
	} else if batch.Each(b, h, count) != nil {
		left, tombstones = h.Left(), false
	}
	if left == 0 {
		if whole && !p.remembered(h) {
			return nil, work, nil
		}
		return batch.Emptied(h), work, nil
	}
	if h.Transactional() {
		p.unmarked[h.ProducerID] = true
	}
	to := h
	if _, stamped := h.Horizon(); tombstones && whole && stamped {
		p.keepUntilExpired(h)
	} else if tombstones && whole {
		to = h.WithHorizon(p.newHorizon())
	}
	if left == h.Left() && to == h {
		return b, work, nil
	}
	if kept, err = batch.Thinned(b, h, to, keep); err == nil && len(kept) > maxBatch {
		err = fmt.Errorf("it would grow to %d bytes", len(kept))
	}
	return kept, work, err
}

// remembered reports whether a batch is among its producer's last, which may be sent again.
func (p *Pass) remembered(h batch.Header) bool {
	if !h.Idempotent() {
		return false
	}
	verdict, first := p.known.Judge(h)
	return verdict == producers.Duplicate && first.Offset == h.BaseOffset
}

// newHorizon is the horizon of a batch that this pass is the first to keep only for consumers.
func (p *Pass) newHorizon() int64 {
	const forever = 1 << 60 // far from overflow, also as a distance between two times
	horizon := p.plan.Now + min(p.plan.DeleteRetention, forever)
	p.leftovers.horizon = min(p.leftovers.horizon, horizon)
	return horizon
}

// expired reports whether a batch's tombstones, or its marker, go now.
func (p *Pass) expired(h batch.Header) bool {
	horizon, stamped := h.Horizon()
	return stamped && horizon <= p.plan.Now && h.NextOffset() <= p.end && h.NextOffset() < p.plan.removable()
}

func (p *Pass) keepUntilExpired(h batch.Header) {
	if horizon, _ := h.Horizon(); horizon > p.plan.Now {
		p.leftovers.horizon = min(p.leftovers.horizon, horizon)
	} else {
		p.leftovers.held = min(p.leftovers.held, h.NextOffset())
	}
}
