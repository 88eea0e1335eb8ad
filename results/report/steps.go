package report

import (
	"cmp"
	"fmt"
	"html/template"
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/results/words"
)

// step is one row of a story: something that happened at one place, or went from one to another.
type step struct {
	at       int64
	nth      int    // in the story
	from, to int32  // nodes, clientLane, or nowhere; equal: it happened there
	rank     int    // lower is kept longer where there are too many
	id       string // of an operation
	answer   bool   // of a message: drawn as one that goes back
	failed   bool   // of a message: it did not arrive, or its answer was not ok

	Text     string
	Fault    bool
	Evidence bool // the verdict rests on it
	Aside    bool // it only surrounds what went wrong
}

// Places beside the nodes.
const (
	nowhere    = int32(-1)
	clientLane = int32(-2)
)

// maxSteps bounds the rows of a story.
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

// steps are as many as there is room for, and how many are left out.
func (s *story) steps(room int) (out []step, leftOut int) {
	// In this order within an instant: a node that is let go on does so after the fault's end.
	for i := range s.c.faults {
		out = append(out, s.faultSteps(&s.c.faults[i])...)
	}
	out = append(out, s.leaderSteps()...)
	leftOut = s.cut
	for _, e := range s.events {
		if s.dropsEvent(e) {
			leftOut++
			continue
		}
		out = append(out, s.eventStep(e))
	}
	for _, op := range s.operations {
		if s.drops(op) {
			leftOut++
			continue
		}
		out = append(out, s.operationSteps(op)...)
	}
	slices.SortStableFunc(out, func(a, b step) int { return cmp.Compare(a.at, b.at) })
	for i := range out {
		out[i].nth = i
	}
	if over := len(out) - room; over > 0 {
		// What the verdict rests on stays, then what is nearest to it.
		slices.SortFunc(out, func(a, b step) int {
			return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(distance(a.at, s.at()), distance(b.at, s.at())), cmp.Compare(a.nth, b.nth))
		})
		out, leftOut = out[:len(out)-over], leftOut+over
		slices.SortFunc(out, func(a, b step) int { return cmp.Compare(a.nth, b.nth) })
	}
	return out, leftOut
}

// leaderSteps are the changes of leader and ISR on a server that emits no events of its own. They
// begin with the state that held before.
func (s *story) leaderSteps() (out []step) {
	if !s.c.Run.Outside() {
		return nil
	}
	from, to := s.reach()
	for _, p := range s.Partitions() {
		for _, x := range s.c.placed(p) {
			if x.to >= from && x.from <= to {
				out = append(out, step{at: x.from, from: nowhere, to: nowhere, rank: 1, Text: x.title})
			}
		}
	}
	return out
}

// distance weighs what comes after an instant double: causes come before.
func distance(t, at int64) int64 { return max(at-t, 2*(t-at)) }

// eventStep is an event at its place, with what it means to the story.
func (s *story) eventStep(e *history.Event) step {
	st := step{at: e.Time, from: e.Node, to: e.Node, Text: words.Event(e), rank: 2, Evidence: s.told[string(history.AppendEvent(nil, e))]}
	if e.Node == 0 { // the runner, not a broker 0
		st.from, st.to = clientLane, clientLane
	}
	switch b := e.Body.(type) {
	case *history.Started, *history.Bug:
		st.rank = 1
	case *history.RoleChange:
		if b.Role == history.RoleLeader || b.Role == history.RoleFollower {
			st.rank = 1
		}
	case *history.LeaderCheck:
		if b.Role != history.RoleLeader {
			st.failed, st.rank = true, 1
		}
	case *history.Propose:
		st.failed = b.Outcome != history.ProposeAccepted
		if b.Outcome == history.ProposeForwards && b.Leader > 0 {
			st.to = b.Leader
		} else if b.Via > 0 {
			st.from = b.Via
		}
	case *history.Apply:
		st.failed = b.Outcome == history.Refused
		if ch := words.Changes(b.Changes); ch != "" && s.metadata == nil {
			st.Text += "; " + ch
		}
		if st.Evidence && s.Checker == checkers.MetadataAgreement {
			st.Text += difference(b)
		}
		if b.Proposer != 0 {
			st.from = b.Proposer
		}
	case *history.Partition:
		if b.Cause == "truncation" {
			st.rank = 1
		}
	case *history.Exit:
		st.from, st.to, st.rank = b.Of, b.Of, 1
	case *history.LogLine:
		st.from, st.to, st.rank = b.Of, b.Of, 1
	case *history.Stall:
		st.rank = 1
		if b.What == history.StallDisk || e.Node == 0 {
			st.from, st.to = nowhere, nowhere
		}
	}
	more, matters := "", false
	if s.Knew != nil {
		more, matters = s.Knew.means(e)
	} else if s.lost != nil {
		more, matters = s.lost.means(e)
	}
	if matters || st.Evidence {
		st.rank = 0
	}
	st.Text += more
	return st
}

// difference adds what else two nodes can disagree on. Without it their steps may read the same.
func difference(a *history.Apply) string {
	text := ""
	if len(a.Changes) == 1 && len(a.Changes[0].Replicas) > 0 {
		text = "; replicas " + words.Nodes(a.Changes[0].Replicas)
	}
	return fmt.Sprintf("%s; metadata hash %016x", text, a.Hash)
}

// operationSteps are a request and its answer.
func (s *story) operationSteps(op *history.Operation) []step {
	if s.ofTransaction() {
		return s.transactionSteps(op)
	}
	if s.coordinated != nil && op.Tagged != nil {
		if op = s.coordinated.narrowed(op); !s.ids[op.ID] {
			return []step{s.contextStep(op)}
		}
	}
	asked, answered := words.Operation(op)
	who, took := cmp.Or(op.Client, "a client"), words.Length(op.Complete-op.Invoke)
	asks, says := who+": ", who+", after "+took+": "
	if s.c.Run.IsNode(op.Node) && op.Produce == nil && op.Drain == nil {
		asks, says = fmt.Sprintf("%s to n%d: ", who, op.Node), fmt.Sprintf("n%d to %s, after %s: ", op.Node, who, took)
	}
	if op.Attempt() != nil { // its words name the node
		asks = who + ": "
	}
	// Where the client library chose the node, it is not recorded: then from and to are the clients.
	ask := step{at: op.Invoke, from: clientLane, to: op.Node, Text: asks + asked, rank: 3, Aside: s.aside(op), id: op.ID}
	ask.Evidence = s.cited[op.ID] && !ask.Aside
	if s.coordinated != nil { // plain reads and writes matter less than the coordinator's requests
		ask.rank = 4
	}
	if s.ids[op.ID] && (s.metadata == nil || !s.metadata.ok || s.metadata.inside[op.ID]) {
		ask.rank = 1
	}
	if ask.Evidence {
		ask.rank = 0
	}
	failed := op.Outcome != history.OK
	if l := s.lost; l != nil {
		switch {
		case op.Produce != nil && s.ids[op.ID]:
			ask.Evidence = true
			if above := l.above(op); above != "" {
				answered, failed = answered+" "+above, true
			}
		case l.took != nil && op.ID == l.took.ID:
			ask.rank = 0
			when := "was acknowledged before"
			if op.Complete < l.op.Complete {
				when = "will be acknowledged again"
			}
			answered += fmt.Sprintf(". Offset %d %s, for %s", l.offset, when, l.record())
		case op.Drain != nil:
			answered = cmp.Or(l.holds(op), answered)
		}
	}
	if op.Complete == 0 {
		return []step{ask}
	}
	answer := ask
	answer.at, answer.from, answer.to, answer.Text = op.Complete, ask.to, ask.from, says+answered
	answer.answer, answer.failed = true, failed
	if op.Drain != nil && s.lost != nil { // only what the replica holds matters
		return []step{answer}
	}
	return []step{ask, answer}
}

// faultSteps are the beginning and the end of a fault that is active in the story's time, however
// long before that it began, or that the violation names.
func (s *story) faultSteps(f *history.Fault) []step {
	named := s.names(f)
	if !f.Proven() || !named && (f.Effective > s.to || f.Healed != 0 && f.Healed < s.from) {
		return nil
	}
	begin := step{at: f.Effective, from: nowhere, to: nowhere, Fault: true, rank: 1}
	begin.Text = fmt.Sprintf("fault %d begins: %s", f.ID, s.c.says(f, s.concern()))
	if named {
		begin.rank = 0
	}
	if len(f.Nodes) > 0 {
		begin.from, begin.to = f.Nodes[0], f.Nodes[0]
	}
	until := s.to
	if s.lost != nil {
		until = max(until, s.lost.until())
	}
	toItsEnd := named && (s.lost != nil || s.metadata != nil) // what the nodes did then is told too
	if f.Healed == 0 || f.Healed > until && !toItsEnd {
		return []step{begin}
	}
	if s.concern().without {
		f = withoutPartitions(f)
	}
	end := begin
	end.at, end.Text = f.Healed, fmt.Sprintf("fault %d ends: %s", f.ID, words.Fault(f))
	return []step{begin, end}
}

// drawStep draws a row's lanes: what each node was then, and what happened.
func (c *collected) drawStep(st step, led []partition) template.HTML {
	var out svg
	x := func(place int32) percent { // of the clients, or of a node
		return percent((float64(slices.Index(c.Nodes, place)) + 1.5) / float64(len(c.Nodes)+1) * 100)
	}
	lane := func(class string, place int32) { out.upright(class, x(place), 0, "100%") }
	out.open("svg", "class", "row", "width", "100%", "height", "100%", "aria-hidden", "true")
	lane("life clients", clientLane)
	for _, node := range c.Nodes {
		if c.states.leads[node].at(st.at) != 0 {
			lane("leads", node)
		}
		lane("life "+c.stateAt(node, st.at), node)
		if slices.ContainsFunc(led, func(p partition) bool { return c.states.placings[p].at(st.at).ledBy(node) }) {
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
