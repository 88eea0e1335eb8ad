package token

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"soak/internal/input/userfile"
)

// The placeholders of text.
const (
	Short  = "{token}"
	UUID   = "{uuid}"
	Number = "{number}"
	Key    = "{key}"

	nowMillis  = "{now.ms}"
	nowSeconds = "{now.s}"
	nowText    = "{now.iso}"
)

// The placeholders of binary records. They are as long as a token, so lengths stay right.
const (
	Fixed     = "SOAKTOKEN0000000"
	FixedUUID = "50ac0000-0000-4000-8000-000000000000"
)

// Values are what the placeholders of one record stand for.
type Values struct {
	prefix      Prefix
	number, key int
	now         time.Time
}

// Values returns those of a token. With the key 0, {key} is no placeholder.
func (p Prefix) Values(number, key int) Values {
	return Values{prefix: p, number: number, key: key}
}

// At adds the record's time.
func (v Values) At(now time.Time) Values {
	v.now = now
	return v
}

// Sample is a key, a value, a header or a command with placeholders. The zero value is null.
type Sample struct {
	data   []byte
	binary bool
}

// ErrBinary is the error of ParseSample.
var ErrBinary = errors.New("it is binary, and a token is longer than " + Short + " or " + UUID)

// Text is the sample of a flag's value.
func Text(text string) Sample { return Sample{data: []byte(text)} }

// ParseSample takes a binary record as it is. Text becomes UTF-8, without the line end that editors
// add.
func ParseSample(src []byte) (Sample, error) {
	has := func(a, b string) bool { return bytes.Contains(src, []byte(a)) || bytes.Contains(src, []byte(b)) }
	// Avro can look like text, and writes the number 5 as a line feed.
	encoded := has(Fixed, FixedUUID) && !has(Short, UUID) && !bytes.HasPrefix(src, []byte("\ufeff"))
	if text, err := userfile.Text(src); err == nil && isText(text) && !encoded {
		return Text(strings.TrimRight(text, "\r\n")), nil
	}
	if has(Short, UUID) {
		return Sample{}, ErrBinary
	}
	return Sample{src, true}, nil
}

// isText is false for Protobuf, too, whose first field begins with the byte of a line feed.
func isText(s string) bool {
	control := strings.ContainsFunc(s, func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\r\n", r) })
	return !control && (!strings.HasPrefix(s, "\n") || json.Valid([]byte(s)))
}

// Binary reports whether it is no text.
func (s Sample) Binary() bool { return s.binary }

// Has reports whether it has one of these placeholders.
func (s Sample) Has(placeholders ...string) bool {
	for _, p := range placeholders {
		if bytes.Contains(s.data, []byte(p)) {
			return true
		}
	}
	return false
}

// HasToken reports whether it carries the token, in either form.
func (s Sample) HasToken() bool { return s.Has(Short, UUID, Fixed, FixedUUID) }

// HasTime reports whether it carries the time, in any form.
func (s Sample) HasTime() bool { return s.Has(nowMillis, nowSeconds, nowText) }

// With fills every placeholder. It leaves a shell's ${number} alone.
func (s Sample) With(v Values) []byte {
	if s.data == nil {
		return nil
	}
	word, uuid := fmt.Sprintf("%s%0*d", v.prefix, digits, v.number), fmt.Sprintf("%s%0*d", v.prefix.UUID(), digits, v.number)
	pairs := []string{Fixed, word, FixedUUID, uuid}
	if !s.binary {
		pairs = append(pairs, Short, word, "$"+UUID, "$"+UUID, UUID, uuid, "$"+Number, "$"+Number, Number, strconv.Itoa(v.number))
		pairs = append(pairs, nowMillis, strconv.FormatInt(v.now.UnixMilli(), 10), nowSeconds, strconv.FormatInt(v.now.Unix(), 10),
			nowText, v.now.UTC().Format("2006-01-02T15:04:05.000Z"))
	}
	if !s.binary && v.key > 0 {
		pairs = append(pairs, "$"+Key, "$"+Key, Key, strconv.Itoa(v.key))
	}
	return []byte(strings.NewReplacer(pairs...).Replace(string(s.data)))
}
