package cli

import (
	"time"

	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/results/gate"
)

// entriesShown bounds the entries that an inspection suggests.
const entriesShown = 20

// knownPlan reads the file of --known. Without one, the plan accepts nothing.
func knownPlan(path string) (*gate.Plan, error) {
	if path == "" {
		return new(gate.Plan), nil
	}
	return gate.LoadKnown(path, time.Now())
}

func inspectionExit(in gate.Inspection) int {
	return (&checkers.Report{Outcome: in.Outcome}).ExitCode()
}

// concludeInspection prints the gaps, the entries that were used and those that are lacking, and
// then the verdict.
func (e *env) concludeInspection(in gate.Inspection, verdict string) error {
	var gaps []string
	for _, gap := range in.Unjudged {
		gaps = append(gaps, gap.What+". Fix: "+gap.Advice)
	}
	e.printSection("needed for a verdict", gaps)
	e.printSection("accepted", in.Accepted)
	if len(in.ToAccept) > 0 {
		e.print("\nto accept the rest, add to the file of --known:\nknown_failures:\n")
	}
	for _, entry := range in.ToAccept[:min(len(in.ToAccept), entriesShown)] {
		e.print("  - %s\n", e.style().Text(entry))
	}
	if more := len(in.ToAccept) - entriesShown; more > 0 {
		e.print("  # and %d more, which --json lists\n", more)
	}
	if in.Outcome == checkers.Inconclusive {
		verdict += "; INCONCLUSIVE, with " + show.Plural(int64(len(in.Unjudged)), "gap")
	} else if in.Outcome == checkers.Holds && len(in.Accepted) > 0 {
		verdict += "; all is accepted"
	}
	e.print("\n")
	return e.printText("%s", verdict)
}
