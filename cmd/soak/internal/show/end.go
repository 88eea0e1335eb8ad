package show

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/text/shell"
	"soak/results"
	"soak/results/narrate"
	"soak/results/report"
	"soak/results/words"
)

// Ending is what the end of a run tells of. Facts may be nil.
type Ending struct {
	Run       *history.Run
	Report    *checkers.Report
	Facts     *report.Facts
	Folder    string   // as a person would type it; "" if there is none
	Reproduce []string // the command that does the run again
	Explain   []string // the command that tells more
}

// gapsShown bounds what the end lists of the gaps of one checker.
const gapsShown = 2

// End prints the end of a run for --verbose: the verdict with its reasons, what was done to the
// cluster, and the commands to type next. It counts the checkers; `soak explain` lists them.
func End(w io.Writer, s Style, e Ending) error {
	n := narrate.Narrator{Run: e.Run}
	e.Report = narrate.ByHarm(e.Report)
	if e.Facts != nil {
		n.Faults = e.Facts.Faults
	}
	lines := append(verdictLines(s, n, e.Report, gapsShown), checkerLines(s, e.Report)...)
	if e.Report.Outcome == checkers.Holds {
		lines = append(lines, coverageLines(s, n, e.Report)...)
	} else { // that headline names it
		lines = append(lines, s.labelled("not offered", strings.Join(e.Report.NotOffered, ", "))...)
		lines = append(lines, s.labelled("avoided", strings.Join(e.Report.Avoided, ", "))...)
	}
	lines = slices.Concat(lines, excusedLines(s, e.Report), noteLines(s, e.Report), runLines(s, e), commandLines(s, e))
	if e.Run.App != nil {
		lines = append(appLines(s, n, e.Report, gapsShown), commandLines(s, e)...)
	}
	_, err := io.WriteString(w, strings.Join(lines, "\n")+"\n")
	if err != nil {
		return fmt.Errorf("printing the end of the run: %w", err)
	}
	return nil
}

// Headline is the verdict's own sentence, as -q prints it with --verbose.
func Headline(s Style, r *checkers.Report) string {
	return s.outcome(r.Outcome) + s.Text(r.Sentence)
}

func outcomeColour(o checkers.Outcome) string {
	switch o {
	case checkers.Holds:
		return green
	case checkers.Violated:
		return red
	}
	return yellow
}

// coverageWidth is what coverage is folded at in a pipe.
const coverageWidth = 100

// coverageLines gives every measure that has a minimum as seen/needed; one that was missed is
// marked with an exclamation mark, so that colour never carries it alone.
func coverageLines(s Style, n narrate.Narrator, r *checkers.Report) []string {
	var items []string
	for _, v := range r.Verdicts {
		for _, m := range v.Measures {
			if m.Needed == 0 || n.IsSituation(m) && len(v.Situations) > 0 {
				continue
			}
			item := s.Text(fmt.Sprintf("%s %s/%s", m.Label(), Count(m.Seen), Count(m.Needed)))
			if m.Seen < m.Needed {
				item += " (!)"
			}
			if !slices.Contains(items, item) { // two checkers may count the same thing
				items = append(items, item)
			}
		}
	}
	if len(items) == 0 {
		return nil
	}
	for i := range items {
		items[i] = strings.ReplaceAll(items[i], " ", glue)
	}
	return hang(pad("seen/needed"), strings.Join(items, ", "), cmp.Or(s.Columns, coverageWidth))
}

// notesShown bounds the harness's notes.
const notesShown = 3

func noteLines(s Style, r *checkers.Report) []string {
	var lines []string
	for i, n := range r.Notes {
		if i == notesShown {
			lines = append(lines, s.labelled("note:", fmt.Sprintf("and %d more, in %s", len(r.Notes)-i, results.VerdictFile))...)
			break
		}
		lines = append(lines, s.labelled("note:", words.Shorten(n, 300))...)
	}
	return lines
}

// runLines say what was tested, and what was done to it.
func runLines(s Style, e Ending) []string {
	var lines []string
	if e.Facts != nil && e.Run.Attached != nil {
		lines = attachedLines(s, e)
	} else if e.Facts != nil {
		lines = s.labelled("faults", faultCounts(e.Facts.Faults))
		if o := e.Facts.Outage; o.Length() > 0 {
			cause := "no fault"
			if o.Fault != 0 {
				cause = fmt.Sprintf("fault %d", o.Fault)
			}
			lines = append(lines, s.labelled("recovery", fmt.Sprintf("worst %.2f s without an acknowledged record: %s, %s",
				time.Duration(o.Length()).Seconds(), o.Partition, cause))...)
		}
	}
	if e.Facts != nil {
		lines = slices.Concat(lines, groupLines(s, e.Facts.Groups), transactionLines(s, e.Facts.Transactions))
	}
	if e.Run.Server != nil {
		lines = slices.Concat(lines, s.labelled("server", e.Run.Server.Words()), safetyLines(s, e.Run.Server), settingsLines(s, e.Run.Server))
	}
	if e.Facts != nil && len(e.Facts.Writers) > 0 {
		lines = append(lines, s.labelled("clients", e.Facts.Writers.String())...)
	}
	return append(lines, s.labelled("retention", retentionLine(e))...)
}

// commandLines are never folded, so that they can be pasted.
func commandLines(s Style, e Ending) (lines []string) {
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, Link(s, label, text))
		}
	}
	add("explain:", shell.Command(e.Explain...))
	add("reproduce:", shell.Command(e.Reproduce...))
	add("folder:", e.Folder)
	return lines
}

// retentionLine says how much retention deleted, where topics have it: a run in which it deleted
// nothing has not tested it. Of a run that was not read to its end nothing is said.
func retentionLine(e Ending) string {
	if !slices.ContainsFunc(e.Run.RecordTopics, func(t history.TopicInfo) bool { return !t.KeepsAll() }) {
		return ""
	}
	for _, v := range e.Report.Verdicts {
		if v.Checker != checkers.AckedRecords || v.Outcome == checkers.NotApplicable {
			continue
		}
		seen := make(map[string]int64)
		for _, m := range v.Measures {
			seen[m.Name] = m.Seen
		}
		if moved := seen[checkers.MeasureStartsMoved]; moved > 0 {
			return fmt.Sprintf("%s moved, %s deleted", Plural(moved, "log start"), Plural(seen[checkers.MeasureGone], "acknowledged record"))
		}
		if v.Outcome == checkers.Inconclusive {
			return ""
		}
		return "nothing was deleted: that takes a full segment (segment_bytes) and a check (retention_check)"
	}
	return ""
}

// faultCounts counts the faults injected and confirmed, by kind in the order in which the kinds
// came.
func faultCounts(faults []history.Fault) string {
	if len(faults) == 0 {
		return "none"
	}
	var kinds []string
	asked, proven, all := make(map[string]int), make(map[string]int), 0
	for i := range faults {
		x := &faults[i]
		if asked[x.Kind]++; asked[x.Kind] == 1 {
			kinds = append(kinds, x.Kind)
		}
		if x.Proven() {
			proven[x.Kind]++
			all++
		}
	}
	for i, k := range kinds {
		kinds[i] = fmt.Sprintf("%s %d", k, proven[k])
		if proven[k] < asked[k] {
			kinds[i] += fmt.Sprintf(" of %d", asked[k])
		}
	}
	return fmt.Sprintf("%d injected, %d confirmed: %s", len(faults), all, strings.Join(kinds, ", "))
}
