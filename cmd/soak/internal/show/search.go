package show

import (
	"fmt"
	"math"
	"slices"

	"soak/checkers"
	"soak/history"
	"soak/internal/text/english"
	"soak/results"
	"soak/results/narrate"
	"soak/results/words"
)

// The first screen names a few findings. It has room for the requests of only one or two.
const (
	findingsNamed = 5
	findingsTold  = 2
)

// Findings are those of a run's search, the worst first, and an empty line after them. Each has the
// number of its failure. With all, none is left out or shortened, and the harmless ones follow.
func Findings(s Style, run *history.Run, r *checkers.Report, all bool) (lines []string) {
	n := narrate.Narrator{Run: run}
	failures := r.Failures()
	harmful := slices.DeleteFunc(slices.Clone(run.Search.Findings), func(f history.SearchFinding) bool { return f.Harmless() })
	named, length := harmful[:min(len(harmful), findingsNamed)], sentenceLength
	if all {
		named, length = harmful, math.MaxInt
	}
	for i := range named {
		f := &named[i]
		head := pad(n.FindingLabel(f))
		if number := narrate.FailureNumber(failures, f); number > 0 {
			head = s.Bad(pad(fmt.Sprint(number, " ", n.FindingLabel(f))))
		}
		sentence := words.Shorten(f.Sentence, length) + where(f)
		if !all && len(harmful) > findingsTold {
			lines = append(lines, s.hanging(head, withConsequence(sentence, f))...)
			for _, detail := range f.Details {
				lines = append(lines, s.hanging(pad(""), words.Cut(detail, length))...)
			}
			continue
		}
		lines = append(lines, s.hanging(head, sentence)...)
		for _, l := range n.Sequence(f) {
			lines = append(lines, s.hanging(pad("  "+l.Label), words.Cut(l.Text, length))...)
		}
		lines = append(lines, "")
	}
	if more := len(harmful) - len(named) + run.Search.Unkept; more > 0 {
		lines = append(lines, pad("")+fmt.Sprintf("and %d more; see %s, or add --verbose", more, results.ReportFile))
	}
	for _, f := range run.Search.Findings {
		if all && f.Harmless() {
			lines = append(lines, s.hanging(pad(f.Harm), fmt.Sprintf("%s (%s)", f.Sentence, f.Why))...)
		}
	}
	if len(lines) > 0 && lines[len(lines)-1] != "" {
		lines = append(lines, "")
	}
	return lines
}

func withConsequence(sentence string, f *history.SearchFinding) string {
	if f.Consequence == "" {
		return sentence
	}
	return sentence + "; " + f.Consequence
}

// where says how often a finding came, and its versions if they are few: the defect may be theirs.
func where(f *history.SearchFinding) string {
	const few = 3
	if f.Seen < few {
		return ""
	}
	if len(f.Versions) == 0 || len(f.Versions) > few {
		return fmt.Sprintf(" (%d times)", f.Seen)
	}
	versions := english.Join(f.Versions, ", ", func(v int16) string { return fmt.Sprint("v", v) })
	return fmt.Sprintf(" (%d times, in %s)", f.Seen, versions)
}
