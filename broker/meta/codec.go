package meta

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Integers are varints (signed ones zig-zag), strings and lists carry their length first. Lengths
// are checked against what is left before anything is allocated.
const encodingVersion = 1

// ErrDecode wraps every error of Decode.
var ErrDecode = errors.New("metadata command cannot be decoded")

// codec writes values, or reads them. Each kind of value names its fields in one function for both,
// so that none can be written and not read.
type codec struct {
	buf     []byte // what is written, or left to read
	reading bool
	marks   bool // eligible replicas are marked, as in a snapshot
	marked  bool // such a mark was written
	err     error
}

func (c *codec) fail(why string) {
	if c.err == nil {
		c.err = fmt.Errorf("%w: %s", ErrDecode, why)
	}
	c.buf = nil
}

// version stands at the beginning of everything that is encoded.
func (c *codec) version(of string) {
	v := byte(encodingVersion)
	c.byte(&v)
	if v != encodingVersion {
		c.fail(fmt.Sprintf("%sencoding version %d, this version reads %d", of, v, encodingVersion))
	}
}

// end refuses bytes that nobody has read.
func (c *codec) end() error {
	if len(c.buf) > 0 {
		c.fail(fmt.Sprintf("%d bytes behind its end", len(c.buf)))
	}
	return c.err
}

func (c *codec) raw(b []byte) {
	switch {
	case !c.reading:
		c.buf = append(c.buf, b...)
	case len(b) > len(c.buf):
		c.fail("it ends early")
	default:
		c.buf = c.buf[copy(b, c.buf):]
	}
}

func (c *codec) byte(v *byte) {
	b := [1]byte{*v}
	c.raw(b[:])
	*v = b[0]
}

func (c *codec) u64(v *uint64) {
	if !c.reading {
		c.buf = binary.AppendUvarint(c.buf, *v)
		return
	}
	got, n := binary.Uvarint(c.buf)
	if n <= 0 {
		c.fail("it ends early")
		return
	}
	*v, c.buf = got, c.buf[n:]
}

func (c *codec) i32(v *int32) {
	if !c.reading {
		c.buf = binary.AppendVarint(c.buf, int64(*v))
		return
	}
	got, n := binary.Varint(c.buf)
	switch {
	case n <= 0:
		c.fail("it ends early")
	case got != int64(int32(got)):
		c.fail("a number is out of range")
	default:
		*v, c.buf = int32(got), c.buf[n:]
	}
}

// count is the length of a list whose elements take at least size bytes each.
func (c *codec) count(n, size int) int {
	v := uint64(n)
	c.u64(&v)
	if c.reading && v > uint64(len(c.buf)/size) {
		c.fail("a list is longer than what is left")
		return 0
	}
	return int(v)
}

func (c *codec) str(s *string) {
	n := c.count(len(*s), 1)
	if !c.reading {
		c.buf = append(c.buf, *s...)
		return
	}
	*s, c.buf = string(c.buf[:n]), c.buf[n:]
}

// ids is list for the most frequent kind of list.
func (c *codec) ids(l *[]int32) {
	if n := c.count(len(*l), 1); c.reading && n > 0 {
		*l = make([]int32, n)
	}
	for i := range *l {
		c.i32(&(*l)[i])
	}
}

// fields codes what pointers point to, in their order.
func (c *codec) fields(pointers ...any) {
	for _, p := range pointers {
		switch p := p.(type) {
		case *int32:
			c.i32(p)
		case *uint64:
			c.u64(p)
		case *string:
			c.str(p)
		case *TopicID:
			c.raw(p[:])
		case *[]int32:
			c.ids(p)
		case *[]string:
			list(c, p, 1, func(s *string, c *codec) { c.str(s) })
		case *[]Config:
			list(c, p, 2, (*Config).code)
		case *[]NewPartition:
			list(c, p, 3, (*NewPartition).code)
		default:
			panic("meta: a field of a type without an encoding") // to name it would put all fields on the heap
		}
	}
}

// list codes a list of elements that take at least size bytes each.
func list[T any](c *codec, l *[]T, size int, code func(*T, *codec)) {
	n := c.count(len(*l), size)
	if c.reading && n > 0 {
		*l = make([]T, n)
	}
	for i := range *l {
		if c.err == nil {
			code(&(*l)[i], c)
		}
	}
}

// pointers is list for a list of pointers.
func pointers[T any](c *codec, l *[]*T, size int, code func(*T, *codec)) {
	list(c, l, size, func(p **T, c *codec) {
		if c.reading {
			*p = new(T)
		}
		code(*p, c)
	})
}
