package sim

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"reflect"
	"unsafe"

	"soak/history"
)

// hasher folds everything that was observed into one number: every field of every record, in its
// own type and in the order of its definition. Equal hashes mean equal runs, without writing them.
// Only one build is sure to give a seed the same hash again.
type hasher struct {
	sum    uint64
	bodies map[reflect.Type]fold // of the events so far, by the pointer's type
}

// event leaves out a history.Detail, since Options.Steps adds some and must not change the hash.
// It leaves out Seq too, which counts them.
func (h *hasher) event(e *history.Event) (hashed bool) {
	if _, is := e.Body.(history.Detail); is {
		return false
	}
	body := reflect.ValueOf(e.Body)
	hashBody := h.bodies[body.Type()]
	if hashBody == nil {
		hashBody = foldOf(body.Type().Elem())
		h.bodies[body.Type()] = hashBody
	}
	h.word(uint64(e.Node))
	h.word(e.Boot)
	h.word(uint64(e.Time))
	h.text(e.Body.Kind())
	hashBody(h, body.UnsafePointer())
	return true
}

func newHasher() hasher { return hasher{bodies: map[reflect.Type]fold{}} }

func (h *hasher) operation(op *history.Operation) { hashOperation(h, unsafe.Pointer(op)) }
func (h *hasher) fault(f *history.Fault)          { hashFault(h, unsafe.Pointer(f)) }

func (h *hasher) word(w uint64) {
	s := (h.sum ^ w) * 0xff51afd7ed558ccd
	h.sum = s ^ s>>32
}

func (h *hasher) text(s string) {
	h.word(uint64(len(s)))
	for ; len(s) >= 8; s = s[8:] {
		h.word(uint64(s[0]) | uint64(s[1])<<8 | uint64(s[2])<<16 | uint64(s[3])<<24 | uint64(s[4])<<32 | uint64(s[5])<<40 | uint64(s[6])<<48 | uint64(s[7])<<56)
	}
	if len(s) > 0 {
		var rest [8]byte
		copy(rest[:], s)
		h.word(binary.LittleEndian.Uint64(rest[:]))
	}
}

// fold adds the value of one type at an address to a hash. It is made once for each type: to look at
// every value by reflection would take the simulator several times as long.
type fold func(h *hasher, at unsafe.Pointer)

var (
	hashOperation = foldOf(reflect.TypeFor[history.Operation]())
	hashFault     = foldOf(reflect.TypeFor[history.Fault]())
)

// foldOf makes the fold of a type.
func foldOf(t reflect.Type) fold {
	switch t.Kind() {
	case reflect.String:
		return func(h *hasher, at unsafe.Pointer) { h.text(*(*string)(at)) }
	case reflect.Bool:
		return func(h *hasher, at unsafe.Pointer) { h.word(uint64(*(*uint8)(at))) }
	case reflect.Int16:
		return func(h *hasher, at unsafe.Pointer) { h.word(uint64(*(*int16)(at))) }
	case reflect.Int32, reflect.Uint32:
		return func(h *hasher, at unsafe.Pointer) { h.word(uint64(*(*uint32)(at))) }
	case reflect.Int:
		return func(h *hasher, at unsafe.Pointer) { h.word(uint64(*(*int)(at))) }
	case reflect.Int64, reflect.Uint64:
		return func(h *hasher, at unsafe.Pointer) { h.word(*(*uint64)(at)) }
	case reflect.Slice:
		each, size := foldOf(t.Elem()), t.Elem().Size()
		return func(h *hasher, at unsafe.Pointer) {
			list := *(*[]byte)(at) // its length counts elements
			h.word(uint64(len(list)))
			for i := range uintptr(len(list)) {
				each(h, unsafe.Add(unsafe.Pointer(unsafe.SliceData(list)), i*size))
			}
		}
	case reflect.Pointer:
		target := foldOf(t.Elem())
		return func(h *hasher, at unsafe.Pointer) {
			if pointer := *(*unsafe.Pointer)(at); pointer == nil {
				h.word(0)
			} else {
				h.word(1)
				target(h, pointer)
			}
		}
	case reflect.Struct:
		return foldOfStruct(t)
	}
	return foldOfJSON(t)
}

// foldOfJSON is for maps, whose keys JSON sorts, and for payloads, which may be of any type.
func foldOfJSON(t reflect.Type) fold {
	return func(h *hasher, at unsafe.Pointer) {
		value := reflect.NewAt(t, at).Elem().Interface()
		text, err := json.Marshal(value)
		if err != nil {
			panic(fmt.Sprintf("sim: a %T cannot be hashed: %v", value, err))
		}
		if payload, is := value.(history.Payload); is {
			h.text(string(payload.PayloadKind()))
		}
		h.text(string(text))
	}
}

func foldOfStruct(t reflect.Type) fold {
	type field struct {
		offset uintptr
		fold   fold
	}
	var fields []field
	for f := range t.Fields() {
		fields = append(fields, field{f.Offset, foldOf(f.Type)})
	}
	return func(h *hasher, at unsafe.Pointer) {
		for _, f := range fields {
			f.fold(h, unsafe.Add(at, f.offset))
		}
	}
}
