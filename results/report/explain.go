package report

import (
	"fmt"
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/results/narrate"
)

// Explanation is the first story of the report, in text. It leaves out what an injected bug says
// of itself: the violation must be understood from what the nodes did.
type Explanation struct {
	Report     *checkers.Report // with the checker first whose violation is told
	Origin     []narrate.Line   // the step that went wrong, and the violation at the other end
	Faults     []history.Fault
	Background []string // sentences: who was in sync, what the node knew
	Lineage    []Moment // how it came about: earlier changes of the same partition, group or transaction
	Steps      []Moment
	Log        []Moment
	Notes      []string // what could not be read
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
	if l := s.lost; l != nil { // the first lost write stands for all
		s.operations = slices.DeleteFunc(s.operations, func(op *history.Operation) bool {
			return op.Drain == nil && op.ID != l.op.ID && (l.took == nil || op.ID != l.took.ID)
		})
	}
	if step, concerns := s.lineage.WentWrong(); step != nil {
		label := "went wrong"
		if !concerns {
			label = "elsewhere"
		}
		origin = slices.Insert(origin, 0, narrate.Line{Label: label, Text: fmt.Sprintf("at %s, %s", c.Clock(step.At), step.Text)})
	}
	out := &Explanation{Report: in.Report, Origin: origin, Faults: c.faults, Notes: c.Notes, Background: s.background(), Lineage: s.Lineage()}
	room := explainedSteps
	if s.ofTransaction() { // a request that is left out may be the one that matters
		room = min(maxSteps, len(s.V.Evidence)+explainedSteps/2+1)
	}
	steps, _ := s.steps(room)
	for _, st := range steps {
		out.Steps = append(out.Steps, Moment{At: c.Clock(st.at), Text: st.Text, Evidence: st.Evidence})
	}
	lines := slices.DeleteFunc(s.Log.Lines, func(l logLine) bool { return l.event == "bug" })
	for _, l := range s.closest(lines, explainedLines) {
		out.Log = append(out.Log, Moment{At: c.Clock(l.At), Text: fmt.Sprintf("n%d %s", l.Node, l.Text)})
	}
	return out
}

func (s *story) background() []string {
	if s.Knew != nil {
		return s.Knew.Lines()
	}
	if text := s.inSync(); text != "" {
		return []string{text}
	}
	return nil
}
