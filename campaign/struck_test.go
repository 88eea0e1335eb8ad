package campaign

import (
	"slices"
	"testing"

	"soak/history"
)

func TestTheTallyCountsStruckTransitions(t *testing.T) {
	m := newMet()
	m.fault(&history.Fault{ID: 1, Kind: "kill", Asked: 5, Effective: 6, After: &history.Aim{Transition: history.Truncating}})
	m.fault(&history.Fault{ID: 2, Kind: "pause", Asked: 5, After: &history.Aim{Transition: history.Truncating}}) // not confirmed
	tally := NewTally([]string{"kill", "pause"})
	if kinds, _ := tally.Transitions(); kinds != nil {
		t.Errorf("before any run: %v", kinds)
	}
	_, tally.Met = m.sum()
	kinds, rows := tally.Transitions()
	if !slices.Equal(kinds, []string{"kill"}) || len(rows) < 2 {
		t.Fatalf("kinds %v, rows %v", kinds, rows)
	}
	for _, row := range rows {
		if (row.Faults[0] == 1) != (row.Transition == history.Truncating) {
			t.Errorf("%+v", row)
		}
	}
}
