package gate

import (
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestAGateNamesWhatItsRunsLackedOfTheUsersCluster(t *testing.T) {
	run := &history.Run{Server: &history.Server{Differences: history.SettingDifferences{
		{Kind: history.SettingsLeftOut, Key: "encryption"}, {Kind: history.SettingUnknown, Key: "x"}, {Kind: history.SettingsLeftOut, Key: "authorizer"},
	}}}
	rep := Repetition{Attempts: []Attempt{new(Plan).assess(&Entry{}, Done{Run: run, Report: &checkers.Report{Outcome: checkers.Holds}}, today)}}
	rep.conclude()
	r := Result{Repetitions: []Repetition{rep, rep}}
	r.sum()
	if want := "holds 2 of 2; tested without your authorizer, encryption"; r.Sentence != want || !strings.Contains(string(r.Summary()), want) {
		t.Errorf("%s\n%s", r.Sentence, r.Summary())
	}
}
