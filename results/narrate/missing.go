package narrate

import (
	"slices"

	"soak/checkers"
	"soak/history"
)

// remedies say what to do about a missed minimum, by the name of its measure, where a longer run
// does not help.
var remedies = map[string]string{
	"raft leader changes":        "try another seed, or longer faults on the active controller",
	"replicas read to their end": "read the logs of the nodes whose replicas were not read",
	"responses compared":         "search for longer; the report shows what the server refused",
}

// Advice says what to do about an inconclusive run. Missing situations and settings bring their
// own.
func (n Narrator) Advice(r *checkers.Report) []string {
	switch {
	case r.AtLimit():
		return []string{r.Causes[0].Remedy}
	case len(r.Gaps) == 0 && r.IsSpoiltByMachine():
		return []string{"stop other work on this machine, or use more cores, and run again"}
	case n.Run.HarnessError != "":
		return []string{"fix what made the harness fail (soak doctor checks this machine), and run again"}
	case n.Run.Server != nil && len(n.Run.Phases) > 0 && !n.Run.OnlySearches() && n.Run.Phase("steady").Name == "":
		return []string{"the cluster never became ready: read the notes and the nodes' logs; soak probe tries the server in ten seconds"}
	case n.Run.Interrupted != "":
		return []string{"run again, to the end"}
	case n.Run.App != nil:
		return []string{appAdvice(n.Run.App, r)}
	}
	var out []string
	add := func(text string) {
		if !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	for _, c := range r.Causes {
		if c.Remedy != "" {
			add(c.Remedy)
		}
	}
	hasCause := len(out) > 0
	for _, gap := range r.Gaps {
		if gap.Advice != "" {
			add(gap.Advice)
		}
	}
	if hasCause { // what the checkers lack follows from it
		return out
	}
	for _, v := range With(r, checkers.Inconclusive) {
		for _, m := range v.Measures {
			switch {
			case m.Seen >= m.Needed || n.IsSituation(m) || m.Name == checkers.RowDisturbances && m.Seen == 0:
			case n.awaitsRestart(m):
				add("restart every broker, one after the other, while Soak watches: a coordinator must move")
			case remedies[m.Name] != "":
				add(remedies[m.Name])
			default:
				add("run for longer (--duration)")
			}
		}
		if len(v.Lacks) > 0 {
			add("choose a scenario that reaches the injected bug: soak bugs NAME says what it needs")
		}
	}
	if len(r.Gaps) > 0 {
		add("or accept the gap " + r.Gaps[0].Name + " with --known")
	}
	if len(out) == 0 {
		add(`see "INCONCLUSIVE: what next" in docs/results.md`)
	}
	return out
}

// awaitsRestart reports whether a measure counts failovers that only the user can bring about.
func (n Narrator) awaitsRestart(m checkers.Measure) bool {
	watched := n.Run.Attached != nil && n.Run.Attached.BrokenBy == ""
	return watched && (m.Name == checkers.RowGroupFailovers || m.Name == checkers.RowTxnFailovers)
}

// IsSituation reports whether a measure counts a situation that the scenario asked for.
func (n Narrator) IsSituation(m checkers.Measure) bool {
	return slices.Contains(n.Run.Situations, history.Situation(m.Name))
}

// Tested are the situations that the run brought about.
func Tested(r *checkers.Report) []string {
	for _, v := range r.Verdicts {
		if v.Checker == checkers.Coverage || v.Checker == checkers.AppCoverage {
			return v.Situations
		}
	}
	return nil
}
