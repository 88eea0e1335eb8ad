package show

import (
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"soak/checkers"
	"soak/internal/text/shell"
	"soak/results"
	"soak/results/narrate"
	"soak/results/words"
)

// A summary leaves room for the command and the prompt on a screen of 80 by 24.
const (
	screenColumns = 80
	screenRows    = 22
	rowsOfText    = 3 // a line of the summary loses sentences beyond these
)

// Summary is the short end of a run. Of e it takes the folder and the commands.
func Summary(s Style, sum narrate.Summary, e Ending) []string {
	room, links := screenRows, Ending{}
	if sum.Outcome != checkers.Holds || sum.Accepted {
		links.Explain, links.Reproduce = e.Explain, e.Reproduce
	}
	if !s.Terminal { // scripts look for this line
		links.Folder = e.Folder
	}
	last := append([]string{pad("report") + s.Text(shell.Quote(filepath.Join(e.Folder, results.ReportFile)))}, commandLines(s, links)...)
	for _, line := range last {
		room -= (utf8.RuneCountInString(line) + screenColumns - 1) / screenColumns
	}
	head := &fitting{Row: narrate.Row{Line: narrate.Line{Text: sum.Headline}, Weight: narrate.Caveat}, head: s.verdictWord(sum)}
	all := []*fitting{head}
	for _, row := range sum.Rows {
		all = append(all, &fitting{Row: row, head: pad(row.Label)})
	}
	var lines []string
	for _, f := range fit(s, all, room) {
		lines = append(lines, s.hanging(f.head, f.Text)...)
	}
	return append(lines, last...)
}

// OneLine is the summary as -q prints it.
func OneLine(s Style, sum narrate.Summary, folder string) string {
	text := sum.OneLine()
	if sum.Outcome != checkers.Holds {
		text += "; folder: " + folder
	}
	return s.verdictWord(sum) + s.Text(text)
}

func (s Style) verdictWord(sum narrate.Summary) string {
	return s.paint(outcomeColour(sum.Outcome)+";"+bold, sum.Word()) + "  "
}

// fitting is a line of a summary that may have to become shorter.
type fitting struct {
	narrate.Row
	head string
}

func (f *fitting) rows(s Style) int {
	s.Columns = screenColumns
	rows := 0
	for _, line := range s.hanging(f.head, f.Text) {
		rows += (Columns(line) + screenColumns - 1) / screenColumns // a long word is not folded
	}
	return rows
}

// andMore stands for the clauses that a line has lost.
const andMore = "; the report has more"

// withoutLastSentence is the text unchanged if it has only one sentence or clause.
func withoutLastSentence(text string) string {
	whole := strings.TrimSuffix(text, andMore)
	sentence, clause := strings.LastIndex(whole, ". "), strings.LastIndex(whole, "; ")
	switch {
	case sentence > clause:
		return whole[:sentence+1]
	case clause > 0:
		return whole[:clause] + andMore
	}
	return text
}

func (f *fitting) hasSeveralSentences() bool { return withoutLastSentence(f.Text) != f.Text }

// fit takes rows away until the lines have room: first details, then the last sentences of the
// longest texts, and then whole lines. The headline and the caveats always stay. Only a sentence
// that fills a third of the screen by itself is cut, such as a server's own message.
func fit(s Style, all []*fitting, room int) []*fitting {
	for _, f := range all {
		f.Text = words.Shorten(strings.TrimSpace(f.Text), screenColumns*screenRows/3)
		for f.Weight != narrate.Caveat && f.rows(s) > rowsOfText && f.hasSeveralSentences() {
			f.Text = withoutLastSentence(f.Text)
		}
	}
	for {
		rows := 0
		var longest *fitting
		for _, f := range all {
			rows += f.rows(s)
			mayShrink := f.Weight != narrate.Caveat && f.rows(s) > 1 && f.hasSeveralSentences()
			if mayShrink && (longest == nil || f.rows(s) > longest.rows(s)) {
				longest = f
			}
		}
		switch detail, main := lastOf(all, narrate.Detail), lastOf(all, narrate.Main); {
		case rows <= room:
			return all
		case detail >= 0:
			all = slices.Delete(all, detail, detail+1)
		case longest != nil:
			longest.Text = withoutLastSentence(longest.Text)
		case main >= 0:
			all = slices.Delete(all, main, main+1)
		case !nameOnly(s, all):
			return all
		}
	}
}

// nameOnly takes the sentence from the last failure that needs several rows, and leaves its name.
// It reports whether there was one.
func nameOnly(s Style, all []*fitting) bool {
	for _, f := range slices.Backward(all) {
		name, _, hasName := strings.Cut(f.Text, ": ")
		if hasName && strings.HasPrefix(f.Label, "failure ") && f.rows(s) > 1 {
			f.Text = name
			return true
		}
	}
	return false
}

func lastOf(all []*fitting, w narrate.Weight) int {
	for i, f := range slices.Backward(all) {
		if f.Weight == w {
			return i
		}
	}
	return -1
}
