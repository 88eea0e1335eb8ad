package huntreport

import (
	"slices"
	"strings"

	"soak/history/failure"
	"soak/results/listing"
	"soak/results/narrate"
	"soak/results/track"
)

// standingWords are the predicates of the headline, in its order.
var standingWords = []struct {
	section Section
	is      string
}{
	{SectionNew, "is new"}, {SectionWorse, "is new against the baseline"}, {SectionNewFeature, "is in a feature that the baseline lacks"},
	{SectionOpen, "is still open"}, {SectionKnown, "matched a known bug of Kafka"}, {SectionUncompared, "is not yet shown to be old or new"},
	{SectionUndecided, "is undecided"}, {SectionUnsure, "is not yet shown to be gone"}, {SectionOld, "is on the baseline too"},
	{SectionSetAside, "is set aside"}, {SectionElsewhere, "occurred only with other settings"}, {SectionAccepted, "is accepted"},
	{SectionBetter, "is fixed since the baseline"}, {SectionGone, "is gone"},
}

// Short is the hunt in a few lines, for the terminal and the top of its page and of summary.md.
func (r *Result) Short() narrate.Summary {
	if strings.HasPrefix(r.Sentence, notBegun) { // its failures are those of the hunt before
		return narrate.Series(r.Verdict, r.Head(), r.Sentence, nil)
	}
	var harms []failure.Rank
	for _, f := range r.Failures {
		if f.Presence != track.Gone && f.Presence != track.Elsewhere {
			harms = append(harms, f.Rank)
		}
	}
	s := narrate.Series(r.Verdict, r.Head(), r.headline(), harms)
	s.Add(narrate.Harm, "fix first", asSentence(r.blockerWords()))
	for _, gap := range r.gaps() {
		s.Add(narrate.Caveat, "gap", asSentence(gap.What))
	}
	s.Add(narrate.Caveat, "not tested", asSentence(r.untriedWords()))
	s.Add(narrate.Caveat, "note", asSentence(r.remarks()))
	if r.Shard != "" {
		s.Add(narrate.Caveat, "part", "This is shard "+r.Shard+".")
	}
	s.Add(narrate.Main, "tested", r.Effort())
	s.Add(narrate.Limit, "what to do", r.advice(harms != nil))
	return s
}

// asSentence lets a clause of the verdict's sentence stand alone.
func asSentence(clause string) string {
	if clause = strings.Trim(clause, "; "); clause == "" {
		return ""
	}
	if strings.HasPrefix(clause, "no verdict") {
		clause = "there is " + clause
	}
	return strings.ToUpper(clause[:1]) + clause[1:] + "."
}

func (r *Result) headline() string {
	shares := make([]narrate.Share, len(standingWords))
	for i, x := range standingWords {
		shares[i].Did = x.is
		for _, f := range r.Failures {
			shares[i].Count += btoi(f.Section() == x.section)
		}
	}
	text := "Soak found " + noNewFailure + "."
	if r.Baseline != "" && r.Verdict != listing.Holds {
		text = "Soak found no failure that is new against " + r.Baseline + "."
	}
	isDecided := func(f Failure) bool { return f.Section() != SectionUndecided }
	if slices.ContainsFunc(r.Failures, isDecided) {
		text = narrate.Shares("failure", shares...)
	} else if len(r.Failures) > 0 {
		text += " " + narrate.Shares("failure", shares...)
	}
	if r.Baseline != "" && r.Verdict == listing.Holds {
		text = "This build is no worse than " + r.Baseline + ". " + text
	}
	if r.blockerWords() != "" {
		text = "An old failure stops both builds. " + text
	}
	return text
}

func (r *Result) advice(hasFailures bool) string {
	switch {
	case r.Verdict == listing.Violated:
		return "Reproduce the first failure. Fix it, or use soak accept."
	case r.Verdict == listing.HarnessFailed:
		return "Check this machine with soak doctor, and hunt again."
	case r.Shard != "":
		return "Join all shards with soak merge for the verdict."
	case r.Verdict == listing.Inconclusive:
		return "Close any gaps above, and hunt again with a longer --time."
	case hasFailures:
		return "The failures above do not fail this hunt, but still need a fix."
	}
	return "This hunt has found nothing to fix."
}
