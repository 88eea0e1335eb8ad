package history

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"

	"github.com/goccy/go-json"
)

// kinds are the bodies of events, by their names. One that is not here is unknown to this version.
var kinds = map[string]reflect.Type{}

func init() {
	for _, b := range append([]Body{
		&Started{}, &RoleChange{}, &LeaderCheck{}, &Propose{}, &Apply{}, &StateHash{}, &Snapshot{}, &Partition{}, &Session{},
		&Claim{}, &Read{}, &Bug{}, &Exit{}, &LogLine{}, &Stall{}, &BrokerSeen{}, &PartitionSeen{}, &TopicsSeen{},
		&TransitionSeen{},
	}, details()...) {
		kinds[b.Kind()] = reflect.TypeOf(b).Elem()
	}
}

// NewBody returns an empty body to decode into, or nil if this version does not know the kind.
func NewBody(kind string) Body {
	body, known := kinds[kind]
	if !known {
		return nil
	}
	return reflect.New(body).Interface().(Body)
}

// head is what events have in common. "time" is the event's nanoseconds in events.jsonl; in a log line it is the text
// that log/slog writes, and "t" has the nanoseconds.
type head struct {
	Event string          `json:"event"`
	Node  int32           `json:"node"`
	Boot  uint64          `json:"boot"`
	Seq   uint64          `json:"seq"`
	Time  json.RawMessage `json:"time"`
	T     *int64          `json:"t"`
}

var eventKey = []byte(`"event"`)

// ParseEvent reads one line that AppendEvent or AppendLogLine wrote. The bool is false where the line is no event: text,
// a log line of another kind, or an event of a kind that this version does not know. It is an error where the line
// claims to be an event and cannot be read as one: cut JSON, a field of a wrong type, no time, a negative node.
// Unknown fields are passed over, so that a newer broker can be read. The event keeps no reference to line.
func ParseEvent(line []byte) (Event, bool, error) {
	line = bytes.TrimSpace(line)
	if len(line) == 0 || line[0] != '{' || !bytes.Contains(line, eventKey) {
		return Event{}, false, nil
	}
	var h head
	if err := json.Unmarshal(line, &h); err != nil {
		return Event{}, false, fmt.Errorf("reading an event: %w", err)
	}
	e := Event{Node: h.Node, Boot: h.Boot, Seq: h.Seq, Body: NewBody(h.Event)}
	if e.Body == nil {
		return Event{}, false, nil
	}
	if err := h.check(&e); err != nil {
		return Event{}, false, fmt.Errorf("reading a %s event: %w", h.Event, err)
	}
	if err := json.Unmarshal(line, e.Body); err != nil {
		return Event{}, false, fmt.Errorf("reading a %s event: %w", h.Event, err)
	}
	return e, true, nil
}

func (h *head) check(e *Event) error {
	if h.Node < 0 {
		return fmt.Errorf("node is %d", h.Node)
	}
	switch {
	case h.T != nil:
		e.Time = *h.T
	case h.Time == nil || string(h.Time) == "null":
		return errors.New("it has no time")
	default:
		if err := json.Unmarshal(h.Time, &e.Time); err != nil {
			return fmt.Errorf("its time is not in nanoseconds: %w", err)
		}
	}
	return nil
}
