package gotest

import (
	"fmt"
	"iter"
	"reflect"
	"slices"
)

func (p Path) with(element any) Path { return append(slices.Clip(p), element) }

// field is the last name of the path.
func (p Path) field() string {
	for _, element := range slices.Backward(p) {
		switch e := element.(type) {
		case string:
			return e
		case Consumed:
			return "records"
		}
	}
	return ""
}

// In reads a message along the path; nil if it has nothing there.
func (p Path) In(message any) any {
	v := reflect.Indirect(reflect.ValueOf(message))
	for _, element := range p {
		name, isName := element.(string)
		switch {
		case isName && v.Kind() == reflect.Struct:
			v = v.FieldByName(name)
		case v.Kind() == reflect.Slice && itemIndex(v, element) >= 0:
			v = v.Index(itemIndex(v, element))
		default:
			return nil
		}
		v = reflect.Indirect(v)
	}
	if !v.IsValid() {
		return nil
	}
	return v.Interface()
}

// itemIndex finds the item that an index or a Key chooses; -1 if there is none.
func itemIndex(list reflect.Value, element any) int {
	key, byKey := element.(Key)
	for i := range list.Len() {
		if element == i {
			return i
		}
		if byKey && fmt.Sprint(Path{key.Field}.In(list.Index(i).Interface())) == fmt.Sprint(key.Value) {
			return i
		}
	}
	return -1
}

// Leaves yields the numbers, strings and ids of a message.
func Leaves(message any) iter.Seq2[Path, reflect.Value] {
	return func(yield func(Path, reflect.Value) bool) { walk(reflect.ValueOf(message), nil, yield) }
}

func walk(v reflect.Value, path Path, yield func(Path, reflect.Value) bool) bool {
	v = reflect.Indirect(v)
	goOn := true
	switch {
	case !v.IsValid() || !v.CanInterface() || v.Type() == bytesType:
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			goOn = goOn && walk(v.Field(i), path.with(v.Type().Field(i).Name), yield)
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			goOn = goOn && walk(v.Index(i), path.with(i), yield)
		}
	default:
		return yield(path, v)
	}
	return goOn
}
