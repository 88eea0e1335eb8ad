package ledger

import (
	"errors"
	"testing"
	"time"

	"soak/history"
	"soak/internal/input/night"
	"soak/results"
)

// A line is never replaced, so the verdict after an early round must not become one.
func TestANightIsOneLineOnceItHasEnded(t *testing.T) {
	parent := t.TempDir()
	f, err := results.Create(parent, "nightly", &history.Run{Scenario: "nightly", Driver: "process", Nodes: 3})
	if err != nil {
		t.Fatal(err)
	}
	if err := night.Begin(f.Path(), night.Plan{Rounds: 2, Length: time.Minute}); err != nil {
		t.Fatal(err)
	}
	var book *Book
	for n := 1; n <= 2; n++ {
		round := night.Round{Number: n, Outcome: night.Holds, Start: int64(n) * 60e9, End: int64(n+1) * 60e9}
		round.Measures = map[string]float64{"latency_p50": 0.25}
		appended := night.Append(f.Path(), round)
		_, judged := results.Judge(f)
		book, err = Renew(parent, Options{UnderWay: func(string) bool { return n < 2 }})
		if err := errors.Join(appended, judged, err); err != nil || len(book.Runs) != n-1 {
			t.Fatalf("after round %d: %+v, %v", n, book, err)
		}
	}
	if r := book.Runs[0]; r.Verdict != "holds" || r.Seconds != 120 || r.Measures["latency_p50"] != 0.25 ||
		book.Series()[0].Name() != "nightly in rounds of 1m0s on process, reference broker" {
		t.Errorf("%+v", r)
	}
}
