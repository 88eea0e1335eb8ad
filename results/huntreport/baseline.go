package huntreport

import (
	"fmt"
	"strings"

	"soak/history/failure"
	"soak/internal/text/english"
	"soak/results/track"
)

var sectionsOfComparisons = map[track.Comparison]Section{
	track.Old: SectionOld, track.Regression: SectionWorse, track.InNewFeature: SectionNewFeature, track.Rare: SectionRare,
}

// mayStandUnder keeps a row from being listed under one that counts less for the verdict, and an
// old row from looking new.
func (f *Failure) mayStandUnder(cause *Failure) bool {
	isOld, isCauseOld := f.Comparison == track.Old, cause.Comparison == track.Old
	return isOld == isCauseOld && (cause.Fails() || !f.Fails())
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
	add(SectionRare, "%s", "rare failure")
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
		losses += btoi(f.Section() == SectionOld && f.listedRank() == failure.Loss)
	}
	switch losses {
	case 0:
		return text
	case 1:
		return text + ", 1 loses data"
	}
	return fmt.Sprintf("%s, %d lose data", text, losses)
}
