package index

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// encoded is records as they are stored. Texts stand apart, so that one tight loop can decode all
// numbers of a block.
//
// Numbers stand in groups. A group begins with a word of 16 nibbles: the count of its numbers, and
// the size of each in bytes. Unlike varints, these need no branch that the CPU would mispredict.
type encoded struct{ numbers, texts []byte }

const (
	wordBytes = 8
	groupSize = 15
)

func (e *encoded) size() int { return len(e.numbers) + len(e.texts) }

// take moves what a coder has written to the end.
func (e *encoded) take(c *coder) {
	for group := range slices.Chunk(c.numbers, groupSize) {
		e.numbers = appendGroup(e.numbers, group)
	}
	e.texts = append(e.texts, c.texts...)
	c.numbers, c.texts = c.numbers[:0], c.texts[:0]
}

func appendGroup(data []byte, group []int64) []byte {
	const most = wordBytes * (groupSize + 1)
	data = slices.Grow(data, most)
	room := data[len(data) : len(data)+most]
	head, end := uint64(len(group)), wordBytes
	for i, n := range group {
		zigzag := uint64(n<<1 ^ n>>63)
		size := (bits.Len64(zigzag) + 7) >> 3
		binary.LittleEndian.PutUint64(room[end:], zigzag)
		head |= uint64(size) << (4 * (i + 1) & 63)
		end += size
	}
	binary.LittleEndian.PutUint64(room, head)
	return data[:len(data)+end]
}

// window begins with a group. A byte is a valid index of a word in it, which spares bounds checks.
type window [256 + wordBytes]byte

// masks keep the lowest bytes of a word, by their count.
var masks = [16]uint64{0, 1<<8 - 1, 1<<16 - 1, 1<<24 - 1, 1<<32 - 1, 1<<40 - 1, 1<<48 - 1, 1<<56 - 1, 1<<64 - 1}

// decode returns the count of the group's numbers, and its size in bytes. Inlined, its loop would
// run out of registers.
//
//go:noinline
func (w *window) decode(into *[groupSize]int64) (count, size int) {
	head, at := binary.LittleEndian.Uint64(w[:]), uint8(wordBytes)
	count = int(head & 15)
	for i := range count {
		head >>= 4
		zigzag := binary.LittleEndian.Uint64(w[at:int(at)+wordBytes]) & masks[head&15]
		into[i] = int64(zigzag>>1) ^ -int64(zigzag&1)
		at += uint8(head & 15)
	}
	return count, int(at)
}

// load makes a coder read these records from their beginning.
func (c *coder) load(e encoded) {
	numbers := slices.Grow(c.numbers[:0], len(e.numbers))
	var padded window
	for data := e.numbers; len(data) > 0; {
		w := &padded
		if len(data) >= len(w) {
			w = (*window)(data)
		} else {
			copy(w[:], data)
		}
		numbers = slices.Grow(numbers, groupSize)
		had := len(numbers)
		count, size := w.decode((*[groupSize]int64)(numbers[had : had+groupSize]))
		numbers, data = numbers[:had+count], data[size:]
	}
	c.numbers, c.texts, c.at, c.time, c.reads = numbers, e.texts, 0, 0, true
}

// more reports whether a record is left to read.
func (c *coder) more() bool { return c.at < len(c.numbers) }
