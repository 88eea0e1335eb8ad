package index

import (
	"encoding/binary"
	"slices"
)

// encoded is records as they are stored. Their numbers are varints. Texts stand apart, so that one
// tight loop can decode all numbers of a block.
type encoded struct{ numbers, texts []byte }

func (e *encoded) size() int { return len(e.numbers) + len(e.texts) }

// take moves what a coder has written to the end.
func (e *encoded) take(c *coder) {
	data := e.numbers
	for _, n := range c.numbers {
		data = binary.AppendVarint(data, n)
	}
	e.numbers, e.texts = data, append(e.texts, c.texts...)
	c.numbers, c.texts = c.numbers[:0], c.texts[:0]
}

// load makes a coder read these records from their beginning.
func (c *coder) load(e encoded) {
	data := e.numbers
	numbers := slices.Grow(c.numbers[:0], len(data))[:len(data)]
	count := 0
	for i := 0; i < len(data); count++ {
		x := uint64(data[i])
		i++
		if x >= 0x80 { // binary.Varint does the same, and takes twice as long
			x &= 0x7f
			for shift := 7; ; shift += 7 {
				b := data[i]
				i++
				if x |= uint64(b&0x7f) << (shift & 63); b < 0x80 {
					break
				}
			}
		}
		numbers[count] = int64(x>>1) ^ -int64(x&1)
	}
	c.numbers, c.texts, c.at, c.time, c.reads = numbers[:count], e.texts, 0, 0, true
}

// more reports whether a record is left to read.
func (c *coder) more() bool { return c.at < len(c.numbers) }
