package servers

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"soak/history"
)

type loggedBugs []string

func (b *loggedBugs) Stats(history.NodeMetric) {}

func (b *loggedBugs) Event(e history.Event) {
	line := e.Body.(*history.LogLine)
	*b = append(*b, fmt.Sprintf("%s: %s +%d", line.What, line.CodePlace, line.Repeats))
}

func TestProgrammingErrorsInALog(t *testing.T) {
	const (
		head    = "[2026-03-14 15:09:26,057] ERROR Failed\n"
		invalid = head + "java.lang.IllegalStateException: x\n\tat a.Log.read(Log.java:1)\n"
		found   = "logged_bug: IllegalStateException in Log.read +0"
	)
	write := func(c *Collector, text string) { _, _ = io.WriteString(c, text) } // it never fails
	for name, tt := range map[string]struct {
		patterns []LogPattern
		do       func(*Collector)
		want     loggedBugs
	}{
		"the log ends with it": {nil, func(c *Collector) { write(c, invalid) }, loggedBugs{found}},
		"its cause comes in another write": {nil, func(c *Collector) {
			write(c, invalid)
			write(c, "Caused by: java.io.IOException\n")
		}, nil},
		"the next entry has an exception": {nil, func(c *Collector) { write(c, invalid+head+"java.io.IOException\n") }, loggedBugs{found}},
		"an exception that fails a request": {nil, func(c *Collector) {
			const refusal = "java.lang.IllegalArgumentException\n\tat a.Acl.<init>(Acl.java:1)\n"
			write(c, head+refusal)
			write(c, "[2026-03-14 15:09:27,000] WARN Failed CREATE_ACLS\n"+refusal)
			write(c, "[2026-03-14 15:09:27,000] ERROR Failed CREATE_ACLS\n"+refusal)
		}, loggedBugs{"logged_exception: IllegalArgumentException in Acl.<init> +0"}},
		"a flood": {nil, func(c *Collector) {
			write(c, invalid+invalid+invalid)
			time.Sleep(bugEvery)
			write(c, invalid)
		}, loggedBugs{found, "logged_bug: IllegalStateException in Log.read +2"}},
		"in a stop, and after the restart": {nil, func(c *Collector) {
			c.Stopping()
			c.Begin()
			write(c, invalid)
			time.Sleep(stopLinesWithin)
			write(c, invalid)
		}, loggedBugs{"logged_bug_in_stop: IllegalStateException in Log.read +0", found}},
		"accepted by its name": {
			[]LogPattern{{Is: logAccepted, Match: regexp.MustCompile(`IllegalStateException-in-Log\.read`)}},
			func(c *Collector) { write(c, invalid) }, nil,
		},
		"accepted by a line": {
			[]LogPattern{{Is: logAccepted, Match: regexp.MustCompile(`Log\.java`)}},
			func(c *Collector) { write(c, invalid) }, nil,
		},
		"a profile's own": {
			[]LogPattern{{Is: logBug, Match: regexp.MustCompile(`BUG at (?P<place>\w+)|impossible`)}},
			func(c *Collector) { write(c, "WARN BUG at flush 7\nWARN epoch 7 is impossible\n") },
			loggedBugs{"logged_bug: flush +0", "logged_bug: epoch is impossible +0"},
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var got loggedBugs
			c := NewCollector(1, tt.patterns, &got)
			tt.do(c)
			time.Sleep(2 * traceWithin)
			synctest.Wait()
			if !slices.Equal(got, tt.want) {
				t.Errorf("%s: got %q, want %q", name, got, tt.want)
			}
		})
	}
}
