package report

import (
	"fmt"
	"html"
	"html/template"
	"strconv"
	"strings"
)

// svg writes a drawing. Every attribute's value and every text is escaped here and nowhere else:
// names come from clusters and files, and may be anything.
//
// Horizontal places are percentages of the drawing's width, so that it fits any screen without a
// script, and zooming is one attribute: texts and patterns keep their size. What cannot be said in
// percentages, lines, lies in a nested drawing of its own scale.
type svg struct{ b strings.Builder }

// percent of a drawing's width.
type percent float64

func (p percent) String() string { return short(float64(p)) + "%" }

// short is a number with no more digits than can be seen: three behind the point.
func short(x float64) string {
	t := strconv.FormatFloat(x, 'f', 3, 64)
	return strings.TrimSuffix(strings.TrimRight(t, "0"), ".")
}

// place is where an instant lies in a drawing of the time between two others.
func place(at, from, to int64) percent {
	return percent(float64(min(max(at, from), to)-from) / float64(to-from) * 100)
}

// tag writes a tag with its attributes: names and values in turns. One without a value is left out.
func (s *svg) tag(name string, attrs []any, end string) {
	s.b.WriteString("<" + name)
	for i := 0; i+1 < len(attrs); i += 2 {
		if v := fmt.Sprint(attrs[i+1]); v != "" {
			s.b.WriteString(" " + attrs[i].(string) + `="` + html.EscapeString(v) + `"`)
		}
	}
	s.b.WriteString(end)
}

func (s *svg) open(name string, attrs ...any) { s.tag(name, attrs, ">") }

func (s *svg) close(name string) { s.b.WriteString("</" + name + ">") }

// empty is an element without content.
func (s *svg) empty(name string, attrs ...any) { s.tag(name, attrs, "/>") }

func (s *svg) write(text string) { s.b.WriteString(html.EscapeString(text)) }

// text is an element with text.
func (s *svg) text(name, content string, attrs ...any) {
	s.open(name, attrs...)
	s.write(content)
	s.close(name)
}

// upright is a line from y1 to y2.
func (s *svg) upright(class string, x percent, y1, y2 any) {
	s.empty("line", "class", class, "x1", x, "x2", x, "y1", y1, "y2", y2)
}

// symbol is a shape around a point. It keeps its size, however wide the drawing is.
func (s *svg) symbol(class string, x percent, y int, shape, title string) {
	s.open("svg", "x", x, "y", y, "overflow", "visible", "class", class)
	if title != "" {
		s.text("title", title)
	}
	s.empty("path", "d", shape)
	s.close("svg")
}

// Shapes of symbols.
const (
	cross      = "M-5 -5L5 5M5 -5L-5 5"
	smallCross = "M-4 -4L4 4M4 -4L-4 4"
	circle     = "M-4 0A4 4 0 1 0 4 0A4 4 0 1 0 -4 0z"
	square     = "M-6 -6H6V6H-6z"
	wedge      = "M-3 1H3L0 7z"
	toRight    = "M-9 -5L-1 0L-9 5"
	toLeft     = "M9 -5L1 0L9 5"
)

func (s *svg) html() template.HTML { return template.HTML(s.b.String()) }

// axis writes about so many steps of time at the top of a drawing of what was between two instants,
// and draws lines from there to the bottom. What it says counts from zero.
func (s *svg) axis(zero, from, to, steps int64, bottom int) {
	if to-from <= 0 {
		return // times of a damaged folder, beyond what their difference can say
	}
	step, digits := niceStep(to-from, steps), 0
	for unit := int64(1e9); unit > step && digits < 6; unit /= 10 {
		digits++
	}
	s.open("g", "class", "axis")
	first := (from-zero)/step*step + zero
	for nth := range int64(maxLabels) {
		at := first + nth*step
		if at > to {
			break
		}
		if at < from {
			continue
		}
		x, anchor := place(at, from, to), "middle"
		if x < 8 {
			anchor = "start"
		} else if x > 92 {
			anchor = "end"
		}
		s.upright("", x, 14, bottom)
		s.text("text", secondsTo(at-zero, digits), "x", x, "y", 11, "text-anchor", anchor)
	}
	s.close("g")
}

// maxLabels bounds the labels of an axis, whatever the times are.
const maxLabels = 16

// niceStep is a step of the axis that people can count in, such that about n fit into a span.
func niceStep(span int64, n int64) int64 {
	for _, s := range []int64{1, 2, 5, 10, 20, 50, 100, 200, 500, 1e3, 2e3, 5e3, 10e3, 15e3, 30e3, 60e3, 120e3, 300e3, 600e3, 900e3, 1800e3, 3600e3, 7200e3, 4 * 3600e3} {
		if s*1e6*n >= span {
			return s * 1e6
		}
	}
	return span/n + 1
}
