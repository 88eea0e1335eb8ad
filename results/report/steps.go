package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/results/internal/lineage"
	"soak/results/narrate"
	"soak/results/words"
)

// step is one row of a story: something that happened at one place, or went from one to another.
type step struct {
	at       int64
	nth      int   // in the story
	from, to int32 // nodes, clientLane, or nowhere; equal: it happened there
	rank     rank
	id       string // of an operation
	answer   bool   // of a message: drawn as one that goes back
	failed   bool   // of a message: it did not arrive, or its answer was not ok

	event *history.Event // nil of other steps; with one, at is by its node's clock

	Text     string
	Fault    bool
	Evidence bool // the verdict rests on it
	Doubted  bool // the simulator has seen something that speaks against it
	Aside    bool // it only surrounds what went wrong
}

// Places beside the nodes.
const (
	nowhere    = int32(-1)
	clientLane = int32(-2)
)

// rank says which steps stay where there are too many: the lower ones.
type rank int

const (
	traced    rank = iota // the lineage has chosen it
	essential             // the violation cannot be understood without it
	important
	ordinary
	frequent
	incidental
)

// steps are the one list that terminal, page and Markdown show: the lineage, and as many of the
// records around the violation as there is room for.
func (s *story) steps(room int) (out []step, leftOut int) {
	// In this order within an instant: a node that is let go on does so after the fault's end.
	for i := range s.c.faults {
		out = append(out, s.faultSteps(&s.c.faults[i])...)
	}
	for _, st := range out {
		if st.rank == traced {
			room++
		}
	}
	links := s.lineage.Links(s.c.room(maxLinks, 4))
	events, dropped := s.eventSteps(links)
	out, leftOut, room = append(out, events...), s.cut+dropped, room+len(links)
	for _, op := range s.operations {
		if s.lineage.Omits(op) {
			leftOut++
			continue
		}
		out = append(out, s.operationSteps(op)...)
	}
	for _, f := range s.forerunners() {
		text := f.Checker + " is violated: " + narrate.Deed(f.V)
		out, room = append(out, step{at: f.V.Time, from: nowhere, to: nowhere, rank: traced, Text: text, Evidence: true}), room+1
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

// eventSteps tell each event once. They keep the nodes' own order within an instant.
func (s *story) eventSteps(links []lineage.Link) (out []step, leftOut int) {
	for _, e := range s.events {
		st := s.eventStep(e)
		i := slices.IndexFunc(links, func(l lineage.Link) bool { return l.At == e.Time && lineage.SameEvent(l.Event, e) })
		if i >= 0 { // the link takes the event's place, unless both say something of their own
			link := linkStep(links[i])
			links = slices.Delete(links, i, i+1)
			if strings.HasPrefix(st.Text, link.Text) {
				link.Text = st.Text
			}
			if st.rank == essential && !strings.HasPrefix(link.Text, st.Text) {
				out = append(out, st)
			} else {
				link.Evidence = st.Evidence
			}
			out = append(out, link)
		} else if s.lineage.OmitsEvent(e) {
			leftOut++
		} else {
			out = append(out, st)
		}
	}
	for _, l := range links {
		out = append(out, linkStep(l))
	}
	return out, leftOut
}

// distance weighs what comes after an instant double: causes come before.
func distance(t, at int64) int64 { return max(at-t, 2*(t-at)) }

// eventStep is an event at its place, with what it means to the story.
func (s *story) eventStep(e *history.Event) step {
	st := step{at: e.Time, event: e, from: e.Node, to: e.Node, Text: words.Event(e), rank: ordinary, Evidence: s.told[string(history.AppendEvent(nil, e))]}
	if e.Node == 0 { // the runner, not a broker 0
		st.from, st.to = clientLane, clientLane
	}
	switch b := e.Body.(type) {
	case *history.Started, *history.Bug:
		st.rank = important
	case *history.RoleChange:
		if b.Role == history.RoleLeader || b.Role == history.RoleFollower {
			st.rank = important
		}
	case *history.LeaderCheck:
		if b.Role != history.RoleLeader {
			st.failed, st.rank = true, important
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
		if ch := words.Changes(b.Changes); ch != "" && s.lineage.Metadata == nil {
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
			st.rank = important
		}
	case *history.Exit:
		st.from, st.to, st.rank = b.Of, b.Of, important
	case *history.LogLine:
		st.from, st.to, st.rank = b.Of, b.Of, important
	case *history.Stall:
		st.rank = important
		if b.What == history.StallDisk || e.Node == 0 {
			st.from, st.to = nowhere, nowhere
		}
	}
	more, matters := s.lineage.Meaning(e)
	if matters || st.Evidence {
		st.rank = essential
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
		return s.briefSteps(op, essential, true)
	}
	if k := s.lineage.Requests; k != nil && op.Tagged != nil {
		op = k.Narrowed(op)
		if !s.ids[op.ID] {
			return s.briefSteps(op, s.requestRank(op), false)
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
	ask := step{at: op.Invoke, from: clientLane, to: op.Node, Text: asks + asked, rank: frequent, Aside: s.lineage.IsAside(op), id: op.ID}
	ask.Evidence = s.cited[op.ID] && !ask.Aside
	if s.coordinated() { // plain reads and writes matter less than the coordinator's requests
		ask.rank = incidental
	}
	if s.ids[op.ID] && !s.lineage.OutsideWindow(op) {
		ask.rank = important
	}
	if ask.Evidence {
		ask.rank = essential
	}
	failed := op.Outcome != history.OK
	if l := s.lineage.Loss; l != nil {
		switch {
		case op.Produce != nil && s.ids[op.ID]:
			ask.Evidence = true
			if above := l.AboveWatermark(op); above != "" {
				answered, failed = answered+" "+above, true
			}
		case l.IsOverwrite(op):
			ask.rank = essential
			answered += ". " + l.Reuse()
		case op.Drain != nil:
			answered = cmp.Or(l.Holds(op), answered)
		}
	}
	if op.Complete == 0 {
		return []step{ask}
	}
	answer := ask
	answer.at, answer.from, answer.to, answer.Text = op.Complete, ask.to, ask.from, says+answered
	answer.answer, answer.failed = true, failed
	if op.Drain != nil && s.lineage.Loss != nil { // only what the replica holds matters
		return []step{answer}
	}
	return []step{ask, answer}
}

// briefSteps give a request and its answer one row, as groups and transactions have many. A late
// request has two: when it was sent, and when the broker got it.
func (s *story) briefSteps(op *history.Operation, r rank, evidence bool) []step {
	plain := *op
	plain.Library = "" // it is the same in every row
	asked, answered := words.Operation(&plain)
	if blame := narrate.Blame(s.V, op); blame != "" {
		answered += ". " + blame
	}
	who, a := cmp.Or(op.Client, "a client"), op.Attempt()
	st := step{at: op.Invoke, from: clientLane, to: clientLane, id: op.ID, rank: r, failed: op.Outcome != history.OK, Evidence: evidence,
		Text: fmt.Sprintf("%s: %s → %s", who, asked, answered)}
	if t, whole := op.Payload().(*history.TransactionOp); whole && evidence {
		st.Text = fmt.Sprintf("%s: %s. Its outcome for the client: %s", who, asked, t.Result)
	}
	if a == nil && evidence { // an outcome or a read follows the requests that it sums up
		st.at, st.failed = op.Complete, false
	}
	if a != nil && s.c.Run.IsNode(op.Node) {
		st.to = op.Node
	}
	if a == nil || a.Fate != history.FateLate {
		return []step{st}
	}
	held := st
	held.to, held.failed = clientLane, true
	held.Text = fmt.Sprintf("%s sends %s v%d. It is held back, and the client's connection breaks", who, a.Request, a.Version)
	st.at = a.Delivered
	return []step{held, st}
}

// faultSteps are the beginning and the end of a fault that is active in the story's time, however
// long before that it began, or that the violation names.
func (s *story) faultSteps(f *history.Fault) []step {
	if len(f.LateMessages()) > 0 {
		return s.lateSteps(f)
	}
	named := s.names(f) || s.erasesBeforeLoss(f)
	if !f.Proven() || !named && (f.Effective > s.to || f.Healed != 0 && f.Healed < s.from) {
		return nil
	}
	begin := step{at: f.Effective, from: nowhere, to: nowhere, Fault: true, rank: important}
	begin.Text = fmt.Sprintf("fault %d begins: %s", f.ID, s.c.says(f, s.concern()))
	if named {
		begin.rank = essential
	}
	if s.erasesBeforeLoss(f) && !s.names(f) {
		begin.rank = traced
	}
	if len(f.Nodes) > 0 {
		begin.from, begin.to = f.Nodes[0], f.Nodes[0]
	}
	until := s.to
	if s.lineage.Loss != nil {
		until = max(until, s.lineage.Loss.Until())
	}
	toItsEnd := named && (s.lineage.Loss != nil || s.lineage.Metadata != nil) // what the nodes did then is told too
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
