package search

import (
	"reflect"
	"sync"
)

// layout lists the fields that a message, or a part of it, has in one version.
type layout []slot

type slot struct {
	name  string
	index int
	typ   reflect.Type
	inner layout // of a struct, or of a list's structs
}

// message is a request or a response of kmsg.
type message interface {
	SetVersion(int16)
	GetVersion() int16
	AppendTo([]byte) []byte
	ReadFrom([]byte) error
}

type layoutKey struct {
	typ     reflect.Type
	version int16
}

var layouts sync.Map // of layoutKey

// layoutOf finds the fields of a version by sending a full message through kmsg's encoding: kmsg
// states them only in comments.
func layoutOf(m message) layout {
	key := layoutKey{reflect.TypeOf(m).Elem(), m.GetVersion()}
	if known, is := layouts.Load(key); is {
		return known.(layout)
	}
	full, read := newDefault(key.typ), newDefault(key.typ)
	occupy(full)
	sent, received := full.Addr().Interface().(message), read.Addr().Interface().(message)
	sent.SetVersion(key.version)
	received.SetVersion(key.version)
	if err := received.ReadFrom(sent.AppendTo(nil)); err != nil {
		panic("kmsg cannot read its own " + key.typ.Name() + ": " + err.Error())
	}
	l := survivors(full, read)
	layouts.Store(key, l)
	return l
}

func (l layout) has(name string) bool {
	for _, s := range l {
		if s.name == name {
			return true
		}
	}
	return false
}

// newDefault makes a value with the defaults of the protocol.
func newDefault(t reflect.Type) reflect.Value {
	v := reflect.New(t)
	if d, has := v.Interface().(interface{ Default() }); has {
		d.Default()
	}
	return v.Elem()
}

func isOwn(f reflect.StructField) bool { return f.Name == "Version" || f.Name == "UnknownTags" }

// occupy gives each field a value that is not its default.
func occupy(v reflect.Value) {
	const unusual = 3
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if !isOwn(v.Type().Field(i)) {
				occupy(v.Field(i))
			}
		}
	case reflect.Pointer:
		v.Set(newDefault(v.Type().Elem()).Addr())
		occupy(v.Elem())
	case reflect.Slice:
		v.Set(reflect.Append(v, newDefault(v.Type().Elem())))
		occupy(v.Index(0))
	case reflect.Array:
		occupy(v.Index(0))
	case reflect.String:
		v.SetString("x")
	case reflect.Bool:
		v.SetBool(!v.Bool())
	default:
		v.Set(reflect.ValueOf(unusual).Convert(v.Type()))
	}
}

func survivors(sent, read reflect.Value) (l layout) {
	for i := range sent.NumField() {
		f := sent.Type().Field(i)
		if isOwn(f) {
			continue
		}
		s := slot{name: f.Name, index: i, typ: f.Type}
		a, b := firstItem(sent.Field(i)), firstItem(read.Field(i))
		if !b.IsValid() {
			continue
		}
		if a.Kind() == reflect.Struct {
			s.inner = survivors(a, b)
		}
		if len(s.inner) > 0 || a.Kind() != reflect.Struct && a.Equal(b) {
			l = append(l, s)
		}
	}
	return l
}

// firstItem looks into lists and pointers. It is invalid for an empty one.
func firstItem(v reflect.Value) reflect.Value {
	if v.Kind() != reflect.Slice {
		return reflect.Indirect(v)
	}
	if v.Len() == 0 {
		return reflect.Value{}
	}
	return v.Index(0)
}
