package gate

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"path/filepath"
	"strings"
	"time"

	"soak/results/measure"
)

//go:embed page.html
var pageText string

var page = template.Must(template.New("gate").Funcs(template.FuncMap{
	"upper": strings.ToUpper,
	"join":  func(s []string) string { return strings.Join(s, ", ") },
	"time":  func(t time.Time) string { return t.Format("2006-01-02 15:04:05") + " UTC" },
	"secs":  func(s float64) string { return measure.Seconds.Format(s) },
}).Parse(pageText))

// line is one attempt on the page.
type line struct {
	row
	Label    string
	Folder   string // relative to the page, "" if there is none
	Report   string // the run's own report, relative to the page, "" if there is none
	Class    string
	Missed   []missed // thresholds that Why does not speak of
	Measures []string
}

// missed is a threshold that was crossed, or whose measure is missing.
type missed struct{ Words, Class string }

// shownMeasures are the few that fit into a table; gate.json has all.
var shownMeasures = []string{measure.AckedPerSecond, measure.LatencyP99, measure.ErrorShare, measure.LongestOutage, measure.RecoveryMax, measure.NodeMemoryMax}

// Page is index.html: one file, without scripts and without anything from elsewhere, with links to the runs' own reports. dir is the folder that it will stand in;
// exists answers whether a file is there.
func (r *Result) Page(dir string, exists func(string) bool) (out []byte, err error) {
	// A page that fails must not take the gate down with it.
	defer func() {
		if p := recover(); p != nil {
			out, err = nil, fmt.Errorf("drawing the gate's page: %v", p)
		}
	}()
	var lines []line
	measured, labelOf := false, r.Labels()
	for _, x := range r.rows() {
		l := line{row: x, Class: class(x.Outcome)}
		if !x.again {
			l.Label = labelOf(x.Repetition)
		}
		if x.Attempt != nil {
			l.Folder, l.Report = links(dir, x.Attempt.Folder, exists)
			measured = measured || len(x.Attempt.Measures) > 0
			for _, t := range x.Attempt.Thresholds {
				if t.Outcome != Holds && !strings.Contains(x.Why, t.Words) {
					l.Missed = append(l.Missed, missed{t.Words, class(t.Outcome)})
				}
			}
			for _, name := range shownMeasures {
				words := "–"
				if v, known := x.Attempt.Measures[name]; known {
					d, _ := measure.Find(name)
					words = d.Unit.Format(v)
				}
				l.Measures = append(l.Measures, words)
			}
		}
		lines = append(lines, l)
	}
	var b bytes.Buffer
	short := r.Short()
	err = page.Execute(&b, map[string]any{"R": r, "Rows": lines, "Short": short, "Heads": shownMeasures, "Measured": measured, "Entries": r.Entries(),
		"Took": r.Ended.Sub(r.Started).Round(time.Second).String()})
	if err != nil {
		return nil, fmt.Errorf("drawing the gate's page: %w", err)
	}
	return b.Bytes(), nil
}

func class(outcome string) string {
	switch exitOf(outcome) {
	case exitViolated:
		return "bad"
	case exitHarness, exitInconclusive:
		return "open"
	}
	return "good"
}

// links are relative, so that the whole tree can be moved.
func links(dir, folder string, exists func(string) bool) (to, report string) {
	if folder == "" {
		return "", ""
	}
	a, errA := filepath.Abs(dir)
	b, errB := filepath.Abs(folder)
	if errA != nil || errB != nil {
		return "", ""
	}
	rel, err := filepath.Rel(a, b)
	if err != nil {
		return "", ""
	}
	if exists(filepath.Join(folder, "report.html")) {
		report = filepath.ToSlash(filepath.Join(rel, "report.html"))
	}
	return filepath.ToSlash(rel) + "/", report
}
