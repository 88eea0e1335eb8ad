package checkers

import (
	"fmt"

	"soak/history"
)

// Kinds of violation of no-crash.
const (
	KindExit     = "unasked-exit"
	KindPanic    = "panic"
	KindFatal    = "fatal"
	KindDataRace = "data-race"
)

// noCrash judges what the runner saw of the nodes' processes: unexpected exits, and lines of their
// logs.
type noCrash struct{ violations }

func newNoCrash(s *shared) *noCrash { return &noCrash{violations{shared: s, id: NoCrash}} }

func (c *noCrash) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Exit:
		if !b.Asked {
			sentence := fmt.Sprintf("n%d exited unexpectedly with code %d", b.Of, b.Code)
			if b.Signal != "" {
				sentence = fmt.Sprintf("n%d was unexpectedly ended by the signal %q", b.Of, b.Signal)
			}
			c.crashed(e, KindExit, b.Of, sentence)
		}
	case *history.LogLine:
		switch b.What {
		case "panic":
			c.crashed(e, KindPanic, b.Of, fmt.Sprintf("n%d panicked: %s", b.Of, b.Line))
		case "fatal":
			c.crashed(e, KindFatal, b.Of, fmt.Sprintf("n%d logged a fatal error: %s", b.Of, b.Line))
		case "data_race":
			c.crashed(e, KindDataRace, b.Of, fmt.Sprintf("n%d reported a data race: %s", b.Of, b.Line))
		}
	}
}

func (c *noCrash) crashed(e *history.Event, kind string, of int32, sentence string) {
	c.report(kind, []int32{of}, Facts{}.by(of), sentence, e)
	if line, ok := e.Body.(*history.LogLine); ok {
		c.tally(kind, int64(line.Repeats))
	}
}

func (c *noCrash) Finish() Verdict {
	n := int64(c.Events().BootsSeen())
	var missing []string
	if n == 0 {
		missing = append(missing, "no node was seen to run")
	}
	return c.verdict(n, "boots", fmt.Sprintf("no node crashed in %s", plural(n, "boot")), missing)
}
