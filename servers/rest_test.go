package servers

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/testkit/longtest"
)

// flood is a sink that counts.
type flood struct{ lines map[string][]history.LogLine }

func (f *flood) Event(e history.Event) {
	l := *e.Body.(*history.LogLine)
	f.lines[l.What] = append(f.lines[l.What], l)
}
func (f *flood) Stats(history.NodeMetric) {}

// A node that logs the same line for ever: the run folder gets the beginning and the end, and what a run records of it is counted.
func TestALogWithoutEndIsCutAndCounted(t *testing.T) {
	longtest.Medium(t)
	const lines = 1_000_000
	var kept bytes.Buffer
	f := &flood{lines: map[string][]history.LogLine{}}
	c := NewCollector(2, referenceLog, f)
	c.KeepRest(&kept)
	for n := range lines {
		fmt.Fprintf(c, "%07d Cannot propose: this node (id=2) is not the leader (state=Follower, leader=0)\n", n)
	}
	c.KeepRest(nil)
	if size := kept.Len(); size < restHead-100 || size > restHead+2*restTail+200 {
		t.Errorf("%d bytes were kept", size)
	}
	text := kept.String()
	var left, dropped, first int
	mark := strings.Index(text, "\n[") + 1
	if _, err := fmt.Sscanf(text[mark:], "[%d lines with %d bytes left out]\n%d", &left, &dropped, &first); err != nil {
		t.Fatalf("%v: %q", err, text[mark:mark+100])
	}
	if n := strings.Count(text, "\n") - 1; n+left != lines || !strings.HasPrefix(text, "0000000 ") || !strings.Contains(text, "\n0999999 ") {
		t.Errorf("%d lines were kept and %d left out, of %d", n, left, lines)
	}
	if before := strings.Count(text[:mark], "\n"); before+left != first {
		t.Errorf("%d lines, then %d left out, then number %d", before, left, first)
	}
	told := f.lines["cannot_propose"]
	var counted uint64
	for _, l := range told {
		counted += l.Repeats
	}
	if len(told) < alarmsTold || len(told) > alarmsTold+100 || counted < lines/2 || uint64(len(told))+counted > lines {
		t.Errorf("%d lines were told and %d counted", len(told), counted)
	}
	if n := len(f.lines[history.CutLog]); n != 1 || len(f.lines[history.EndlessLog]) != 0 {
		t.Errorf("the log was said to be cut %d times, and to be endless %d times", n, len(f.lines[history.EndlessLog]))
	}
	c.text = endlessText - 10
	fmt.Fprintln(c, "a word and another")
	fmt.Fprintln(c, "a word and another")
	if n := len(f.lines[history.EndlessLog]); n != 1 {
		t.Errorf("the log was said to be endless %d times", n)
	}
}
