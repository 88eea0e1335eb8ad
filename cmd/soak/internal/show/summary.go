package show

import (
	"cmp"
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
	rowsOfHolds   = 12
	rowsOfOthers  = 20
	rowsOfText    = 3 // of one line of the summary, at most
)

// Summary is the short end of a run. Of e it takes the folder and the commands.
func Summary(s Style, sum narrate.Summary, e Ending) []string {
	room, links := rowsOfHolds, Ending{}
	if sum.Outcome != checkers.Holds || sum.Accepted {
		room, links.Explain, links.Reproduce = rowsOfOthers, e.Explain, e.Reproduce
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

func (f *fitting) shortenTo(s Style, rows int) {
	whole := f.Text
	for n := rows * (screenColumns - Columns(f.head)); n > 0 && f.rows(s) > rows; n-- {
		f.Text = words.Shorten(whole, n)
	}
}

// fit takes rows away until the lines have room: first details, then the ends of the longest texts,
// and at last whole lines. The headline and the caveats always keep a row.
func fit(s Style, all []*fitting, room int) []*fitting {
	for _, f := range all {
		f.Text = strings.TrimSpace(f.Text)
		f.shortenTo(s, rowsOfText)
	}
	for {
		rows := 0
		for _, f := range all {
			rows += f.rows(s)
		}
		if rows <= room {
			return all
		}
		var longest *fitting
		for _, f := range all[1:] {
			if f.rows(s) > 1 && (longest == nil || cmp.Or(cmp.Compare(longest.Weight, f.Weight), cmp.Compare(f.rows(s), longest.rows(s))) >= 0) {
				longest = f
			}
		}
		switch detail, main := lastOf(all, narrate.Detail), lastOf(all, narrate.Main); {
		case detail >= 0:
			all = slices.Delete(all, detail, detail+1)
		case longest != nil:
			longest.shortenTo(s, longest.rows(s)-1)
		case main >= 0:
			all = slices.Delete(all, main, main+1)
		default:
			return all
		}
	}
}

func lastOf(all []*fitting, w narrate.Weight) int {
	for i, f := range slices.Backward(all) {
		if f.Weight == w {
			return i
		}
	}
	return -1
}
