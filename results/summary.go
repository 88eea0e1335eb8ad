package results

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"path/filepath"
	"text/template"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/runfiles"
	"soak/internal/text/shell"
	"soak/results/again"
	"soak/results/internal/serverlog"
	"soak/results/narrate"
	"soak/results/report"
)

//go:embed summary.tmpl
var summarySource string

var summaryTemplate = template.Must(template.New("summary").Funcs(template.FuncMap{
	"duration": func(ns int64) time.Duration { return time.Duration(ns) }, "md": MarkdownText,
	"total": narrate.Total,
}).Parse(summarySource))

// summary is what a summary is made of.
type summary struct {
	Run          *history.Run
	Report       *checkers.Report
	Short        narrate.Summary
	Faults       []history.Fault
	Violations   []violation
	More         int // violations that are left out
	Excused      []narrate.Excused
	Coverage     []checkers.Measure
	Groups       []report.Group
	Transactions report.Transactions
	Logged       []serverlog.Group
	MoreLogged   int
}

type violation struct {
	Checker, Kind, Text string
	Requests            []string // of a checker's first broken transaction
}

// summaryShown bounds the violations in a summary. verdict.json has them all.
const summaryShown = 10

// summaryLogged bounds the groups of errors and warnings in a summary.
const summaryLogged = 5

// summarise gives a run in Markdown, for a build server's page: the verdict, what was violated,
// what holds, the faults, groups and transactions, and what the nodes logged.
func summarise(run *history.Run, rep *checkers.Report, facts *report.Facts, logged []serverlog.Group) []byte {
	s := summary{Run: run, Report: rep, Faults: facts.Faults, Groups: facts.Groups, Transactions: facts.Transactions}
	s.Excused = narrate.AllExcused(rep)
	s.Logged = logged[:min(len(logged), summaryLogged)]
	s.MoreLogged = len(logged) - len(s.Logged)
	n := narrate.Narrator{Run: run, Faults: facts.Faults}
	s.Short = n.Summary(rep, time.Duration(facts.Outage.Length()))
	for _, v := range narrate.ByHarm(rep).Verdicts {
		for i, x := range v.Violations {
			s.Violations = append(s.Violations, violation{Checker: v.Checker, Kind: x.Kind, Text: n.Violation(&x)})
			if i == 0 {
				s.Violations[len(s.Violations)-1].Requests = n.Requests(&x)
			}
		}
		for _, m := range v.Measures {
			if m.Needed != 0 {
				m.Name = m.Label()
				s.Coverage = append(s.Coverage, m)
			}
		}
	}
	s.More = max(len(s.Violations)-summaryShown, 0)
	s.Violations = s.Violations[:len(s.Violations)-s.More]
	var b bytes.Buffer
	if err := summaryTemplate.Execute(&b, s); err != nil { // the template is of this package, and a buffer takes all
		panic(err)
	}
	return b.Bytes()
}

// WriteAccepted puts what a known file accepts before the folder's summary, and replaces its JUnit
// file. The verdict stays what the evidence gives.
func (f *Folder) WriteAccepted(a narrate.Acceptance, junit []byte) error {
	own, err := runfiles.Read(filepath.Join(f.path, SummaryFile))
	if err != nil {
		return err
	}
	word := narrate.Summary{Outcome: a.Outcome, Accepted: a.Outcome == checkers.Holds}.Word()
	head := fmt.Sprintf("# %s with --known\n\n", word)
	if a.Outcome != checkers.Holds {
		head += MarkdownText(a.Why) + "\n\n"
	}
	for _, entry := range a.Used {
		head += "- " + MarkdownText(entry) + "\n"
	}
	return errors.Join(f.write(SummaryFile, append([]byte(head+"\n"), own...)), f.write(JUnitFile, junit))
}

// Again is the command that repeats the run on any machine, "" if there is none.
func (s summary) Again() string {
	return shell.Command(again.Words([]string{"soak"}, s.Run, "", false)...)
}

// Time is when the run began, and how long it took.
func (s summary) Time() string {
	start, end := Span(s.Run)
	if start == 0 {
		return ""
	}
	return fmt.Sprintf("from %s for %s", time.Unix(0, start).UTC().Format("2006-01-02 15:04:05 UTC"), time.Duration(end-start).Round(time.Second))
}

// Scope is where and when an excuse applies.
func (s summary) Scope(x narrate.Excused) string {
	return narrate.Narrator{Run: s.Run}.Scope(x.Excused)
}

// Since is the time of a fault.
func (s summary) Since(t int64) string {
	if at, ok := SinceStart(s.Run, t); ok {
		return fmt.Sprintf("%.1f s", at.Seconds())
	}
	return ""
}
