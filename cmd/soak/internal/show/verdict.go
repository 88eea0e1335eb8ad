package show

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"soak/checkers"
	"soak/history"
	"soak/results/narrate"
	"soak/results/words"
)

// labelWidth is the column in which the text behind a label begins.
const labelWidth = 13

// glue is a space at which no line is broken.
const glue = "\x00"

// together is a number with its unit, or with the word that it counts or numbers.
var together = regexp.MustCompile(`[\d.]+ (s|ms|min)\b|[a-z] \d+(,|$)|fault \d`)

// hanging folds a text behind a head to the terminal. In a pipe it stays one line, for grep.
func (s Style) hanging(head, text string) []string {
	glued := together.ReplaceAllStringFunc(s.Text(text), func(m string) string { return strings.ReplaceAll(m, " ", glue) })
	return hang(head, glued, s.Columns)
}

func hang(head, text string, columns int) []string {
	indent := Columns(head)
	lines := Fold(text, columns-indent)
	for i := range lines {
		lines[i] = head + strings.ReplaceAll(lines[i], glue, " ")
		head = strings.Repeat(" ", indent)
	}
	return lines
}

func pad(label string) string { return fmt.Sprintf("%-*s", labelWidth, label) }

// labelled gives each text its own lines, and the first one a label. Empty texts are left out.
func (s Style) labelled(label string, texts ...string) (lines []string) {
	for _, text := range texts {
		if text != "" {
			lines, label = append(lines, s.hanging(pad(label), text)...), ""
		}
	}
	return lines
}

func (s Style) outcome(o checkers.Outcome) string {
	return s.paint(outcomeColour(o)+";"+bold, o.String()) + "  "
}

// sentenceLength bounds a text that may quote a node, such as a panic.
const sentenceLength = 600

// asideLength keeps what a violated run also lacks to two lines.
const asideLength = 120

// verdictLines are the outcome, and what broke, was tested or is missing. Of the gaps that the same
// checkers have, at most so many are listed.
func verdictLines(s Style, n narrate.Narrator, r *checkers.Report, most int) []string {
	head, gaps := narrate.Headline(r), r.AllGaps()
	var named []string
	if r.Outcome == checkers.Inconclusive && len(r.Causes) > 0 && (n.Run.HarnessError == "" && n.Run.Interrupted == "" || r.AtLimit()) {
		var causes []string
		for _, c := range r.Causes {
			causes = append(causes, c.What)
		}
		head = strings.Join(causes, "; ")
		gaps = slices.DeleteFunc(gaps, func(g checkers.Gap) bool { return slices.Contains(causes, g.What) })
	} else if r.Outcome == checkers.Inconclusive && len(gaps) > 0 {
		if head = gaps[0].String(); n.Run.App != nil {
			head = gaps[0].What // all its checkers lack the same
		}
		named, gaps = gaps[0].Checkers, gaps[1:]
		if r.LeftOut != "" {
			head += "; " + r.LeftOut
		}
	}
	lines := s.hanging(s.outcome(r.Outcome), head)
	if r.Outcome == checkers.Inconclusive {
		lines = append(lines, s.labelled("also missing", gapTexts(gaps, named, most)...)...)
		lines = append(lines, s.labelled("what to do", n.Advice(r)...)...)
	}
	if broken := narrate.Broken(r); len(broken) > 0 {
		lines = append(lines, s.account(n.Account(narrate.Earliest(broken[0])))...)
		lines = append(lines, besideLines(s, n.Run, r, most)...)
	} else if n.Run.App == nil {
		lines = append(lines, s.labelled("tested", narrate.Tested(r)...)...)
	}
	// Coverage begins with why the run ended early.
	if slices.Contains(named, checkers.Coverage) {
		return lines
	}
	return append(lines, earlyEndLines(s, n.Run)...)
}

func (s Style) account(account []narrate.Line) (lines []string) {
	for _, l := range account {
		lines = append(lines, s.labelled(l.Label, words.Shorten(l.Text, sentenceLength))...)
	}
	return lines
}

// besideLines are what a violated run has beside its first violation.
func besideLines(s Style, run *history.Run, r *checkers.Report, most int) (lines []string) {
	broken, gaps := narrate.Broken(r), r.AllGaps()
	lines = append(lines, s.labelled("also broken", alsoBroken(broken[1:]))...)
	for _, c := range r.Causes {
		lines = append(lines, s.labelled("what to do", c.Remedy)...)
	}
	if run.App != nil { // the faults that it was spared are listed
		gaps = slices.DeleteFunc(gaps, func(g checkers.Gap) bool { return slices.Equal(g.Checkers, []string{checkers.AppCoverage}) })
	}
	return append(lines, s.labelled("inconclusive", words.Shorten(strings.Join(gapTexts(gaps, nil, most), "; "), asideLength))...)
}

func earlyEndLines(s Style, run *history.Run) []string {
	return append(s.labelled("harness", words.Shorten(run.HarnessError, sentenceLength)), s.labelled("ended by", run.Interrupted)...)
}

// gapTexts name the checkers only where they differ from those named before.
func gapTexts(gaps []checkers.Gap, named []string, most int) (texts []string) {
	for len(gaps) > 0 {
		var same []string
		by := gaps[0].Checkers
		for ; len(gaps) > 0 && slices.Equal(gaps[0].Checkers, by); gaps = gaps[1:] {
			same = append(same, gaps[0].What)
		}
		// What only coverage misses is all different. Others repeat one thing for each partition.
		if len(same) > most && !slices.Equal(by, []string{checkers.Coverage}) {
			same = append(same[:most], fmt.Sprintf("and %d more (soak explain)", len(same)-most))
		}
		text := strings.Join(same, "; ")
		if len(texts) > 0 || !slices.Equal(by, named) {
			text = checkers.Gap{Gap: history.Gap{What: text}, Checkers: by}.String()
		}
		texts = append(texts, text)
	}
	return texts
}

func alsoBroken(verdicts []*checkers.Verdict) string {
	var out []string
	for _, v := range verdicts {
		if v.Violations[0].Facts.App != nil {
			out = append(out, v.Checker+": "+v.Reason)
			continue
		}
		out = append(out, fmt.Sprintf("%s (%s)", v.Checker, cmp.Or(narrate.Lost(v), Plural(narrate.Count(v), "violation"))))
	}
	return strings.Join(out, ", ")
}

// checkerLines count the checkers that the verdict has not named. Of a run that holds they name
// those that did not judge: it proves nothing about their guarantees.
func checkerLines(s Style, r *checkers.Report) []string {
	var parts []string
	if r.Outcome == checkers.Holds {
		for _, v := range narrate.With(r, checkers.NotApplicable) {
			parts = append(parts, v.Checker)
		}
		return s.labelled("not judged", strings.Join(parts, ", "))
	}
	for _, o := range outcomes {
		if n := len(narrate.With(r, o)); n > 0 {
			parts = append(parts, fmt.Sprintf("%s %d", strings.ToLower(o.String()), n))
		}
	}
	return s.labelled("checkers", strings.Join(parts, ", "))
}

// outcomes are in the order of their importance.
var outcomes = []checkers.Outcome{checkers.Violated, checkers.Inconclusive, checkers.Holds, checkers.NotApplicable}
