package huntreport

import (
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
	"soak/internal/english"
)

// Comparison says how a finding stands against the baseline.
type Comparison string

// The comparisons. Only Worse and InNewFeature fail a hunt.
const (
	Old          Comparison = "old"         // the baseline has shown it, with no less harm
	Worse        Comparison = "new"         // it repeats, and the baseline is clean too often for its rate
	InNewFeature Comparison = "new-feature" // it repeats, and the baseline lacks what it needs
	Rare         Comparison = "rare"        // it repeats on neither build, is no crash, and harms no data
	Uncompared   Comparison = "undecided"
)

var sectionsOfComparisons = map[Comparison]Section{
	Old: SectionOld, Worse: SectionWorse, InNewFeature: SectionNewFeature, Rare: SectionRare,
}

// byEvidence orders what shards have concluded of one finding. One sighting on the baseline settles
// it.
var byEvidence = []Comparison{Rare, Uncompared, InNewFeature, Worse, Old}

// outweighs reports whether a shard's comparison holds for the finding as another shard has it.
// That it is old says nothing about a worse harm, or about other versions.
func (f *Finding) outweighs(other *Finding) bool {
	switch {
	case f.Comparison == Old && !f.covers(other):
		return false
	case other.Comparison == Old && !other.covers(f):
		return true
	}
	return slices.Index(byEvidence, f.Comparison) > slices.Index(byEvidence, other.Comparison)
}

func (f *Finding) covers(other *Finding) bool {
	isFurther := func(version int16) bool { return !slices.Contains(f.Versions, version) }
	return f.rank() >= other.rank() && !slices.ContainsFunc(other.Versions, isFurther)
}

// mayStandUnder keeps a row from being listed under one that counts less for the verdict, and an
// old row from looking new.
func (f *Failure) mayStandUnder(cause *Failure) bool {
	isOld, isCauseOld := f.Comparison == Old, cause.Comparison == Old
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
