package show

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"soak/checkers"
	"soak/internal/text/english"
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
	links := Ending{}
	if sum.Outcome != checkers.Holds || sum.Accepted {
		links.Explain, links.Reproduce = e.Explain, e.Reproduce
	}
	if !s.Terminal { // scripts look for this line
		links.Folder = e.Folder
	}
	report := Link(s, "report", shell.Quote(filepath.Join(e.Folder, results.ReportFile)))
	return Screen(s, sum, append([]string{report}, commandLines(s, links)...))
}

// Link is a command or a path behind its label. It is never folded, so that it can be pasted.
func Link(s Style, label, text string) string { return pad(label) + s.Text(text) }

// Screen prints a summary and its links so that they fit on one screen. Caveats that have no room
// there come before the verdict, and a row of the summary counts them.
func Screen(s Style, sum narrate.Summary, links []string) (lines []string) {
	room := screenRows
	for _, line := range links {
		room -= (utf8.RuneCountInString(line) + screenColumns - 1) / screenColumns
	}
	head := &fitting{Text: sum.Headline, Weight: narrate.Harm, head: s.verdictWord(sum)}
	all := []*fitting{head}
	for _, row := range sum.Rows {
		all = append(all, &fitting{Row: row, head: pad(row.Label)})
	}
	shown := fit(s, slices.Clone(all), room)
	for i, row := range sum.Rows {
		if f := all[i+1]; f.isAbove {
			lines = append(lines, s.hanging(f.head, words.Shorten(row.Text, screenColumns*screenRows))...)
		}
	}
	if lines != nil {
		lines = append(lines, "")
	}
	for _, f := range shown {
		lines = append(lines, s.hanging(f.head, f.Text)...)
	}
	return append(lines, links...)
}

// OneLine is the summary as -q prints it. It names the folder, if any, unless the verdict holds.
func OneLine(s Style, sum narrate.Summary, folder string) string {
	text := sum.OneLine()
	if sum.Outcome != checkers.Holds && folder != "" {
		text = strings.TrimSuffix(text, ".") + "; folder: " + folder
	}
	return s.verdictWord(sum) + s.Text(text)
}

func (s Style) verdictWord(sum narrate.Summary) string {
	return s.paint(outcomeColour(sum.Outcome)+";"+bold, sum.Word()) + "  "
}

// fitting is a line of a summary that may have to become shorter.
type fitting struct {
	narrate.Row
	head    string
	isAbove bool // it has no room, so it is printed before the verdict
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
// longest texts, and then whole lines. Caveats leave last, and only to stand above the summary.
// Only a sentence that fills a third of the screen is cut, such as a server's own message.
func fit(s Style, all []*fitting, room int) []*fitting {
	for i, f := range all {
		f.Text = strings.TrimSpace(f.Text)
		for f.Weight < narrate.Caveat && f.rows(s) > rowsOfText && f.hasSeveralSentences() {
			f.Text = withoutLastSentence(f.Text)
		}
		if isHeadline := i == 0; isHeadline || !f.hasSeveralSentences() {
			f.Text = words.Shorten(f.Text, screenColumns*screenRows/3)
		}
	}
	for {
		rows := 0
		var longest *fitting
		for _, f := range all {
			rows += f.rows(s)
			mayShrink := f.Weight < narrate.Caveat && f.rows(s) > 1 && f.hasSeveralSentences()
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
			return moveAbove(s, all, rows-room)
		}
	}
}

// moveAbove frees so many rows of the screen. It moves caveats first and then harm, the longest of
// each first, and adds a row that counts them.
func moveAbove(s Style, all []*fitting, excess int) []*fitting {
	movable := slices.DeleteFunc(slices.Clone(all[1:]), func(f *fitting) bool { return f.Weight < narrate.Caveat })
	slices.Reverse(movable) // of equal lines, the last one leaves first
	slices.SortStableFunc(movable, func(a, b *fitting) int {
		return cmp.Or(cmp.Compare(a.Weight, b.Weight), b.rows(s)-a.rows(s))
	})
	const labelsNamed = 4
	note := &fitting{head: pad("see above")}
	var labels []string
	for i, f := range movable {
		f.isAbove, excess = true, excess-f.rows(s)
		if f.Label != "" && !slices.Contains(labels, f.Label) {
			labels = append(labels, f.Label)
		}
		note.Text = fmt.Sprintf("Scroll up for %s: %s.", Plural(int64(i+1), "more line"), english.Some(labels, labelsNamed))
		if excess+note.rows(s) <= 0 {
			break
		}
	}
	if note.Text == "" {
		return all
	}
	return append(slices.DeleteFunc(all, func(f *fitting) bool { return f.isAbove }), note)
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
