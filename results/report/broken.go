package report

import (
	"cmp"
	"fmt"
	"slices"

	"soak/checkers"
	"soak/results/narrate"
	"soak/results/words"
)

// guarantees draws a lane for each guarantee that was broken: which one, on which nodes, and when.
func (t *timeline) guarantees() {
	for _, v := range t.c.broken() {
		if v.Checker == checkers.Sequences { // the search comes after this time
			continue
		}
		if !t.Drawn["mark"] {
			t.title("broken guarantees")
			t.Drawn["mark"] = true
		}
		t.guarantee(v)
	}
}

// broken are the verdicts that found violations, if the run was violated.
func (c *collected) broken() []*checkers.Verdict {
	if c.Report == nil || c.Report.Outcome != checkers.Violated {
		return nil
	}
	return narrate.Broken(c.Report)
}

func (t *timeline) guarantee(v *checkers.Verdict) {
	var told, small []mark
	for i := range v.Violations {
		if m := t.markOf(v, &v.Violations[i]); m.story != nil {
			told = append(told, m)
		} else if m.at != 0 {
			small = append(small, m)
		}
	}
	stacked := rows(told, 3, func(m mark) (from, to int64) { return m.at, m.at + (t.c.To-t.c.From)/20 })
	height, foot := 8, 0 // of small marks alone
	if len(told) > 0 {
		height, foot = 24*len(stacked), 16
	}
	nodes := ""
	if list := nodesOf(v); len(list) > 0 {
		nodes = ": broken on " + words.Nodes(list)
	}
	y := t.named(narrate.Checker(v.Checker).Short, v.Checker+" makes sure that "+explains(v.Checker), height, nodes, " "+v.Checker)
	for _, m := range t.apart(small) {
		t.smallMark(m, y+foot-4)
	}
	for i, row := range stacked {
		for _, m := range row {
			t.mark(m, y+24*i)
		}
	}
}

// mark is a violation on the timeline.
type mark struct {
	at    int64
	story *story // nil if it has none
	title string
}

func (t *timeline) markOf(v *checkers.Verdict, x *checkers.Violation) mark {
	m := mark{at: x.Time, story: t.stories[x]}
	if m.story != nil {
		m.at = m.story.at()
	}
	m.title = fmt.Sprintf("%s: %s (%s)", v.Checker, narrate.Deed(x), t.c.Clock(m.at))
	return m
}

// mark draws a violation with a story: a triangle with its number, which leads there, and nodes.
func (t *timeline) mark(m mark, y int) {
	x, s := t.x(m.at), m.story
	t.plot.open("a", "href", fmt.Sprintf("#violation-%d", s.Number), "class", "mark", "data-t", (m.at-t.c.From)/1000,
		"aria-label", fmt.Sprintf("violation %d, %s, at %s: %s", s.Number, s.Checker, t.c.Clock(m.at), narrate.Deed(s.V)))
	t.plot.open("svg", "x", x, "y", y, "overflow", "visible")
	t.plot.text("title", m.title)
	t.plot.empty("path", "d", "M-9 0H9L0 22z")
	t.plot.text("text", fmt.Sprint(s.Number), "x", 0, "y", 10, "text-anchor", "middle")
	left, anchor := 12, "start"
	if x > 90 {
		left, anchor = -12, "end"
	}
	t.plot.text("text", words.Nodes(s.V.Nodes), "x", left, "y", 11, "text-anchor", anchor, "class", "who")
	t.plot.close("svg")
	t.plot.close("a")
}

// smallMark draws a violation without a link, with the number of its story if it has one.
func (t *timeline) smallMark(m mark, y int) {
	if m.story == nil {
		t.plot.symbol("smallmark", t.x(m.at), y+4, wedge, m.title)
		return
	}
	t.plot.open("svg", "x", t.x(m.at), "y", y, "overflow", "visible", "class", "nodemark")
	t.plot.text("title", m.title)
	t.plot.empty("path", "d", "M-5 3H5L0 12z")
	t.plot.text("text", fmt.Sprint(m.story.Number), "x", 7, "y", 11)
	t.plot.close("svg")
}

// culprits are the nodes that a violation names, if it says who broke the guarantee: one that names
// several tells of a disagreement, in which some are right. They count where a checker has no other
// violations.
func culprits(v *checkers.Verdict, x *checkers.Violation) []int32 {
	if len(x.Facts.AtFault) > 0 {
		return x.Facts.AtFault
	}
	single := func(x checkers.Violation) bool { return len(x.Nodes) == 1 }
	if !single(*x) && slices.ContainsFunc(v.Violations, single) {
		return nil
	}
	return x.Nodes
}

// nodesOf are the nodes on which a guarantee was broken.
func nodesOf(v *checkers.Verdict) []int32 {
	var out []int32
	for i := range v.Violations {
		out = append(out, culprits(v, &v.Violations[i])...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// marksOf are the violations of a node, in its lane.
func (t *timeline) marksOf(node int32) []mark {
	var out []mark
	for _, v := range t.c.broken() {
		for i := range v.Violations {
			if x := &v.Violations[i]; x.Time != 0 && slices.Contains(culprits(v, x), node) {
				out = append(out, t.markOf(v, x))
			}
		}
	}
	return t.apart(out)
}

// apart leaves out marks that would lie on another one. Those with a number stay.
func (t *timeline) apart(list []mark) []mark {
	slices.SortStableFunc(list, func(a, b mark) int { return cmp.Compare(a.at, b.at) })
	var out []mark
	taken := map[int]bool{}
	for _, numbered := range []bool{true, false} {
		for _, m := range list {
			place := int(t.x(m.at) * 2) // half a percent of the width
			if (m.story != nil) != numbered || !numbered && (taken[place-1] || taken[place] || taken[place+1]) {
				continue
			}
			taken[place] = true
			if numbered { // which has its number beside it
				taken[place+1], taken[place+2] = true, true
			}
			out = append(out, m)
		}
	}
	return out
}
