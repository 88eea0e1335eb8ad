package index

import (
	"iter"
	"sort"
)

// tapeBlock is the size in bytes from which on a block is written.
const tapeBlock = 16 << 10

// Tape holds records of one kind in the order in which they were recorded. For a run folder they
// are encoded, and wait in blocks in the temporary file. For a run in memory they stay as they are.
type Tape[T any] struct {
	spill *spill              // nil: everything stays in memory
	code  func(*coder, *T) *T // writes a record, or returns the next one that it reads
	kept  []*T                // used if there is no spill
	count int

	blocks []block
	open   coder // writes the block that is being filled
	first  int   // number of its first record
}

// block is a group of encoded records.
type block struct {
	at    int64 // position in the spill
	size  int
	first int     // number of its first record
	holds Offsets // the range of their offsets
}

func (t *Tape[T]) Len() int {
	if t == nil {
		return 0
	}
	return t.count
}

func (t *Tape[T]) add(r *T) {
	t.count++
	if t.spill == nil {
		t.kept = append(t.kept, r)
		return
	}
	if len(t.open.data) == 0 {
		t.open, t.first = coder{data: t.open.data, names: &t.spill.names, holds: NoOffsets()}, t.count-1
	}
	t.code(&t.open, r)
	if len(t.open.data) >= t.spill.block {
		t.flush()
	}
}

func (t *Tape[T]) flush() {
	if data := t.open.data; len(data) > 0 {
		t.blocks = append(t.blocks, block{t.spill.write(data), len(data), t.first, t.open.holds})
		t.open.data = data[:0]
	}
}

// rest frees the memory of a tape that will get no record for long.
func (t *Tape[T]) rest() {
	t.flush()
	t.open.data = nil
}

// All are the records in order, with their numbers. Use At for an operation to keep: from the spill
// it is valid until the next one, and lacks its ID.
func (t *Tape[T]) All() iter.Seq2[int, *T] { return t.In(AllOffsets()) }

// In are the records that may have offsets in a range. There may be others among them.
func (t *Tape[T]) In(w Offsets) iter.Seq2[int, *T] {
	return func(yield func(int, *T) bool) {
		if t == nil {
			return
		}
		for i, r := range t.kept {
			if !yield(i, r) {
				return
			}
		}
		if t.spill == nil {
			return
		}
		var buf []byte
		c := t.reader(nil)
		read := func(data []byte, first int) bool {
			c.data, c.time = data, 0
			for i := first; len(c.data) > 0; i++ {
				if !yield(i, t.code(c, nil)) {
					return false
				}
			}
			return true
		}
		for _, b := range t.blocks {
			if w == AllOffsets() || b.holds.Touches(w) {
				if buf = t.spill.read(b.at, b.size, buf); !read(buf, b.first) {
					return
				}
			}
		}
		read(t.open.data, t.first)
	}
}

func (t *Tape[T]) reader(data []byte) *coder {
	return &coder{data: data, reads: true, names: &t.spill.names}
}

// Reach is one above the highest offset in the blocks, 0 if there is none.
func (t *Tape[T]) Reach() int64 {
	if t == nil || t.spill == nil {
		return 0
	}
	high := max(0, t.open.holds.To)
	for _, b := range t.blocks {
		high = max(high, b.holds.To)
	}
	return high
}

// holding returns the encoded block with the i-th record, and the number of its first record.
func (t *Tape[T]) holding(i int) (c *coder, first int) {
	if len(t.open.data) > 0 && i >= t.first {
		return t.reader(t.open.data), t.first
	}
	b := t.blocks[sort.Search(len(t.blocks), func(k int) bool { return t.blocks[k].first > i })-1]
	return t.reader(t.spill.read(b.at, b.size, nil)), b.first
}

// At returns one complete record, which the caller may keep.
func (t *Tape[T]) At(i int) *T {
	if t.spill == nil {
		return t.kept[i]
	}
	c, first := t.holding(i)
	for ; first < i; first++ {
		t.code(c, nil)
	}
	c.ids = true
	return t.code(c, nil)
}

// around returns the i-th record and those that are read with it, and the number of the first.
func (t *Tape[T]) around(i int) (first int, near []*T) {
	c, first := t.holding(i)
	for len(c.data) > 0 {
		near = append(near, t.code(c, nil))
	}
	return first, near
}
