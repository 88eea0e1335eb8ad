package resources

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/node/logbug"
)

// KindDataRace is a kind of violation of no-crash.
const KindDataRace = "data-race" // a node's log contains a report of a data race

// NoCrashID is the id in verdicts.
const NoCrashID = "no-crash"

// NoCrash is a line of the table of checkers.
var NoCrash = &judge.Entry{
	Info: judge.Info{
		ID: NoCrashID, Family: NoCrashID, Live: true,
		Short: "no node crashes",
		What:  "no node panics, exits unexpectedly, hangs in an orderly stop, or logs a fatal error, a data race or a programming error",
	},
	Needs: judge.ProcessExits,
	Kinds: judge.Kinds{
		judge.KindExit:  "at_fault",
		judge.KindPanic: "at_fault",
		judge.KindFatal: "at_fault",
		KindDataRace:    "at_fault",

		judge.KindLoggedBug:   "at_fault",
		judge.KindUnrecovered: "bound took",
		judge.KindStopHung:    "at_fault bound took",
	},
	New: newNoCrash,
}

// noCrash judges what the runner saw of the nodes' processes: unexpected exits, and lines of their
// logs.
type noCrash struct {
	judge.Base
	crashes []crash          // that wait for the end of the history
	tails   []*history.Event // the ends of the logs of nodes that have exited
	ends    []crash          // all crashes, also those that are reported

	// These wait for the faults, which are recorded when they end.
	hungStops, loggedBugs []*history.Event

	responses map[int32]*responsiveness // of each node (deadlock.go)
}

type crash struct {
	event          *history.Event
	kind, sentence string
	node           int32
}

func newNoCrash(b judge.Base) judge.Checker {
	return &noCrash{Base: b, responses: map[int32]*responsiveness{}}
}

func (c *noCrash) Event(e *history.Event) {
	switch b := e.Body.(type) {
	case *history.Exit:
		if !b.Asked {
			sentence := fmt.Sprintf("n%d exited unexpectedly with code %d", b.Of, b.Code)
			if b.Signal != "" {
				sentence = fmt.Sprintf("n%d was unexpectedly ended by the signal %q", b.Of, b.Signal)
			}
			c.crashed(e, judge.KindExit, b.Of, sentence)
		}
	case *history.LogLine:
		switch b.What {
		case "panic":
			c.crashed(e, judge.KindPanic, b.Of, fmt.Sprintf("n%d panicked: %s", b.Of, b.Line))
		case "fatal":
			c.crashed(e, judge.KindFatal, b.Of, fmt.Sprintf("n%d logged a fatal error: %s", b.Of, logbug.Message(b.Line)))
		case "data_race":
			c.crashed(e, KindDataRace, b.Of, fmt.Sprintf("n%d reported a data race: %s", b.Of, b.Line))
		case "tail":
			c.tails = append(c.tails, e)
		case "no_start":
			c.notStarted(e, b)
		case "no_stop":
			c.hungStops = append(c.hungStops, e)
		case history.LoggedBug, history.LoggedBugInStop, history.LoggedState:
			c.loggedBugs = append(c.loggedBugs, e)
		}
	}
}

// notStarted reports a node that hangs in its restart.
func (c *noCrash) notStarted(e *history.Event, line *history.LogLine) {
	waited := waitedFor(line)
	facts := judge.Facts{}.By(line.Of).Overdue(waited, int64(waited)+1)
	sentence := fmt.Sprintf("n%d has not started again %s", line.Of, line.Line)
	v := judge.ShownBy(judge.KindUnrecovered, []int32{line.Of}, facts, sentence, e)
	c.Suspect(judge.Anomaly{Violation: v, During: judge.Window{From: e.Time - int64(waited), To: e.Time}})
}

func (c *noCrash) crashed(e *history.Event, kind string, of int32, sentence string) {
	x := crash{e, kind, sentence, of}
	c.ends = append(c.ends, x)
	// A real node may name a limit of the machine after its fatal error, and its use is known last.
	if c.Run.Footprint != nil && !c.Live {
		c.crashes = append(c.crashes, x)
	} else {
		c.report(x)
	}
}

func (c *noCrash) report(x crash) {
	before := c.Totals.Violations
	facts := judge.Facts{}.By(x.node)
	line, logged := x.event.Body.(*history.LogLine)
	if logged {
		facts.Symptom, facts.CodePlace = plainWords(line.Line), logbug.PlaceIn(line.Line)
	}
	if limit, _ := c.LimitAt(x.node, x.event.Time); limit.Overuse {
		c.Report(x.kind, []int32{x.node}, facts, limit.Words+"; then "+x.sentence, limit.Line, x.event)
	} else {
		c.Report(x.kind, []int32{x.node}, facts, x.sentence, x.event)
	}
	if logged && c.Totals.Violations > before { // or it was excused
		c.Tally(x.kind, int64(line.Repeats))
	}
}

// symptomWords is enough to tell messages apart, and mostly ends before the data that they quote.
const symptomWords = 12

// plainWords begins a log line without its times, ids, paths and other values.
func plainWords(line string) string {
	words := strings.FieldsFunc(line, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`"',;:=()[]{}`, r) })
	words = slices.DeleteFunc(words, func(word string) bool {
		return len(word) > 40 || strings.ContainsFunc(strings.TrimRight(word, ".!"), func(r rune) bool { return !unicode.IsLetter(r) })
	})
	return strings.Join(words[:min(len(words), symptomWords)], " ")
}

func (c *noCrash) Finish() judge.Verdict {
	c.Settle()
	for _, x := range c.crashes {
		c.report(x)
	}
	for _, e := range c.hungStops {
		c.notStopped(e)
	}
	c.crashes, c.hungStops = nil, nil
	c.Settle()
	for i := range c.Found {
		addReason(&c.Found[i], c.tails)
	}
	nameByPlace(c.Found)
	c.judgeLoggedBugs()
	n := int64(c.Events().BootsSeen())
	var missing []string
	if n == 0 {
		missing = append(missing, "no node was seen to run")
	}
	return c.Verdict(n, "boots", fmt.Sprintf("no node crashed in %s", judge.Plural(n, "boot")), missing)
}
