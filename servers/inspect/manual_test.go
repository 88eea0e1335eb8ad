package inspect

import (
	"testing"

	"soak/internal/testkit/doctable"
)

// The conditions are written on the page: the code has them only as functions.
func TestManualListsTheFindings(t *testing.T) {
	const page, block, condition = "docs/inspect.md", "findings", "found if"
	effects := map[Effect]string{Now: "broken now", Loss: "can lose records", Stop: "can stop writes"}
	notes := doctable.ReadNotes(t, page, block)
	table := doctable.New("kind", "effect", condition)
	for _, c := range checks() {
		kind := doctable.Code(c.kind)
		if notes[kind][condition] == "" {
			t.Errorf("%s: fill in %q for %s", page, condition, kind)
		}
		table.Row(kind, effects[c.effect], notes[kind][condition])
	}
	doctable.Check(t, page, block, table.String())
}
