package report

import (
	"path/filepath"
	"strconv"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/runfiles"
	"soak/internal/kafka/extreme"
	"soak/internal/text/shell"
	"soak/results/narrate"
)

// mostFindings bounds the findings that a page tells with their requests.
const mostFindings = 60

// searchFinding is a finding of the run's search, on the page.
type searchFinding struct {
	*history.SearchFinding
	Number  int // of its failure; 0 if it is none
	Label   string
	Command string // that repeats it; "" if it is no failure
}

// searchSection is what the run's search has found.
type searchSection struct {
	*history.Search
	Told, Listed, Harmless []searchFinding
}

// Tried sums up a trial of extreme settings.
func (s *searchSection) Tried() string { return extreme.Summary(s.Extremes) }

// Search is nil if the run had none.
func (c *collected) Search() *searchSection {
	if c.Run.Search == nil {
		return nil
	}
	s := &searchSection{Search: c.Run.Search}
	var failures []checkers.Failure
	if c.Report != nil {
		failures = c.Report.Failures()
	}
	for i := range s.Findings {
		f := searchFinding{SearchFinding: &s.Findings[i], Label: c.Narrator().FindingLabel(&s.Findings[i])}
		f.Number = narrate.FailureNumber(failures, f.SearchFinding)
		if f.Number > 0 && c.Dir != "" {
			f.Command = shell.Command("soak", "reproduce", c.Dir, "--failure", strconv.Itoa(f.Number))
		}
		switch {
		case f.Harmless():
			s.Harmless = append(s.Harmless, f)
		case len(s.Told) < c.room(mostFindings, 2):
			s.Told = append(s.Told, f)
		default:
			s.Listed = append(s.Listed, f)
		}
	}
	return s
}

// explainFinding is nil unless the search has found the report's worst failure.
func explainFinding(in Input) *Explanation {
	if in.Report == nil || in.Run == nil || in.Run.Search == nil {
		return nil
	}
	failures := in.Report.Failures()
	if len(failures) == 0 || failures[0].Worst.Facts.Sequence == nil {
		return nil
	}
	account := narrate.Narrator{Run: in.Run}.Account(failures[0].Worst.Violation)
	x := &Explanation{Report: narrate.ByHarm(in.Report), Observed: account}
	if name := failures[0].Worst.Facts.Sequence.Test; name != "" && in.Dir != "" {
		test, _ := runfiles.Read(filepath.Join(in.Dir, filepath.Base(name))) // the report is of use without it
		x.GoTest = string(test)
	}
	return x
}
