// Package quickjson writes and reads structs as the compact JSON of encoding/json, several times as
// fast. Package history uses it for the millions of records of a run.
//
// It gains by knowing little. It reads only the form that it writes: no white space, no escapes,
// and fields in the order of their declaration. On any other input or type it fails, without a
// reason. The caller then asks encoding/json, which alone decides what is an error:
//
//	r := quickjson.NewReader(line)
//	r.Object(quickjson.FieldsOf(v.Type()), v)
//	if !r.Close() {
//		v.SetZero()
//		err = json.Unmarshal(line, v.Addr().Interface())
//	}
package quickjson

import (
	"encoding"
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Fields are those of a struct type, by their json tags.
type Fields struct {
	list    []field
	unknown bool // encoding/json has rules for this type that are not followed here
}

type field struct {
	key   string // `,"name":`
	index int
	inner []int // the further indexes of a field in an embedded struct
	shape

	omitEmpty, omitZero bool
	quoted              bool // a number as text, which readers with floating point cannot round
}

// shape says how a value is coded. Its kind is Invalid if that is not known.
type shape struct {
	kind   reflect.Kind // Int64 and Uint64 stand for all sizes
	bits   int          // of an integer
	elem   *shape       // of a slice or a pointer
	fields *Fields      // of a struct
}

// spelled is the kind of an integer that is written as a text of its own, such as a name.
const spelled = reflect.UnsafePointer

var learnt sync.Map // reflect.Type → *Fields

// FieldsOf reads the tags of a struct type, once.
func FieldsOf(t reflect.Type) *Fields {
	f, ok := learnt.Load(t)
	if !ok {
		f, _ = learnt.LoadOrStore(t, fieldsOf(t, nil))
	}
	return f.(*Fields)
}

// Without leaves out a field, which the caller codes by itself.
func (f *Fields) Without(name string) *Fields {
	named := func(x field) bool { return x.key == keyOf(name) }
	return &Fields{slices.DeleteFunc(slices.Clone(f.list), named), f.unknown}
}

func keyOf(name string) string { return `,"` + name + `":` }

var plainTag = regexp.MustCompile(`^\w+(,(omitempty|omitzero|string))*$`)

// fieldsOf gets the types that t is a part of, so that it ends for a type that contains itself.
func fieldsOf(t reflect.Type, outer []reflect.Type) *Fields {
	unknown := &Fields{unknown: true}
	if t.Kind() != reflect.Struct || special(t) || slices.Contains(outer, t) {
		return unknown
	}
	outer = append(outer, t)
	var list []field
	for i := range t.NumField() {
		f := t.Field(i)
		switch tag := f.Tag.Get("json"); {
		case f.Anonymous && f.IsExported() && tag == "":
			embedded := fieldsOf(f.Type, outer)
			if embedded.unknown {
				return unknown
			}
			for _, x := range embedded.list {
				x.index, x.inner = i, append([]int{x.index}, x.inner...)
				list = append(list, x)
			}
		case f.IsExported() && plainTag.MatchString(tag):
			list = append(list, tagged(i, tag, shapeOf(f.Type, outer)))
		default:
			return unknown
		}
	}
	for i, x := range list {
		if slices.ContainsFunc(list[:i], func(y field) bool { return y.key == x.key }) {
			return unknown
		}
	}
	return &Fields{list: list}
}

func tagged(index int, tag string, s shape) field {
	words := strings.Split(tag, ",")
	has := func(option string) bool { return slices.Contains(words[1:], option) }
	if has("string") && s.bits == 0 || s.kind == spelled && len(words) > 1 {
		s = shape{}
	}
	return field{
		key: keyOf(words[0]), index: index, shape: s,
		omitEmpty: has("omitempty"), omitZero: has("omitzero"), quoted: has("string"),
	}
}

func shapeOf(t reflect.Type, outer []reflect.Type) shape {
	if t.Kind() == reflect.Int16 && spells(t) {
		return shape{kind: spelled}
	}
	if special(t) {
		return shape{}
	}
	switch kind := t.Kind(); kind {
	case reflect.Bool, reflect.String, reflect.Float64:
		return shape{kind: kind}
	case reflect.Map: // can only be left out
		return shape{kind: kind}
	case reflect.Int, reflect.Int16, reflect.Int32, reflect.Int64:
		return shape{kind: reflect.Int64, bits: t.Bits()}
	case reflect.Uint32, reflect.Uint64:
		return shape{kind: reflect.Uint64, bits: t.Bits()}
	case reflect.Struct:
		return shape{kind: kind, fields: fieldsOf(t, outer)}
	case reflect.Slice, reflect.Pointer:
		if slices.Contains(outer, t) {
			break
		}
		if elem := shapeOf(t.Elem(), append(outer, t)); elem.kind != reflect.Invalid {
			return shape{kind: kind, elem: &elem}
		}
	}
	return shape{}
}

// special reports whether a type has its own say in how encoding/json treats it.
func special(t reflect.Type) bool {
	return t == reflect.TypeFor[json.Number]() || slices.ContainsFunc([]reflect.Type{
		reflect.TypeFor[json.Marshaler](), reflect.TypeFor[json.Unmarshaler](),
		reflect.TypeFor[encoding.TextMarshaler](), reflect.TypeFor[encoding.TextUnmarshaler](),
		reflect.TypeFor[interface{ IsZero() bool }](),
	}, reflect.PointerTo(t).Implements)
}

// spells reports whether encoding/json writes and reads a type as its text.
func spells(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return t.Implements(reflect.TypeFor[encoding.TextMarshaler]()) && p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) &&
		!p.Implements(reflect.TypeFor[json.Marshaler]()) && !p.Implements(reflect.TypeFor[json.Unmarshaler]())
}

// in finds the field in its struct.
func (f *field) in(v reflect.Value) reflect.Value {
	v = v.Field(f.index)
	for _, i := range f.inner {
		v = v.Field(i)
	}
	return v
}
