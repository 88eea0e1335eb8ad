// Package count finds the count of a key in an application's output.
//
//	r := count.NewReader("stats.orders", []string{"key-1", "key-2"})
//	key, n, has := r.InRecord([]byte("key-2"), []byte(`{"stats":{"orders":7}}`)) // 2, 7, true
//
// Package app calls it. It keeps no state.
package count

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"soak/internal/text/english"
)

// plain is the field of an output that is only a number.
const plain = "."

// Reader knows the field and the keys. It numbers the keys from 1.
type Reader struct {
	field string
	keys  []string
	word  *regexp.Regexp // any key, between other words
}

// NewReader takes the names of nested fields with dots between them.
func NewReader(field string, keys []string) Reader {
	quote := func(key string) string { return regexp.QuoteMeta(strings.ToValidUTF8(key, "?")) }
	return Reader{field, keys, regexp.MustCompile(`(?i)(?:^|[^\w])(` + english.Join(keys, "|", quote) + `)(?:$|[^\w])`)}
}

// keyIn returns the first key in a text, and the text without it; 0 if there is none.
func (r Reader) keyIn(text []byte) (key int, rest []byte) {
	at := r.word.FindSubmatchIndex(text)
	if at == nil {
		return 0, nil
	}
	key = 1 + slices.IndexFunc(r.keys, func(k string) bool { return strings.EqualFold(k, string(text[at[2]:at[3]])) })
	return key, slices.Concat(text[:at[2]], text[at[3]:])
}

// InRecord looks for the key in a record's key, and then in its value. A plain number is text, or
// has the four or eight bytes of Java's serializers.
func (r Reader) InRecord(recordKey, value []byte) (key, n int, has bool) {
	if key, _ = r.keyIn(recordKey); key == 0 {
		key, _ = r.keyIn(value)
	}
	if r.field != plain {
		n, has = r.inJSON(value)
		return key, n, has && key > 0
	}
	if n, has = number(string(value)); !has && (len(value) == 4 || len(value) == 8) {
		wide := binary.BigEndian.Uint64(append(make([]byte, 8-len(value)), value...))
		n, has = int(min(wide, math.MaxInt32)), wide <= math.MaxInt32
	}
	return key, n, has && key > 0
}

var digits = regexp.MustCompile(`\b\d+(\.\d+)?\b`)

// InLine notes the counts in a line that a sink has printed. That is a JSON object with a key and
// the field, one whose fields are the keys, or a row whose last number is the count.
func (r Reader) InLine(line []byte, counts map[int]int) {
	key, rest := r.keyIn(line)
	if key == 0 {
		return
	}
	var object map[string]json.RawMessage
	if json.Unmarshal(line, &object) != nil {
		if all := digits.FindAll(rest, -1); all != nil {
			counts[key], _ = number(string(all[len(all)-1]))
		}
		return
	}
	if n, has := r.inJSON(line); has {
		counts[key] = n
	}
	for i, name := range r.keys {
		if n, has := number(string(object[name])); has {
			counts[i+1] = n
		} else if n, has := r.inJSON(object[name]); has {
			counts[i+1] = n
		}
	}
}

// inJSON skips what comes before the object, such as the header of a schema registry.
func (r Reader) inJSON(value []byte) (n int, has bool) {
	value = value[max(0, bytes.IndexByte(value, '{')):]
	for name := range strings.SplitSeq(r.field, ".") {
		var object map[string]json.RawMessage
		if json.Unmarshal(value, &object) != nil {
			return 0, false
		}
		value = object[name]
	}
	return number(string(value))
}

// number also takes 7.0 and "7".
func number(text string) (n int, is bool) {
	f, err := strconv.ParseFloat(strings.Trim(text, "\" \r\n"), 64)
	if err != nil || f < 0 || f > math.MaxInt32 || f != math.Trunc(f) {
		return 0, false
	}
	return int(f), true
}
