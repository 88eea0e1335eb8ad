// Package codecoverage writes the page and the JSON of `--coverage`, beside the tool's own files.
// The command line calls it. It must not decide a verdict.
package codecoverage

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"path/filepath"

	"soak/history"
	"soak/internal/node/coverage"
	"soak/internal/text/english"
	"soak/results"
	"soak/results/internal/overview"
)

const (
	jsonFile = "coverage.json"
	// longestList bounds the page's tables. The JSON has all.
	longestList = 25
)

//go:embed page.html
var pageText string

var pageTemplate = template.Must(template.New("coverage").Funcs(template.FuncMap{
	"style": overview.Style, "number": english.Number[int], "sentence": Sentence,
}).Parse(pageText))

// codeTable is one of the page's.
type codeTable struct {
	Heading string
	Rows    []coverage.CodePart
}

// Sentence is as in "66 % of 69,168 lines, and 51 % of 27,000 branches".
func Sentence(s *coverage.Summary) string {
	text := fmt.Sprintf("%d %% of %s %ss", s.Lines.Percent(), english.Number(s.Lines.All), s.Unit)
	if s.Branches.All > 0 {
		text += fmt.Sprintf(", and %d %% of %s branches", s.Branches.Percent(), english.Number(s.Branches.All))
	}
	return text
}

// Write returns the path of the page.
func Write(dir string, s *coverage.Summary) (page string, err error) {
	var html bytes.Buffer
	if err := pageTemplate.Execute(&html, map[string]any{"Summary": s, "Tables": tablesOf(s)}); err != nil {
		return "", err
	}
	text, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return "", err
	}
	page = filepath.Join(dir, results.ReportFile)
	return page, errors.Join(history.WriteFileAtomic(page, html.Bytes()), history.WriteFileAtomic(filepath.Join(dir, jsonFile), text))
}

func tablesOf(s *coverage.Summary) []codeTable {
	isUnreached := func(p coverage.CodePart) bool { return p.Lines.Executed == 0 }
	isReached := func(p coverage.CodePart) bool { return p.Lines.Executed > 0 }
	return []codeTable{
		{"The largest files that were never reached", mostMissed(s.Files, isUnreached)},
		{"Other files with the most missed " + s.Unit + "s", mostMissed(s.Files, isReached)},
		{"Packages with the most missed " + s.Unit + "s", mostMissed(s.Packages, func(coverage.CodePart) bool { return true })},
	}
}

// mostMissed takes parts that are in that order.
func mostMissed(parts []coverage.CodePart, wanted func(coverage.CodePart) bool) (rows []coverage.CodePart) {
	for _, p := range parts {
		if len(rows) < longestList && p.Lines.Missed() > 0 && wanted(p) {
			rows = append(rows, p)
		}
	}
	return rows
}
