// Package mutation is the switch that the sites of mutants ask. Only an overlay adds it to a build.
// SOAK_MUTANT is the id of the mutant that is on, or "watch" to report what each would change.
package mutation

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"os"
	"reflect"
	"strconv"
	"sync/atomic"
)

var (
	// InNode is true while a node's code runs. The simulator sets it around each call.
	InNode = len(os.Args) > 1 && os.Args[1] == "broker"
	inUse  atomic.Bool

	active, _    = strconv.ParseUint(os.Getenv("SOAK_MUTANT"), 16, 32)
	watching     = os.Getenv("SOAK_MUTANT") == "watch"
	changed      = map[uint64]bool{} // has each site that was reached
	responses, _ = os.Create(os.Getenv("SOAK_RESPONSES"))
)

// Enter is InNode for the nodes of a search, of which some are the reference.
func Enter(underTest bool) (leave func()) {
	if active == 0 && !watching {
		return func() {}
	}
	if inUse.Swap(true) {
		fmt.Fprintln(os.Stderr, "two embedded nodes run at once, and there is only one switch")
		os.Exit(99)
	}
	InNode = underTest
	return func() { InNode = false; inUse.Store(false) }
}

// On reports whether a site is to do the wrong thing. differs says whether that would be a change.
func On(id uint64, differs bool) bool {
	if !InNode {
		return false
	}
	if watching {
		if before, reached := changed[id]; !reached || differs && !before {
			changed[id] = differs
			fmt.Fprintf(os.Stderr, "mutant %08x changes: %v\n", id, differs)
		}
	}
	return id == active
}

func Swap[T comparable](id uint64, was, is T) T {
	if On(id, was != is) {
		return is
	}
	return was
}

func Not(id uint64, was bool) bool { return Swap(id, was, !was) }

func LSS[T cmp.Ordered](id uint64, a, b T) bool { return Swap(id, a < b, a <= b) }
func LEQ[T cmp.Ordered](id uint64, a, b T) bool { return Swap(id, a <= b, a < b) }
func GTR[T cmp.Ordered](id uint64, a, b T) bool { return Swap(id, a > b, a >= b) }
func GEQ[T cmp.Ordered](id uint64, a, b T) bool { return Swap(id, a >= b, a > b) }

// Join is a && b() if and is true, or else a || b().
func Join(id uint64, and, a bool, b func() bool) bool {
	if and != On(id, true) {
		return a && b()
	}
	return a || b()
}

func Add[T ~int | ~int16 | ~int32 | ~int64 | ~uint16 | ~uint32 | ~uint64](id uint64, v T, by int) T {
	return Swap(id, v, v+T(by))
}

// Falsify changes a copy of v: a list loses its last item, and any other value becomes another.
func Falsify[T any](id uint64, v T) T {
	if !watching && id != active {
		return v
	}
	wrong := v
	if On(id, falsify(reflect.ValueOf(&wrong).Elem())) {
		return wrong
	}
	return v
}

func falsify(v reflect.Value) (differs bool) {
	switch kind := v.Kind(); {
	case v.CanInt():
		v.SetInt(v.Int() + 1)
	case v.CanUint():
		v.SetUint(v.Uint() + 1)
	case kind == reflect.Bool:
		v.SetBool(!v.Bool())
	case kind == reflect.String:
		v.SetString(v.String() + "x")
	case kind == reflect.Array:
		return falsify(v.Index(0))
	case kind == reflect.Slice && v.Len() > 0:
		v.Set(v.Slice3(0, v.Len()-1, v.Len()-1))
	case kind == reflect.Pointer && !v.IsNil():
		own := reflect.New(v.Type().Elem())
		own.Elem().Set(v.Elem())
		v.Set(own)
		return falsify(own.Elem())
	default:
		return false
	}
	return true
}

// Sent logs a response to the file SOAK_RESPONSES: when and to whom, a checksum, and error codes.
func Sent(now int64, conn uint64, response interface{ AppendTo([]byte) []byte }) {
	if responses != nil && response != nil {
		sum := crc32.ChecksumIEEE(response.AppendTo(nil))
		fmt.Fprintf(responses, "%d/%d %x%s\n", now, conn, sum, codes(reflect.ValueOf(response).Elem()))
	}
}

func codes(v reflect.Value) (text string) {
	switch {
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		for i := range v.Len() {
			text += codes(v.Index(i))
		}
	case v.Kind() == reflect.Struct:
		if code := v.FieldByName("ErrorCode"); code.IsValid() && code.Int() != 0 {
			text = fmt.Sprintf(" %s=%d", v.Type().Name(), code.Int())
		}
		for i := range v.NumField() {
			text += codes(v.Field(i))
		}
	}
	return text
}
