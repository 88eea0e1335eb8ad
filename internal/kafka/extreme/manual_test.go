package extreme

import (
	"fmt"
	"testing"

	"soak/internal/testkit/doctable"
	"soak/internal/text/english"
)

func TestManualListsTheGuards(t *testing.T) {
	table := doctable.New("settings", "guard", "reason")
	for _, g := range Guards {
		guard := "at most " + english.Number(g.Most)
		if g.GivesUp != "" {
			guard = fmt.Sprintf("not checked: %s", g.GivesUp)
		}
		if g.Below > 0 {
			guard += ", for values below " + english.Number(g.Below)
		}
		table.Row(doctable.Code(g.Keys...), guard, g.Why)
	}
	doctable.Check(t, "docs/extremes.md", "guards", table.String())
}
