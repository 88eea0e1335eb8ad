package chaos

import (
	"testing"

	"soak/internal/doctable"
)

// The table of kinds gives the rows and their parameters. The other columns are written on the
// page: they say more than What, and hold links.
func TestManualListsTheKindsOfFault(t *testing.T) {
	const page, block = "docs/faults.md", "kinds"
	notes := doctable.ReadNotes(t, page, block)
	table := doctable.New("kind", "required", "optional", "effect", "healing")
	for _, k := range Kinds() {
		var required, optional []string
		for _, f := range k.Fields {
			if f.Optional {
				optional = append(optional, f.Name)
			} else {
				required = append(required, f.Name)
			}
		}
		if k.TakesClients() {
			optional = append(optional, "clients")
		}
		row := notes[doctable.Code(k.Name)]
		if row["effect"] == "" || row["healing"] == "" {
			t.Errorf("%s: after make docs, write the effect and the healing of %s into its row", page, k.Name)
		}
		table.Row(doctable.Code(k.Name), doctable.Code(required...), doctable.Code(optional...), row["effect"], row["healing"])
	}
	doctable.Check(t, page, block, table.String())
}
