package report

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/text/shell"
	"soak/results/narrate"
	"soak/results/words"
)

// This file has what the page and soak explain show of a run that tests an application.

// appLanes is the application over time.
type appLanes struct {
	boots   []stretch
	frozen  []stretch
	commits []int64
	in, out []int64 // times of tokens
}

// appOperation takes an operation of any kind.
func (c *collected) appOperation(op *history.Operation) {
	a := &c.app
	switch p := op.Payload().(type) {
	case *history.AppInputOp:
		a.in = keep(&c.states, a.in, op.Invoke)
	case *history.AppOutputOp:
		a.out = keep(&c.states, a.out, op.Complete)
	case *history.AppRequestOp:
		if len(p.Offsets) > 0 && op.Outcome == history.OK {
			a.commits = keep(&c.states, a.commits, op.Invoke)
		}
	case *history.AppEventOp:
		a.event(c, op.Invoke, p)
	}
}

func (a *appLanes) event(c *collected, at int64, e *history.AppEventOp) {
	switch e.Change {
	case history.AppStarted:
		name := fmt.Sprint("start ", len(a.boots)+1)
		a.boots = keep(&c.states, a.boots, stretch{from: at, class: "up", texts: []string{name, fmt.Sprint(len(a.boots) + 1)}, title: name + " of the application"})
	case history.AppFrozen:
		a.frozen = keep(&c.states, a.frozen, stretch{from: at, class: "paused", texts: []string{"frozen"}, title: "frozen by SIGSTOP"})
	case history.AppKilled, history.AppTerminated, history.AppExited:
		if e.Boot >= 1 && e.Boot <= len(a.boots) {
			b := &a.boots[e.Boot-1]
			b.to, b.title = at, fmt.Sprintf("%s; %s: %s", b.title, e.Change, e.Detail)
		}
		fallthrough
	case history.AppThawed:
		for i := range a.frozen { // instances are frozen together
			a.frozen[i].to = cmp.Or(a.frozen[i].to, at)
		}
	}
}

func (t *timeline) application() {
	a := &t.c.app
	if len(a.boots) == 0 {
		return
	}
	t.title("application")
	boots := slices.Clone(a.boots)
	for i := range boots {
		boots[i].to = cmp.Or(boots[i].to, t.c.To)
	}
	stacked := rows(t.thin(boots), maxRows, stretch.span)
	y := t.lane("process", "each start of the application, until its end", 18*len(stacked)-2)
	for i, row := range stacked {
		for _, s := range row {
			t.box(s, y+18*i, 16, "state", s.texts)
		}
	}
	for _, s := range t.thin(a.frozen) {
		s.to = cmp.Or(s.to, t.c.To)
		t.box(s, y, 16, "state", s.texts)
	}
	t.instants("input", "records that Soak gave the application", a.in)
	t.instants("output", "records that Soak found in the output", a.out)
	t.instants("commits", "commits that moved an offset forward", a.commits)
}

// instants draws a tick for each, but none on another.
func (t *timeline) instants(name, title string, times []int64) {
	if len(times) == 0 {
		return
	}
	y, last := t.lane(name, title, 16), percent(-1)
	for _, at := range slices.Sorted(slices.Values(times)) {
		if x := t.x(at); x-last >= 0.1 {
			last = x
			t.plot.empty("line", "class", "tick n1", "x1", x, "x2", x, "y1", y+3, "y2", y+13)
		}
	}
}

// appSentence is the verdict for the application's developer.
func (c *collected) appSentence() string {
	switch c.Report.Outcome {
	case checkers.Violated:
		_, total, _ := strings.Cut(narrate.Headline(c.Report), ": ")
		return "The application's promise " + total + "."
	case checkers.Holds:
		return "The application holds: " + c.Report.Sentence + "."
	}
	if gaps := c.Report.AllGaps(); len(gaps) > 0 {
		return "There is no verdict on the application: " + words.Shorten(gaps[0].What, 400) + "."
	}
	return "There is no verdict on the application."
}

// appBecause is the cause and the remedy of the first violation.
func (c *collected) appBecause() []string {
	if first := c.first(); first != nil && first.V.Facts.App != nil {
		a := first.V.Facts.App
		if a.Remedy == "" {
			return []string{"Cause: " + a.Reason + "."}
		}
		return []string{"Cause: " + a.Reason + ".", "Remedy: " + a.Remedy + "."}
	}
	return nil
}

// AppFacts are the rows of the section about the application.
func (c *collected) AppFacts() []narrate.Line {
	a := c.Run.App
	lines := []narrate.Line{{Label: "command", Text: shell.Command(a.Command...)}, {Label: "promise", Text: string(a.Promise)},
		{Label: "input", Text: cmp.Or(strings.Join(a.Inputs, ", "), "the command of --write")}, {Label: "output", Text: strings.Join(a.Outputs, ", ")}}
	if len(a.Dependencies) > 0 {
		lines = append(lines, narrate.Line{Label: "dependencies", Text: strings.Join(a.Dependencies, ", ")})
	}
	if a.Instances > 1 {
		lines = append(lines, narrate.Line{Label: "instances", Text: fmt.Sprint(a.Instances)})
	}
	if c.Report != nil {
		lines = append(lines, narrate.AppFaults(a, c.Report)...)
	}
	if len(a.Traffic) > 0 {
		lines = append(lines, narrate.Line{Label: "traffic", Text: strings.Join(a.Traffic, ", ")})
	}
	for _, w := range a.Warnings {
		lines = append(lines, narrate.Line{Label: "warning", Text: w})
	}
	return lines
}

// Bounds of the excerpts of the application's log.
const (
	appLogLines     = 200
	appLogExplained = 20
	appLogAfter     = int64(8e9) // enough for a restart
)

// AppLog is the end of the application's log, or what led to a restart after the first violation.
func (c *collected) AppLog() []Moment { return c.appLog(c.room(appLogLines, appLogExplained)) }

func (c *collected) appLog(most int) (lines []Moment) {
	if _, err := os.Stat(filepath.Join(c.Dir, filepath.Dir(history.AppLog))); err != nil {
		return nil
	}
	around := int64(0)
	if first := c.first(); first != nil {
		around = first.V.Time
	}
	after := 0
	_, _ = history.ReadLines(c.Dir, history.AppLog, func(line []byte) error { // without it, the rest is shown
		stamp, text, _ := strings.Cut(string(line), " ")
		at, err := time.Parse(time.RFC3339, stamp)
		if err != nil {
			return nil
		}
		if around != 0 && at.UnixNano() > around {
			if after++; after > most/2 || at.UnixNano() > around+appLogAfter {
				return errEnough
			}
		}
		lines = append(lines[max(0, len(lines)+1-most):], Moment{At: c.Clock(at.UnixNano()), Text: words.Cut(text, 300)})
		return nil
	})
	return lines
}

// explainApp takes the steps from the violation, which carries them.
func explainApp(in Input) *Explanation {
	c := begin(in)
	c.span()
	x := &Explanation{Report: in.Report, Faults: c.faults, Notes: c.Notes, Log: c.appLog(appLogExplained)}
	if first := c.first(); first != nil {
		x.Observed, x.Expected = stated(labelled("first", narrate.Deed(first.V))), stated(labelled("guarantee", narrate.Checker(first.Checker).What))
		if a := first.V.Facts.App; a != nil {
			x.Inferred = stated(labelled("cause", a.Reason), labelled("remedy", a.Remedy))
			for _, st := range a.Steps {
				x.Steps = append(x.Steps, Moment{At: c.Clock(st.Time), Text: st.Text})
			}
		}
	}
	return x
}
