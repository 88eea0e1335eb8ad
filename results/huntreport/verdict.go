package huntreport

import (
	"fmt"
	"slices"
	"strings"

	"soak/internal/english"
)

// Conclude joins the findings into failures, and gives the verdict. The parts must be filled in.
func (r *Result) Conclude(findings []Finding) {
	r.Type = "hunt"
	r.Failures = r.list(join(findings))
	r.Verdict, r.Sentence = r.decide()
}

func (r *Result) decide() (Verdict, string) {
	counts := map[Section]int{}
	for _, f := range r.Failures {
		counts[f.Section()]++
	}
	found := failureWords(counts) + r.remarks()
	if r.Baseline != "" {
		found = r.comparisonWords(counts) + r.remarks()
	}
	if slices.ContainsFunc(failing, func(standing Section) bool { return counts[standing] > 0 }) {
		return Violated, strings.TrimSuffix(found+"; "+r.Idle, "; ")
	}
	for _, p := range r.Parts {
		if p.Runs[HarnessFailed] > 0 {
			return HarnessFailed, fmt.Sprintf("Soak itself failed in the part %s; %s", p.Name, found)
		}
	}
	switch missing := r.missingProofs(); {
	case r.Unfinished != "":
		return Inconclusive, r.Unfinished + "; " + found
	case r.Idle != "":
		return Inconclusive, r.Idle + "; " + found
	case counts[SectionUnsure]+counts[SectionUndecided]+counts[SectionUncompared] > 0:
		return Inconclusive, found
	case len(missing) > 0:
		return Inconclusive, fmt.Sprintf("no verdict from %s; %s", strings.Join(missing, ", nor from "), found)
	}
	var untested []string
	for _, p := range r.Parts {
		if p.Judged() == 0 && (p.Left == nil || *p.Left > 0) {
			untested = append(untested, p.Name)
		}
	}
	if untested != nil {
		found += "; no verdict from " + strings.Join(untested, ", ")
	}
	if r.Baseline != "" {
		found = "no worse than " + r.Baseline + strings.TrimPrefix(found, noNewFailure)
	}
	return Holds, found
}

// remarks add to the counts of failures what a reader of the verdict alone must know.
func (r *Result) remarks() (text string) {
	odd := 0
	for _, f := range r.Failures {
		if f.Heading == SectionOdd {
			odd++
		}
	}
	if odd > 0 {
		text += fmt.Sprintf("; only odd requests or settings reach %d of them", odd)
	}
	if r.Forgotten != nil {
		text += "; forgotten on request: " + strings.Join(r.Forgotten, ", ")
	}
	return text
}

// missingProofs names what a hunt needs to hold, and no part has given.
func (r *Result) missingProofs() (missing []string) {
	for _, p := range r.Parts {
		gives := func(other Part) bool { return other.Proof == p.Proof && r.isProof(&other) }
		if p.Proof != "" && !slices.ContainsFunc(r.Parts, gives) && !slices.Contains(missing, p.Proof) {
			missing = append(missing, p.Proof)
		}
	}
	return missing
}

// isProof reports whether a part's runs have tested enough. One that an old failure has ended early
// has not looked for new ones.
func (r *Result) isProof(p *Part) bool {
	if r.Baseline != "" {
		return p.Judged() > p.EndedEarly
	}
	return p.Judged() > 0
}

const noNewFailure = "no new failure"

// failureWords are as in "2 new failures, 1 still open, 3 gone".
func failureWords(counts map[Section]int) string {
	words := []string{noNewFailure}
	if n := counts[SectionNew]; n > 0 {
		words[0] = english.Plural(n, "new failure")
	}
	return strings.Join(append(words, countWords(counts)...), ", ")
}

// countWords have a count for each standing but the new ones.
func countWords(counts map[Section]int) (words []string) {
	for _, section := range standings[1:] {
		switch n := counts[section]; {
		case n == 0:
		case section == SectionKnown:
			words = append(words, english.Plural(n, "known bug")+" of Kafka")
		case section == SectionUnsure:
			words = append(words, fmt.Sprintf("%d not yet shown to be gone", n))
		case section == SectionUndecided:
			words = append(words, fmt.Sprintf("%d undecided", n))
		default:
			words = append(words, fmt.Sprintf("%d %s", n, section))
		}
	}
	return words
}
