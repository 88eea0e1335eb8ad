package report

import (
	"html/template"
	"slices"

	"soak/history"
)

// maxSteps bounds the rows of a story, beside its lineage.
const maxSteps = 48

// sequence is a story's steps, in order.
type sequence struct {
	s       *story
	Rows    []row
	LeftOut int // for want of room
}

// row is a step as it stands on the page.
type row struct {
	step
	At      string
	Gap     int64  // since the row before, if it is worth telling
	ID      string // of an operation that the violation names
	Drawing template.HTML
}

// Steps are what happened.
func (s *story) Steps() sequence {
	steps, leftOut := s.steps(s.c.room(maxSteps, 12))
	out := sequence{s: s, LeftOut: leftOut}
	digits, led := digitsOf(steps, s.c.From), s.Partitions()
	for i, st := range steps {
		r := row{step: st, At: s.c.ClockTo(st.at, digits), Drawing: s.c.drawStep(st, led)}
		if slices.Contains(s.V.Operations, st.id) {
			r.ID = st.id
		}
		if i > 0 && st.at-steps[i-1].at >= 250e6 {
			r.Gap = st.at - steps[i-1].at
		}
		out.Rows = append(out.Rows, r)
	}
	return out
}

// digitsOf is how many digits tell a story's rows apart, from three to six.
func digitsOf(steps []step, from int64) int {
	digits := 3
	for i := 1; i < len(steps); i++ {
		for digits < 6 && steps[i].at != steps[i-1].at && secondsTo(steps[i].at-from, digits) == secondsTo(steps[i-1].at-from, digits) {
			digits++
		}
	}
	return digits
}

// drawStep draws a row's lanes: what each node was then, and what happened.
func (c *collected) drawStep(st step, led []history.TopicPartition) template.HTML {
	var out svg
	x := func(place int32) percent { // of the clients, or of a node
		return percent((float64(slices.Index(c.Nodes, place)) + 1.5) / float64(len(c.Nodes)+1) * 100)
	}
	lane := func(class string, place int32) { out.upright(class, x(place), 0, "100%") }
	out.open("svg", "class", "row", "width", "100%", "height", "100%", "aria-hidden", "true")
	lane("life clients", clientLane)
	runnerTime := st.at
	if st.event != nil {
		runnerTime = c.states.reader.Clocks.TimeOf(st.event)
	}
	for _, node := range c.Nodes {
		if c.states.leads[node].at(st.at) != 0 {
			lane("leads", node)
		}
		lane("life "+c.stateAt(node, st.at), node)
		if slices.ContainsFunc(led, func(p history.TopicPartition) bool { return c.states.placings[p].At(runnerTime).LedBy(node) }) {
			lane("pleads", node)
		}
	}
	class, shape := "msg", circle
	if st.failed {
		class, shape = class+" failed", cross
	}
	if st.answer {
		class += " answer"
	}
	if st.Evidence {
		class += " cited"
	}
	const middle = 14
	switch {
	case st.from == nowhere && st.to == nowhere:
	case st.Fault:
		out.symbol("at fault", x(st.from), middle, square, "")
	case x(st.from) == x(st.to):
		out.symbol("at "+class, x(st.from), middle, shape, "")
	default:
		out.empty("line", "class", class, "x1", x(st.from), "x2", x(st.to), "y1", middle, "y2", middle)
		shape = toRight
		if x(st.to) < x(st.from) {
			shape = toLeft
		}
		out.symbol("head "+class, x(st.to), middle, shape, "")
	}
	out.close("svg")
	return out.html()
}

// stateAt is a node's state at an instant, as the class of its drawing.
func (c *collected) stateAt(node int32, at int64) string {
	class := "up"
	for _, s := range c.statesOf[node] {
		if s.from <= at && at < s.to {
			class = s.class
		}
	}
	return class
}
