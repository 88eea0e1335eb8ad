package servers

import (
	"testing"

	"soak/history"
)

type exits []history.Exit

func (x *exits) Stats(history.NodeMetric) {}
func (x *exits) Event(e history.Event) {
	if exit, is := e.Body.(*history.Exit); is {
		*x = append(*x, *exit)
	}
}

func TestOnlyAWatchedServerIsExcusedAnInterruptedCall(t *testing.T) {
	for _, c := range []struct {
		log              string
		watched, excused bool
	}{
		{"fsync: Interrupted system call", true, true},
		{"fsync: Interrupted system call", false, false},
		{"fsync: Input/output error", true, false},
	} {
		var told exits
		cfg := Config{Nodes: 3, Server: &Profile{Silent: true}, WatchCalls: c.watched, Sink: &told}
		trouble := cfg.Ended(history.Exit{Of: 1, Code: 1}, "exit code 1", 1, []byte(c.log))
		if len(told) != 1 || told[0].Asked != c.excused || (trouble != nil) != c.excused {
			t.Errorf("%+v: %+v, %v", c, told, trouble)
		}
	}
}

// The machine's limits excuse a server, so a fault must not pass for one.
func TestADiskThatAFaultHasFilledIsNoLimitOfTheMachine(t *testing.T) {
	for refused, want := range map[bool]int{true: 0, false: 1} {
		sink := &memory{}
		c := Config{Nodes: 3, Sink: sink, WatchCalls: true}.Collector(2)
		c.MayRefuse(refused)
		c.Line([]byte("java.io.IOException: No space left on device"), false)
		if len(sink.heard) != want {
			t.Errorf("after a refused call: %v; heard %q", refused, sink.heard)
		}
	}
}
