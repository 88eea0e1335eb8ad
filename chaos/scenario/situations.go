package scenario

import (
	"fmt"
	"slices"
	"strings"

	"soak/chaos"
	"soak/chaos/situation"
	"soak/chaos/transition"
	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/internal/text/nearest"
)

// Awaited is the situation that a fault waits for before it begins, "" if it waits for none.
func (f Fault) Awaited() history.Situation {
	d, _ := situation.Of(history.Situation(f.When))
	return d.Name
}

// situationNames lists the situations; without late, only those that a fault can wait for.
func situationNames(late bool) []string {
	var out []string
	for _, d := range situation.All() {
		if late || !d.Late {
			out = append(out, string(d.Name))
		}
	}
	return out
}

func parseSituation(text string) (history.Situation, error) {
	return parseName[history.Situation]("situation", text, situationNames(true))
}

// parseName refuses an unknown name with the nearest known one, or else with all of them.
func parseName[T ~string](what, text string, known []string) (T, error) {
	if slices.Contains(known, text) {
		return T(text), nil
	}
	hint := what + "s: " + strings.Join(known, ", ")
	if near := nearest.Word(text, known); near != "" {
		hint = fmt.Sprintf("did you mean %q?", near)
	}
	return "", &Error{Msg: fmt.Sprintf("unknown %s %q", what, text), Hint: hint}
}

// situations reads those that the scenario states, and adds those that its faults wait for. They
// stay when a shorter run loses the faults.
func (s *Scenario) situations(o *yamlfile.Object) {
	yamlfile.Values(o, "situations", &s.Situations, parseSituation)
	if !o.Reading() {
		return
	}
	named := s.Situations
	for _, f := range s.Faults {
		named = append(named, f.Awaited(), f.Until)
	}
	s.Situations = nil
	for _, d := range situation.All() {
		if slices.Contains(named, d.Name) {
			s.Situations = append(s.Situations, d.Name)
		}
	}
}

// checkWaiting refuses a fault that would wait in vain.
func (f *Fault) checkWaiting(o *yamlfile.Object) {
	if f.Awaited() != "" && !f.Overlap {
		o.Fail("when", "overlap: true", "when: %s never comes: it takes another fault, and this one waits for its end", f.When)
	}
	if f.Until != "" && chaos.Does(f.Kind, chaos.Cycling) {
		o.Fail("until", "give it for instead", "until: %s restarts nodes at its own pace", f.Kind)
	}
}

// widen keeps "all nodes but one" so in a larger cluster, where that is a fault's purpose.
func (f *Fault) widen(from, to int) {
	t, err := ParseTarget(f.Target)
	if err != nil || len(t.Nodes) != from-1 || !slices.Contains([]history.Situation{history.LastReplica, history.LastReplicaDown, history.LossyReplicaFirst}, f.Until) {
		return
	}
	for id := from + 1; id <= to; id++ {
		f.Target += fmt.Sprintf("+n%d", id)
	}
}

// means says what a transition or a situation is.
func means(name string) string {
	if d, is := situation.Of(history.Situation(name)); is {
		return d.Means
	}
	d, _ := transition.Of(history.Transition(name))
	return d.Means
}
