package scoreboard

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"soak/history"
	"soak/history/failure"
	"soak/internal/input/runfiles"
	"soak/results"
	"soak/results/internal/overview"
	"soak/results/listing"
	"soak/results/words"
)

// Names in the gate's folder.
const (
	File     = "suite.json"
	PageFile = "index.html"
)

const format = 1

// Open reads the board in a gate's folder.
func Open(dir string) (*Board, error) {
	file := filepath.Join(dir, File)
	text, err := runfiles.Read(file)
	b := &Board{}
	if err == nil {
		err = json.Unmarshal(text, b)
	}
	if err == nil && b.Format != format {
		err = fmt.Errorf("it has format %d, and this version of soak reads format %d", b.Format, format)
	}
	if err == nil && slices.ContainsFunc(b.Tests, isDamaged) {
		err = errors.New("it has an empty test, or a run's name that is a path")
	}
	if err != nil {
		return nil, &results.Problem{Msg: "reading " + file, Err: err, Hint: "name the folder of a gate that has run the suite"}
	}
	return b, nil
}

// isDamaged also refuses a folder that would lead out of the results.
func isDamaged(t *Test) bool {
	if t == nil {
		return true
	}
	isPath := func(folder string) bool { return folder == ".." || strings.ContainsAny(folder, `/\`) }
	inTries := slices.ContainsFunc(slices.Concat(t.Tries, t.Base), func(try failure.Try) bool { return isPath(try.Folder) })
	return inTries || slices.ContainsFunc(t.Evidence, func(e Evidence) bool { return isPath(e.Folder) })
}

// Write writes all forms of the board into the gate's folder, whatever becomes of the others.
func (b *Board) Write(dir string) error {
	b.Format = format
	var failed []error
	for name, form := range map[string]func() ([]byte, error){
		File:                func() ([]byte, error) { return json.Marshal(b) },
		PageFile:            b.page,
		results.JUnitFile:   b.junit,
		results.SummaryFile: b.markdown,
	} {
		text, err := form()
		if err == nil {
			err = history.WriteFileAtomic(filepath.Join(dir, name), text)
		}
		if err != nil {
			failed = append(failed, fmt.Errorf("writing %s: %w", filepath.Join(dir, name), err))
		}
	}
	return errors.Join(failed...)
}

//go:embed page.html
var pageText string

var pageTemplate = template.Must(template.New("suite").Funcs(template.FuncMap{
	"style": overview.Style, "cut": words.Cut, "base": path.Base,
	"run": func(folder string) string { return "../../" + url.PathEscape(folder) + "/" },
}).Parse(pageText))

func (b *Board) page() ([]byte, error) {
	var page bytes.Buffer
	err := pageTemplate.Execute(&page, b)
	return page.Bytes(), err
}

// junit has a case for the verdict, and one for each test.
func (b *Board) junit() ([]byte, error) {
	short := b.Short()
	verdict := results.Case{Name: "verdict", Class: "soak.suite"}
	if b.Verdict != listing.Holds {
		verdict.Failure = &results.CaseProblem{Type: string(b.Verdict), Message: short.Headline}
	}
	seconds := 0.0
	for _, t := range b.Times {
		seconds += t.Seconds
	}
	s := results.Suite{Name: "soak gate on " + b.Server, Time: fmt.Sprintf("%.3f", seconds), Output: short.Text(), Cases: []results.Case{verdict}}
	for _, t := range b.Tests {
		s.Cases = append(s.Cases, b.caseOf(t))
	}
	s.Count()
	return results.EncodeSuites(s)
}

func (b *Board) caseOf(t *Test) results.Case {
	c := results.Case{Name: path.Base(t.Name), Class: "soak." + strings.ReplaceAll(failure.AreaOf(t.Name), "/", ".")}
	problem := &results.CaseProblem{Type: string(t.Standing), Message: t.Remark()}
	switch {
	case t.Standing.isRed():
		c.Failure = problem
		if open := unaccepted(t); len(open) > 0 {
			problem.Text = strings.Join(b.rowOf(t, open[0]).details(), "\n")
		}
	case !t.Standing.hasJudged() || !t.HasPassed():
		c.Skipped = problem
	}
	return c
}

// details are all that a form without links says of a row.
func (r *Row) details() []string {
	lines := append([]string{r.Sentence, r.Where() + ": " + r.Count}, r.Exchange()...)
	return append(lines, r.Command)
}

// markdown is for a pull request. It has the evidence of the worst rows, and only counts the rest.
func (b *Board) markdown() ([]byte, error) {
	const mostRows, longestLine = 10, 400
	var md bytes.Buffer
	text, short := results.MarkdownText, b.Short()
	fmt.Fprintf(&md, "## %s: %s\n\n", short.Word(), text(short.Headline))
	for _, row := range short.Rows {
		fmt.Fprintf(&md, "- **%s** %s\n", row.Label, text(row.Text))
	}
	for _, section := range b.Sections() {
		fmt.Fprintf(&md, "\n<details><summary>%s (%d)</summary>\n", section.Title, len(section.Rows))
		for _, row := range section.Rows[:min(len(section.Rows), mostRows)] {
			fmt.Fprintf(&md, "\n**%s** (%s; %s)\n", text(row.Headline()), row.Harm(), text(row.Where()))
			if section.IsFolded {
				continue
			}
			md.WriteString("\n")
			for _, line := range row.details() {
				fmt.Fprintf(&md, "    %s\n", words.Cut(strings.Join(strings.FieldsFunc(line, unicode.IsControl), " "), longestLine))
			}
		}
		if more := len(section.Rows) - mostRows; more > 0 {
			fmt.Fprintf(&md, "\n%s has %d more.\n", PageFile, more)
		}
		md.WriteString("\n</details>\n")
	}
	return md.Bytes(), nil
}
