// Package eachfield helps tests of encoders that list a record's fields by hand. Without such a
// test, a field that is added later would be lost silently.
package eachfield

import (
	"fmt"
	"reflect"
)

// Vary changes each field below *record in turn, calls check with the field's path, and restores
// the field. It does not follow nil pointers.
func Vary[T any](record *T, check func(path string)) {
	vary(reflect.ValueOf(record).Elem(), reflect.TypeFor[T]().Name(), check)
}

func vary(v reflect.Value, path string, check func(string)) {
	defer v.Set(reflect.ValueOf(v.Interface()))
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			vary(v.Field(i), path+"."+v.Type().Field(i).Name, check)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			vary(v.Elem(), path, check)
		}
	case reflect.Interface: // of a pointer
		if !v.IsNil() {
			vary(v.Elem().Elem(), path, check)
		}
	case reflect.Slice:
		if v.Len() == 0 {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		}
		vary(v.Index(0), path+"[0]", check)
	default:
		change(v, path)
		check(path)
	}
}

func change(v reflect.Value, path string) {
	switch {
	case v.CanInt():
		v.SetInt(v.Int() + 1)
	case v.CanUint():
		v.SetUint(v.Uint() + 1)
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.Kind() == reflect.String:
		v.SetString("x" + v.String())
	default:
		panic(fmt.Sprintf("eachfield: cannot change %s, a %s", path, v.Type()))
	}
}
