package report

import (
	"fmt"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/results/narrate"
)

// Explanation is the first story of the report, in text. It leaves out what an injected bug says
// of itself: the violation must be understood from what the nodes did.
type Explanation struct {
	Report *checkers.Report // with the checker first whose violation is told
	Faults []history.Fault

	Observed []narrate.Line // what the records show
	Expected []narrate.Line // what a correct server would have done
	Inferred []narrate.Line // what Soak concludes; it may be wrong
	Steps    []Moment       // all that led to the violation and shows it, in the order of time
	Log      []Moment
	Notes    []string // what could not be read
	GoTest   string   // that shows a finding of the search without Soak

	Background []string // sentences: who was in sync, what the node knew
	Clients    []string // whose requests are the evidence, with their libraries
}

// Moment is a step of an explanation, or a line of a log.
type Moment struct {
	At       string // since the run's start
	Text     string
	Evidence bool // the verdict rests on it
	Doubted  bool // the simulator has seen something that speaks against it
}

// An explanation is shorter than a story on the page, which has lanes to guide the eye.
const (
	explainedSteps = 18
	explainedLines = 10
)

// Explain tells the first violation of a run. A run without one has only its faults.
func Explain(in Input) *Explanation {
	if in.Run != nil && in.Run.App != nil {
		return explainApp(in)
	}
	if x := explainFinding(in); x != nil {
		return x
	}
	if c := begin(in); len(c.broken()) == 0 {
		return &Explanation{Faults: c.faults, Notes: c.Notes}
	}
	var origin []narrate.Line
	in.Report, origin = upstreamFirst(narrate.ByHarm(in.Report))
	c := collect(in)
	s := c.stories[0]
	s.events = slices.DeleteFunc(s.events, func(e *history.Event) bool {
		_, bug := e.Body.(*history.Bug)
		return bug
	})
	if l := s.lineage.Loss; l != nil { // the first lost write stands for all
		s.operations = slices.DeleteFunc(s.operations, func(op *history.Operation) bool {
			return op.Drain == nil && !l.IsWrite(op) && !l.IsOverwrite(op)
		})
	}
	out := &Explanation{
		Report: in.Report, Faults: c.faults, Notes: c.Notes, Expected: s.Expected(), Inferred: s.Inferred(),
		Observed:   slices.Concat(stated(labelled("first", narrate.Deed(s.V)), labelled("when", c.Narrator().When(s.V))), s.Observed(), origin),
		Background: s.background(), Clients: s.clients(),
	}
	if s.lineage.Knew != nil { // the page has a section for it
		label := "background"
		for _, text := range out.Background {
			out.Observed, label = append(out.Observed, labelled(label, text)), ""
		}
	}
	room := explainedSteps
	if s.ofTransaction() { // a request that is left out may be the one that matters
		room = min(maxSteps, len(s.V.Evidence)+explainedSteps/2+1)
	}
	steps, _ := s.steps(room)
	for _, st := range steps {
		out.Steps = append(out.Steps, Moment{At: c.Clock(st.at), Text: st.Text, Evidence: st.Evidence, Doubted: st.Doubted})
	}
	lines := slices.DeleteFunc(s.Log.Lines, func(l logLine) bool { return l.event == "bug" })
	for _, l := range s.closest(lines, explainedLines) {
		out.Log = append(out.Log, Moment{At: c.Clock(l.At), Text: fmt.Sprintf("n%d %s", l.Node, l.Text)})
	}
	return out
}

// clients lists those of the operations that the violation cites.
func (s *story) clients() (names []string) {
	for _, op := range s.operations {
		if s.cited[op.ID] && op.Client != "" {
			names = append(names, op.Client+" ("+libraryOf(s.c.Run, op)+")")
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func libraryOf(run *history.Run, op *history.Operation) string {
	if ofRealClient, is := op.Payload().(interface{ Name() string }); is {
		return ofRealClient.Name()
	}
	switch {
	case run.Driver == "sim":
		return "simulated"
	case op.Library != "":
		return string(op.Library)
	case strings.Contains(op.Client, string(history.KafkaGo)):
		return string(history.KafkaGo)
	}
	return string(history.FranzGo)
}

// TopicAsCreated has the partitions with which the metadata log first shows a topic. It is empty if
// the run has no such log.
func TopicAsCreated(dir, topic string) (partitions []history.PartitionChange) {
	_, _ = history.ReadFolder(dir, history.Handler{Event: func(e *history.Event) error { // Explain notes what cannot be read
		if applied, is := e.Body.(*history.Apply); is && len(partitions) == 0 {
			partitions = slices.DeleteFunc(slices.Clone(applied.Changes), func(c history.PartitionChange) bool { return c.Topic != topic })
		}
		return nil
	}})
	return partitions
}

func (s *story) background() []string {
	if s.lineage.Knew != nil {
		return s.lineage.Knew.Lines()
	}
	if text := s.inSync(); text != "" {
		return []string{text}
	}
	return nil
}
