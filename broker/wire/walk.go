package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/api"
	"soak/internal/kafka/schema"
)

// Limits on what one body may hold. They bound what decoding allocates, whatever the bytes claim.
// kmsg's largest element is some 200 bytes.
const (
	maxElements = 100_000 // array elements in all arrays of one body together
	maxTags     = 1_000   // tagged fields that nobody knows, in one body together: kmsg keeps those. Known ones are bounded by the elements that have them
)

var (
	errShort    = errors.New("the body ends before its last field")
	errElements = fmt.Errorf("more than %d array elements", maxElements)
	errTags     = fmt.Errorf("more than %d unknown tagged fields", maxTags)
	errLength   = errors.New("a length is out of range")
)

// The broker's own tagged fields in the partitions of a Fetch. A follower may fetch more than
// maxTags partitions, so these do not count as unknown.
var (
	fetchRequestTags  = []uint32{api.FloorTag}
	fetchResponseTags = []uint32{api.FloorTag, api.EverywhereTag}
)

// checkBody walks over the encoded body of a message, and returns how many bytes follow it. It
// takes only the type and version from m. If a body passes, kmsg's decoder allocates in proportion
// to maxElements at most, and loops no longer than the body.
func checkBody(m message, body []byte) (rest int, err error) {
	w := walker{src: body, flexible: m.IsFlexible()}
	switch m.(type) {
	case *kmsg.FetchRequest:
		w.partitionTags = fetchRequestTags
	case *kmsg.FetchResponse:
		w.partitionTags = fetchResponseTags
	}
	w.structure("", schema.Of(m))
	return len(w.src), w.err
}

// walker passes over encoded fields without decoding them. After its first error it reads nothing.
type walker struct {
	src           []byte // what is left
	flexible      bool
	partitionTags []uint32 // the broker's own, each with an offset
	elements      int      // of all arrays so far
	unknownTags   int
	err           error
}

func (w *walker) fail(err error) {
	if w.err == nil {
		w.err = err
	}
	w.src = nil
}

func (w *walker) skip(n int) []byte {
	if n < 0 || n > len(w.src) {
		w.fail(errShort)
		return nil
	}
	b := w.src[:n:n]
	w.src = w.src[n:]
	return b
}

// uvarint reads an unsigned varint of at most 32 bits, the widest that Kafka has for lengths.
func (w *walker) uvarint() int {
	v, n := binary.Uvarint(w.src)
	if n <= 0 {
		w.fail(errShort)
		return 0
	}
	if n > 5 || v > 1<<31-1 {
		w.fail(errLength)
		return 0
	}
	w.src = w.src[n:]
	return int(v)
}

// length reads a length of width bytes, or a compact one; null is 0.
func (w *walker) length(width int) int {
	if w.flexible {
		return max(w.uvarint()-1, 0)
	}
	b := w.skip(width)
	if b == nil {
		return 0
	}
	if width == 2 {
		return max(int(int16(binary.BigEndian.Uint16(b))), 0)
	}
	return max(int(int32(binary.BigEndian.Uint32(b))), 0)
}

// structure walks over a struct. name is that of the field that holds it.
func (w *walker) structure(name string, layout *schema.StructLayout) {
	for _, f := range layout.Untagged {
		w.field(f)
		if w.err != nil {
			return
		}
	}
	if w.flexible {
		w.taggedFields(name, layout)
	}
}

// field walks over one field, with all that is inside it.
func (w *walker) field(f *schema.Field) {
	switch f.Kind {
	case schema.Fixed:
		w.skip(f.Size)
	case schema.String:
		w.skip(w.length(2))
	case schema.Bytes:
		w.skip(w.length(4))
	case schema.Struct:
		w.structure(f.Name, f.Layout)
	case schema.Array:
		n := w.count()
		if f.Element.Kind == schema.Fixed {
			w.skip(n * f.Element.Size)
			return
		}
		for ; n > 0 && w.err == nil; n-- {
			w.field(f.Element)
		}
	default:
		w.fail(fmt.Errorf("the broker cannot check the field %s", f.Name))
	}
}

// count reads an array's length and charges it to the body's budget.
func (w *walker) count() int {
	n := w.length(4)
	w.elements += n
	if w.elements > maxElements {
		w.fail(errElements)
		return 0
	}
	return n
}

// taggedFields walks over the tagged fields at the end of a struct, and counts the unknown ones.
func (w *walker) taggedFields(structName string, layout *schema.StructLayout) {
	n := w.uvarint()
	if n > maxTags+len(layout.Fields) {
		w.fail(errTags)
		return
	}
	for ; n > 0 && w.err == nil; n-- {
		tag := uint32(w.uvarint())
		value := w.skip(w.uvarint())
		switch known := layout.Tagged[tag]; {
		case known != nil:
			w.within(value, known)
		case structName == "Partitions" && slices.Contains(w.partitionTags, tag):
			w.within(value, &schema.Field{Kind: schema.Fixed, Size: 8})
		case w.unknownTags == maxTags:
			w.fail(errTags)
		default:
			w.unknownTags++
		}
	}
}

// within walks a known tagged field, whose value has a frame of its own.
func (w *walker) within(value []byte, f *schema.Field) {
	outer := w.src
	w.src = value
	w.field(f)
	if w.err == nil {
		w.src = outer
	}
}
