package measure

import (
	"testing"

	"soak/internal/testkit/doctable"
)

func TestManualListsTheMeasures(t *testing.T) {
	table := doctable.New("measure", "unit", "better", "what")
	for _, d := range List() {
		table.Row(doctable.Code(d.Name), string(d.Unit), d.Better.String(), d.What)
	}
	doctable.Check(t, "docs/gate.md", "measures", table.String())
}
