package released

import (
	"bytes"
	"path/filepath"
	"slices"
	"testing"

	"soak/checkers"
	"soak/internal/input/night"
	"soak/results"
)

// readsWhole checks that no value of a run's description or verdict is lost, and that its checkers
// still judge it.
func readsWhole(t *testing.T, f *results.Folder) *results.Checked {
	t.Helper()
	run, err := f.Run()
	if err != nil {
		t.Fatal(err)
	}
	isWhole(t, contents(t, f.Path(), "run.json"), run)
	report, err := f.Report()
	if err != nil {
		t.Fatal(err)
	}
	isWhole(t, contents(t, f.Path(), "verdict.json"), report)
	c, err := results.Check(f)
	if err != nil {
		t.Fatal(err)
	}
	keepsItsCheckers(t, f, c.Report)
	return c
}

// opensWhole also checks that the run is judged as it was. It returns today's verdict.
func opensWhole(t *testing.T, f *results.Folder) *checkers.Report {
	t.Helper()
	c := readsWhole(t, f)
	if !c.Stored || !c.Same {
		t.Errorf("the stored verdict of %s is not today's: %v", f.Name(), c.Changes)
	}
	return c.Report
}

func TestTheNightOpensWithAllItsRounds(t *testing.T) {
	f := open(t, sixth, "night")
	opensWhole(t, f)
	journal, err := night.Read(f.Path())
	if err != nil || len(journal.Done) != 2 || journal.Torn {
		t.Fatalf("%+v, %v", journal, err)
	}
	lines := slices.Collect(bytes.Lines(contents(t, f.Path(), night.File)))
	isWhole(t, lines[0], journal.Plan)
	for i, round := range journal.Done {
		isWhole(t, lines[1+i], round)
		kept, err := results.Open("", filepath.Join(f.Path(), round.Kept(f.Path())))
		if err != nil {
			t.Fatal(err)
		}
		opensWhole(t, kept)
	}
}
