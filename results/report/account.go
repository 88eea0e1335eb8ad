package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/results/narrate"
	"soak/results/words"
)

// An account heads a story's steps. It keeps what the records show apart from what Soak concludes,
// so that a wrong conclusion hides no fact.

func labelled(label, text string) narrate.Line { return narrate.Line{Label: label, Text: text} }

func stated(lines ...narrate.Line) []narrate.Line {
	return slices.DeleteFunc(lines, func(l narrate.Line) bool { return l.Text == "" })
}

// Observed is what the records show, beside the violation's own sentence and time.
func (s *story) Observed() []narrate.Line {
	var lines []narrate.Line
	for _, op := range s.operations {
		if wire := words.Wire(op); wire != "" && s.cited[op.ID] && len(lines) < maxWired {
			lines = append(lines, labelled("on the wire", fmt.Sprintf("Produce of %s at %s: %s", cmp.Or(op.Client, "a client"), s.c.Clock(op.Invoke), wire)))
		}
	}
	for _, l := range s.lineage.Wire() {
		lines = append(lines, labelled("on the wire", l.Text))
	}
	return stated(append(lines, labelled("then", s.c.Narrator().Sequel(s.V)), labelled("background", s.inSync()))...)
}

// maxWired is enough for two writes that conflict. The steps have the others.
const maxWired = 2

// Expected is what a correct server would have done.
func (s *story) Expected() []narrate.Line {
	due := s.V.Facts.Due
	for _, f := range s.forerunners() { // another checker may have seen the same response
		if time.Duration(s.V.Time-f.V.Time) < time.Millisecond && slices.Equal(f.V.Nodes, s.V.Nodes) {
			due = cmp.Or(due, f.V.Facts.Due)
		}
	}
	return stated(labelled("code due", due), labelled("guarantee", narrate.Checker(s.Checker).What))
}

// Inferred is what Soak concludes from nodes, times and known bugs.
func (s *story) Inferred() []narrate.Line {
	atFault := narrate.Nodes(s.V, s.V.Facts.AtFault)
	isOfProcess := s.Checker == checkers.NoCrash || s.Checker == checkers.Resources
	if s.V.Facts.Gateway && slices.Contains(s.V.Facts.AtFault, history.GatewayNode) && !isOfProcess {
		atFault = "" // a response from the gateway may be that of any node
	}
	return stated(labelled("at fault", atFault), labelled("cause", s.c.Narrator().Cause(s.V)),
		s.wentWrong(), labelled("known", narrate.Known(s.V)))
}

func (s *story) wentWrong() narrate.Line {
	step, concerns := s.lineage.WentWrong()
	if step == nil {
		return narrate.Line{}
	}
	label := "went wrong"
	if !concerns {
		label = "elsewhere"
	}
	return labelled(label, fmt.Sprintf("at %s, %s", s.c.Clock(step.At), step.Text))
}
