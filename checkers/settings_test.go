package checkers

import (
	"strings"
	"testing"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestSettingsThatWereNotTested(t *testing.T) {
	for _, c := range []struct {
		difference history.SettingDifference
		outcome    Outcome
		sentence   string
	}{
		{history.SettingDifference{Kind: history.SettingUnknown, Key: "min.isr", Meant: "min.insync.replicas", Decisive: true}, Inconclusive, "min.isr (did you mean min.insync.replicas?)"},
		{history.SettingDifference{Kind: history.SettingIgnored, Key: "unclean", Detail: "3.9", Decisive: true}, Inconclusive, "test it on Kafka 3.9 or newer"},
		{history.SettingDifference{Kind: history.SettingUnknown, Key: "acme.audit"}, Holds, "; but acme.audit is unknown"},
		{history.SettingDifference{Kind: history.SettingNotDefault, Key: "replicas", Wanted: "1", Tested: "3", Safer: true}, Holds, "; but replicas was 3 instead of 1"},
	} {
		s := judgetest.AttachedRun()
		s.Run.Server = &history.Server{Profile: "kafka", Differences: history.SettingDifferences{c.difference}}
		r, _, err := Judge(folder(t, s), &s.Run)
		if err != nil {
			t.Fatal(err)
		}
		if r.Outcome != c.outcome || !strings.Contains(r.Sentence, c.sentence) {
			t.Errorf("%s: %s; want %s: %s", r.Outcome, r.Sentence, c.outcome, c.sentence)
		}
	}
}

func TestEachUnsafeSettingIsAFailureOfItsOwn(t *testing.T) {
	s := judgetest.AttachedRun()
	s.Run.Server = &history.Server{Profile: "kafka", Unsafe: []history.UnsafeSetting{
		{Setting: "min.insync.replicas=1", Harm: "can lose acknowledged records"},
		{Setting: "a quorum of 1 controller", Harm: "stops all elections"},
	}}
	s.Run.Attached = nil
	r, _, err := Judge(folder(t, s), &s.Run)
	if err != nil {
		t.Fatal(err)
	}
	failures := r.Failures()
	if r.ExitCode() != 1 || len(failures) < 2 {
		t.Fatalf("%s: %s", r.Outcome, r.Sentence)
	}
	if failures[0].ID != "unsafe-setting:min.insync.replicas=1" || failures[1].ID != "unsafe-setting:a-quorum-of-1-controller" {
		t.Errorf("the failures are %s and %s", failures[0].ID, failures[1].ID)
	}
	s.Run.Server.Unsafe = nil
	safe, _, err := Judge(folder(t, s), &s.Run)
	if rest := r.WithoutSettings(); err != nil || rest.Outcome != safe.Outcome || rest.Outcome == Violated {
		t.Errorf("without its settings the run is %s, and with safe ones %s; %v", rest.Outcome, safe.Outcome, err)
	}
}
