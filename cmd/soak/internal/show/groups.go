package show

import (
	"fmt"

	"soak/results/report"
)

// groupLines say what the run did to each consumer group: a table, or sentences that can be folded
// where the terminal is too narrow for it.
func groupLines(s Style, groups []report.Group) []string {
	if len(groups) == 0 {
		return nil
	}
	rows := [][]string{{"", "client", "rebalances", "longest stall", "processed twice"}}
	var sentences []string
	for _, g := range groups {
		name, client := Cut(g.Label(), 40), Cut(g.Client(), 40)
		rows = append(rows, []string{name, client, Count(g.Rebalances), g.LongestStall(), Count(g.Twice)})
		sentences = append(sentences, fmt.Sprintf("%s (%s): %s, longest stall %s, %s processed twice",
			name, client, Plural(g.Rebalances, "rebalance"), g.LongestStall(), Count(g.Twice)))
	}
	indented := s
	if s.Columns > 0 {
		indented.Columns = max(s.Columns-labelWidth, 1)
	}
	if !Fits(indented, rows) {
		return s.labelled("groups", sentences...)
	}
	lines, label := Table(indented, rows), "groups"
	for i := range lines {
		lines[i], label = pad(label)+lines[i], ""
	}
	return lines
}

func transactionLines(s Style, t report.Transactions) []string {
	if t.Total() == 0 {
		return nil
	}
	return s.labelled("transactions", t.String())
}
