package track

import (
	"testing"
	"time"

	"soak/checkers"
	"soak/history/failure"
)

var (
	ofProbe  = failure.Finding{Name: failure.OfCheck("fetch"), Rank: failure.Hang}
	ofSteps  = failure.Finding{Name: failure.Name{ID: "wrong-error"}, Checker: checkers.Sequences, Rank: failure.Hang, Folder: "run"}
	ofFaults = failure.Finding{Name: failure.Name{ID: "no-progress"}, Rank: failure.Hang, Folder: "run"}
)

func night(number int) time.Time { return time.Date(2026, 3, number, 2, 0, 0, 0, time.UTC) }

// repeatOf has looked for a failure on a build. That of a baseline is "".
func repeatOf(f failure.Finding, build string, began time.Time, isShown bool) *Entry {
	e := &Entry{Began: began, Files: "files of " + build}
	e.Build, e.Judged = build, failure.Scope{Repeated: f.Folder, Reached: []failure.Name{f.Name}}
	if f.Check() != "" {
		e.Judged.Checks = map[string][]int16{f.Check(): nil}
	}
	if isShown {
		e.Findings = []failure.Finding{f}
	}
	return e
}

// bookWith has a failure's first sighting, in the first night.
func bookWith(f failure.Finding) *Book {
	first := repeatOf(f, "bad", night(1), true)
	first.Judged.Repeated = ""
	book := new(Book)
	book.Add(first)
	return book
}

func TestAFailureIsGoneAfterExactlyItsCleanRepeats(t *testing.T) {
	for _, c := range []struct {
		finding failure.Finding
		build   string
		want    int
	}{
		{ofProbe, "fixed", 1}, {ofSteps, "fixed", 2}, {ofFaults, "fixed", 20}, {ofFaults, "bad", 20},
	} {
		book, series := bookWith(c.finding), Series{Build: c.build, Began: night(2)}
		repeats := 0
		for ; repeats < 100 && book.Records()[0].Status(series).Presence != Gone; repeats++ {
			series.Began = night(2 + repeats)
			book.Add(repeatOf(c.finding, c.build, series.Began, false))
		}
		if repeats != c.want {
			t.Errorf("%s is gone from the %s build after %d repeats, want %d", c.finding.ID, c.build, repeats, c.want)
		}
	}
}

func TestOneSeriesDoesNotClearTheBuildThatHasFailed(t *testing.T) {
	book := bookWith(ofFaults)
	for range 2 * CleanOnSameBuild {
		book.Add(repeatOf(ofFaults, "bad", night(2), false))
	}
	if got := book.Records()[0].Status(Series{Build: "bad", Began: night(2)}).Presence; got != Open {
		t.Errorf("it is %s", got)
	}
}

func TestAFormerNameOnTheBaselineMakesNoFailureOld(t *testing.T) {
	other := ofFaults
	other.ID, other.Aliases = "another", []string{ofFaults.ID}
	book := bookWith(ofFaults)
	book.Add(&Entry{Files: "base", Observation: failure.Observation{Findings: []failure.Finding{other}}})
	record := book.Records()[0]
	if tries := record.Tries(&record.Own[0], "base"); len(tries.Base) > 0 {
		t.Errorf("%+v", tries)
	}
}
