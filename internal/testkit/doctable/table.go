package doctable

import (
	"fmt"
	"strings"
)

// Table is a Markdown table.
type Table struct {
	head []string
	rows strings.Builder
}

// New begins a table with these headings of columns.
func New(head ...string) *Table { return &Table{head: head} }

// Row adds a row with one cell for each column. A cell is Markdown, and may hold a pipe.
func (t *Table) Row(cells ...string) {
	if len(cells) != len(t.head) {
		panic(fmt.Sprintf("doctable: the row %q does not fit the columns %q", cells, t.head))
	}
	t.rows.WriteString(line(cells))
}

// String is the table's text, which ends with a newline.
func (t *Table) String() string {
	return line(t.head) + strings.Repeat("|---", len(t.head)) + "|\n" + t.rows.String()
}

var inCell = strings.NewReplacer("|", `\|`, "\n", " ")

func line(cells []string) string {
	text := "|"
	for _, cell := range cells {
		if cell != "" {
			text += " " + inCell.Replace(cell)
		}
		text += " |"
	}
	return text + "\n"
}

// Code sets each word in backticks, with commas between them. It leaves out empty words.
func Code[S ~string](words ...S) string {
	var spans []string
	for _, word := range words {
		if word != "" {
			spans = append(spans, "`"+string(word)+"`")
		}
	}
	return strings.Join(spans, ", ")
}
