package keyed

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"soak/history"
)

// A deposed leader answers from an old state, and may. So an offset that one response has shown
// binds only later responses of the same node, and those for the same or a later leader epoch.

// mark is a value that an operation has shown at a time.
type mark struct {
	at, value int64
	op        *history.Operation
}

// rising holds, for each time, the highest value so far.
type rising []mark

func byTime(a, b mark) int { return cmp.Compare(a.at, b.at) }

func (r *rising) settle() {
	slices.SortStableFunc(*r, byTime)
	var kept rising
	for _, m := range *r {
		if len(kept) == 0 || m.value > kept[len(kept)-1].value {
			kept = append(kept, m)
		}
	}
	*r = kept
}

// before is the highest mark before a time, zero if there is none.
func (r rising) before(at int64) mark {
	if i := sort.Search(len(r), func(i int) bool { return r[i].at >= at }); i > 0 {
		return r[i-1]
	}
	return mark{}
}

// source is a leader in its epoch, or in an earlier one.
type source struct{ node, epoch int32 }

// unknownEpoch is that of a leader which never answered for an epoch again.
const unknownEpoch = math.MaxInt32

// marks are the offsets of one sort, by who has shown them.
type marks []sourceMarks

type sourceMarks struct {
	source
	rising
}

func (m *marks) add(s source, op *history.Operation, value int64) {
	i := len(*m) - 1
	for ; i >= 0 && (*m)[i].source != s; i-- {
	}
	if i < 0 {
		i, *m = len(*m), append(*m, sourceMarks{source: s})
	}
	(*m)[i].rising = append((*m)[i].rising, mark{op.Complete, value, op})
}

// binding is the highest mark that a leader's response must not fall behind. Its epoch is -1 if the
// request named none. In a cluster that has recovered, all marks bind.
func (m marks) binding(op *history.Operation, epoch int32, final bool) (highest mark) {
	for _, s := range m {
		if found := s.before(op.Invoke); found.value > highest.value && (final || s.node == op.Node || s.epoch <= epoch) {
			highest = found
		}
	}
	return highest
}

// sourceOf bounds the epoch of a response that has none by the node's next response with one.
func (l *log) sourceOf(op *history.Operation, epoch int32) source {
	if epoch >= 0 {
		return source{op.Node, epoch}
	}
	later := l.epochs[op.Node]
	if i := sort.Search(len(later), func(i int) bool { return later[i].at >= op.Complete }); i < len(later) {
		return source{op.Node, int32(later[i].value)}
	}
	return source{op.Node, unknownEpoch}
}

func (l *log) noteEpochs() {
	l.epochs, l.served = map[int32][]mark{}, map[int32]rising{}
	note := func(op *history.Operation, epoch int32) {
		if epoch >= 0 {
			l.epochs[op.Node] = append(l.epochs[op.Node], mark{op.Invoke, int64(epoch), op})
			l.served[op.Node] = append(l.served[op.Node], mark{op.Complete, int64(epoch), op})
		}
	}
	for _, r := range l.reads {
		note(r.op, r.LeaderEpoch)
	}
	for _, q := range l.lookups {
		note(q.op, q.LeaderEpoch)
	}
	for node, served := range l.served {
		slices.SortStableFunc(l.epochs[node], byTime)
		served.settle()
		l.served[node] = served
	}
}

func (l *log) noteMarks() {
	l.noteEpochs()
	for _, w := range l.writes {
		if w.op.Outcome == history.OK && w.Offset >= 0 {
			l.highs.add(l.sourceOf(w.op, -1), w.op, w.Offset+int64(len(w.Records)))
		}
	}
	for _, r := range l.reads {
		if s := l.sourceOf(r.op, r.LeaderEpoch); !r.Replica {
			l.highs.add(s, r.op, r.High)
			l.stables.add(s, r.op, r.Stable)
		}
	}
	for _, q := range l.lookups {
		switch s := l.sourceOf(q.op, q.LeaderEpoch); {
		case q.op.Outcome != history.OK:
		case q.Lookup == history.LookupDelete:
			l.c.deletions++
			l.start.add(s, q.op, max(q.Asked, q.Offset))
		case q.Lookup == history.LookupLatest && q.Committed:
			l.stables.add(s, q.op, q.Offset)
		case q.Lookup == history.LookupLatest, q.Lookup == history.LookupProducers:
			l.highs.add(s, q.op, q.Offset)
		}
	}
	for _, m := range []marks{l.highs, l.stables, l.start} {
		for i := range m {
			m[i].settle()
		}
	}
}
