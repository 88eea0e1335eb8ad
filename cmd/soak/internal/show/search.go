package show

import (
	"fmt"
	"math"
	"strings"

	"soak/history"
	"soak/results"
	"soak/results/narrate"
	"soak/results/words"
)

// A screen has room for a few findings with their requests, and for a line of several more.
const (
	findingsTold   = 4
	findingsListed = 16
)

// Findings are those of a run's search, the worst first, and an empty line after them. With all,
// none is left out or shortened, and the harmless ones get a line each.
func Findings(s Style, run *history.Run, all bool) (lines []string) {
	n := narrate.Narrator{Run: run}
	told, listed, length := findingsTold, findingsListed, sentenceLength
	if all {
		told, listed, length = math.MaxInt, math.MaxInt, math.MaxInt
	}
	more := run.Search.Unkept
	for i := range run.Search.Findings {
		f := &run.Search.Findings[i]
		head := pad(n.FindingLabel(f))
		if f.Violates() {
			head = s.Bad(head)
		}
		switch {
		case f.Harmless() && !all:
		case f.Harmless():
			lines = append(lines, s.hanging(head, f.Sentence)...)
		case i < told:
			lines = append(lines, s.hanging(head, words.Shorten(f.Sentence, length)+where(f))...)
			for _, l := range n.Sequence(f) {
				lines = append(lines, s.hanging(pad("  "+l.Label), words.Cut(l.Text, length))...)
			}
			lines = append(lines, "")
		case i < listed:
			lines = append(lines, s.hanging(head, words.Shorten(f.Sentence, asideLength)+where(f))...)
		default:
			more++
		}
	}
	if more > 0 {
		lines = append(lines, pad("")+fmt.Sprintf("and %d more; see %s", more, results.ReportFile))
	}
	if len(lines) > 0 && lines[len(lines)-1] != "" {
		lines = append(lines, "")
	}
	return lines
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
	var versions []string
	for _, v := range f.Versions {
		versions = append(versions, fmt.Sprint("v", v))
	}
	return fmt.Sprintf(" (%d times, in %s)", f.Seen, strings.Join(versions, ", "))
}
