package serverlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// How far from a moment a line may be. A cause is logged a little before clients feel it, and a
// timeout reports it much later.
const (
	nearBefore = int64(10 * time.Second)
	nearAfter  = int64(time.Minute)
)

// Line is the first error or warning of its kind in all nodes' logs.
type Line struct {
	Node  int32
	At    int64  // Unix ns
	Text  string // without its time and its stack trace; it cannot steer a terminal
	Count int64  // of its kind, in the whole run
}

// FirstNew finds the first error or warning near a moment (Unix ns) whose kind no node had logged
// before. A log without times has none.
func FirstNew(log *Log, at int64) (Line, bool) {
	lines := NewBetween(log, at-nearBefore, at+nearAfter)
	if len(lines) == 0 {
		return Line{}, false
	}
	return lines[0], true
}

// NewBetween lists the kinds that were first logged in a time, the earliest first.
func NewBetween(log *Log, from, to int64) (lines []Line) {
	for _, g := range log.Groups {
		if g.First != 0 && from <= g.First && g.First <= to {
			lines = append(lines, g.firstLine())
		}
	}
	slices.SortStableFunc(lines, func(a, b Line) int { return cmp.Compare(a.At, b.At) })
	return lines
}

func (g Group) firstLine() Line {
	line := Line{At: g.First, Count: g.Count}
	_, _ = fmt.Sscanf(g.File, "logs/n%d.log", &line.Node) // Read has made that name
	text, _, _ := strings.Cut(g.Example, "\n")
	line.Text = string(stamp.ReplaceAll(Plain([]byte(text)), nil))
	return line
}
