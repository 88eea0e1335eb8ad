package runloop

import (
	"strings"
	"testing"

	"soak/history"
)

func TestACrashEndsTheFaults(t *testing.T) {
	fatal := &history.LogLine{Of: 2, What: "fatal"}
	for name, c := range map[string]struct {
		events []history.Body
		want   string
	}{
		"an exit":                   {[]history.Body{&history.Exit{Of: 2}}, "the crash of n2"},
		"a fatal error, and a hang": {[]history.Body{fatal}, "the crash of n2"},
		"a kill":                    {events: []history.Body{&history.Exit{Of: 2, Asked: true}}},
		"it is back":                {events: []history.Body{fatal, &history.Started{}}},
	} {
		l, _ := starting(t, 0, 3)
		for _, b := range c.events {
			l.Step(l.now, EventSeen{history.Event{Node: 2, Body: b}})
		}
		if l.Step(l.now+crashGrace, Tick{}); l.Status().CutShort != c.want {
			t.Errorf("%s: cut short by %q", name, l.Status().CutShort)
		}
		if c.want == "" {
			continue
		}
		if l.Step(l.now+5*second, Tick{}); l.Status().Left != 0 || !strings.Contains(l.Status().Overdue, "n2") {
			t.Errorf("%s: %+v", name, l.Status())
		}
		if l.Step(l.now+recoverLimit, Tick{}); !strings.Contains(l.Unrecovered(), c.want) {
			t.Errorf("%s: in the phase %s: %s", name, l.Status().Phase, l.Unrecovered())
		}
	}
}
