package chaos

import (
	"strings"
	"testing"

	"soak/internal/testkit/doctable"
)

// family is the section of the manual that lists a kind.
func family(k Kind) string {
	switch {
	case k.Class == Intercepting:
		return "requests"
	case k.Class == Moving || k.Release != SameRelease:
		return "operations"
	case k.Links != 0:
		return "network"
	case k.Needs.Any(FaultShim|DiskCalls|CrashPoints|PowerSwitch|DataFolder) || k.Class == Rotting:
		return "disks"
	case k.Class == Shifting || k.Class == Crashing:
		return "clocks and clients"
	}
	return "nodes"
}

// The table of kinds gives the rows and their parameters. The other columns are written on the
// page: they say more than What, and hold links.
func TestManualListsTheKindsOfFault(t *testing.T) {
	const page = "docs/faults.md"
	families := map[string][]Kind{}
	for _, k := range Kinds() {
		families[family(k)] = append(families[family(k)], k)
	}
	for name, kinds := range families {
		block := "faults of " + name
		notes := doctable.ReadNotes(t, page, block)
		table := doctable.New("kind", "fields", "effect", "confirmed when")
		for _, k := range kinds {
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
			if row["effect"] == "" || row["confirmed when"] == "" {
				t.Errorf("%s: after make docs, write the effect and the evidence of %s into its row", page, k.Name)
			}
			fields := doctable.Code(required...)
			if optional != nil {
				fields = strings.TrimSpace(fields + " [" + doctable.Code(optional...) + "]")
			}
			table.Row(doctable.Code(k.Name), fields, row["effect"], row["confirmed when"])
		}
		doctable.Check(t, page, block, table.String())
	}
}
