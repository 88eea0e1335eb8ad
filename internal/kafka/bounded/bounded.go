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

	"soak/internal/kafka/operror"
	"soak/internal/kafka/schema"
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

// emptyResponse returns nil if franz-go does not know the response or its version.
func emptyResponse(key kmsg.Key, version int16) kmsg.Response {
	resp := key.Response()
	if resp == nil || version < 0 || version > resp.MaxVersion() {
		return nil
	}
	resp.SetVersion(version)
	return resp
}

func (w *walk) response(key kmsg.Key, version int16, rest []byte) error {
	resp := emptyResponse(key, version)
	if resp == nil {
		return nil
	}
	w.Src, w.flexible = rest, resp.IsFlexible()
	if key != kmsg.ApiVersions { // whose header never has tags
		w.tags(nil)
	} else if head := w.Reader; head.Int16() == kerr.UnsupportedVersion.Code && w.flexible {
		return nil // servers refuse in several layouts, and franz-go reads them without tags
	} else if w.library == KafkaGo && !w.flexible && head.Int32() < 0 {
		return errors.New("ApiKeys is null") // kafka-go would panic
	}
	w.structure(schema.Of(resp))
	if w.err == nil && !w.Ok() {
		return errCut
	}
	return w.err
}

func (w *walk) structure(layout *schema.StructLayout) {
	for _, f := range layout.Untagged {
		w.field(f)
	}
	w.tags(layout.Tagged)
}

// field passes over one field, and charges the memory that its arrays will take.
func (w *walk) field(f *schema.Field) {
	switch f.Kind {
	case schema.Fixed:
		w.Span(f.Size)
	case schema.String:
		w.Span(w.length(f))
	case schema.Bytes:
		w.open(f.Name, w.Span(w.length(f)))
	case schema.Array:
		n := w.length(f)
		w.charge(int64(n) * int64(f.Element.Size))
		for ; n > 0 && w.ok(); n-- {
			w.field(f.Element)
		}
	case schema.NullableStruct:
		if w.Int8() != -1 {
			w.structure(f.Layout)
		}
	case schema.Struct:
		w.structure(f.Layout)
	}
}

// length is 0 for null, and after a failure.
func (w *walk) length(f *schema.Field) int {
	var n int64
	switch {
	case w.flexible:
		n = int64(w.Uvarint()) - 1
	case f.Kind == schema.String:
		n = int64(w.Int16())
	default:
		n = int64(w.Int32())
	}
	return w.fitting(f.Name, n, len(w.Src))
}

func (w *walk) fitting(name string, n int64, left int) int {
	if n < -1 || n > int64(left) {
		w.fail(fmt.Errorf("the length of %s is %d, and %d bytes follow", name, n, left))
		return 0
	}
	return int(max(n, 0))
}

func (w *walk) tags(known map[uint32]*schema.Field) {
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
