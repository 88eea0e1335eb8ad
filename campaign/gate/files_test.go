package gate

import (
	"os"
	"path/filepath"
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
	if want := "Soak tested without your authorizer, encryption."; !strings.Contains(r.Sentence, want) || !strings.Contains(string(r.Summary()), want) {
		t.Errorf("%s\n%s", r.Sentence, r.Summary())
	}
}

func TestEveryFormOfAResultSaysWhatWasNotJudgedOrAssumed(t *testing.T) {
	run := &history.Run{Server: &history.Server{
		Rules: history.RuleOutcomes{
			{Kind: "few-brokers", Outcome: history.RuleNotJudged, Missing: "the number of brokers", Reason: "give a file for each"},
			{Kind: "cleaner-off", Outcome: history.RuleSafe, Reason: "judged by the settings"},
		},
		Assumed: []string{"the volume is empty"},
	}}
	rep := Repetition{Attempts: []Attempt{new(Plan).assess(&Entry{}, Done{Run: run, Report: &checkers.Report{Outcome: checkers.Holds}}, today)}}
	rep.conclude()
	r := &Result{Repetitions: []Repetition{rep}}
	r.sum()
	dir := t.TempDir()
	if beside, err := Write(dir, r); beside != nil || err != nil {
		t.Fatal(beside, err)
	}
	forms := map[string]string{"the sentence": r.Sentence, "the run": rep.Why}
	for _, name := range []string{ResultFile, PageFile, "summary.md", "junit.xml"} {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		forms[name] = string(text)
	}
	for name, text := range forms {
		if !strings.Contains(text, "not judged: the number of brokers") || !strings.Contains(text, "the volume is empty") {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}
