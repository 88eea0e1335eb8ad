package huntreport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history/kafkabugs"
	"soak/internal/english"
)

// Head is the verdict as a terminal or a page begins with it.
func (r *Result) Head() string {
	switch {
	case r.Verdict == HarnessFailed:
		return "HARNESS FAILED"
	case r.Shard != "" && r.Verdict != Violated: // only the merge can tell
		return "NO VIOLATION"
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
	text := fmt.Sprintf("%s: %s in %s", r.Server, english.Plural(runs, "run"), Length(r.Seconds))
	if r.BusyPercent > 0 {
		text += fmt.Sprintf("; the cores were %d %% busy", r.BusyPercent)
	}
	if starved > 0 {
		text += fmt.Sprintf("; %s lacked a processor", english.Plural(starved, "run"))
	}
	return text
}

// Length is as in "45 s", "12 min" or "8.0 h".
func Length(seconds float64) string {
	switch {
	case seconds < 100:
		return fmt.Sprintf("%.0f s", seconds)
	case seconds < 100*60:
		return fmt.Sprintf("%.0f min", seconds/60)
	}
	return fmt.Sprintf("%.1f h", seconds/3600)
}

var harmWords = map[checkers.Harm]string{
	checkers.HarmLoss: "lost data", checkers.HarmWrongData: "wrong data", checkers.HarmCrash: "crash",
	checkers.HarmProtocol: "wrong response", checkers.HarmOutage: "outage",
}

// HarmWords say what the finding does to users.
func (f *Finding) HarmWords() string { return cmp.Or(harmWords[f.Harm], "unknown harm") }

// Title is the name of a known bug, or else the finding's.
func (f *Finding) Title() string { return cmp.Or(f.KnownBug, f.ID) }

// Standing says who found the failure, since when it is known, and who answers for it.
func (f *Failure) Standing() string {
	parts := slices.Clone(f.Parts)
	for _, other := range f.Also {
		parts = append(parts, other.Parts...)
	}
	slices.Sort(parts)
	words := []string{"found by " + strings.Join(slices.Compact(parts), ", ")}
	switch f.Status {
	case Back:
		words = append(words, "it was gone, and is back")
	case Open, Unsure, Gone:
		words = append(words, "first seen on "+f.FirstSeen.UTC().Format(time.DateOnly))
	case New:
	}
	if f.Progress != "" {
		words = append(words, f.Progress)
	}
	if f.Accepted != "" {
		words = append(words, f.Accepted)
	}
	return strings.Join(words, "; ")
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
	var words []string
	add := func(n int, what string) {
		if n > 0 {
			words = append(words, fmt.Sprintf("%d %s", n, what))
		}
	}
	add(p.Runs[Holds], "held")
	add(p.Runs[Violated], "violated")
	add(p.Runs[Inconclusive], "inconclusive")
	add(p.Runs[HarnessFailed], "broke down")
	add(p.Cut, "cut short")
	return cmp.Or(strings.Join(words, ", "), "none")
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
		rows = append(rows, []string{p.Name, Length(p.Seconds), p.RunWords(), p.TriedWords(), p.LeftWords()})
	}
	return rows
}
