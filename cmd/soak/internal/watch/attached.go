package watch

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"soak/chaos/runloop"
	"soak/history"
	"soak/results/words"
)

// attachedPhases say what a run on an attached cluster does in its phases.
var attachedPhases = map[string]string{
	runloop.PhaseStart:   "creating the topic",
	runloop.PhaseSteady:  "watching",
	runloop.PhaseRecover: "waiting for a healthy cluster",
	runloop.PhaseDrain:   "reading all records back",
}

// attachedLine says how a run on a cluster that Soak did not start stands.
func attachedLine(s runloop.Status, m history.Metric, violations int) string {
	parts := []string{cmp.Or(attachedPhases[s.Phase], s.Phase)}
	if s.Phase == runloop.PhaseSteady || s.Phase == runloop.PhaseRecover {
		state := "all brokers respond"
		if len(s.Active) > 0 {
			var words []string
			for i := range s.Active {
				word := s.Active[i].Words()
				if f := &s.Active[i]; f.Kind == history.BrokerAway && f.HealAsked != 0 {
					word = fmt.Sprintf("broker %d catches up", f.Nodes[0])
				}
				words = append(words, word)
			}
			state = strings.Join(words, ", ")
		}
		parts = append(parts, state, throughput(m))
		if m.LatencyMax > 0 {
			parts = append(parts, "p99 "+words.Length(m.LatencyP99))
		}
	}
	return lineOf(parts, s, violations)
}

// observed says that a disturbance is over, and how long it was; "" if it was over at once.
func observed(f *history.Fault) string {
	length := words.Duration(f.Length().Round(100 * time.Millisecond))
	switch {
	case f.Retired:
		return f.Words()
	case f.Healed == 0:
		return f.Words() + ", and the run ended first"
	case f.Kind == history.BrokerAway:
		return fmt.Sprintf("broker %d is back and in sync, %s after the first sign", f.Nodes[0], length)
	case f.Length() < time.Second:
		return ""
	}
	return fmt.Sprintf("%s for %s", f.Words(), length)
}
