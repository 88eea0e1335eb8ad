package show

import (
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
	"soak/results/narrate"
	"soak/results/report"
)

func TestForeignTextStaysText(t *testing.T) {
	for text, want := range map[string]string{
		"<b>a</b> | [b](c)": `&lt;b>a&lt;/b> \| \[b\](c)`,
		"a\n\n- `b`\x1b":    "a - \\`b\\`",
		"@somebody #12":     "` @somebody ` ` #12 `",
		"`@a`<b>":           "`` `@a`<b> ``",
	} {
		if got := inline(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
	var m markdown
	if m.code("````", "a\n<b>"); m.String() != "`````text\n````\na <b>\n`````\n" {
		t.Error(m.String())
	}
}

func TestABugReportHasNoSecretAndOnlyCommandsThatWork(t *testing.T) {
	r := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{
		{Checker: "own", Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "wrong"}}}}}
	x := &report.Explanation{Observed: []narrate.Line{{Label: "first", Text: "cannot reach s3://me:hunter2@store"}}}
	for n := range markdownColumns { // wherever the line is folded
		x.Log = append(x.Log, report.Moment{Text: strings.Repeat("x", n) + " password = hunter2"})
	}
	for name, run := range map[string]*history.Run{
		"fresh": {Server: &history.Server{
			Profile: "/home/hunter2/own.yaml", Set: map[string]string{"home": "/home/hunter2", "s3_secret": "a hunter2"},
			Settings: map[string]string{"sasl.jaas.config": `user_a="hunter2"`},
		}},
		"application": {App: &history.App{Command: []string{"app", "--password", "hunter2"}}},
		"attached":    {Attached: &history.Attached{}},
	} {
		got := BugReport(run, r, &r.Failures()[0], x, Setup{})
		if strings.Contains(got, "hunter2") || strings.Contains(got, "soak reproduce") != (run.Attached == nil) {
			t.Errorf("%s:\n%s", name, got)
		}
	}
}

func TestATicketBeginsWithItsKnownBugAndNamesTheFailingTopic(t *testing.T) {
	violation := checkers.Violation{Kind: "wrong"}
	violation.Facts.KnownFlaw = "KAFKA-20734"
	r := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{
		{Checker: "own", Outcome: checkers.Violated, Violations: []checkers.Violation{violation}}}}
	setup := Setup{FailingTopic: []history.PartitionChange{{Topic: "payments", Replicas: []int32{2}}}}
	got := BugReport(&history.Run{}, r, &r.Failures()[0], &report.Explanation{Clients: []string{"txn-1 (franz-go)"}}, setup)
	paragraphs := strings.Split(got, "\n\n")
	if !strings.Contains(paragraphs[1], "KAFKA-20734") || !strings.Contains(got, "payments, 1 partition, replication factor 1") || !strings.Contains(got, "txn-1 (franz-go)") {
		t.Error(got)
	}
}
