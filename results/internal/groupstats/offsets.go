package groupstats

import (
	"slices"
	"sort"
)

// offsets is a set of offsets, as ranges in order that do not touch.
type offsets []span

type span struct{ from, to int64 }

// maxSpans bounds a set. A group leaves gaps only where the log has them or where it skips records.
// Beyond the bound the lowest range is forgotten: groups seldom go back that far.
const maxSpans = 1024

// end is the offset behind the highest.
func (o offsets) end() int64 {
	if len(o) == 0 {
		return 0
	}
	return o[len(o)-1].to
}

// add returns how many of the offsets were in the set before.
func (o *offsets) add(from, to int64) (known int64) {
	list, joined := *o, span{from, to}
	first := sort.Search(len(list), func(i int) bool { return list[i].to >= from })
	last := first
	for ; last < len(list) && list[last].from <= to; last++ {
		s := list[last]
		known += min(s.to, to) - max(s.from, from)
		joined = span{min(joined.from, s.from), max(joined.to, s.to)}
	}
	list = slices.Replace(list, first, last, joined)
	*o = list[max(0, len(list)-maxSpans):]
	return known
}
