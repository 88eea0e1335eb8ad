package secret

import (
	"reflect"
	"strings"
)

// Hidden returns a record without secrets in the strings of its exported fields, at any depth. It
// copies what it changes, so others may still read the original.
//
// Checkers rely on kinds, ids and topics. So a string of a named type stays, and a string that is
// one name loses only a secret that no such name would hold by chance.
func Hidden[T any](s *Set, record T) T { return HiddenBy(s.hideField, record) }

// HiddenBy is Hidden with another way to hide the secrets of a string.
func HiddenBy[T any](hide func(string) string, record T) T {
	if v, changed := rewrite(hide).apply(reflect.ValueOf(&record).Elem()); changed {
		return v.Interface().(T)
	}
	return record
}

// rewrite changes each string of a record.
type rewrite func(string) string

func (f rewrite) apply(v reflect.Value) (out reflect.Value, changed bool) {
	switch v.Kind() {
	case reflect.String:
		if v.Type() == reflect.TypeFor[string]() {
			if text := f(v.String()); text != v.String() {
				return reflect.ValueOf(text), true
			}
		}
	case reflect.Interface:
		return f.apply(v.Elem())
	case reflect.Pointer:
		if to, is := f.apply(v.Elem()); is {
			out = reflect.New(to.Type())
			out.Elem().Set(to)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if !v.Field(i).CanInterface() {
				continue
			}
			if field, is := f.apply(v.Field(i)); is {
				if !out.IsValid() {
					out = reflect.New(v.Type()).Elem()
					out.Set(v)
				}
				out.Field(i).Set(field)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			if element, is := f.apply(v.Index(i)); is {
				if !out.IsValid() {
					out = reflect.AppendSlice(reflect.Zero(v.Type()), v)
				}
				out.Index(i).Set(element)
			}
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			if value, is := f.apply(value); is {
				if !out.IsValid() {
					out = reflect.MakeMap(v.Type())
					for key, value := range v.Seq2() {
						out.SetMapIndex(key, value)
					}
				}
				out.SetMapIndex(key, value)
			}
		}
	}
	return out, out.IsValid()
}

func (s *Set) hideField(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return r > 'z' || !inName(byte(r)) }) {
		return s.Hide(text)
	}
	return s.HideRare(text)
}
