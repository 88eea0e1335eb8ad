package lineage

import (
	"bytes"
	"slices"

	"soak/history"
)

// EventLine is a line of a run's events. A run has millions, so a line is decoded only if somebody
// needs it, and only once.
type EventLine struct {
	Text []byte
	Kind []byte
	Time int64
	Err  error // of Event

	decoded bool
	event   *history.Event
}

// LineOf finds the kind and the time of a line. It decodes only a line that does not begin as the
// recorder's do. Kind is nil if such a line is no known event.
func LineOf(text []byte) EventLine {
	line := EventLine{Text: text}
	rest, usual := bytes.CutPrefix(text, []byte(`{"event":"`))
	line.Time = line.number(`,"time":`)
	if usual && line.Time > 0 {
		line.Kind, _, _ = bytes.Cut(rest, []byte(`"`))
	} else if e := line.Event(); e != nil {
		line.Kind, line.Time = []byte(e.Body.Kind()), e.Time
	}
	return line
}

// Event decodes the line. It returns nil for a damaged line, and for an unknown kind of event.
func (line *EventLine) Event() *history.Event {
	if !line.decoded {
		e, known, err := history.ParseEvent(line.Text)
		line.decoded, line.Err = true, err
		if known && err == nil {
			line.event = &e
		}
	}
	return line.event
}

// Node is the node that emitted the event.
func (line *EventLine) Node() int32 { return int32(line.number(`"node":`)) }

// Index is that of the entry in an apply event.
func (line *EventLine) Index() uint64 { return uint64(line.number(`,"index":`)) }

// number reads the digits behind a key, without decoding the line. It is 0 if there are none.
func (line *EventLine) number(key string) int64 {
	_, value, _ := bytes.Cut(line.Text, []byte(key))
	var n int64
	for _, digit := range value {
		if digit < '0' || digit > '9' {
			break
		}
		n = 10*n + int64(digit-'0')
	}
	return n
}

// Read takes the next line of the events.
func (l *Lineage) Read(line *EventLine) {
	if string(line.Kind) == "apply" {
		l.applied(line.Node(), line.Index(), line.Time)
	}
	if l.wants(line.Kind, line.Time, line.Text) && line.Event() != nil {
		l.event(line.Event())
	}
	if l.Loss != nil && l.Loss.wants(line) && line.Event() != nil {
		l.Loss.event(line.Event())
	}
	if l.Knew != nil && l.Knew.wants(line) && line.Event() != nil {
		l.Knew.event(line.Event())
	}
}

// Needed returns the records that the violation cannot be understood without, however far from it
// they are. The caller may have some of them already.
func (l *Lineage) Needed() (events []*history.Event, ops []*history.Operation) {
	if l.Knew != nil {
		events = []*history.Event{l.Knew.role, l.Knew.read, l.Knew.caught}
	}
	if l.Loss != nil && l.Loss.overwrite != nil {
		ops = append(ops, l.Loss.overwrite)
	}
	if l.Requests != nil && l.Requests.commit != nil {
		ops = append(ops, l.Requests.commit)
	}
	return slices.DeleteFunc(events, func(e *history.Event) bool { return e == nil }), ops
}

// SameEvent reports whether two are one event, read twice.
func SameEvent(a, b *history.Event) bool {
	if a == nil || b == nil {
		return false
	}
	return a.Node == b.Node && a.Boot == b.Boot && a.Seq == b.Seq
}
