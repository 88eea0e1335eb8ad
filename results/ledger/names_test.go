package ledger

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history/failure"
)

var (
	lost           = failure.Name{ID: "records-lost"}
	afterKill      = failure.Name{ID: "records-lost", Cause: "kill"}
	afterPartition = failure.Name{ID: "records-lost", Cause: "partition"}
	afterEither    = failure.Name{ID: "records-lost", Cause: "kill or partition"}
)

func huntShowing(names ...failure.Name) *Run {
	r := &Run{Format: format, Scenario: "hunt"}
	for _, name := range names {
		r.Failures = append(r.Failures, SightingOf(&failure.Finding{Name: name, Checker: checkers.AckedRecords, Rank: failure.Loss}))
	}
	return r
}

func huntEnding(gone failure.Name, remaining ...failure.Name) *Run {
	r := huntShowing()
	r.SetGone([]failure.Name{gone}, remaining)
	return r
}

func TestLossesWithOtherCausesAreFollowedApart(t *testing.T) {
	older := func(goneIDs ...string) *Run {
		r := huntShowing(lost)
		r.Format, r.GoneIDs = firstFormat, goneIDs
		return r
	}
	for name, c := range map[string]struct {
		runs []*Run
		want string
	}{
		"one is gone, and one is not repeated yet": {[]*Run{huntShowing(afterKill, afterPartition), huntEnding(afterKill, afterPartition)},
			"records-lost after partition: open 1; records-lost after kill: gone 1; "},
		"a second cause is new": {[]*Run{huntShowing(afterKill), huntShowing(afterPartition)},
			"records-lost after partition: new 1; records-lost after kill: open 1; "},
		"a certain cause replaces a doubtful one": {[]*Run{huntShowing(afterEither), huntShowing(afterKill)},
			"records-lost after kill: open 2; "},
		"a doubtful cause hides no certain one": {[]*Run{huntShowing(afterKill), huntShowing(afterEither), huntShowing(afterPartition)},
			"records-lost after partition: open 2; records-lost after kill: open 2; "},
		"another version of the request remains":  {[]*Run{huntShowing(lost), huntEnding(lost, lost)}, "records-lost: open 1; "},
		"an older line is continued":              {[]*Run{older(), huntShowing(afterKill)}, "records-lost after kill: open 2; "},
		"an older line lists an ID as both":       {[]*Run{older(), older(lost.ID)}, "records-lost: open 2; "},
		"one cause of an older line's ID is gone": {[]*Run{older(), huntEnding(afterKill, afterPartition)}, "records-lost: open 1; "},
		"its last cause is gone":                  {[]*Run{older(), huntEnding(afterKill)}, "records-lost: gone 1; "},
	} {
		for i, r := range c.runs {
			r.Time = firstNight.AddDate(0, 0, i)
		}
		var got strings.Builder
		for _, f := range (&Book{Runs: c.runs}).Failures() {
			fmt.Fprintf(&got, "%s: %s %d; ", f.Label(), f.Status, f.Shown)
		}
		if got.String() != c.want {
			t.Errorf("%s: got %q, want %q", name, &got, c.want)
		}
	}
}

// withManyNames has 25 lasting failures in each run, and one that no other run has.
func withManyNames(runs int, held string) *Book {
	b := nights(strings.Repeat(".", runs))
	for i, r := range b.Runs {
		r.Held = held
		for n := range 25 {
			r.Failures = append(r.Failures, Sighting{Name: failure.Name{ID: fmt.Sprint("lasting-", n)}, Checker: checkers.Sequences})
		}
		r.Failures = append(r.Failures, Sighting{Name: failure.Name{ID: fmt.Sprint("fresh-", i)}, Checker: checkers.NoCrash})
	}
	return b
}

// Allocations stand in for time, which a busy machine would bend.
func TestTheListIsLinearInRunsAndNames(t *testing.T) {
	bytesFor := func(runs int) uint64 {
		b := withManyNames(runs, "")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		b.Failures()
		runtime.ReadMemStats(&after)
		return after.TotalAlloc - before.TotalAlloc
	}
	if few, many := bytesFor(100), bytesFor(1000); many > 20*few {
		t.Errorf("ten times the runs and names take %d times the memory", many/few)
	}
}

func BenchmarkFailures(b *testing.B) {
	for _, held := range []string{"", checkers.NoCrash} {
		for _, runs := range []int{365, 3650} {
			book := withManyNames(runs, held)
			b.Run(fmt.Sprint(held, runs), func(b *testing.B) {
				for b.Loop() {
					book.Failures()
				}
			})
		}
	}
}
