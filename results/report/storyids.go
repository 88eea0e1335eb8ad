package report

import (
	"fmt"
	"slices"
	"strings"

	"soak/history"
	"soak/results/words"
)

// maxNamed bounds the ids that are listed without a row.
const maxNamed = 12

// Named says where the operations are that the violation names: in rows, or in the history alone.
func (q sequence) Named() string {
	s, n := q.s, len(q.s.V.Operations)
	if n == 0 {
		return ""
	}
	shown := map[string]bool{}
	for _, r := range q.Rows {
		shown[r.id] = true
	}
	if s.lineage.HasWindow() {
		for _, o := range slices.Concat(s.lineage.Metadata.Window.Contradicts, s.lineage.Metadata.Window.Operations) {
			shown[o.Operation.ID] = true
		}
	}
	var rowless []string
	for _, id := range s.V.Operations {
		if !shown[id] {
			rowless = append(rowless, id)
		}
	}
	text := fmt.Sprintf("The violation names %s.", words.Plural(int64(n), "operation"))
	if len(rowless) == 0 {
		return text + " Each has rows above."
	}
	if with := n - len(rowless); with > 0 {
		text += fmt.Sprintf(" %s rows above.", hasOrHave(with))
	}
	text += fmt.Sprintf(" %s none", hasOrHave(len(rowless)))
	if s.lineage.HasWindow() {
		text += ": they are earlier and agree with each other, or cannot have taken effect"
	}
	list := strings.Join(rowless[max(0, len(rowless)-maxNamed):], ", ")
	if len(rowless) > maxNamed {
		list = "…, " + list
	}
	return text + fmt.Sprintf(". These are in %s: %s.", history.HistoryFile, list)
}

func hasOrHave(n int) string {
	if n == 1 {
		return "One has"
	}
	return words.Count(int64(n)) + " have"
}
