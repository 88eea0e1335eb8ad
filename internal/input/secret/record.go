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
func Hidden[T any](s *Set, record T) T {
	if v, changed := s.hidden(reflect.ValueOf(&record).Elem()); changed {
		return v.Interface().(T)
	}
	return record
}

func (s *Set) hidden(v reflect.Value) (out reflect.Value, changed bool) {
	switch v.Kind() {
	case reflect.String:
		if v.Type() == reflect.TypeFor[string]() {
			if text := s.hideField(v.String()); text != v.String() {
				return reflect.ValueOf(text), true
			}
		}
	case reflect.Interface:
		return s.hidden(v.Elem())
	case reflect.Pointer:
		if to, is := s.hidden(v.Elem()); is {
			out = reflect.New(to.Type())
			out.Elem().Set(to)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if !v.Field(i).CanInterface() {
				continue
			}
			if field, is := s.hidden(v.Field(i)); is {
				if !out.IsValid() {
					out = reflect.New(v.Type()).Elem()
					out.Set(v)
				}
				out.Field(i).Set(field)
			}
		}
	case reflect.Slice:
		for i := range v.Len() {
			if element, is := s.hidden(v.Index(i)); is {
				if !out.IsValid() {
					out = reflect.AppendSlice(reflect.Zero(v.Type()), v)
				}
				out.Index(i).Set(element)
			}
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			if value, is := s.hidden(value); is {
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
