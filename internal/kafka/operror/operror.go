// Package operror classifies the errors of recorded operations. Clients put one of its markers into
// an error, and the report counts errors by class. The markers are part of the stored format: the
// words around them may change, and they may not.
//
//	err := fmt.Errorf("awaiting an answer: %s %v", operror.NoAnswer, timeout)
//	operror.Class([]byte(err.Error())) // "no answer in time"
package operror

import "bytes"

// The markers of Soak's own clients.
const (
	NoAnswer      = "none within"
	NoLeader      = "no leader"
	Closed        = "closed"
	ConnAbandoned = "connection was given up"
	ClientCrashed = "crashed"
	Throttled     = "throttled"
	IDAbandoned   = "given up"
	IDRefused     = "instead of a producer id" // ends the text, after the error code
	Unreadable    = "unreadable response"
	ClientLimit   = "a limit of Soak's client"
)

// classes are tried in order. The literal markers are those of Go's standard library.
var classes = []struct{ marker, class string }{
	{ClientLimit, ClientLimit},
	{Unreadable, Unreadable},
	{"connection refused", "connection refused"},
	{"reset by peer", "connection reset"},
	{"timeout", "no answer in time"},
	{NoAnswer, "no answer in time"},
	{"deadline", "no answer in time"},
	{NoLeader, "no leader known"},
	{Closed, "connection closed"},
	{ConnAbandoned, "connection closed"},
	{"EOF", "connection closed"},
	{"broken pipe", "connection closed"},
	{ClientCrashed, "client crashed"},
	{Throttled, "throttled by a quota"},
	{IDAbandoned, "producer id given up"},
}

// Class is Kafka's name of an error, or what came between client and node.
func Class(text []byte) string {
	if name, _, ok := bytes.Cut(text, []byte(" (")); ok && isKafkaName(name) {
		return string(name)
	}
	for _, c := range classes {
		if bytes.Contains(text, []byte(c.marker)) {
			return c.class
		}
	}
	if len(text) == 0 {
		return "no error given"
	}
	return "other errors"
}

func isKafkaName(name []byte) bool {
	upper := func(r rune) bool { return r >= 'A' && r <= 'Z' }
	other := func(r rune) bool { return !upper(r) && r != '_' && (r < '0' || r > '9') }
	return len(name) < 60 && bytes.ContainsFunc(name, upper) && !bytes.ContainsFunc(name, other)
}
