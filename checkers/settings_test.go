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
