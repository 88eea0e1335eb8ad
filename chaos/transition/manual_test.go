package transition

import (
	"slices"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/testkit/doctable"
)

// The code says which servers show a transition. The other columns are written on the page.
func TestManualListsTheTransitions(t *testing.T) {
	const page, block = "docs/faults.md", "transitions"
	const node, cause = "the `event-node`", "provoked by"
	notes := doctable.ReadNotes(t, page, block)
	table := doctable.New("`when`", node, cause, "a profile needs")
	for _, d := range All() {
		row := notes[doctable.Code(d.Name)]
		if row[node] == "" {
			t.Errorf("%s: after make docs, write what the node does in %s into its row", page, d.Name)
		}
		table.Row(doctable.Code(d.Name), row[node], row[cause], profileNeeds(d.Name))
	}
	doctable.Check(t, page, block, table.String())
}

// profileNeeds lists the keys of a profile with which Soak sees a transition.
func profileNeeds(name history.Transition) string {
	shows := func(s history.Server) bool { return slices.Contains(ShownBy(&s), name) }
	if shows(history.Server{}) {
		return "nothing"
	}
	patterns := []string{"leader", "check"}
	for _, logged := range history.LoggedTransitions() {
		patterns = append(patterns, string(logged))
	}
	var ways []string
	for _, pattern := range patterns {
		if shows(history.Server{Logged: []string{pattern}}) {
			ways = append(ways, "the log pattern "+doctable.Code(pattern))
		}
	}
	if shows(history.Server{MetadataLog: true}) {
		ways = append(ways, "`observe: metadata-log`")
	}
	return strings.Join(ways, ", or ")
}
