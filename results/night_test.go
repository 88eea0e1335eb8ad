package results

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/history"
	"soak/internal/input/night"
	"soak/results/measure"
	"soak/results/narrate"
)

// addRound adds one by a letter: h holds, ? is inconclusive, ! has no verdict, L loses records, D
// has them out of order, and B has both. M loses records, and lacks evidence too.
func addRound(t *testing.T, f *Folder, n int, letter rune) {
	t.Helper()
	r := night.Round{Number: n, Outcome: night.Holds, Held: []string{checkers.AckedRecords, checkers.Coverage}}
	r.Measures = map[string]float64{measure.AckedRecords: 10, measure.LatencyP99: float64(n), measure.AckedPerSecond: float64(n)}
	violate := func(checker, kind, lost string) {
		r.Outcome, r.Held = night.Violated, nil
		r.Broken = append(r.Broken, night.Verdict{
			Checker: checker, Outcome: night.Violated,
			Violations: []json.RawMessage{fmt.Appendf(nil, `{"kind": %q, "sentence": "<b>it broke</b>", "time": %d}`, kind, n)},
			Totals:     fmt.Appendf(nil, `{"violations": 2, "kinds": {%q: 2}, "lost": {"records": %s}}`, kind, lost),
		})
	}
	switch letter {
	case '?':
		r.Outcome, r.Why, r.Held, r.Open = night.Inconclusive, "it starved", []string{"old-data"}, r.Held
	case 's':
		r.Outcome, r.Why, r.Open = night.Inconclusive, "a group stalled", []string{"group-progress"}
		stuck := json.RawMessage(`{"kind": "group-stuck", "excuse": "unknown-cause", "ruling": "inconclusive", "count": 1}`)
		r.Noted = []night.Verdict{{Checker: "group-progress", Outcome: night.Inconclusive, Excused: []json.RawMessage{stuck}}}
	case 'u':
		r.Outcome, r.Why = night.Inconclusive, "it has not recovered, so nothing old was read"
	case 'o':
		r.Outcome, r.Why, r.Open = night.Inconclusive, "the old topic has no leader", []string{"old-data"}
	case 'M':
		r.Open = []string{checkers.Coverage}
	case '!':
		r.Outcome, r.Why, r.Held = night.Unjudged, "its set-up failed", nil
	}
	if letter == 'L' || letter == 'B' || letter == 'M' {
		violate(checkers.AckedRecords, "lost-tail", "7")
	}
	if letter == 'D' || letter == 'B' {
		violate(checkers.RecordOrder, "nonmonotonic-send", "0")
	}
	if err := night.Append(f.Path(), r); err != nil {
		t.Fatal(err)
	}
}

func judgedNight(t *testing.T, planned int, letters string) (*Folder, *checkers.Report) {
	t.Helper()
	f, err := Create(t.TempDir(), "nightly", &history.Run{Scenario: "nightly", Driver: "process", Nodes: 3})
	if err == nil {
		err = night.Begin(f.Path(), night.Plan{Rounds: planned, Length: time.Minute, Spared: 2})
	}
	if err != nil {
		t.Fatal(err)
	}
	for i, letter := range letters {
		addRound(t, f, i+1, letter)
	}
	j, err := Judge(f)
	if err != nil || j.Beside != nil {
		t.Fatal(err, j)
	}
	return f, j.Report
}

func TestANightPassesOnlyIfItIsWholeAndJudged(t *testing.T) {
	ten := strings.Repeat("h", 10)
	for _, c := range []struct {
		planned int
		letters string
		exit    int
		says    string
	}{
		{3, "hhh", 0, "3 of 3 rounds hold"},
		{3, "", 3, "0 of 3 rounds hold, 3 not run"},
		{48, strings.Repeat("h", 42), 3, "42 of 48 rounds hold, 6 not run"},
		{11, "!" + ten, 0, "10 of 11 rounds hold, 1 not judged"},
		{11, ten + "?", 0, "10 of 11 rounds hold, 1 not judged"},
		{11, "s" + ten, 3, "round 1 saw possible harm"},
		{12, "?!" + ten, 3, "nine in ten must be judged"},
		{11, ten + "!", 3, "the night's end is not judged"},
		{11, ten + "o", 3, "the night's end is not judged"},
		{11, ten + "u", 3, "the night's end is not judged"},
		{22, ten + ten + "??", 3, "the night's end is not judged"},
		{9, "LhhL", 1, "records-lost in rounds 1, 4: 14 records lost, 4 violations; 2 of 9 rounds hold, 2 violated, 5 not run"},
	} {
		f, r := judgedNight(t, c.planned, c.letters)
		if r.ExitCode() != c.exit {
			t.Errorf("%s: exit code %d: %s", c.letters, r.ExitCode(), r.Sentence)
		}
		for _, name := range []string{SummaryFile, ReportFile, JUnitFile} {
			text, err := os.ReadFile(filepath.Join(f.Path(), name))
			if says := strings.ReplaceAll(c.says, "the night's ", ""); err != nil || !bytes.Contains(text, []byte(says)) || name == ReportFile && bytes.Contains(text, []byte("<b>it")) {
				t.Errorf("%s: %s lacks %q, or has markup of the server (%v):\n%s", c.letters, name, says, err, text)
			}
		}
	}
}

func TestAFullDiskLeavesANightItsRounds(t *testing.T) {
	f, _ := judgedNight(t, 9, "hL")
	if err := history.MarkDiskFull(f.Path()); err != nil {
		t.Fatal(err)
	}
	if j, err := Judge(f); err != nil || j.Report.ExitCode() != 1 {
		t.Errorf("%+v, %v", j, err)
	}
}

// Who accepts the loss must still learn that the rounds have tested too little.
func TestAViolationDoesNotJudgeARoundThatLacksEvidence(t *testing.T) {
	for letters, want := range map[string]bool{"LLL": false, "MMM": true} {
		if _, r := judgedNight(t, 3, letters); (len(r.AllGaps()) > 0) != want {
			t.Errorf("%s has the gaps %v", letters, r.AllGaps())
		}
	}
}

// A known failure must not hide what another round has shown without it.
func TestAFailureExplainsOnlyItsOwnRounds(t *testing.T) {
	for letters, want := range map[string]int{"BhB": 1, "LhD": 2, "BhD": 2} {
		if _, r := judgedNight(t, 3, letters); len(r.Failures()) != want {
			t.Errorf("%s: %+v", letters, r.Failures())
		} else if first := r.Failures()[0]; want == 1 && !slices.Equal(narrate.Rounds(r, &first), []int{1, 3}) {
			t.Errorf("%s: in rounds %v", letters, narrate.Rounds(r, &first))
		}
	}
}

func TestAStoredNightIsCheckedAndMeasured(t *testing.T) {
	f, _ := judgedNight(t, 3, "hh")
	if c, err := Check(f); err != nil || !c.Same {
		t.Errorf("%+v, %v", c, err)
	}
	addRound(t, f, 3, 'L') // and the runner is killed
	if _, err := Check(f); err != nil {
		t.Fatal(err)
	}
	if c, err := Check(f); err != nil || !c.Same || c.Report.Outcome != checkers.Violated {
		t.Errorf("the last round is not in the stored verdict: %+v, %v", c, err)
	}
	m, err := measure.Of(f.Path(), &history.Run{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]float64{measure.AckedRecords: 30, measure.LatencyP99: 3, measure.AckedPerSecond: 1, measure.ErrorShare: 0} {
		if v := m.Value(name); v.Value != want || v.Known != (want > 0) {
			t.Errorf("%s: %+v, want %v", name, v, want)
		}
	}
}
