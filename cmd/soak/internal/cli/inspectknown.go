package cli

import (
	"slices"
	"time"

	"soak/checkers"
	"soak/cmd/soak/internal/accept"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/history/failure"
	"soak/results/known"
	"soak/results/listing"
	"soak/results/observe"
)

// entriesShown bounds the entries that an inspection suggests.
const entriesShown = 20

// loadKnown reads the file of --known. Without one, nothing is accepted.
func loadKnown(path string) (*known.File, error) {
	if path == "" {
		return &known.File{}, nil
	}
	return known.Load(path, time.Now())
}

// inspection is what `soak inspect` has found, held against the entries of a known file.
type inspection struct {
	Outcome listing.Verdict `json:"outcome"`
	// Accepted are the entries that were used. ToAccept are those that would accept the rest.
	Accepted []string `json:"accepted,omitempty"`
	ToAccept []string `json:"to_accept,omitempty"`
	// Unjudged are the gaps that no entry accepts.
	Unjudged []history.Gap `json:"unjudged,omitempty"`
}

// judgeInspection finds out which unsafe settings and gaps a known file accepts, and decides the
// outcome. Entries that name a scenario do not apply, as an inspection has none.
func judgeInspection(file *known.File, unsafe []history.UnsafeSetting, gaps []history.Gap) (in inspection) {
	const noFolder, noScenario = "", ""
	now := time.Now()
	var standings []listing.Standing
	for _, setting := range unsafe { // one by one, as a cluster may have thousands
		report := checkers.OfSettings([]history.UnsafeSetting{setting})
		x := observe.Run(noFolder, nil, report).Findings[0] // one setting gives one finding
		acceptedBy := file.Accept(&x, noScenario, now).By
		in.recordEntry(acceptedBy, known.EntryFor(&x, noScenario, now))
		standings = append(standings, listing.Standing{Accepted: acceptedBy})
	}
	var open []failure.Gap
	for _, gap := range gaps {
		acceptedBy := file.AcceptGap(gap.Name, noScenario, now)
		in.recordEntry(acceptedBy, known.EntryForGap(gap.Name, noScenario, now))
		if acceptedBy == "" {
			in.Unjudged = append(in.Unjudged, gap)
			open = append(open, failure.Gap{Name: gap.Name, What: gap.What})
		}
	}
	in.Outcome = listing.Decide(standings, open)
	return in
}

// keepInspection makes an inspection the newest result, for soak accept.
func (e *env) keepInspection(in inspection) { e.keepForAccept(accept.Inspect, in.Outcome, in.ToAccept) }

// recordEntry adds acceptedBy, the entry that accepts a setting or a gap, to Accepted. If there is
// none (""), it adds the suggested entry to ToAccept instead. Neither list gets duplicates.
func (in *inspection) recordEntry(acceptedBy string, suggested known.Entry) {
	isAccepted := acceptedBy != ""
	switch {
	case isAccepted && !slices.Contains(in.Accepted, acceptedBy):
		in.Accepted = append(in.Accepted, acceptedBy)
	case !isAccepted && !slices.Contains(in.ToAccept, suggested.String()):
		in.ToAccept = append(in.ToAccept, suggested.String())
	}
}

// concludeInspection prints the gaps, the entries that were used and those that are lacking, and
// then the verdict.
func (e *env) concludeInspection(in inspection, verdict string) error {
	var gaps []string
	for _, gap := range in.Unjudged {
		gaps = append(gaps, gap.What+". Fix: "+gap.Advice)
	}
	e.printSection("needed for a verdict", gaps)
	e.printSection("accepted", in.Accepted)
	if len(in.ToAccept) > 0 {
		e.print("\nto accept these findings instead of fixing them, add this to the file of --known:\nknown_failures:\n")
	}
	for _, entry := range in.ToAccept[:min(len(in.ToAccept), entriesShown)] {
		e.print("  - %s\n", e.style().Text(entry))
	}
	if more := len(in.ToAccept) - entriesShown; more > 0 {
		e.print("  # and %d more, which --json lists\n", more)
	}
	if in.Outcome == listing.Inconclusive {
		verdict += "; INCONCLUSIVE, with " + show.Plural(int64(len(in.Unjudged)), "gap")
	} else if in.Outcome == listing.Holds && len(in.Accepted) > 0 {
		verdict += "; all is accepted"
	}
	e.print("\n")
	return e.printText("%s", verdict)
}
