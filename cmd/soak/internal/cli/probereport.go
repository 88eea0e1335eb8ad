package cli

import (
	"fmt"
	"strings"

	"soak/run/probe"
)

// printProbe prints a line for each result, the evidence of the wrong ones, and what to do.
func (e *env) printProbe(r *probe.Report) {
	st := e.style()
	var rows [][]string
	for _, x := range r.Results {
		text := checkWords(x)
		if x.Why != "" {
			text += ": " + x.Why
		}
		rows = append(rows, []string{string(x.Area), string(x.Outcome), st.Text(text)})
	}
	e.table(rows)
	slow := false
	for _, x := range r.Results {
		slow = slow || x.TimedOut
		if x.Outcome != probe.Wrong {
			continue
		}
		e.print("\n%s  %s\n", st.Bad("wrong"), st.Text(string(x.Area)+": "+checkWords(x)))
		evidence := [][]string{{"  problem", st.Text(x.Why)}, {"  request", st.Text(x.Request)}, {"  response", st.Text(x.Response)}, {"  Kafka", x.Kafka}}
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
	e.print("\n")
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
	if n := r.Count(probe.Differs); n > 0 {
		counts = append(counts, fmt.Sprintf("%d different from Kafka", n))
	}
	e.printText("%s; %d of %d results work", strings.Join(counts, ", "), r.Count(probe.Works), len(r.Results))
}

// checkWords is as in "all records (Fetch v4-11, 13)".
func checkWords(x probe.Result) string {
	var ranges []string
	for rest := x.Versions; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n] == rest[n-1]+1 {
			n++
		}
		text := fmt.Sprint(rest[0])
		if n > 1 {
			text += fmt.Sprint("-", rest[n-1])
		}
		ranges, rest = append(ranges, text), rest[n:]
	}
	if ranges == nil {
		return x.Check
	}
	return fmt.Sprintf("%s (%s v%s)", x.Check, x.API, strings.Join(ranges, ", "))
}
