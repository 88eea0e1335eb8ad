package families

import (
	"math"
	"reflect"
	"strings"
	"unicode"
)

// Values at the edges of each type. The texts are valid UTF-8, as a Java server would replace other
// bytes, and then rightly describe another name than the one that was sent.
var (
	edgeTexts  = []string{"", " ", "*", "<default>", "a,b=c", "ä:/../%s\t", "(", strings.Repeat("x", 300)}
	edgeFloats = []float64{0, -1, 0.5, math.MaxFloat64, math.Inf(1), math.NaN()}

	// nameStyles end the names of a session's objects. A server may take a control character for
	// a protocol error, so only odd texts have one.
	nameStyles = []string{"", "", ".a_b-c", " ä:/../%s", "," + strings.Repeat("x", 200)}
	// topicNameStyles have only what a topic's name may have.
	topicNameStyles = []string{"", ".a.b", "_A-0", strings.Repeat("x", 200)}
)

// highestFree bounds the ordinary values of a number without a role.
const highestFree = 100

// free draws an ordinary value for a field without a role, which is no array and no struct.
func (d *drawing) free(t reflect.Type) any {
	switch t.Kind() {
	case reflect.Bool:
		return d.oneIn(2)
	case reflect.Pointer, reflect.String:
		return d.letters()
	case reflect.Slice:
		return d.freeBytes()
	case reflect.Array:
		return [16]byte(d.bytes(16))
	default:
		return 1 + d.IntN(highestFree)
	}
}

// odd draws any value that such a field can hold, mostly one at an edge.
func (d *drawing) odd(t reflect.Type) any {
	switch t.Kind() {
	case reflect.Bool:
		return d.free(t)
	case reflect.Float64:
		return pick(d.Rand, edgeFloats)
	case reflect.String:
		return d.oddText()
	case reflect.Pointer:
		return pick(d.Rand, []any{nil, d.oddText(), d.oddText()})
	case reflect.Slice, reflect.Array:
		return pick(d.Rand, []any{nil, d.free(t)})
	default:
		highest := int64(math.MaxInt64 >> (64 - t.Bits()))
		return pick(d.Rand, []int64{0, 1, 2, -1, -2, highest, -highest - 1, d.Int64N(highest)})
	}
}

func (d *drawing) oddText() string {
	if d.oneIn(3) {
		return d.letters()
	}
	return pick(d.Rand, edgeTexts)
}

func (d *drawing) letters() string {
	const mostLetters, latinLetters = 20, 0x230
	letters := make([]rune, 1+d.IntN(mostLetters))
	for i := range letters {
		letters[i] = ' ' + d.Int32N(latinLetters)
		if unicode.IsControl(letters[i]) {
			letters[i] = '_'
		}
	}
	return string(letters)
}

func (d *drawing) freeBytes() []byte {
	const most = 64
	return d.bytes(1 + d.IntN(most))
}

func (d *drawing) bytes(n int) []byte {
	random := make([]byte, n)
	for i := range random {
		random[i] = byte(d.Uint32())
	}
	return random
}
