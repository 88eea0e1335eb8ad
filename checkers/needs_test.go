package checkers

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"soak/history"
)

func TestTheManualSaysWhereEachCheckerApplies(t *testing.T) {
	page, err := os.ReadFile("../docs/checkers.md")
	if err != nil {
		t.Fatal(err)
	}
	// For each column, the runs with the least and with the most evidence.
	targets := [][2]*history.Run{
		{{}, {}},
		{{Server: &history.Server{}}, {Server: &history.Server{Logged: []string{"check", "cannot_propose"}, MetadataLog: true, Failover: 1, InSync: 1}}},
		{{Attached: &history.Attached{}}, {Attached: &history.Attached{Metadata: true, BrokenBy: "commands"}, SessionTimeout: 1}},
	}
	for _, e := range catalogue() {
		cells := strings.Split(regexp.MustCompile(`(?m)^\| \[.`+e.ID+`.\].*`).FindString(string(page)), "|")
		if len(cells) != 7 {
			t.Fatalf("%s has no row of five cells", e.ID)
		}
		for i, runs := range targets {
			want := " no "
			if e.Needs.In(runs[0]) {
				want = " yes "
			} else if e.Needs.In(runs[1]) || e.Needs.Records != nil && (runs[1].Attached == nil || e.Needs.Attached != nil) {
				want = " with "
			}
			if !strings.HasPrefix(cells[3+i], want) {
				t.Errorf("%s, column %d: %q, want %q", e.ID, 3+i, cells[3+i], want)
			}
		}
	}
}

func TestNoCheckerHoldsOnAnEmptyHistory(t *testing.T) {
	for _, name := range []string{"profile", "attached", "watched"} {
		s := recorded(t, recordedDir+"/"+name)
		s.Ops, s.Events = nil, nil
		for _, v := range reportOf(s).Verdicts {
			if v.Outcome == Holds {
				t.Errorf("%s: %s holds: %s", name, v.Checker, v.Reason)
			}
		}
	}
}
