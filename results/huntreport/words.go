package huntreport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/history/failure"
	"soak/history/kafkabugs"
	"soak/internal/text/english"
	"soak/results/listing"
	"soak/results/track"
	"soak/results/words"
)

// Head is the verdict as a terminal or a page begins with it.
func (r *Result) Head() string {
	switch {
	case r.Verdict == listing.HarnessFailed:
		return "HARNESS FAILED"
	case r.Shard != "" && r.Verdict != listing.Violated: // only the merge can tell
		return "NO VIOLATION"
	case r.Verdict == listing.Holds && slices.ContainsFunc(r.Failures, func(f Failure) bool { return f.Section() == SectionAccepted }):
		return "ACCEPTED"
	}
	return strings.ToUpper(string(r.Verdict))
}

// BuildWords name the tested build.
func (r *Result) BuildWords() string {
	const digits = 8
	return cmp.Or(r.Label, strings.TrimSpace(r.Version+" "+r.Build[:min(len(r.Build), digits)]))
}

// Effort is as in "Kafka 4.4.0: 31 runs in 60 min; the cores were 88 % busy".
func (r *Result) Effort() string {
	runs, starved := 0, 0
	for _, p := range r.Parts {
		runs += p.AllRuns()
		starved += p.Starved
	}
	text := fmt.Sprintf("%s: %s in %s", r.Server, english.Plural(runs, "run"), length(r.Seconds))
	if r.BusyPercent > 0 {
		text += fmt.Sprintf("; the cores were %d %% busy", r.BusyPercent)
	}
	if starved > 0 {
		text += fmt.Sprintf("; %s lacked a processor", english.Plural(starved, "run"))
	}
	return text
}

// HarmWords say what the finding does to users.
func (f *Finding) HarmWords() string { return f.Rank.Words() }

// HarmWords say the worst that the defect does to users.
func (f *Failure) HarmWords() string { return f.Rank.Words() }

// Headline is the finding as the title of a ticket.
func (f *Finding) Headline() string {
	const longest = 120
	title := words.Shorten(cmp.Or(f.Facts.Title, f.Sentence, f.ID), longest)
	if f.Cause == failure.UnknownCause {
		return title
	}
	return title + f.Cause.Words()
}

// Tag is a few words beside the headline: the known bug, the counts of both builds, or what has
// changed. It may be "".
func (f *Failure) Tag() string {
	switch {
	case f.KnownBug != "":
		return "known: " + f.KnownBug
	case f.OnBaseline.Of > 0 && f.isPresent():
		const counts = "%d of %d here, %d of %d on the baseline"
		return fmt.Sprintf(counts, f.Here.Shown, f.Here.Of, f.OnBaseline.Shown, f.OnBaseline.Of)
	case f.Comparison != "" && f.Presence != track.Unsure:
		return ""
	case f.Presence == track.Back:
		return "back"
	case f.Presence == track.Unsure:
		progress, _, _ := strings.Cut(f.Progress, ";")
		return progress
	case f.Presence == track.Open:
		return "still open"
	}
	return ""
}

// Exchange is one request that shows the failure, and its response. It takes them from another
// finding of the failure if the first has none.
func (f *Failure) Exchange() (lines []string) {
	for _, found := range f.findings() {
		if found.Facts.Sent != "" {
			return []string{"request:  " + found.Facts.Sent, "response: " + cmp.Or(found.Facts.Received, "none")}
		}
	}
	return nil
}

// Remarks say who found the failure, since when it is known, and who answers for it.
func (f *Failure) Remarks() string {
	var parts []string
	for _, found := range f.findings() {
		parts = append(parts, found.Parts...)
	}
	slices.Sort(parts)
	clauses := []string{"found by " + strings.Join(slices.Compact(parts), ", ")}
	if f.Facts.Odd != "" {
		clauses = append(clauses, "it needs "+f.Facts.Odd)
	}
	if f.Facts.Place != "" {
		clauses = append(clauses, "in "+f.Facts.Place)
	}
	switch f.Presence {
	case track.Back:
		clauses = append(clauses, "it was gone, and is back")
	case track.Open, track.Unsure, track.Gone, track.Elsewhere:
		if !f.FirstSeen.IsZero() { // it is zero if only the baseline has shown the failure
			clauses = append(clauses, "first seen on "+f.FirstSeen.UTC().Format(time.DateOnly))
		}
	case track.FirstSeen, track.Stall:
	}
	if f.Progress != "" {
		clauses = append(clauses, f.Progress)
	}
	if f.Evidence != "" {
		clauses = append(clauses, f.Evidence)
	}
	if f.Accepted != "" {
		clauses = append(clauses, f.Accepted)
	}
	return strings.Join(clauses, "; ")
}

// Bug says what the known bug is; "" for any other finding.
func (f *Finding) Bug() string {
	if f.KnownBug == "" {
		return ""
	}
	return kafkabugs.Explain(f.KnownBug)
}

// RunWords are as in "3 hold, 1 violated".
func (p *Part) RunWords() string {
	var counts []string
	add := func(n int, what string) {
		if n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", n, what))
		}
	}
	add(p.Runs[listing.Holds], "held")
	add(p.Runs[listing.Violated], "violated")
	add(p.Runs[listing.Inconclusive], "inconclusive")
	add(p.Runs[listing.HarnessFailed], "broke down")
	add(p.Cut, "cut short")
	return cmp.Or(strings.Join(counts, ", "), "none")
}

// TriedWords are as in "120 values", or "3 seeds, 812 new situations".
func (p *Part) TriedWords() string {
	if p.Tried == 0 {
		return "-"
	}
	text := english.Plural(p.Tried, p.Unit)
	if p.NewSituations > 0 {
		text += ", " + english.Plural(p.NewSituations, "new situation")
	}
	if p.NewLines > 0 {
		text += ", " + english.Plural(p.NewLines, "new line")
	}
	return text
}

// LeftWords say what a later hunt will still try.
func (p *Part) LeftWords() string {
	switch {
	case p.Left != nil && *p.Left == 0:
		return "nothing"
	case p.Left != nil:
		return english.Plural(*p.Left, p.Unit)
	case p.AllRuns() > 0 && p.Unit == "seed":
		return "more seeds"
	}
	return "all"
}

// PartRows are the table of parts, with its head.
func (r *Result) PartRows() [][]string {
	rows := [][]string{{"part", "time", "runs", "tried", "left"}}
	for _, p := range r.Parts {
		rows = append(rows, []string{p.Name, length(p.Seconds), p.RunWords(), p.TriedWords(), p.LeftWords()})
	}
	return rows
}

func length(seconds float64) string { return words.Duration(time.Duration(seconds) * time.Second) }
