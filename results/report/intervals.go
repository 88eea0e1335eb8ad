package report

import (
	"fmt"
	"html/template"
	"slices"
	"strings"

	"soak/checkers"
	"soak/results/narrate"
)

// intervals is the drawing of operations that no order explains: overlapping bars, each with the
// states that were possible once it had taken effect, and before them the writes that the last
// answer contradicts.
type intervals struct {
	checkers.Window
	Name    string // of the topic
	Broken  string // what the axis leaves out
	Context bool   // some of it only surrounds what went wrong
	Scale   template.HTML
	Digits  int // behind the point of its times
	Rows    []interval
}

// interval is an operation's row, and its bar from request to answer.
type interval struct {
	checkers.WindowOperation
	Contradicted bool
	Aside        bool // it only surrounds what went wrong
	X, Width     percent
}

// Took is how long the answer took.
func (i interval) Took() int64 { return i.Operation.Complete - i.Operation.Invoke }

// maxIntervals bounds the bars of a drawing; they are the last of the window.
const maxIntervals = 30

// maxStretched is how many times as long as the window the axis may become to hold the writes
// before it too. Beyond that they have no bar.
const maxStretched = 40

// Intervals draws the smallest window of a violation of linearizable-metadata; nil if it has none.
func (s *story) Intervals() *intervals {
	if !s.lineage.HasWindow() {
		return nil
	}
	out := &intervals{Window: s.lineage.Metadata.Window, Digits: 3}
	list := out.Operations[max(0, len(out.Operations)-maxIntervals):]
	// All of it on one axis, if the window can still be seen then.
	from, to := earliest(list, s.V.Time), s.V.Time
	if first := earliest(out.Contradicts, from); to-first <= maxStretched*max(to-from, 1) {
		from = first
	} else {
		out.Broken = fmt.Sprintf("The axis begins at %s. Earlier requests have no bar.", s.c.Clock(from))
	}
	pad := max((to-from)/30, 1)
	from, to = from-pad, to+pad
	if to-from < 50e6 {
		out.Digits = 6
	}
	out.Scale = s.c.intervalScale(from, to)
	out.Name = list[0].Operation.Meta.Name
	for _, o := range slices.Concat(out.Contradicts, list) {
		r := interval{o, o.Operation == s.lineage.Metadata.Contradicted, s.lineage.IsAside(o.Operation), place(o.Operation.Invoke, from, to), 0}
		end := place(o.Operation.Complete, from, to)
		if o.Open {
			end = 100
		}
		if end > 0 {
			r.Width = max(end-r.X, 0.6)
		}
		out.Context = out.Context || r.Aside
		out.Rows = append(out.Rows, r)
	}
	return out
}

func earliest(list []checkers.WindowOperation, at int64) int64 {
	for _, o := range list {
		at = min(at, o.Operation.Invoke)
	}
	return at
}

// intervalScale is the axis of the bars, in the run's seconds.
func (c *collected) intervalScale(from, to int64) template.HTML {
	var d svg
	d.open("svg", "class", "intervals scale", "width", "100%", "height", 18, "role", "img", "aria-label", "time from "+c.Clock(from)+" to "+c.Clock(to))
	d.axis(c.From, from, to, 3, 18)
	d.close("svg")
	return d.html()
}

// stateList are possible states, in words.
func stateList(states []string) string {
	text := narrate.ShortIDs(strings.Join(states[:min(len(states), 6)], " or "))
	if len(states) > 6 {
		text += fmt.Sprintf(" or %d others", len(states)-6)
	}
	return text
}
