package huntreport

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"html/template"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"

	"soak/history"
	"soak/history/failure"
	"soak/results"
	"soak/results/internal/overview"
	"soak/results/ledger"
	"soak/results/listing"
	"soak/results/track"
	"soak/results/words"
)

// File has the Result, in the hunt's folder.
const File = "hunt.json"

// Write writes all forms of the result into the hunt's folder, whatever becomes of the others.
func (r *Result) Write(dir string) (err error) {
	forms := map[string]func() ([]byte, error){
		File:                func() ([]byte, error) { return json.MarshalIndent(r, "", "  ") },
		results.ReportFile:  r.page,
		results.JUnitFile:   r.junit,
		results.SummaryFile: r.summary,
	}
	for name, form := range forms {
		text, failed := form()
		if failed == nil {
			failed = history.WriteFileAtomic(filepath.Join(dir, name), text)
		}
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("writing %s: %w", filepath.Join(dir, name), failed))
		}
	}
	return err
}

//go:embed page.html
var pageText string

var pageTemplate = template.Must(template.New("hunt").Funcs(template.FuncMap{
	"style": overview.Style, "cut": words.Cut, "length": length, "anchor": anchor,
	"link": func(folder string) string { return "./" + url.PathEscape(folder) + "/" + results.ReportFile },
}).Parse(pageText))

// anchor names a row's place on the page. An ID may have any characters, and two rows may share
// one.
func anchor(f Failure) string {
	return fmt.Sprintf("f%08x", crc32.ChecksumIEEE([]byte(f.Words()+" "+f.KnownBug+string(f.Heading))))
}

func (r *Result) page() ([]byte, error) {
	var page bytes.Buffer
	err := pageTemplate.Execute(&page, r)
	return page.Bytes(), err
}

// junit has a case for each failure, one for each part, and one for the verdict.
func (r *Result) junit() ([]byte, error) {
	s := results.Suite{Name: "soak hunt on " + r.Server, Time: fmt.Sprintf("%.3f", r.Seconds), Output: r.Effort()}
	verdict := results.Case{Name: "verdict", Class: "soak.hunt"}
	problem := &results.CaseProblem{Type: string(r.Verdict), Message: r.Sentence}
	switch {
	case r.Verdict == listing.HarnessFailed:
		verdict.Error = problem
	case r.Verdict == listing.Violated, r.Verdict == listing.Inconclusive && r.Shard == "":
		verdict.Failure = problem
	}
	s.Cases = append(s.Cases, verdict)
	for _, f := range r.Failures {
		c := results.Case{Name: strings.TrimSpace(f.Words() + " " + f.KnownBug), Class: "soak.hunt.failures"}
		problem := &results.CaseProblem{Type: string(f.Section()), Message: f.Sentence, Text: strings.Join(f.details(), "\n")}
		switch {
		case f.Fails():
			c.Failure = problem
		case f.Presence != track.Gone:
			c.Skipped = problem
		}
		s.Cases = append(s.Cases, c)
	}
	for _, p := range r.Parts {
		c := results.Case{Name: p.Name, Class: "soak.hunt.parts", Output: p.RunWords() + "; " + p.TriedWords()}
		if p.Judged() == 0 {
			c.Skipped = &results.CaseProblem{Message: p.Note}
		}
		s.Cases = append(s.Cases, c)
	}
	s.Count()
	return results.EncodeSuites(s)
}

// details are all that a form without links says of a failure beside its sentence.
func (f *Failure) details() []string {
	lines := []string{f.HarmWords() + ": " + f.Headline(), f.Remarks()}
	lines = append(lines, f.Exchange()...)
	return append(lines, f.Reproduce)
}

// summary begins with a table of all rows. Their details are folded, so that it fits on a screen.
func (r *Result) summary() ([]byte, error) {
	var b bytes.Buffer
	text := results.MarkdownText
	short := r.Short()
	fmt.Fprintf(&b, "## %s: %s\n\n", r.Head(), text(short.Headline))
	for _, row := range short.Rows {
		fmt.Fprintf(&b, "- **%s** %s\n", row.Label, text(row.Text))
	}
	for _, listed := range r.Sections() {
		listed.writeMarkdown(&b)
	}
	if len(r.Failures) > 0 {
		fmt.Fprint(&b, "\n<details><summary>requests, responses and commands</summary>\n")
		for _, f := range r.Failures {
			fmt.Fprintf(&b, "\n**%s**: %s\n\n", text(f.Title()), text(f.Sentence))
			for _, line := range f.details()[1:] {
				fmt.Fprintf(&b, "    %s\n", strings.Join(strings.FieldsFunc(line, unicode.IsControl), " "))
			}
		}
		fmt.Fprint(&b, "\n</details>\n")
	}
	r.writeParts(&b)
	return b.Bytes(), nil
}

// writeParts folds the table if the summary is one for a pull request.
func (r *Result) writeParts(b *bytes.Buffer) {
	if r.Baseline != "" {
		fmt.Fprint(b, "\n<details><summary>parts</summary>\n")
		defer fmt.Fprint(b, "\n</details>\n")
	} else {
		fmt.Fprint(b, "\n### parts\n")
	}
	fmt.Fprint(b, "\n| part | time | runs | tried | left | note |\n|---|---|---|---|---|---|\n")
	for i, row := range r.PartRows()[1:] {
		fmt.Fprintf(b, "| %s | %s |\n", strings.Join(row, " | "), results.MarkdownText(r.Parts[i].Note))
	}
	for _, line := range r.ClientLines() {
		fmt.Fprintf(b, "\n%s\n", results.MarkdownText(line))
	}
}

func (l Listed) writeMarkdown(b *bytes.Buffer) {
	text := results.MarkdownText
	if l.IsFolded() {
		fmt.Fprintf(b, "\n<details><summary>%s (%d)</summary>\n", l.Section, len(l.Failures))
		defer fmt.Fprint(b, "\n</details>\n")
	} else {
		fmt.Fprintf(b, "\n### %s\n", l.Section)
	}
	fmt.Fprint(b, "\n| harm | failure | name | |\n|---|---|---|---|\n")
	for _, f := range l.Failures {
		fmt.Fprintf(b, "| %s | %s | %s | %s |\n", f.HarmWords(), text(f.Headline()), text(f.ID), text(f.Tag()))
	}
}

// HistoryLine is the hunt as a line of runs.jsonl. folder is the name of the hunt's.
func (r *Result) HistoryLine(folder string) *ledger.Run {
	const checksumDigits = 12
	id := folder + "/" + r.Started.UTC().Format(time.RFC3339Nano)
	line := &ledger.Run{
		ID: id, Folder: id, Hunt: folder, Time: r.Started, Scenario: "hunt", Driver: "all parts", Server: r.Subject,
		Build:   ledger.Build{Label: r.Label, Version: r.Version, Checksum: r.Build[:min(len(r.Build), checksumDigits)]},
		Verdict: string(r.Verdict), Seconds: int64(r.Seconds),
	}
	gone := slices.Clone(r.ForgottenNames)
	var remaining []failure.Name
	for _, f := range r.Findings() {
		if f.Presence == track.Gone {
			gone = append(gone, f.Name)
		} else {
			remaining = append(remaining, f.Name)
		}
	}
	line.SetGone(gone, remaining)
	for _, f := range r.Failures {
		line.Failures = append(line.Failures, f.sightings()...)
	}
	return line
}

// sightings turns a row into entries of the history, one for each name that this hunt has seen
// under the row's ID. The history follows each cause of a loss on its own, so they are not joined.
// Findings with other IDs are only named, in each entry's Also.
func (f *Failure) sightings() (all []ledger.Sighting) {
	runs, otherIDs := f.runsAndOtherIDs()
	for i, found := range f.findings() {
		// The row needs an entry even if this hunt has seen it only under its other IDs.
		standsForOtherIDs := i == 0 && runs > 0
		isSeen := found.Runs > 0 || standsForOtherIDs
		isListed := slices.ContainsFunc(all, func(s ledger.Sighting) bool { return s.Name == found.Name })
		if found.ID != f.ID || !isSeen || isListed {
			continue
		}
		s := ledger.SightingOf(&found.Finding)
		s.Rank, s.Odd = f.Rank, f.isOdd()
		s.Also = strings.Join(otherIDs, " ")
		// The history has a whole hunt as one run, so each run that has shown it is one violation.
		s.Violations = int64(runs)
		all = append(all, s)
	}
	return all
}

// runsAndOtherIDs sums up the findings of a row. runs is the most runs that have shown any one of
// them, not counting unconfirmed stalls. otherIDs are those that differ from the row's ID, and are
// not gone.
func (f *Failure) runsAndOtherIDs() (runs int, otherIDs []string) {
	for _, found := range f.findings() {
		if found.Presence != track.Stall {
			runs = max(runs, found.Runs)
		}
		if found.ID != f.ID && found.Presence != track.Gone {
			otherIDs = append(otherIDs, found.ID)
		}
	}
	return runs, otherIDs
}
