package huntreport

import (
	"fmt"
	"slices"
	"strings"

	"soak/history/failure"
	"soak/internal/text/english"
	"soak/results/listing"
	"soak/results/observe"
	"soak/results/words"
)

// Conclude gives the verdict, and then joins the findings into rows. The parts must be filled in.
func (r *Result) Conclude(findings []Finding) {
	var standings []listing.Standing
	for i := range findings {
		findings[i].Harm = observe.HarmOf(findings[i].Rank)
		standings = append(standings, findings[i].Standing)
	}
	gaps := r.gaps()
	r.Type, r.Verdict = "hunt", listing.Decide(standings, gaps)
	r.Failures = r.list(join(findings))
	r.Sentence = r.blockerWords() + r.sentence(gaps)
}

// gaps lists what the hunt should have judged, and has not. Each keeps it from holding. The most
// serious comes first, as the verdict's sentence names only that one.
func (r *Result) gaps() (gaps []failure.Gap) {
	for _, p := range r.Parts {
		if p.Runs[listing.HarnessFailed] > 0 {
			gaps = append(gaps, failure.Gap{What: "Soak itself failed in the part " + p.Name, OfHarness: true})
		}
	}
	for _, why := range []string{r.Unfinished, r.Idle} {
		if why != "" {
			gaps = append(gaps, failure.Gap{What: why})
		}
	}
	if missing := r.missingProofs(); missing != nil {
		what := "no verdict from " + strings.Join(missing, ", nor from ")
		gaps = append(gaps, failure.Gap{What: what + r.whyNoProof(missing[0])})
	}
	for _, p := range r.Parts {
		// A repeat without a verdict leaves its failure undecided instead. Reduced runs are expected to
		// end early, and the whole runs beside them count.
		if p.Unit != UnitOfRepeats && p.Unit != UnitOfReductions {
			gaps = append(gaps, listing.TooFewJudged("runs of the part "+p.Name, p.JudgedInFull(), p.AllRuns())...)
		}
	}
	return gaps
}

// missingProofs names what a hunt needs to hold, and no part has given.
func (r *Result) missingProofs() (missing []string) {
	for _, p := range r.Parts {
		gives := func(other Part) bool { return other.Proof == p.Proof && other.JudgedInFull() > 0 }
		if p.Proof != "" && !slices.ContainsFunc(r.Parts, gives) && !slices.Contains(missing, p.Proof) {
			missing = append(missing, p.Proof)
		}
	}
	return missing
}

// whyNoProof is the note, in brackets, of the first part that should have given a proof. It is ""
// if there is none.
func (r *Result) whyNoProof(proof string) string {
	const longest = 160
	for _, p := range r.Parts {
		if p.Proof == proof && p.Note != "" {
			return " (" + p.Name + ": " + words.Shorten(p.Note, longest) + ")"
		}
	}
	return ""
}

// sentence is the summary beside the verdict. It counts the failures, and says what was not judged.
func (r *Result) sentence(gaps []failure.Gap) string {
	counts := map[Section]int{}
	for _, f := range r.Failures {
		counts[f.Section()]++
	}
	found := failureWords(counts) + r.remarks()
	if r.Baseline != "" {
		found = r.comparisonWords(counts) + r.remarks()
	}
	switch {
	case r.Verdict == listing.Violated && r.Idle != "":
		return found + "; " + r.Idle
	case r.Verdict == listing.Violated:
		return found
	case len(gaps) > 0:
		return gaps[0].What + "; " + found
	case r.Verdict == listing.Inconclusive:
		return found
	case r.Baseline != "": // the hunt holds, so "no worse than" replaces "no new failure"
		found = "no worse than " + r.Baseline + strings.TrimPrefix(found, noNewFailure)
	}
	return found + r.untriedWords()
}

// untriedWords is a clause that names the parts which have no run with a verdict, and may have
// something left to try. It is "" if there are none.
func (r *Result) untriedWords() string {
	var names []string
	for _, p := range r.Parts {
		hasTriedAll := p.Left != nil && *p.Left <= 0
		if p.Judged()+p.WithOldGaps == 0 && !hasTriedAll {
			names = append(names, p.Name)
		}
	}
	if names == nil {
		return ""
	}
	return "; no verdict from " + strings.Join(names, ", ")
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
	var all Part
	for _, p := range r.Parts {
		all.AddBrokenOnBoth(p.BrokenOnBoth...)
	}
	if all.BrokenOnBoth != nil {
		text += "; untested, as on the baseline: " + strings.Join(all.BrokenOnBoth, "; ")
	}
	if r.Forgotten != nil {
		text += "; forgotten on request: " + strings.Join(r.Forgotten, ", ")
	}
	return text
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
