package groups

import (
	"cmp"
	"math"
	"slices"

	"github.com/anishathalye/porcupine"

	"soak/checkers/internal/judge"
	"soak/history"
)

// readsAtOnce bounds the new reads of one search, whose work may double with each concurrent one.
const readsAtOnce = 12

// offsetFetch is what the partitions of one fetch share.
type offsetFetch struct {
	record    int
	node      int32
	call, ret int64
	final     bool
	// plain: without require_stable, even a new coordinator answers from behind its log's end.
	plain bool

	examined bool            // deposal is set
	deposal  []judge.Grounds // for taking its node for a deposed coordinator
}

type offsetRead struct {
	offsetValue
	*offsetFetch
}

// doubtful sums up the unknown attempts of one value that are not known to have taken effect.
type doubtful struct {
	call, visible int64 // the earliest
	count         int
}

// offsetRegister judges the fetches of one partition, a few at a time. It forgets the commits that
// are overwritten for all later fetches, and most fetches. A history with fewer fetches has an
// order whenever the whole one has, so forgetting never causes an accusation.
type offsetRegister struct {
	group *groupOffsets
	judge.Partition
	partitions int64 // that have this history

	writes   []offsetWrite // that surely took effect
	doubtful map[offsetValue]doubtful
	retired  map[int32]offsetWrite // by node: the last that it acknowledged, among the forgotten ones
	waiting  []offsetRead
	judged   []offsetRead // they decide which of some concurrent commits came last

	lastAcked, lastFinal int64
	suspected            map[suspicion]*offsetSuspect
}

func newOffsetRegister(g *groupOffsets, p judge.Partition) *offsetRegister {
	return &offsetRegister{
		group: g, Partition: p, partitions: 1, writes: []offsetWrite{{offsetValue: neverCommitted, call: -1, ret: -1}},
		doubtful: map[offsetValue]doubtful{}, retired: map[int32]offsetWrite{}, suspected: map[suspicion]*offsetSuspect{},
	}
}

func (r *offsetRegister) write(w offsetWrite, outcome history.Outcome) {
	switch outcome {
	case history.OK:
		r.writes, r.lastAcked = append(r.writes, w), max(r.lastAcked, w.call)
	case history.Failed:
	default:
		d, known := r.doubtful[w.offsetValue]
		if !known {
			d.call, d.visible = w.call, w.by.visible
		}
		r.doubtful[w.offsetValue] = doubtful{min(d.call, w.call), min(d.visible, w.by.visible), d.count + 1}
	}
}

func (r *offsetRegister) read(read offsetRead) {
	r.waiting = append(r.waiting, read)
	if read.final {
		r.lastFinal = max(r.lastFinal, read.ret)
	}
}

// settle judges the reads that ended before horizon. All commits that began before it are known.
func (r *offsetRegister) settle(horizon int64) {
	slices.SortStableFunc(r.waiting, func(a, b offsetRead) int { return cmp.Compare(a.ret, b.ret) })
	for {
		earliest := horizon
		for _, read := range r.waiting {
			earliest = min(earliest, read.call)
		}
		r.forget(earliest)
		n := 0
		for n < min(readsAtOnce, len(r.waiting)) && r.waiting[n].ret < horizon {
			n++
		}
		if n == 0 {
			return
		}
		r.judge(r.waiting[:n])
		r.waiting = slices.Delete(r.waiting, 0, n)
	}
}

// newest is the write that began last, of those that were done before a time. All that were done
// before it began are overwritten by then.
func (r *offsetRegister) newest(before int64) offsetWrite {
	newest := offsetWrite{offsetValue: neverCommitted, call: -1}
	for _, w := range r.writes {
		if w.ret < before && w.call > newest.call {
			newest = w
		}
	}
	return newest
}

// current reports whether a write that was not surely overwritten has the value of a read.
func (r *offsetRegister) current(read offsetRead) bool {
	floor := r.newest(read.call).call
	return slices.ContainsFunc(r.writes, func(w offsetWrite) bool {
		return w.offsetValue == read.offsetValue && w.ret >= floor && w.call <= read.ret
	})
}

// offers reports whether any commit that is still kept could have given a read its value.
func (r *offsetRegister) offers(read offsetRead) bool {
	if d, known := r.doubtful[read.offsetValue]; known && d.visible <= read.ret {
		return true
	}
	return slices.ContainsFunc(r.writes, func(w offsetWrite) bool {
		return w.offsetValue == read.offsetValue && (w.by == nil || w.by.visible <= read.ret)
	})
}

// forget drops what no read from a time on can need.
func (r *offsetRegister) forget(from int64) {
	floor := r.newest(from).call
	r.writes = slices.DeleteFunc(r.writes, func(w offsetWrite) bool {
		if w.ret >= floor {
			return false
		}
		if w.by != nil && w.call > r.retired[w.by.node].call {
			r.retired[w.by.node] = w
		}
		r.judged = slices.DeleteFunc(r.judged, func(read offsetRead) bool { return read.offsetValue == w.offsetValue })
		return true
	})
	// The first and the last read of a value span the time in which the register held it.
	var kept []offsetRead
	for i, read := range r.judged {
		same := func(other offsetRead) bool { return other.offsetValue == read.offsetValue }
		if !slices.ContainsFunc(r.judged[:i], same) || !slices.ContainsFunc(r.judged[i+1:], same) {
			kept = append(kept, read)
		}
	}
	r.judged = kept
}

// confirm turns an unknown attempt into a write if nothing else explains a read. It takes effect
// once, so it cannot explain that its value comes back later.
func (r *offsetRegister) confirm(read offsetRead) {
	d, known := r.doubtful[read.offsetValue]
	if !known || d.visible > read.ret || r.current(read) || r.group.deposed(read.offsetFetch) {
		return
	}
	r.writes = append(r.writes, offsetWrite{offsetValue: read.offsetValue, call: d.call, ret: read.ret})
	if d.count--; d.count > 0 {
		r.doubtful[read.offsetValue] = d
	} else {
		delete(r.doubtful, read.offsetValue)
	}
}

func (r *offsetRegister) judge(reads []offsetRead) {
	var searched []offsetRead
	for _, read := range reads {
		if !read.plain {
			r.confirm(read)
		}
		switch {
		case !r.offers(read):
			r.suspect(read)
		case !read.plain:
			searched = append(searched, read)
		case !r.current(read) && r.doubtful[read.offsetValue].count == 0:
			r.suspect(read)
		}
	}
	if len(searched) == 0 {
		return
	}
	if all := slices.Concat(r.judged, searched); !r.impossible(all) {
		r.judged = all
		return
	}
	// A stale answer that fits some order must not bring a later, right one under suspicion.
	deposed := func(read offsetRead) bool { return r.group.deposed(read.offsetFetch) }
	r.judged = slices.DeleteFunc(r.judged, deposed)
	for _, read := range searched {
		if with := append(slices.Clip(r.judged), read); r.impossible(with) {
			r.suspect(read)
		} else if !deposed(read) {
			r.judged = with
		}
	}
}

// impossible reports whether no order of the commits explains the reads. Unknown attempts multiply
// the orders and are seldom needed, so only a second search has them.
func (r *offsetRegister) impossible(reads []offsetRead) bool {
	result := searchOffsets(r.writes, reads)
	if result == porcupine.Illegal {
		writes, used := slices.Clip(r.writes), map[offsetValue]int{}
		for _, read := range reads {
			if d := r.doubtful[read.offsetValue]; used[read.offsetValue] < d.count {
				used[read.offsetValue]++
				writes = append(writes, offsetWrite{offsetValue: read.offsetValue, call: d.call, ret: math.MaxInt64})
			}
		}
		if len(used) > 0 {
			result = searchOffsets(writes, reads)
		}
	}
	r.group.undecided = r.group.undecided || result == porcupine.Unknown
	return result == porcupine.Illegal
}
