// Package token puts tokens into a user's sample record, and finds them in any bytes. JSON, Avro
// and Protobuf store strings as they are, so neither needs a schema.
//
//	sample, err := token.ParseSample([]byte(`{"id":"{token}"}`))
//	value := sample.With("soak1a2b3c000017")
//	numbers := token.Prefix("soak1a2b3c").Find(value) // [17]
//
// Package app calls it. It keeps no state.
package token

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"soak/internal/yamlfile"
)

// The placeholders. Fixed is as long as a token, so the lengths in a binary record stay right.
const (
	Short = "{token}"
	Fixed = "SOAKTOKEN0000000"
)

const digits = 6

// Prefix begins the tokens of one run. A sink may still hold those of earlier runs.
type Prefix string

// PrefixOf takes it from a run's id, which is hexadecimal.
func PrefixOf(run string) Prefix { return Prefix(fmt.Sprintf("soak%06.6s", run)) }

// Find lists the numbers of the tokens in data, each as often as it is there. Case does not
// matter: applications change it.
func (p Prefix) Find(data []byte) (numbers []int) {
	for width := len(p) + digits; ; data = data[1:] {
		i := bytes.IndexAny(data, "sS")
		if i < 0 || len(data)-i < width {
			return numbers
		}
		if data = data[i:]; !bytes.EqualFold(data[:len(p)], []byte(p)) {
			continue
		}
		if n, err := strconv.ParseUint(string(data[len(p):width]), 10, 31); err == nil && n > 0 {
			numbers = append(numbers, int(n))
		}
	}
}

// Count counts the tokens in a stream of any length, by their numbers.
func (p Prefix) Count(r io.Reader) (map[int]int, error) {
	counts, buf, kept := map[int]int{}, make([]byte, 64<<10), 0
	for {
		n, err := r.Read(buf[kept:])
		data := buf[:kept+n]
		for _, number := range p.Find(data) {
			counts[number]++
		}
		// Too short for a token, so none is counted twice.
		kept = copy(buf, data[max(0, len(data)-len(p)-digits+1):])
		if err == io.EOF {
			return counts, nil
		} else if err != nil {
			return nil, err
		}
	}
}

// Sample is a key or a value with placeholders. nil is a record's null.
type Sample []byte

// Errors of ParseSample.
var (
	ErrNoPlaceholder = errors.New("it has no placeholder for the token")
	ErrBinary        = errors.New("it is binary, and a token is longer than " + Short)
)

// ParseSample takes a binary record as it is. Text becomes UTF-8, without the line end that editors
// add.
func ParseSample(src []byte) (Sample, error) {
	if text, err := yamlfile.Decode(src); err == nil && isText(text) {
		src = []byte(strings.ReplaceAll(strings.TrimRight(text, "\r\n"), Short, Fixed))
	}
	switch {
	case bytes.Contains(src, []byte(Short)):
		return nil, ErrBinary
	case !bytes.Contains(src, []byte(Fixed)):
		return nil, ErrNoPlaceholder
	}
	return src, nil
}

// isText is false for Protobuf, too, whose first field begins with the byte of a line feed.
func isText(s string) bool {
	control := strings.ContainsFunc(s, func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\r\n", r) })
	return !control && (!strings.HasPrefix(s, "\n") || json.Valid([]byte(s)))
}

// With fills every placeholder.
func (s Sample) With(token string) []byte {
	if s == nil {
		return nil
	}
	return bytes.ReplaceAll(s, []byte(Fixed), []byte(token))
}
