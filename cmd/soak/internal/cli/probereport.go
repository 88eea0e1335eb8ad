package cli

import (
	"fmt"
	"slices"
	"strings"

	"soak/cmd/soak/internal/show"
	"soak/protocol/probe"
)

// printProbe prints a line for each result, the evidence of the wrong ones, and what to do.
func (e *env) printProbe(r *probe.Report, withKnown bool) {
	st := e.style()
	var rows [][]string
	for _, x := range r.Results {
		text := show.CheckWords(x)
		if x.Why != "" {
			text += ": " + x.Why
		}
		if x.Outcome == probe.Differs && x.Consequence != "" {
			text += "; harmless: " + x.Consequence
		}
		rows = append(rows, []string{string(x.Area), string(x.Outcome), st.Text(text)})
	}
	e.table(rows)
	slow := slices.ContainsFunc(r.Results, func(x probe.Result) bool { return x.TimedOut })
	known := 0
	for _, x := range r.WorstFirst() {
		if x.Known != "" {
			known++
			e.print("\n")
			e.printText("%s: %s", show.CheckWords(x), x.Known)
			continue
		}
		e.print("\n%s  %s\n", st.Bad("wrong"), st.Text(string(x.Area)+": "+show.CheckWords(x)))
		evidence := [][]string{{"  name", x.Name}, {"  problem", st.Text(x.Why)}, {"  harm", show.ProbeHarm(x)}, {"  request", st.Text(x.Request)}, {"  response", st.Text(x.Response)}, {"  Kafka", x.Kafka}}
		if x.Log != "" {
			evidence = append(evidence, []string{"  log", st.Text(x.Log)})
		}
		e.table(evidence)
	}
	if len(r.Profile) > 0 {
		e.print("\n%s\n", st.Bold("lines for the profile"))
		for _, s := range r.Profile { // unfolded, so that they can be pasted
			e.print("%-24s # %s\n", s.Line, s.Why)
		}
	}
	if entries := knownEntries(r); withKnown && entries != "" {
		e.print("\n%s\n%s", st.Bold("lines for known_failures, to accept these results"), entries)
	}
	e.print("\n")
	if r.Count(probe.Wrong) > known {
		e.printText("note: --check NAME runs one check; --markdown writes a bug report with Go tests; --known GATE accepts results")
	}
	for _, note := range r.Notes {
		e.printText("note: %s", note)
	}
	if slow {
		e.printText("note: if the server is only slow, raise --timeout")
	}
	for _, left := range r.Left {
		e.printText("not removed: %s", left)
	}
	var counts []string
	for _, o := range []probe.Outcome{probe.Wrong, probe.NotTested, probe.NotOffered} {
		if n := r.Count(o); n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", n, o))
		} else if o == probe.Wrong {
			counts = append(counts, "nothing wrong")
		}
	}
	if known > 0 {
		counts[0] += fmt.Sprintf(" (%d known)", known)
	}
	if n := r.Count(probe.Differs); n > 0 {
		counts = append(counts, fmt.Sprintf("%d different from Kafka", n))
	}
	e.printText("%s; %d of %d results work", strings.Join(counts, ", "), r.Count(probe.Works), len(r.Results))
}
