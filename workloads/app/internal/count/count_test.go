package count

import (
	"maps"
	"testing"
)

var keys = []string{"key-1", "key-12"}

func TestCountsInRecords(t *testing.T) {
	for _, c := range []struct {
		field, key, value string
		wantKey, want     int // 0: there is none
	}{
		{"n", "key-12", `{"n":7}`, 2, 7},
		{"a.n", `"key-1"`, "\x00\x00\x00\x00\x01" + `{"a":{"n":"7.0"}}`, 1, 7},
		{"n", "", `{"user":"key-12","n":7}`, 2, 7},
		{".", "key-1", "1234", 1, 1234},
		{".", "key-1", "\x00\x00\x00\x00\x00\x00\x01\x00", 1, 256},
		{".", "key-1", "\x00\x00\x00\x07", 1, 7},
		{".", "key-1", "words", 0, 0},
		{"n", "key-123", `{"n":7}`, 0, 0},
		{"n", "key-1", `{"m":7}`, 0, 0},
		{"n", "key-1", `{"n":NaN}`, 0, 0},
		{"n", "key-1", "", 0, 0},
	} {
		key, n, has := NewReader(c.field, keys).InRecord([]byte(c.key), []byte(c.value))
		if has != (c.wantKey > 0) || has && (key != c.wantKey || n != c.want) {
			t.Errorf("%+v: key %d, count %d, %t", c, key, n, has)
		}
	}
}

func TestCountsInLines(t *testing.T) {
	for line, want := range map[string]map[int]int{
		"key-12|7":                       {2: 7},
		"7,key-12":                       {2: 7},
		"key-12 7 soak1a2b3c000018":      {2: 7},
		`{"user":"key-1","n":7,"at":99}`: {1: 7},
		`{"key-1":3,"key-12":{"n":4}}`:   {1: 3, 2: 4},
		"user|n":                         {},
	} {
		got := map[int]int{}
		if NewReader("n", keys).InLine([]byte(line), got); !maps.Equal(got, want) {
			t.Errorf("%s: %v", line, got)
		}
	}
}
