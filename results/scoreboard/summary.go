package scoreboard

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"soak/results/listing"
	"soak/results/narrate"
	"soak/results/words"
)

// mostListed failures fit on a screen. The page has all.
const mostListed = 5

var verdictWords = map[listing.Verdict]string{listing.Holds: "PASSED", listing.Violated: "FAILED", listing.Inconclusive: "INCONCLUSIVE"}

func plural(count int, noun string) string { return words.Plural(int64(count), noun) }

// Short is the verdict in a few lines. The terminal, the page and summary.md begin with it.
func (b *Board) Short() narrate.Summary {
	s := narrate.Series(b.Verdict, verdictWords[b.Verdict], b.headline(), nil)
	s.Rows = nil // a failure of the baseline would look like one of this change
	red := slices.Concat(b.rowsOf(Worse, unaccepted), b.rowsOf(Fails, unaccepted))
	var listed []string
	for _, row := range red[:min(len(red), mostListed)] {
		listed = append(listed, fmt.Sprintf("%s (%s): in %s", row.Headline(), row.Harm(), row.Where()))
	}
	s.AddFailures(listed)
	if more := len(red) - len(listed); more > 0 {
		s.Add(narrate.Harm, "also", plural(more, "further failure")+"; the report has all.")
	}
	if b.IsRed() {
		s.Add(narrate.Limit, "not all", b.WhyInconclusive())
	}
	s.Add(narrate.Caveat, "not judged", b.unjudgedWords())
	if b.Baseline != "" {
		s.Add(narrate.Main, "score", b.score())
	}
	s.Add(narrate.Detail, "time", b.timeWords())
	return s
}

func (b *Board) headline() string {
	text := b.score()
	if b.Baseline != "" {
		text = fmt.Sprintf("%d of %s could judge the change.", b.Judged(), plural(b.Offered(), "test"))
	}
	switch {
	case b.count(Worse) > 0:
		text = fmt.Sprintf("This build is worse than %s in %s. %s", b.Baseline, plural(b.count(Worse), "test"), text)
	case b.Verdict == listing.Inconclusive:
		why := b.WhyInconclusive()
		text = strings.ToUpper(why[:1]) + why[1:] + ". " + text
	case b.Baseline != "":
		text = "This build is no worse than " + b.Baseline + ". " + text
	}
	if blind := b.blindAreas(); len(blind) > 0 && b.Baseline != "" && b.Cut == "" {
		text += " None could in " + strings.Join(blind, ", ") + "."
	}
	if b.Shard != "" {
		text += " This is only shard " + b.Shard + "."
	}
	return text
}

// score is the figure that a server's author can watch grow.
func (b *Board) score() string {
	passed := 0
	for _, area := range b.Areas() {
		passed += area.Passed
	}
	text := fmt.Sprintf("%s passes %d of %s", b.Server, passed, plural(b.Offered(), "test"))
	if fixed := b.count(Fixed); fixed > 0 {
		text += fmt.Sprintf(", of which the baseline did not pass %d", fixed)
	}
	if accepted := b.count(Accepted); accepted > 0 {
		text += "; the known file accepts the failures of " + plural(accepted, "test")
	}
	return text + "."
}

// blindAreas are those that the server offers, and in which no test has judged it.
func (b *Board) blindAreas() []string {
	var names []string
	for _, area := range b.Areas() {
		if area.Offered > 0 && area.Judged == 0 {
			names = append(names, area.Name)
		}
	}
	return names
}

func (b *Board) unjudgedWords() string {
	var clauses []string
	for _, kind := range []struct {
		standing Standing
		words    string
	}{
		{SetAside, "set aside, as they come and go"},
		{Blind, "without a verdict to compare"},
		{NotOffered, "for what the server does not offer"},
	} {
		if count := b.count(kind.standing); count > 0 {
			clauses = append(clauses, plural(count, "test")+" "+kind.words)
		}
	}
	return strings.Join(clauses, "; ")
}

func (b *Board) timeWords() string {
	var clauses []string
	for _, t := range b.Times {
		clauses = append(clauses, t.Phase+" "+words.Duration(time.Duration(t.Seconds*float64(time.Second)).Round(time.Second)))
	}
	return strings.Join(clauses, ", ")
}

// AddTime counts some time for a phase.
func (b *Board) AddTime(phase string, took time.Duration) {
	at := slices.IndexFunc(b.Times, func(t Time) bool { return t.Phase == phase })
	if at < 0 {
		at, b.Times = len(b.Times), append(b.Times, Time{Phase: phase})
	}
	b.Times[at].Seconds += took.Seconds()
}

// Join adds the tests and the times of a shard.
func (b *Board) Join(shard *Board) {
	b.Tests = append(b.Tests, shard.Tests...)
	for _, t := range shard.Times {
		b.AddTime(t.Phase, time.Duration(t.Seconds*float64(time.Second)))
	}
}

// KeptRun is a run that the report links to.
type KeptRun struct {
	Folder    string
	Test      string
	Why       string
	FailsGate bool
}

// KeptRuns lists each run once that a row's evidence comes from, the worst first.
func (b *Board) KeptRuns() []KeptRun {
	var kept []KeptRun
	for _, section := range b.Sections() {
		for _, row := range section.Rows {
			isListed := slices.ContainsFunc(kept, func(k KeptRun) bool { return k.Folder == row.Folder })
			if row.Folder != "" && !isListed {
				kept = append(kept, KeptRun{Folder: row.Folder, Test: row.Tests[0], Why: row.Headline(), FailsGate: !section.IsFolded})
			}
		}
	}
	return kept
}
