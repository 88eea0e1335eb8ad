package watch

import (
	"strings"
	"testing"
	"time"

	"soak/chaos/runloop"
	"soak/cmd/soak/internal/show"
	"soak/history"
)

func TestAnOverdueRunSaysWhatItWaitsFor(t *testing.T) {
	s := runloop.Status{Phase: runloop.PhaseFaults, Intervals: 196, Wanted: 54, Overdue: "n2 to start", OverdueLimit: 40 * time.Second}
	for _, got := range []string{StatusLine(s, history.Metric{}, 0), strings.Join(new(board).draw(s, show.Style{}, 80, 0), "\n")} {
		if !strings.Contains(got, "for n2 to start (at most 40s more)") || !strings.Contains(got, "196 intervals") {
			t.Error(got)
		}
	}
}
