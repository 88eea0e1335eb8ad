package bounded

import (
	"bytes"
	"reflect"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// shape is how a field is encoded.
type shape uint8

const (
	fixed shape = iota
	text
	blob
	array
	structure
	nullable // a structure
)

type field struct {
	name   string
	shape  shape
	size   int     // fixed: on the wire; array: of an element in memory
	parts  []field // of a structure, or the one element
	tagged map[uint32]*field
}

// layout is one version of a response.
type layout struct {
	flexible bool
	body     field
}

var layouts sync.Map // by key and version

// layoutOf is nil if franz-go does not know the response.
func layoutOf(key kmsg.Key, version int16) *layout {
	id := [2]int16{int16(key), version}
	if l, known := layouts.Load(id); known {
		return l.(*layout)
	}
	resp := key.Response()
	if resp == nil || version < 0 || version > resp.MaxVersion() {
		return nil
	}
	resp.SetVersion(version)
	l := &layout{resp.IsFlexible(), specimen{resp}.learn("", reflect.ValueOf(resp).Elem())}
	layouts.Store(id, l)
	return l
}

// specimen shows a layout, which kmsg has only as code: a version has a field if changing the field
// changes the encoding. So no table of ours can fall behind the library.
type specimen struct{ kmsg.Response }

// learn describes a value that is a part of the specimen. The whole has no name.
func (s specimen) learn(name string, v reflect.Value) field {
	f := field{name: name}
	switch t := v.Type(); {
	case t.Kind() == reflect.String, t == reflect.TypeFor[*string]():
		f.shape = text
	case t == reflect.TypeFor[[]byte]():
		f.shape = blob
	case t.Kind() == reflect.Slice:
		change(v)
		f.shape, f.size, f.parts = array, int(t.Elem().Size()), []field{s.learn(name, v.Index(0))}
	case t.Kind() == reflect.Pointer:
		v.Set(fresh(t.Elem()))
		f.shape, f.parts = nullable, []field{s.learn(name, v.Elem())}
	case t.Kind() == reflect.Struct:
		f.shape, f.tagged = structure, map[uint32]*field{}
		s.learnParts(&f, v)
	default:
		f.size = int(t.Size())
	}
	return f
}

func (s specimen) learnParts(f *field, v reflect.Value) {
	before, old := s.AppendTo(nil), reflect.ValueOf(v.Interface())
	tagsAt := -1 // where the number of its tagged fields is
	if tags := v.FieldByName("UnknownTags"); tags.IsValid() && s.IsFlexible() {
		tags.Addr().Interface().(*kmsg.Tags).Set(127, nil)
		// Within a tagged field, that field's size comes first. Tagged fields are never nested.
		if at := firstDifference(before, s.AppendTo(nil)); before[at] == 0 {
			tagsAt = at
		}
		v.Set(old)
	}
	for i := range v.NumField() {
		name, part := v.Type().Field(i).Name, v.Field(i)
		if name == "Version" && f.name == "" {
			continue
		}
		change(part)
		switch after := s.AppendTo(nil); {
		case bytes.Equal(before, after):
		case firstDifference(before, after) == tagsAt: // it stays changed, as a default is not encoded
			f.tagged[uint32(after[tagsAt+1])] = new(s.learn(name, part))
		default:
			v.Set(old)
			f.parts = append(f.parts, s.learn(name, part))
		}
		v.Set(old)
	}
}

func firstDifference(a, b []byte) (at int) {
	for at < min(len(a), len(b)) && a[at] == b[at] {
		at++
	}
	return at
}

// change makes a value another one, and writes to nothing that its copies share.
func change(v reflect.Value) {
	switch kind := v.Kind(); {
	case v.CanInt():
		v.SetInt(v.Int() + 1)
	case v.CanUint():
		v.SetUint(v.Uint() + 1)
	case v.CanFloat():
		v.SetFloat(v.Float() + 1)
	case kind == reflect.Bool:
		v.SetBool(!v.Bool())
	case kind == reflect.String:
		v.SetString(v.String() + "x")
	case kind == reflect.Array:
		change(v.Index(0))
	case kind == reflect.Slice:
		v.Set(reflect.Append(v.Slice3(0, v.Len(), v.Len()), fresh(v.Type().Elem()).Elem()))
	case kind == reflect.Pointer && v.IsNil():
		v.Set(fresh(v.Type().Elem()))
		change(v.Elem())
	case kind == reflect.Pointer:
		v.SetZero()
	case kind == reflect.Struct && v.Type() != reflect.TypeFor[kmsg.Tags]():
		for i := range v.NumField() {
			change(v.Field(i))
		}
	}
}

// fresh points to a value with the protocol's defaults.
func fresh(t reflect.Type) reflect.Value {
	p := reflect.New(t)
	if d, has := p.Interface().(interface{ Default() }); has {
		d.Default()
	}
	return p
}
