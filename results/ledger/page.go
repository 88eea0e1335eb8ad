package ledger

import (
	"bytes"
	_ "embed"
	"html/template"
	"net/url"
	"slices"
	"strings"

	"soak/results"
	"soak/results/internal/overview"
	"soak/results/track"
	"soak/results/words"
)

//go:embed page.html
var pageText string

// pageMark is how the page begins.
const pageMark = "<!doctype html>\n<html lang=\"en\" id=\"soak-history\">"

var pageTemplate = template.Must(template.New("history").Funcs(template.FuncMap{
	"plural": func(n int, what string) string { return words.Plural(int64(n), what) },
	"join":   func(list []string) string { return strings.Join(list, ", ") },
	"title":  (*Run).title,
	"cut":    words.Cut,
	"style":  overview.Style,
}).Parse(pageText))

// Bounds of the page. soak list has all.
const (
	mostFailures = 200
	mostSeries   = 20
	mostProblems = 20
	mostRecent   = 15
)

// view is what the page shows.
type view struct {
	*Book
	Rows                               []Failure
	Open                               int // failures that are not gone
	Drawn                              []drawn
	Recent                             []*Run
	Skipped                            []Problem
	MoreRows, MoreSeries, MoreProblems int
}

type drawn struct {
	Series
	Changes []Change
	Charts  []chart
}

// Link leads to a run's report; "" if its folder is gone.
func (v view) Link(r *Run) string {
	if r.Hunt != "" {
		return "./" + url.PathEscape(r.Hunt) + "/" + results.ReportFile
	}
	if !v.Stored(r) {
		return ""
	}
	return "./" + url.PathEscape(r.Folder) + "/" + results.ReportFile
}

// Symbol says a verdict without colour.
func (view) Symbol(r *Run) string {
	return map[string]string{"violated": "✗", "inconclusive": "?", "harness-failed": "!"}[r.Verdict]
}

// head gives the beginning of a list, and how much is left out.
func head[T any](list []T, most int) (_ []T, more int) {
	return list[:min(len(list), most)], max(0, len(list)-most)
}

func (b *Book) page() ([]byte, error) {
	v, failures := view{Book: b}, b.Failures()
	for _, f := range failures {
		if f.Status != track.Gone {
			v.Open++
		}
	}
	v.Rows, v.MoreRows = head(failures, mostFailures)
	v.Skipped, v.MoreProblems = head(b.Problems, mostProblems)
	v.Recent = slices.Clone(b.Runs[max(0, len(b.Runs)-mostRecent):])
	slices.Reverse(v.Recent)
	var series []Series
	series, v.MoreSeries = head(b.Series(), mostSeries)
	for _, s := range series {
		d := drawn{Series: s, Changes: s.Changes()}
		for _, name := range followed {
			if c, ok := chartOf(name, s.Runs, d.Changes); ok {
				d.Charts = append(d.Charts, c)
			}
		}
		v.Drawn = append(v.Drawn, d)
	}
	var page bytes.Buffer
	err := pageTemplate.Execute(&page, v)
	return page.Bytes(), err
}
