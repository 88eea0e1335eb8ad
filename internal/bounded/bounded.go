// Package bounded checks a response before a library decodes it. The libraries trust its counts:
// kafka-go allocates an array of any length, and franz-go loops over four billion tagged fields.
//
//	if err := bounded.Response(kmsg.Metadata, 12, afterCorrelationID); err != nil { … }
//
// Package tap puts the checks on connections. They must not refuse what is only wrong: that is for
// the checkers to find.
package bounded

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/internal/operror"
)

const (
	// MaxResponse is in bytes on the wire. Metadata of a million partitions has half as many.
	MaxResponse = 100 << 20
	// maxDecoded bounds the arrays of one response, and its decompressed records.
	maxDecoded = 256 << 20
	// tagBytes is about what franz-go's map takes for a tagged field that it does not know.
	tagBytes = 320
)

var (
	errCut     = errors.New("it ends too early")
	errTooMuch = fmt.Errorf("it decodes to more than %d MiB, %w", maxDecoded>>20, errLimit)
	errLimit   = errors.New(operror.ClientLimit)
)

// IsLimit reports whether a response was refused although it may be in order.
func IsLimit(err error) bool { return errors.Is(err, errLimit) }

// Response checks what follows the correlation id, but does not look into batches. It passes a
// version that franz-go does not know, and bytes after the last field.
func Response(key kmsg.Key, version int16, rest []byte) error {
	return new(walk).response(key, version, rest)
}

// Library is who will decode a response.
type Library int

// The libraries.
const (
	FranzGo Library = iota + 1
	KafkaGo         // it also opens batches whose checksum is wrong
)

// Response also checks the batches and assignments that the library will open.
func (l Library) Response(key kmsg.Key, version int16, rest []byte) error {
	return (&walk{library: l}).response(key, version, rest)
}

// walk passes over one response, and keeps nothing of it.
type walk struct {
	kbin.Reader
	library  Library
	flexible bool
	decoded  int64
	err      error
}

func (w *walk) ok() bool { return w.err == nil && w.Ok() }

func (w *walk) fail(err error) {
	if w.ok() {
		w.err = err
	}
}

func (w *walk) charge(bytes int64) {
	if w.decoded += bytes; w.decoded > maxDecoded {
		w.fail(errTooMuch)
	}
}

func (w *walk) response(key kmsg.Key, version int16, rest []byte) error {
	l := layoutOf(key, version)
	if l == nil {
		return nil
	}
	w.Src, w.flexible = rest, l.flexible
	if key != kmsg.ApiVersions { // whose header never has tags
		w.tags(nil)
	} else if head := w.Reader; head.Int16() == kerr.UnsupportedVersion.Code && l.flexible {
		return nil // servers refuse in several layouts, and franz-go reads them without tags
	} else if w.library == KafkaGo && !l.flexible && head.Int32() < 0 {
		return errors.New("ApiKeys is null") // kafka-go would panic
	}
	if w.field(&l.body); w.err == nil && !w.Ok() {
		return errCut
	}
	return w.err
}

func (w *walk) field(f *field) {
	switch f.shape {
	case fixed:
		w.Span(f.size)
	case text:
		w.Span(w.length(f))
	case blob:
		w.open(f.name, w.Span(w.length(f)))
	case array:
		n := w.length(f)
		for w.charge(int64(n) * int64(f.size)); n > 0 && w.ok(); n-- {
			w.field(&f.parts[0])
		}
	case nullable:
		if w.Int8() != -1 {
			w.field(&f.parts[0])
		}
	case structure:
		for i := range f.parts {
			w.field(&f.parts[i])
		}
		w.tags(f.tagged)
	}
}

// length is 0 for null, and after a failure.
func (w *walk) length(f *field) int {
	var n int64
	switch {
	case w.flexible:
		n = int64(w.Uvarint()) - 1
	case f.shape == text:
		n = int64(w.Int16())
	default:
		n = int64(w.Int32())
	}
	return w.fitting(f.name, n, len(w.Src))
}

func (w *walk) fitting(name string, n int64, left int) int {
	if n < -1 || n > int64(left) {
		w.fail(fmt.Errorf("the length of %s is %d, and %d bytes follow", name, n, left))
		return 0
	}
	return int(max(n, 0))
}

func (w *walk) tags(known map[uint32]*field) {
	if !w.flexible {
		return
	}
	count := int64(w.Uvarint())
	for n := w.fitting("the tagged fields", count, len(w.Src)); n > 0 && w.ok(); n-- {
		f, value := known[w.Uvarint()], w.Span(int(w.Uvarint()))
		if w.charge(tagBytes); f != nil {
			after := w.Src
			w.Src = value
			w.field(f)
			w.Src = after
		}
	}
}
