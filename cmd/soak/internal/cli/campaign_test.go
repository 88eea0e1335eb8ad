package cli

import (
	"testing"

	"soak/campaign"
	"soak/chaos"
	"soak/cmd/soak/internal/show"
)

func TestTheCoverageTableFits80Columns(t *testing.T) {
	rows := hyphenated(append([]string{""}, campaign.States()...))
	for _, kind := range chaos.KindNames() {
		row := []string{kind}
		for range campaign.States() {
			row = append(row, "123456")
		}
		rows = append(rows, row)
	}
	if !show.Fits(show.Style{Columns: 80}, rows) {
		t.Errorf("too wide: %q", rows[:2])
	}
}
