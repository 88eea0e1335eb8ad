package quickjson

import (
	"bytes"
	"encoding"
	"encoding/json"
	"reflect"
	"strconv"
	"sync"
)

// Reader reads one line from left to right. After a failure it reads nothing more. What it has
// read keeps no reference to the line.
type Reader struct {
	line   []byte
	at     int
	failed bool

	// Strings that were read before, by their hash. Most are the same few names, and records can
	// share them.
	known [1024]string
}

var readers = sync.Pool{New: func() any { return new(Reader) }}

// NewReader begins a line. Close ends it.
func NewReader(line []byte) *Reader {
	r := readers.Get().(*Reader)
	r.line, r.at, r.failed = line, 0, false
	return r
}

// Close reports whether the line was read to its end without a failure.
func (r *Reader) Close() bool {
	whole := !r.failed && r.at == len(r.line)
	r.line = nil
	readers.Put(r)
	return whole
}

// Unmarshal is json.Unmarshal for a struct that is zero.
func Unmarshal[T any](line []byte, to *T) error {
	v, r := reflect.ValueOf(to).Elem(), NewReader(line)
	if r.Object(FieldsOf(v.Type()), v); r.Close() {
		return nil
	}
	v.SetZero()
	return json.Unmarshal(line, to)
}

// Fail gives the line up.
func (r *Reader) Fail() { r.failed, r.at = true, len(r.line) }

// Has passes a literal text if it is next.
func (r *Reader) Has(text string) bool {
	end := r.at + len(text)
	if end > len(r.line) || string(r.line[r.at:end]) != text {
		return false
	}
	r.at = end
	return true
}

// Expect fails unless a literal text is next.
func (r *Reader) Expect(text string) {
	if !r.Has(text) {
		r.Fail()
	}
}

func (r *Reader) next(b byte) bool { return r.at < len(r.line) && r.line[r.at] == b }

func (r *Reader) has(b byte) bool {
	if !r.next(b) {
		return false
	}
	r.at++
	return true
}

func (r *Reader) expect(b byte) {
	if !r.has(b) {
		r.Fail()
	}
}

// Object reads into a struct that is zero.
func (r *Reader) Object(fields *Fields, v reflect.Value) {
	r.expect('{')
	r.Fields(fields, v)
	r.expect('}')
}

// Fields reads the rest of an open object into a struct that is zero. It stops before the first
// field that is unknown or out of order.
func (r *Reader) Fields(fields *Fields, v reflect.Value) {
	if fields.unknown {
		r.Fail()
	}
	for i := 0; i < len(fields.list) && !r.failed && !r.next('}'); i++ {
		f := &fields.list[i]
		key := f.key
		if r.line[r.at-1] == '{' {
			key = key[1:]
		}
		switch {
		case !r.Has(key):
		case f.bits > 0 && !f.quoted && f.inner == nil: // most fields, so it spares them two calls
			if x := v.Field(f.index); f.kind == reflect.Int64 {
				x.SetInt(r.Int(f.bits))
			} else {
				x.SetUint(r.Uint(f.bits))
			}
		case f.quoted:
			r.expect('"')
			r.value(&f.shape, f.in(v))
			r.expect('"')
		default:
			r.value(&f.shape, f.in(v))
		}
	}
}

func (r *Reader) value(s *shape, v reflect.Value) {
	switch s.kind {
	case reflect.Int64:
		v.SetInt(r.Int(s.bits))
	case reflect.Uint64:
		v.SetUint(r.Uint(s.bits))
	case reflect.String:
		v.SetString(r.shared(r.Text()))
	case reflect.Bool:
		if r.Has("true") {
			v.SetBool(true)
		} else {
			r.Expect("false")
		}
	case reflect.Float64:
		v.SetFloat(r.float())
	case spelled:
		if v.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText(r.Text()) != nil {
			r.Fail()
		}
	case reflect.Struct:
		r.Object(s.fields, v)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		r.value(s.elem, v.Elem())
	case reflect.Slice:
		if !r.Has("null") {
			r.list(s.elem, v)
		}
	default:
		r.Fail()
	}
}

// Uint reads a number that has at most so many bits.
func (r *Reader) Uint(bits int) uint64 {
	const safeDigits = 19 // so many cannot overflow
	rest := r.line[r.at:]
	var n uint64
	digits := 0
	for ; digits < len(rest) && rest[digits]-'0' <= 9; digits++ {
		n = n*10 + uint64(rest[digits]-'0')
	}
	r.at += digits
	if digits > safeDigits {
		var err error
		if n, err = strconv.ParseUint(string(rest[:digits]), 10, 64); err != nil {
			r.Fail()
		}
	}
	if digits == 0 || digits > 1 && rest[0] == '0' || n>>uint(bits) != 0 {
		r.Fail()
	}
	return n
}

// Int reads a number that has at most so many bits with its sign. It fails on the lowest one.
func (r *Reader) Int(bits int) int64 {
	if r.has('-') {
		return -int64(r.Uint(bits - 1))
	}
	return int64(r.Uint(bits - 1))
}

func (r *Reader) float() float64 {
	rest := r.line[r.at:]
	text := rest[:len(rest)-len(bytes.TrimLeft(rest, "0123456789+-.eE"))]
	r.at += len(text)
	x, err := strconv.ParseFloat(string(text), 64)
	if err != nil || !json.Valid(text) {
		r.Fail()
	}
	return x
}

// Text reads a string of plain ASCII. The result is a part of the line.
func (r *Reader) Text() []byte {
	r.expect('"')
	rest := r.line[r.at:]
	n := 0
	for n < len(rest) && plain[rest[n]] {
		n++
	}
	r.at += n
	r.expect('"')
	return rest[:n]
}

// shared copies a text, unless an equal one is known.
func (r *Reader) shared(text []byte) string {
	const longestName = 40
	if len(text) > longestName {
		return string(text)
	}
	var hash uint
	for _, b := range text {
		hash = hash*33 + uint(b)
	}
	known := &r.known[hash%uint(len(r.known))]
	if *known != string(text) {
		*known = string(text)
	}
	return *known
}

func (r *Reader) list(elem *shape, v reflect.Value) {
	r.expect('[')
	if r.has(']') {
		v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		return
	}
	room := r.guessLength(elem)
	if room > 8 && v.Type() == reflect.TypeFor[[]int64]() { // the columns of packs
		v.Set(reflect.ValueOf(r.column(room)))
	} else {
		v.Grow(room)
		for n := 0; n == 0 || r.has(','); n++ {
			v.Grow(1)
			v.SetLen(n + 1)
			r.value(elem, v.Index(n))
		}
	}
	r.expect(']')
}

// guessLength guesses how many elements the open list has. It is bounded, because a damaged line
// must not claim memory.
func (r *Reader) guessLength(elem *shape) int {
	const most = 4096
	rest, _, _ := bytes.Cut(r.line[r.at:], []byte{']'})
	switch {
	case elem.kind == reflect.Struct:
		return min(most, bytes.Count(rest, []byte("},{"))+1)
	case elem.bits > 0:
		return min(most, bytes.Count(rest, []byte{','})+1)
	}
	return 1
}

// column reads a list of numbers. Most have one digit.
func (r *Reader) column(room int) []int64 {
	all := make([]int64, 0, room)
	for more := true; more; more = r.has(',') {
		rest := r.line[r.at:]
		for ; len(rest) > 1 && rest[1] == ',' && rest[0]-'0' <= 9; rest = rest[2:] {
			all = append(all, int64(rest[0]-'0'))
		}
		r.at = len(r.line) - len(rest)
		all = append(all, r.Int(64))
	}
	return all
}
