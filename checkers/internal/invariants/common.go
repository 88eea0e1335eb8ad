package invariants

import (
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// reported holds what has been reported. A broken invariant tends to stay broken, and shows in
// every later event.
type reported[K comparable] map[K]bool

// first reports whether a key is new, and keeps it.
func (r reported[K]) first(key K) bool {
	was := r[key]
	r[key] = true
	return !was
}

func bootOf(e *history.Event) judge.Boot { return judge.Boot{Node: e.Node, Number: e.Boot} }

func length(nanos int64) time.Duration { return time.Duration(nanos).Round(time.Millisecond) }

// shown is judge.ShownBy for events, of which those that are nil are left out.
func shown(kind string, node int32, facts judge.Facts, sentence string, events ...*history.Event) judge.Violation {
	var by []any
	for _, e := range events {
		if e != nil {
			by = append(by, e)
		}
	}
	return judge.ShownBy(kind, []int32{node}, facts, sentence, by...)
}

// verdict is NOT JUDGED if there was nothing to check.
func verdict(b *judge.Base, checked int64, what, holds, lack string) judge.Verdict {
	v := b.Verdict(checked, what, holds, b.EventGaps())
	if checked == 0 && v.Outcome != judge.Violated {
		v.Outcome, v.Reason, v.Missing = judge.NotApplicable, lack, nil
	}
	return v
}
