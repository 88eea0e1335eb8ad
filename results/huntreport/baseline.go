package huntreport

import (
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
	"soak/internal/text/english"
	"soak/results/track"
)

var sectionsOfComparisons = map[track.Comparison]Section{
	track.Old: SectionOld, track.Regression: SectionWorse, track.InNewFeature: SectionNewFeature, track.SetAside: SectionSetAside,
}

// isBlocking reports whether the row is old, and has ended most runs of a part that a hunt needs.
func (f *Failure) isBlocking() bool {
	endsRuns := func(found Finding) bool { return found.EndsRuns }
	return f.Section() == SectionOld && slices.ContainsFunc(f.findings(), endsRuns)
}

// blockerWords begin the verdict if an old failure stops both builds, and are "" otherwise.
func (r *Result) blockerWords() string {
	if len(r.Failures) == 0 || r.Failures[0].Heading != SectionBlocking {
		return ""
	}
	return "an old failure stops both builds, so fix it first: " + r.Failures[0].Headline() + "; "
}

// comparisonWords are as in "no new failure; 14 old failures remain, 2 lose data".
func (r *Result) comparisonWords(counts map[Section]int) string {
	var clauses []string
	add := func(section Section, format, noun string) {
		if counts[section] > 0 {
			clauses = append(clauses, fmt.Sprintf(format, english.Plural(counts[section], noun)))
		}
	}
	add(SectionWorse, "%s that the baseline does not have", "new failure")
	add(SectionNewFeature, "%s in what the baseline does not offer", "failure")
	add(SectionUncompared, "%s not yet shown to be old or new", "failure")
	if clauses == nil {
		clauses = []string{noNewFailure}
	}
	if counts[SectionOld] > 0 {
		clauses = append(clauses, r.oldWords(counts[SectionOld]))
	}
	add(SectionSetAside, "%s set aside", "failure")
	add(SectionBetter, "%s of the baseline fixed", "failure")
	return strings.Join(append(clauses, countWords(counts)...), "; ")
}

func (r *Result) oldWords(count int) string {
	text := english.Plural(count, "old failure") + " remain"
	if count == 1 {
		text += "s"
	}
	losses := 0
	for _, f := range r.Failures {
		losses += btoi(f.Section() == SectionOld && f.Rank == failure.Loss)
	}
	switch losses {
	case 0:
		return text
	case 1:
		return text + ", 1 loses data"
	}
	return fmt.Sprintf("%s, %d lose data", text, losses)
}
