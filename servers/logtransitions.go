package servers

import (
	"slices"
	"strconv"
	"time"

	"soak/history"
)

// transitionsPerSecond bounds the events of one pattern: a node that loads thousands of partitions
// may log a line for each.
const transitionsPerSecond = 50

// namesTransition reports whether a pattern finds a transition.
func (p LogPattern) namesTransition() bool {
	return slices.Contains(history.LoggedTransitions(), history.Transition(p.Is))
}

// transitionLines counts the lines of each transition in the present second.
type transitionLines struct {
	since time.Time
	count map[string]int
}

// take makes an event of a line that matches, unless there were too many.
func (t *transitionLines) take(now time.Time, node int32, p LogPattern, line []byte) (history.Event, bool) {
	if now.Sub(t.since) >= time.Second {
		t.since, t.count = now, map[string]int{}
	}
	if t.count[p.Is]++; t.count[p.Is] > transitionsPerSecond {
		return history.Event{}, false
	}
	seen := &history.TransitionSeen{Of: node, What: history.Transition(p.Is)}
	if number, err := strconv.ParseUint(p.group("partition", line), 10, 31); err == nil {
		seen.Topic, seen.Partition = Quote([]byte(p.group("topic", line))), int32(number)
	}
	return history.Event{Time: now.UnixNano(), Body: seen}, true
}
