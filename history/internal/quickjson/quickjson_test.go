package quickjson

import (
	"encoding/json"
	"math"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

type Place struct {
	Topic  string `json:"topic"`
	Number int16  `json:"number,omitempty"`
}

// record has every shape that is written.
type record struct {
	First int32 `json:"first,omitempty"`
	Place
	Hash    uint64    `json:"hash,string,omitempty"`
	Small   uint32    `json:"small"`
	Done    bool      `json:"done"`
	Offsets []int64   `json:"offsets"`
	Groups  [][]int32 `json:"groups,omitempty"`
	Names   []string  `json:"names,omitzero"`
	Places  []Place   `json:"places,omitempty"`
	Zero    Place     `json:"zero,omitzero"`
	Never   Place     `json:"never,omitempty"`
	Next    *Place    `json:"next,omitempty"`
	Level   level     `json:"level"`
}

// level is written by its name.
type level int16

func (l level) MarshalText() ([]byte, error) { return []byte("L" + strconv.Itoa(int(l))), nil }

func (l *level) UnmarshalText(text []byte) error {
	n, err := strconv.ParseInt(strings.TrimPrefix(string(text), "L"), 10, 16)
	*l = level(n)
	return err
}

// measured has the shape that is only read, too.
type measured struct {
	Record record  `json:"record"`
	Cores  float64 `json:"cores"`
}

func write[T any](v *T) ([]byte, bool) {
	w := Writer{EscapeHTML: true}
	w.Object(FieldsOf(reflect.TypeFor[T]()), reflect.ValueOf(v).Elem())
	return w.Data, !w.Failed
}

func read[T any](line []byte) (*T, bool) {
	v, r := new(T), NewReader(line)
	r.Object(FieldsOf(reflect.TypeFor[T]()), reflect.ValueOf(v).Elem())
	return v, r.Close()
}

// agrees fails if a line is read, and encoding/json refuses it or reads something else.
func agrees[T any](t rapid.TB, line []byte) (wasRead bool) {
	got, ok := read[T](line)
	if !ok {
		return false
	}
	want := new(T)
	if err := json.Unmarshal(line, want); err != nil {
		t.Fatalf("%s was read, but: %v", line, err)
	}
	if !reflect.DeepEqual(want, got) {
		t.Fatalf("%s\n%s", line, cmp.Diff(want, got))
	}
	return true
}

func TestItWritesWhatEncodingJSONWrites(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := rapid.Make[record]().Draw(t, "record")
		want, err := json.Marshal(&v)
		if got, ok := write(&v); err != nil || !ok || string(got) != string(want) {
			t.Fatalf("wrote %v, %v:\n got %s\nwant %s", ok, err, got, want)
		}
		agrees[record](t, want)
	})
}

const ordinary = `{"record":{"first":-7,"topic":"a<b","number":32767,"hash":"18446744073709551615","small":4294967295,` +
	`"done":true,"offsets":[0,1,2,3,4,5,6,-7,9223372036854775807],"groups":[[1,-2],[],null],"names":["x",""],` +
	`"places":[{"topic":"t"},{}],"zero":{"number":1},"never":{},"next":{"topic":"n"},"level":"L3"},"cores":1.5e-3}`

func TestALineWithOneChangeIsReadAlikeOrNotAtAll(t *testing.T) {
	if !agrees[measured](t, []byte(ordinary)) {
		t.Fatal("the ordinary line is not read")
	}
	for at := range len(ordinary) {
		agrees[measured](t, []byte(ordinary[:at]))
		agrees[measured](t, []byte(ordinary[:at]+ordinary[at+1:]))
		for _, b := range []byte("0189-+.e\"\\,:{}[] a\n\xff") {
			agrees[measured](t, []byte(ordinary[:at]+string([]byte{b})+ordinary[at:]))
			agrees[measured](t, []byte(ordinary[:at]+string([]byte{b})+ordinary[at+1:]))
		}
	}
}

func TestOtherTypesAreLeftToEncodingJSON(t *testing.T) {
	type chain struct {
		Next *chain `json:"next"`
	}
	for name, v := range map[string]any{
		"no tag": struct{ A int }{},
		"a map": struct {
			A map[string]int `json:"a,omitempty"`
		}{map[string]int{"b": 1}},
		"bytes": struct {
			A []byte `json:"a"`
		}{},
		"a marshaler": struct {
			A time.Time `json:"a,omitzero"`
		}{},
		"a quoted string": struct {
			A string `json:"a,string"`
		}{},
		"a hidden field": struct {
			Place
			Topic int `json:"topic"`
		}{},
		"a type that contains itself": chain{&chain{}},
		"floating point":              measured{Cores: math.Pi},
	} {
		var w Writer
		if w.Object(FieldsOf(reflect.TypeOf(v)), reflect.ValueOf(v)); !w.Failed {
			t.Errorf("%s: wrote %s", name, w.Data)
		}
	}
}

func FuzzReader(f *testing.F) {
	f.Add([]byte(ordinary))
	f.Fuzz(func(t *testing.T, line []byte) { agrees[measured](t, line) })
}
