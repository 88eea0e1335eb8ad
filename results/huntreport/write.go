package huntreport

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"soak/history"
	"soak/results"
	"soak/results/internal/overview"
	"soak/results/ledger"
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
	"style": overview.Style, "cut": words.Cut, "length": Length,
	"link": func(folder string) string { return "./" + url.PathEscape(folder) + "/" + results.ReportFile },
}).Parse(pageText))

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
	case r.Verdict == HarnessFailed:
		verdict.Error = problem
	case r.Verdict == Violated, r.Verdict == Inconclusive && r.Shard == "":
		verdict.Failure = problem
	}
	s.Cases = append(s.Cases, verdict)
	for _, f := range r.Failures {
		c := results.Case{Name: strings.TrimSpace(f.Key()), Class: "soak.hunt.failures"}
		problem := &results.CaseProblem{Type: string(f.Section()), Message: f.Sentence, Text: f.Standing() + "\n" + f.Reproduce}
		switch {
		case f.isPresent():
			c.Failure = problem
		case f.Status != Gone:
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

func (r *Result) summary() ([]byte, error) {
	var b bytes.Buffer
	text := results.MarkdownText
	fmt.Fprintf(&b, "## %s: %s\n\n%s\n", r.Head(), text(r.Sentence), text(r.Effort()))
	for _, listed := range r.Sections() {
		fmt.Fprintf(&b, "\n### %s\n", listed.Section)
		for _, f := range listed.Failures {
			fmt.Fprintf(&b, "\n**%s** (%s; %s): %s\n", text(f.Title()), f.HarmWords(), text(f.Standing()), text(f.Sentence))
			fmt.Fprintf(&b, "\n    %s\n", strings.Join(strings.Fields(f.Reproduce), " "))
		}
	}
	fmt.Fprint(&b, "\n### parts\n\n| part | time | runs | tried | left | note |\n|---|---|---|---|---|---|\n")
	for i, row := range r.PartRows()[1:] {
		fmt.Fprintf(&b, "| %s | %s |\n", strings.Join(row, " | "), text(r.Parts[i].Note))
	}
	return b.Bytes(), nil
}

// HistoryLine is the hunt as a line of runs.jsonl. folder is the name of the hunt's.
func (r *Result) HistoryLine(folder string) *ledger.Run {
	const sentenceLength, checksumDigits = 200, 12
	id := folder + "/" + r.Started.UTC().Format(time.RFC3339Nano)
	line := &ledger.Run{
		ID: id, Folder: id, Hunt: folder, Time: r.Started, Scenario: "hunt", Driver: "all parts", Server: r.Subject,
		Build:   ledger.Build{Label: r.Label, Version: r.Version, Checksum: r.Build[:min(len(r.Build), checksumDigits)]},
		Verdict: string(r.Verdict), Seconds: int64(r.Seconds),
	}
	for _, f := range r.Findings() {
		if f.Status == Gone {
			line.Gone = append(line.Gone, f.ID)
		}
		if f.Runs > 0 {
			sentence := words.Shorten(f.Sentence, sentenceLength)
			line.Failures = append(line.Failures, ledger.Sighting{ID: f.ID, Checker: f.Checker, Harm: f.Harm, Violations: int64(f.Runs), Sentence: sentence})
		}
	}
	return line
}
