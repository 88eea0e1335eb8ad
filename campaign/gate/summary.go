package gate

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"soak/internal/text/english"
	"soak/results"
	"soak/results/narrate"
)

// summaryLimit is below what build servers show of a page (1 MiB), with room for what they put around it.
const summaryLimit = 900 << 10

// summaryLines bounds the lines above the table.
const summaryLines = 30

// Summary is the gate in Markdown, for a build server's page. It never takes more than 900 KiB: rows that do not fit are counted.
func (r *Result) Summary() []byte {
	var b bytes.Buffer
	short := r.Short()
	fmt.Fprintf(&b, "# Gate %s: %s\n\n%s\n\n", cell(r.Name), short.Word(), cell(short.Headline))
	var items []string
	rows := slices.Clone(short.Rows)
	if len(rows) > summaryLines { // harm and gaps must not be the ones that are cut
		slices.SortStableFunc(rows, func(a, b narrate.Row) int { return cmp.Compare(b.Weight, a.Weight) })
	}
	for _, row := range rows {
		items = append(items, fmt.Sprintf("**%s** %s", row.Label, cell(row.Text)))
	}
	fmt.Fprintf(&b, "- %s\n\n", strings.Join(english.Abridge(items, summaryLines), "\n- "))
	b.WriteString("| scenario | driver | repetition | outcome | reason | seed | run |\n|---|---|---|---|---|---|---|\n")
	r.table(&b, summaryLimit/2)
	if len(r.Known) > 0 {
		b.WriteString("\n## Known failures\n\n| failure | owner | accepted until | runs with it | reason |\n|---|---|---|---|---|\n")
		for i, k := range r.Known {
			if b.Len() > summaryLimit*6/10 {
				fmt.Fprintf(&b, "\nand %d more, in gate.json\n", len(r.Known)-i)
				break
			}
			fmt.Fprintf(&b, "| %s | %s | %s | %d | %s |\n", cell(k.Title()), cell(k.Owner), k.LastDay(), k.Runs, cell(k.Why))
		}
	}
	if entries := r.Entries(); entries != "" {
		b.WriteString("\n## To accept these failures\n\n")
		for line := range strings.Lines(entries) {
			b.WriteString("    " + line)
		}
	}
	if b.Len() > summaryLimit { // one cell alone may be that long
		b.Truncate(summaryLimit - 100)
		return append(bytes.ToValidUTF8(b.Bytes(), nil), "\n\n(cut here: gate.json has the rest)\n"...)
	}
	return b.Bytes()
}

func (r *Result) table(b *bytes.Buffer, limit int) {
	left, labelOf := 0, r.Labels()
	for _, x := range r.rows() {
		if b.Len() > limit {
			if !x.again {
				left++
			}
			continue
		}
		name, outcome, seed, folder := x.Name(), x.Shown(), "", ""
		if len(x.Bugs) > 0 {
			name += ", injected bug " + strings.Join(x.Bugs, ", ")
		}
		if label := labelOf(x.Repetition); label != "" && !x.again {
			outcome += " (" + label + ")"
		}
		if x.Attempt != nil {
			seed, folder = fmt.Sprint(x.Attempt.Seed), x.Attempt.Folder
		}
		fmt.Fprintf(b, "| %s | %s | %d of %d | %s | %s | %s | %s |\n", cell(name), x.Driver, x.Number, x.Of, cell(outcome), cell(x.Why), seed, cell(folder))
	}
	if left > 0 {
		fmt.Fprintf(b, "\nand %d repetitions more, in gate.json\n", left)
	}
}

// cellLimit bounds one cell's text.
const cellLimit = 2000

// cell makes text fit into a table's cell.
func cell(s string) string {
	if len(s) > cellLimit {
		s = strings.ToValidUTF8(s[:cellLimit], "") + "…"
	}
	return results.MarkdownText(s)
}
