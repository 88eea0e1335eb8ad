package checkers

import (
	"fmt"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/input/night"
)

// Judge reads the run folder dir and feeds every checker of this version. The same folder gives the
// same report, byte for byte. An error means that the folder cannot be read (a *history.DamageError
// names the line). A checker that crashes or runs out of its budget is Inconclusive in the report,
// and does not affect the others. A night in rounds is judged by its journal.
//
// Records may wait in a temporary file, which is created in the run folder, or in the system's
// temporary folder if the run folder is read-only. The file has no name, and disappears with this
// call or with the process.
func Judge(dir string, run *history.Run) (*Report, Pictures, error) {
	if night.In(dir) {
		r, err := judgeNight(dir, run)
		return r, nil, err
	}
	if run.DiskFull {
		return judgeUntilFull(dir, run), nil, nil
	}
	return judgeOn(dir, judge.NewIntake(run, index.NewBuilder(run, storageFor(dir, inMemoryUpTo))))
}

func judgeOn(dir string, in judge.Intake) (*Report, Pictures, error) {
	defer in.Builder.Close()
	r, pictures, err := judgeBy(dir, in, newOn(in.Shared))
	if failed := in.Builder.Err(); err == nil && failed != nil {
		return nil, nil, fmt.Errorf("judging the run in %s: %w", dir, failed)
	}
	return r, pictures, err
}

func judgeBy(dir string, in judge.Intake, cs []Checker) (*Report, Pictures, error) {
	f := newFeeder(in, cs)
	in.TrafficIn(dir)
	notes, err := history.ReadFolder(dir, history.Handler{
		Fault:     func(r *history.Fault) error { f.Fault(r); return nil },
		Operation: func(r *history.Operation) error { f.Operation(r); return nil },
		Event:     func(r *history.Event) error { f.Event(r); return nil },
		Metric:    func(r *history.Metric) error { f.Metric(r); return nil },
	})
	if err != nil {
		return nil, nil, fmt.Errorf("judging the run in %s: %w", dir, err)
	}
	if run := in.Shared.Run; run.DiskFull && run.HistoryCut { // a failed write may end between two lines
		notes.Truncated = union(notes.Truncated, []string{history.EventsFile, history.TrafficFile})
	}
	r := f.report(notes)
	return r, f.panel.Pictures(), nil
}
