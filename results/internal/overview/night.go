// Package overview draws the page of a night in rounds, from its journal and its verdict. The
// history of runs has the same style. Package results calls it. It judges nothing.
package overview

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"html/template"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/night"
	"soak/results/narrate"
	"soak/results/words"
)

var (
	//go:embed style.css
	style string
	//go:embed night.html
	nightText string
)

// Style is the style sheet.
func Style() template.CSS { return template.CSS(style) }

var nightTemplate = template.Must(template.New("night").Funcs(template.FuncMap{
	"style": Style, "cut": words.Cut, "damage": narrate.Damage,
	"plural": func(n int, what string) string { return words.Plural(int64(n), what) },
	"class":  func(o checkers.Outcome) string { return strings.ToLower(o.String()) },
}).Parse(nightText))

// Bounds of the page. The journal has all.
const (
	mostCells  = 5000 // of rounds that were not run
	mostListed = 20   // rounds of a failure, and rounds that were not judged
)

// view is what the page shows.
type view struct {
	*night.Journal
	Run     *history.Run
	Report  *checkers.Report
	Summary narrate.Summary

	Cells, Open                  []cell
	MoreOpen                     int
	Failures                     []failure
	Charts                       []chart
	Faults, Workloads, LatePairs []tried
}

// cell is a round in the strip.
type cell struct {
	Number                          int
	Class, Symbol, Title, Link, Why string
}

type failure struct {
	checkers.Failure
	Sentences []string
	Rounds    []cell
	More      int
}

// tried is a kind of fault or a workload, with the number of its rounds.
type tried struct {
	Name   string
	Rounds int
}

// Night draws the page. The run and the verdict may be nil.
func Night(dir string, run *history.Run, r *checkers.Report) ([]byte, error) {
	j, err := night.Read(dir)
	if err != nil {
		return nil, err
	}
	if run = cmp.Or(run, &history.Run{}); r == nil {
		r = &checkers.Report{Rounds: "the night has no verdict", Verdicts: []checkers.Verdict{{Checker: checkers.Coverage, Reason: "the night has no verdict"}}}
	}
	v := view{Journal: j, Run: run, Report: r, Summary: narrate.Narrator{Run: run}.Summary(r, 0), Charts: chartsOf(j, r)}
	v.addRounds(dir)
	var page bytes.Buffer
	err = nightTemplate.Execute(&page, v)
	return page.Bytes(), err
}

func (v *view) addRounds(dir string) {
	latePairs := map[string]int{}
	byNumber, faults, workloads := map[int]cell{}, map[string]int{}, map[string]int{}
	for i := range v.Done {
		r := &v.Done[i]
		c := cellOf(dir, r)
		if v.Cells, byNumber[r.Number] = append(v.Cells, c), c; r.Outcome != night.Holds && r.Outcome != night.Violated {
			v.Open = append(v.Open, c)
		}
		for _, pair := range r.LatePairs {
			latePairs[strings.TrimSuffix(pair, "/")]++
		}
		for kind := range r.Faults {
			faults[kind]++
		}
		for _, name := range r.Workloads {
			workloads[name]++
		}
	}
	for n := len(v.Done) + 1; n <= min(v.Rounds, mostCells); n++ {
		v.Cells = append(v.Cells, cell{Class: "ahead", Title: fmt.Sprintf("round %d: not run", n)})
	}
	v.MoreOpen = max(0, len(v.Open)-mostListed)
	v.Open, v.Faults, v.Workloads = v.Open[v.MoreOpen:], triedOf(faults), triedOf(workloads)
	v.LatePairs = triedOf(latePairs)
	for _, f := range v.Report.Failures() {
		numbers := narrate.Rounds(v.Report, &f)
		row := failure{Failure: f, Sentences: sentencesOf(v.Report, &f), More: max(0, len(numbers)-mostListed)}
		for _, n := range numbers[:len(numbers)-row.More] {
			row.Rounds = append(row.Rounds, byNumber[n])
		}
		v.Failures = append(v.Failures, row)
	}
}

// sentencesOf are a failure's worst violation, and all its slow harm.
func sentencesOf(r *checkers.Report, f *checkers.Failure) []string {
	all := []string{narrate.Deed(f.Worst.Violation)}
	for _, v := range narrate.Broken(r) {
		for i := range v.Violations {
			if x := &v.Violations[i]; x.Place == night.Place && f.Has(v.Checker, x) && x != f.Worst.Violation {
				all = append(all, x.Sentence)
			}
		}
	}
	return all
}

func cellOf(dir string, r *night.Round) cell {
	c := cell{Number: r.Number, Class: "inconclusive", Symbol: "?", Why: r.Why, Title: fmt.Sprintf("round %d", r.Number)}
	switch r.Outcome {
	case night.Holds:
		c.Class, c.Symbol = "holds", ""
	case night.Violated:
		c.Class, c.Symbol = "violated", "✗"
	case night.Unjudged:
		c.Symbol = "!"
	}
	if r.Start != 0 {
		c.Title += time.Unix(0, r.Start).UTC().Format(", Jan 2 15:04 UTC")
	}
	if c.Title += ": " + string(r.Outcome); r.Why != "" {
		c.Title += "; " + words.Cut(r.Why, 200)
	}
	if folder := r.Kept(dir); folder != "" {
		c.Link = "./" + (&url.URL{Path: folder}).EscapedPath() + "/report.html"
	}
	return c
}

func triedOf(rounds map[string]int) (all []tried) {
	for _, name := range slices.Sorted(maps.Keys(rounds)) {
		all = append(all, tried{name, rounds[name]})
	}
	return all
}
