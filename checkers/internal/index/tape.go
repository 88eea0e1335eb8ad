package index

import (
	"iter"
	"sort"
)

// tapeBlock is the size in bytes from which on a block is written.
const tapeBlock = 16 << 10

// Tape holds records of one kind in the order in which they were recorded. With a Storage they
// are encoded, and wait in blocks in the temporary file. Without one they stay as they are.
type Tape[T any] struct {
	spill *spill              // nil: everything stays in memory
	code  func(*coder, *T) *T // writes a record, or returns the next one that it reads
	kept  []*T                // used if there is no spill
	count int

	blocks []block
	open   encoded // the block that is being filled
	first  int     // number of its first record
	time   int64   // of its last record
	holds  Offsets // the range of its offsets
}

// block is a group of encoded records.
type block struct {
	at    int64 // position in the spill
	size  int
	texts int     // how many bytes at its end are texts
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
	if t.open.size() == 0 {
		t.first, t.time, t.holds = t.count-1, 0, NoOffsets()
	}
	c := &t.spill.writer
	c.names, c.time, c.holds = &t.spill.names, t.time, t.holds
	t.code(c, r)
	t.time, t.holds = c.time, c.holds
	if t.open.take(c); t.open.size() >= t.spill.block {
		t.flush()
	}
}

func (t *Tape[T]) flush() {
	if size := t.open.size(); size > 0 {
		data := append(t.open.numbers, t.open.texts...)
		t.blocks = append(t.blocks, block{t.spill.write(data), size, len(t.open.texts), t.first, t.holds})
		t.open = encoded{data[:0], t.open.texts[:0]}
	}
}

// split takes the bytes of a block apart.
func (b *block) split(data []byte) encoded {
	return encoded{data[:b.size-b.texts], data[b.size-b.texts:]}
}

// rest frees the memory of a tape that will get no record for long.
func (t *Tape[T]) rest() {
	t.flush()
	t.open = encoded{}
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
		c := t.reader(encoded{})
		read := func(e encoded, first int) bool {
			c.load(e)
			for i := first; c.more(); i++ {
				if !yield(i, t.code(c, nil)) {
					return false
				}
			}
			return true
		}
		for _, b := range t.blocks {
			if w == AllOffsets() || b.holds.Touches(w) {
				if buf = t.spill.read(b.at, b.size, buf); !read(b.split(buf), b.first) {
					return
				}
			}
		}
		read(t.open, t.first)
	}
}

func (t *Tape[T]) reader(e encoded) *coder {
	c := &coder{names: &t.spill.names}
	c.load(e)
	return c
}

// Reach is one above the highest offset in the blocks, 0 if there is none.
func (t *Tape[T]) Reach() int64 {
	if t == nil || t.spill == nil {
		return 0
	}
	high := max(0, t.holds.To)
	for _, b := range t.blocks {
		high = max(high, b.holds.To)
	}
	return high
}

// holding returns the encoded block with the i-th record, and the number of its first record.
func (t *Tape[T]) holding(i int) (c *coder, first int) {
	if t.open.size() > 0 && i >= t.first {
		return t.reader(t.open), t.first
	}
	b := t.blocks[sort.Search(len(t.blocks), func(k int) bool { return t.blocks[k].first > i })-1]
	return t.reader(b.split(t.spill.read(b.at, b.size, nil))), b.first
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
	for c.more() {
		near = append(near, t.code(c, nil))
	}
	return first, near
}
