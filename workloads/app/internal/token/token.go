// Package token puts tokens into a user's sample record, and finds them in any bytes. JSON, Avro
// and Protobuf store strings as they are, so neither needs a schema.
//
//	sample, err := token.ParseSample([]byte(`{"id":"{token}"}`))
//	value := sample.With(token.Prefix("soak1a2b3c").Values(17, 0))
//	numbers := token.Prefix("soak1a2b3c").Find(value) // [17]
//
// Package app calls it. It keeps no state.
package token

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"strconv"
	"strings"
)

const (
	digits = 6
	// Widest is the length of a token's longest form.
	Widest = len(FixedUUID)
)

// Prefix begins the tokens of one run. A sink may still hold those of earlier runs.
type Prefix string

// PrefixOf takes it from a run's id, which is hexadecimal.
func PrefixOf(run string) Prefix { return Prefix(fmt.Sprintf("soak%06.6s", run)) }

// UUID begins the same tokens in the form of a UUID, of version 4.
func (p Prefix) UUID() string {
	run := strings.TrimPrefix(string(p), "soak") + "000000"
	return "50ac" + run[:4] + "-" + run[4:6] + "00-4000-8000-000000"
}

// form is one way to write a token: a head, and behind it the number.
type form struct {
	head   []byte
	binary bool // as database drivers send a UUID: a byte has two digits
}

func (p Prefix) forms() []form {
	plain := strings.ReplaceAll(p.UUID(), "-", "")
	all := []form{{head: []byte(p)}, {head: []byte(p.UUID())}, {head: []byte(plain)}}
	if head, err := hex.DecodeString(plain); err == nil {
		all = append(all, form{head, true})
	}
	return all
}

// read returns the token that data begins with, and its length; 0 if there is none.
func (f form) read(data []byte) (number, length int) {
	if length = len(f.head) + digits; f.binary {
		length -= digits / 2
	}
	if len(data) < length {
		return 0, 0
	}
	var text string
	switch head, tail := data[:len(f.head)], data[len(f.head):length]; {
	case f.binary && bytes.Equal(head, f.head):
		text = hex.EncodeToString(tail)
	case !f.binary && bytes.EqualFold(head, f.head): // applications change the case
		text = string(tail)
	default:
		return 0, 0
	}
	n, _ := strconv.ParseUint(text, 10, 31) // 0 if it is no number
	return int(n), length
}

// scan shows each token to found, with the index behind it.
func (p Prefix) scan(data []byte, found func(number, end int)) {
	const firstBytes = "sS5P" // of the forms; P is 0x50
	forms := p.forms()
	for at := 0; ; at++ {
		i := bytes.IndexAny(data[at:], firstBytes)
		if i < 0 {
			return
		}
		at += i
		for _, f := range forms {
			if n, length := f.read(data[at:]); n > 0 {
				found(n, at+length)
			}
		}
	}
}

// Find lists the numbers of the tokens in data, each as often as it is there, in whatever form.
func (p Prefix) Find(data []byte) (numbers []int) {
	p.scan(data, func(n, _ int) { numbers = append(numbers, n) })
	return numbers
}

// Tally is how often a stream has a token, and how many other tokens come before it.
type Tally struct{ Copies, Rank int }

// Count counts the tokens in a stream of any length, by their numbers.
func (p Prefix) Count(r io.Reader) (map[int]Tally, error) {
	counts, buf, kept := map[int]Tally{}, make([]byte, 64<<10), 0
	for {
		n, err := r.Read(buf[kept:])
		data := buf[:kept+n]
		p.scan(data, func(number, end int) {
			if end <= kept {
				return // it was counted with the last piece
			}
			t, seen := counts[number]
			if t.Copies++; !seen {
				t.Rank = len(counts)
			}
			counts[number] = t
		})
		kept = copy(buf, data[max(0, len(data)-Widest+1):])
		if err == io.EOF {
			return counts, nil
		} else if err != nil {
			return nil, err
		}
	}
}
