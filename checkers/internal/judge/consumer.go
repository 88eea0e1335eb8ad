package judge

import (
	"cmp"
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
)

// StuckAfter is for how many seconds records must have waited in vain until a consumer counts as
// stuck. Consumers are cancelled when the load ends, so the last records always stay unread.
const StuckAfter = 10 // more than two fetches that time out, and fresh metadata

// Lane is a consumer's connection to a node. A quota holds each back by itself.
type Lane struct {
	Client string
	Node   int32
}

// Position is how far a consumer has read a partition.
type Position struct {
	Lane           // of its last fetch
	Next    int64  // offset
	Moved   int64  // when it last got records; 0: never
	Refusal string // the last error since
}

// ServedSeconds are those in which a partition had records for a consumer, and it got none.
type ServedSeconds map[int64]bool

// Serve adds an instant at which the partition had records beyond a consumer's last position.
func (s *Shared) Serve(seconds ServedSeconds, at Position, instant int64) {
	if at.Moved < instant && !s.cannotFetch(instant) {
		seconds[instant/NanosOfSecond] = true
	}
}

// cannotFetch reports whether a fault hit the consumers themselves at an instant.
func (s *Shared) cannotFetch(at int64) bool {
	return slices.ContainsFunc(s.Faults(), func(f *history.Fault) bool {
		return (chaos.Does(f.Kind, chaos.Crashing) || f.Request != "" && f.Hinders(history.RequestFetch)) && Touches(f, at)
	})
}

func (s *Shared) StuckSentence(p Partition, at Position, waited int64) string {
	text := fmt.Sprintf("%s read nothing of %s", cmp.Or(at.Client, "consumers"), p)
	if at.Moved != 0 {
		text += " after " + s.Clock(at.Moved)
	}
	text += fmt.Sprintf(", though records waited for %d s", waited)
	if at.Refusal != "" {
		text += ": " + at.Refusal
	}
	return text
}
