// Package schema says which fields a version of a request or response has, and how they are
// encoded. kmsg has that only as code, so this package learns it from kmsg's encoder. No table of
// ours can then fall behind the library.
//
//	req := &kmsg.FetchRequest{Version: 13}
//	topic := schema.Of(req).Field("Topics").Struct()
//	topic.Has("TopicID") // true
//	topic.Has("Topic")   // false: version 13 names topics by id
//
// The reference broker and package bounded check bytes against a layout before kmsg decodes them.
// The search fills and compares the fields of a layout. The package must not know what any field
// means, and sets no limits.
package schema

import (
	"reflect"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Message is a request or a response of kmsg.
type Message interface {
	Key() int16
	GetVersion() int16
	SetVersion(int16)
	IsFlexible() bool
	AppendTo([]byte) []byte
}

// FieldKind says how a field is encoded. In a flexible version (KIP-482), lengths are varints, and
// each struct ends with its tagged fields.
type FieldKind uint8

// The kinds of field.
const (
	Fixed          FieldKind = iota // a number, a boolean or a UUID
	String                          // a length, then the text; it may be null
	Bytes                           // a length, then the bytes; it may be null
	Array                           // a length, then the elements; it may be null
	Struct                          // the fields of its layout
	NullableStruct                  // a byte that is -1 for null, else followed by the struct
)

// Field is a field of a struct, or the element of an array.
type Field struct {
	Name    string // in kmsg; an element has the name of its array
	Index   int    // in kmsg's struct, for reflect
	Kind    FieldKind
	Size    int           // of its Go type, in bytes. A Fixed field has that size on the wire too
	Element *Field        // of an Array
	Layout  *StructLayout // of a Struct or a NullableStruct
}

// Struct returns the layout of a struct, or of an array's structs. It is nil for other fields.
func (f *Field) Struct() *StructLayout {
	if f.Kind == Array {
		return f.Element.Layout
	}
	return f.Layout
}

// StructLayout holds the fields that a message, or a struct inside it, has in one version.
// Layouts are shared, so callers must not change them.
type StructLayout struct {
	Fields   []*Field          // all, in the order of kmsg's struct
	Untagged []*Field          // in the order of the wire
	Tagged   map[uint32]*Field // by tag
}

// Field returns the field with a name, or nil if this version lacks it.
func (l *StructLayout) Field(name string) *Field {
	for _, f := range l.Fields {
		if f.Name == name {
			return f
		}
	}
	return nil
}

// Has reports whether this version has a field.
func (l *StructLayout) Has(name string) bool { return l.Field(name) != nil }

// keptVersions exceeds the number of versions that any request has.
const keptVersions = 32

// layoutCache holds the layouts learned so far, by key and version. It is an array because the
// broker looks up every request.
type layoutCache [kmsg.MaxKey + 1][keptVersions]atomic.Pointer[StructLayout]

var requestLayouts, responseLayouts layoutCache

// Of returns the layout of a message's body in the message's version.
func Of(m Message) *StructLayout {
	version := m.GetVersion()
	if version < 0 || version >= keptVersions {
		return learnMessage(m)
	}
	cache := &responseLayouts
	if _, isRequest := m.(kmsg.Request); isRequest {
		cache = &requestLayouts
	}
	entry := &cache[m.Key()][version]
	if entry.Load() == nil {
		entry.Store(learnMessage(m))
	}
	return entry.Load()
}

// NewDefault returns a settable value of a type. A struct of kmsg gets the protocol's defaults,
// such as -1 for an unknown leader epoch.
func NewDefault(t reflect.Type) reflect.Value {
	pointer := reflect.New(t)
	if value, hasDefaults := pointer.Interface().(interface{ Default() }); hasDefaults {
		value.Default()
	}
	return pointer.Elem()
}
