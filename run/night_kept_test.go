package run

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"soak/internal/input/night"
)

func TestANightKeepsViolatedRoundsTheirPredecessorsAndTheNewest(t *testing.T) {
	for _, c := range []struct {
		violated func(number int) bool
		want     []string
	}{
		{func(n int) bool { return n == 1 || n == 7 }, []string{"01", "06", "07", "18", "19", "20"}},
		{func(n int) bool { return n > 1 }, []string{"01", "02", "03", "04", "05", "06", "07", "08", "09", "10", "11", "18", "19", "20"}},
	} {
		dir, k := t.TempDir(), keptRounds{}
		for number := 1; number <= 20; number++ {
			r := night.Round{Number: number, Folder: fmt.Sprintf("%02d", number), Outcome: night.Holds}
			if c.violated(number) {
				r.Outcome, r.Broken = night.Violated, []night.Verdict{{Checker: "acked-records", Outcome: night.Violated}}
			}
			if number == 12 {
				r = night.Round{Number: number, Outcome: night.Unjudged} // pruning it must not take the night's own folder
			} else if err := os.Mkdir(filepath.Join(dir, r.Folder), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := k.add(dir, r); err != nil {
				t.Fatal(err)
			}
		}
		var kept []string
		entries, err := os.ReadDir(dir)
		for _, e := range entries {
			kept = append(kept, e.Name())
		}
		if !slices.Equal(kept, c.want) {
			t.Errorf("it keeps %q (%v), want %q", kept, err, c.want)
		}
	}
}
