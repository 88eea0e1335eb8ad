package report

import (
	"bytes"
	"strconv"

	"soak/history"
)

// opHead is what the drawings need of most operations. It stands before an operation's long lists.
type opHead struct {
	id               []byte
	invoke, complete int64
	outcome          []byte
	err              []byte
	library          []byte
	kind             string // produce, meta, create, drain, consume
	topic            []byte // or the name that a meta operation is about
	partition        int32
	count            int32
	tagged           *history.Operation // all of it, if it is of a kind from the table of payloads
}

// scanOp reads the beginning of a line of history.jsonl as the recorder writes it. It is by hand
// because a long run has some millions of such lines and encoding/json takes about twenty times as
// long. False where the line looks otherwise: then encoding/json decides. The slices are those of
// the line.
func scanOp(line []byte) (h opHead, ok bool) {
	s := scanner{rest: line}
	s.expect(`{"id":`)
	h.id = s.text()
	if s.has(`,"client":`) {
		s.text()
	}
	s.expect(`,"node":`)
	s.number()
	s.expect(`,"invoke":`)
	h.invoke = s.number()
	if s.has(`,"complete":`) {
		h.complete = s.number()
	}
	s.expect(`,"outcome":`)
	h.outcome = s.text()
	if s.has(`,"error":`) {
		h.err = s.text()
	}
	if s.has(`,"library":`) {
		h.library = s.text()
	}
	if s.has(`,"throttle":`) {
		s.number()
	}
	switch {
	case s.has(`,"produce":{"topic":`):
		h.kind = "produce"
	case s.has(`,"consume":{"topic":`):
		h.kind = "consume"
	case s.has(`,"drain":{"topic":`):
		h.kind = "drain"
	case s.has(`,"create":{"topic":`):
		h.kind = "create"
		h.topic = s.text()
		return h, !s.failed
	default:
		return h, false // meta operations are few
	}
	h.topic = s.text()
	s.expect(`,"partition":`)
	h.partition = int32(s.number())
	if h.kind == "produce" {
		s.skip(`,"count":`, 130)
		h.count = int32(s.number())
	}
	return h, !s.failed
}

// scanner reads compact JSON from left to right. After a failure it reads nothing more.
type scanner struct {
	rest   []byte
	failed bool
}

func (s *scanner) has(prefix string) bool {
	if s.failed || len(s.rest) < len(prefix) || string(s.rest[:len(prefix)]) != prefix {
		return false
	}
	s.rest = s.rest[len(prefix):]
	return true
}

func (s *scanner) expect(prefix string) {
	if !s.has(prefix) {
		s.failed = true
	}
}

// text is a string without escapes.
func (s *scanner) text() []byte {
	if s.failed || len(s.rest) == 0 || s.rest[0] != '"' {
		s.failed = true
		return nil
	}
	end := bytes.IndexByte(s.rest[1:], '"')
	if end < 0 || bytes.IndexByte(s.rest[1:1+end], '\\') >= 0 {
		s.failed = true
		return nil
	}
	out := s.rest[1 : 1+end]
	s.rest = s.rest[end+2:]
	return out
}

func (s *scanner) number() int64 {
	end := 0
	for end < len(s.rest) && (s.rest[end] == '-' || s.rest[end] >= '0' && s.rest[end] <= '9') {
		end++
	}
	n, err := strconv.ParseInt(string(s.rest[:end]), 10, 64)
	if s.failed || err != nil {
		s.failed = true
		return 0
	}
	s.rest = s.rest[end:]
	return n
}

// skip goes behind a key that must stand close.
func (s *scanner) skip(key string, within int) {
	i := bytes.Index(s.rest[:min(len(s.rest), within)], []byte(key))
	if i < 0 {
		s.failed = true
		return
	}
	s.rest = s.rest[i+len(key):]
}

// eventHead reads the kind and the time of a line of events.jsonl.
func eventHead(line []byte) (kind []byte, at int64, ok bool) {
	s := scanner{rest: line}
	s.expect(`{"event":`)
	kind = s.text()
	s.skip(`,"time":`, 90)
	at = s.number()
	return kind, at, !s.failed
}

// field is a number that stands somewhere in the line; 0 if it is not there.
func field(line []byte, key string) int64 {
	i := bytes.Index(line, []byte(key))
	if i < 0 {
		return 0
	}
	s := scanner{rest: line[i+len(key):]}
	return s.number()
}
