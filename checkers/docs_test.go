package checkers

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/doctable"
)

const manualPage = "docs/checkers.md"

// Needs says whether a checker applies always, never or on a condition, which the page words.
func TestManualSaysWhereEachCheckerApplies(t *testing.T) {
	columns := []string{"reference broker", "[profile](profiles.md)", "attached cluster"}
	// For each column, the runs with the least and with the most evidence.
	targets := [][2]*history.Run{
		{{}, {}},
		{{Server: &history.Server{}}, {Server: &history.Server{Logged: []string{"check", "cannot_propose"}, MetadataLog: true, Failover: 1, InSync: 1}}},
		{{Attached: &history.Attached{}}, {Attached: &history.Attached{Metadata: true, BrokenBy: "commands"}, SessionTimeout: 1}},
	}
	notes := doctable.ReadNotes(t, manualPage, "checkers")
	table := doctable.New(append([]string{"checker", "guarantee"}, columns...)...)
	for _, e := range catalogue() {
		name := fmt.Sprintf("[`%s`](#%[1]s)", e.ID)
		if e.Live {
			name += " *live*"
		}
		cells := []string{name, e.Short}
		for i, runs := range targets {
			cell := "no"
			if e.Needs.In(runs[0]) {
				cell = "yes"
			} else if e.Needs.In(runs[1]) || e.Needs.Records != nil && (runs[1].Attached == nil || e.Needs.Attached != nil) {
				if cell = notes[name][columns[i]]; !strings.HasPrefix(cell, "with ") {
					t.Errorf("%s: after make docs, complete \"with\" in the row of %s, column %s", manualPage, e.ID, columns[i])
					cell = "with"
				}
			}
			cells = append(cells, cell)
		}
		table.Row(cells...)
	}
	doctable.Check(t, manualPage, "checkers", table.String())
}

// The catalogue words each guarantee. The checker's section begins with it, word for word.
func TestTheManualStatesEachGuarantee(t *testing.T) {
	data, err := os.ReadFile("../" + manualPage)
	if err != nil {
		t.Fatal(err)
	}
	page := strings.Join(strings.Fields(string(data)), " ")
	for _, c := range catalogue() {
		if c.What == "" || c.Family == "" || c.Short == "" || len(c.Short) > 42 {
			t.Fatalf("%s needs What, Family, and a Short of at most 42 characters", c.ID)
		}
		if want := fmt.Sprintf("## %s %s%s.", c.ID, strings.ToUpper(c.What[:1]), c.What[1:]); !strings.Contains(page, want) {
			t.Errorf("%s lacks: %s", manualPage, want)
		}
	}
}
