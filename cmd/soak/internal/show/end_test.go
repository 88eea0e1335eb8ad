package show_test

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/internal/text/shell"
	"soak/results/report"
	"soak/results/words"
)

var update = flag.Bool("update", false, "write what is printed to testdata")

// start is the run's first instant in all these tests.
var start = time.Date(2026, 3, 14, 15, 9, 26, 0, time.UTC).UnixNano()

func at(seconds float64) int64 { return start + int64(seconds*1e9) }

func exampleRun() *history.Run {
	return &history.Run{
		Format: 1, ID: "5eed0123456789ab", Version: "0.1.0", Scenario: "quick", Driver: "process", Seed: 42, Nodes: 3,
		Phases: []history.Phase{{Name: "start", Start: at(0), End: at(2)}, {Name: "steady", Start: at(2), End: at(93)}},
	}
}

func exampleFacts() *report.Facts {
	return &report.Facts{
		Acked: 30125,
		Faults: []history.Fault{
			{ID: 1, Kind: "kill", Target: "partition-leader", Nodes: []int32{2}, Asked: at(8), Effective: at(8.1), Healed: at(12)},
			{ID: 2, Kind: "kill", Target: "raft-leader", Nodes: []int32{1}, Asked: at(16), Effective: at(16.1), Healed: at(20)},
			{ID: 3, Kind: "partition", Target: "raft-leader", Nodes: []int32{3}, Clients: true, Asked: at(30), Healed: at(34)},
		},
		Outage: report.Gap{Partition: "orders-3", To: 2345e6, Fault: 2},
	}
}

func holds(id string, n int64, what string) checkers.Verdict {
	return checkers.Verdict{Checker: id, Outcome: checkers.Holds, Reason: "nothing against it was seen", Checked: n, CheckedWhat: what}
}

func coverage(o checkers.Outcome, reason string, intervals int64) checkers.Verdict {
	return checkers.Verdict{Checker: "coverage", Outcome: o, Reason: reason, Checked: 9, CheckedWhat: "minimums", Measures: []checkers.Measure{
		{Name: "intervals", Seen: intervals, Needed: 30}, {Name: "faults with evidence", Seen: 6, Needed: 6},
		{Name: "long faults", Seen: 6, Needed: 3}, {Name: "faults on the raft leader", Seen: 3, Needed: 2},
		{Name: "raft leader changes", Seen: 4, Needed: 2}, {Name: "acknowledged records", Seen: 30125, Needed: 10000},
		{Name: "metadata operations", Seen: 811, Needed: 200}, {Name: "reads", Seen: 7},
	}}
}

func missing(v checkers.Verdict, what ...string) checkers.Verdict {
	v.Missing = what
	return v
}

func exampleReport(o checkers.Outcome, sentence string, vs ...checkers.Verdict) *checkers.Report {
	return &checkers.Report{Format: 1, Run: "5eed0123456789ab", Outcome: o, Sentence: sentence, Verdicts: vs}
}

func violations() []checkers.Violation {
	var vs []checkers.Violation
	for i := range 17 {
		vs = append(vs, checkers.Violation{Kind: "follower-check", Sentence: "n2 ran a partition leader check in term 2, which n1 leads",
			Time: at(4 + 2*float64(i)), Nodes: []int32{2}})
	}
	return append(vs, checkers.Violation{Kind: "follower-proposal", Sentence: "n3 proposed set_partition_leader for orders-1 in term 2 – n1 leads it",
		Time: at(9.25), Nodes: []int32{3}, Faults: []int{1}})
}

// TestEnd compares the end of a run with what is in testdata, for the three verdicts. `go test -update` writes it anew.
func TestEnd(t *testing.T) {
	reproduce := []string{"soak", "run", "results/20260314T150926Z-quick-5eed0123/schedule.yaml", "--driver", "process", "--seed", "42"}
	interrupted, failed := exampleRun(), exampleRun()
	interrupted.Interrupted = "SIGINT"
	failed.HarnessError = "starting n2: port 19092 is taken"
	for _, c := range []struct {
		name string
		e    show.Ending
		exit int
	}{
		{"holds", show.Ending{Run: exampleRun(), Facts: exampleFacts(), Report: exampleReport(checkers.Holds, "6 checkers hold over 30 election intervals and 6 confirmed faults",
			holds("single-leader-proposing", 4312, "leader checks, proposals and entries"), holds("zero-proposal-errors", 1201, "proposals"),
			holds("linearizable-metadata", 811, "operations"), holds("acked-records", 30125, "acknowledged records"),
			holds("no-crash", 3, "nodes"), coverage(checkers.Holds, "every minimum was seen", 31))}, 0},
		{"violated", show.Ending{Run: exampleRun(), Facts: exampleFacts(), Report: exampleReport(checkers.Violated, "single-leader-proposing: nodes that do not lead acted as if they did",
			checkers.Verdict{Checker: "single-leader-proposing", Outcome: checkers.Violated, Reason: "18 violations", Checked: 500, CheckedWhat: "proposals", Violations: violations()},
			checkers.Verdict{Checker: "acked-records", Outcome: checkers.Inconclusive, Reason: "the final read of orders-3 on n2 stopped at 918 of 1204"},
			holds("no-crash", 3, "nodes"),
			checkers.Verdict{Checker: "no-duplicates", Outcome: checkers.NotApplicable, Reason: "the producers are not idempotent"},
			coverage(checkers.Holds, "every minimum was seen", 31))}, 1},
		{"inconclusive", show.Ending{Run: interrupted, Facts: exampleFacts(), Report: exampleReport(checkers.Inconclusive, "coverage: 7 of 30 intervals were seen",
			holds("single-leader-proposing", 4312, "leader checks, proposals and entries"), missing(coverage(checkers.Inconclusive, "", 7), "the run was interrupted: SIGINT", "intervals 7 of 30"))}, 3},
		{"harness", show.Ending{Run: failed, Report: exampleReport(checkers.Inconclusive, "the cluster did not start",
			coverage(checkers.Inconclusive, "the harness failed: "+failed.HarnessError, 0))}, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := c.e.Report.ExitCode(); got != c.exit {
				t.Fatalf("the report's exit code is %d, want %d", got, c.exit)
			}
			c.e.Folder, c.e.Reproduce = "results/20260314T150926Z-quick-5eed0123", reproduce
			var b bytes.Buffer
			if err := show.End(&b, show.Style{ASCII: true}, c.e); err != nil {
				t.Fatal(err)
			}
			golden(t, c.name+".txt", b.Bytes())
			for i, r := range b.String() {
				if r > 0x7e {
					t.Fatalf("byte %d is %q, which is not ASCII", i, r)
				}
			}
		})
	}
}

// Where topics have retention, the end of a run says whether it deleted anything: a run in which it did not has not tested it.
func TestEndSaysWhatRetentionDid(t *testing.T) {
	acked := func(o checkers.Outcome, measures ...checkers.Measure) checkers.Verdict {
		return checkers.Verdict{Checker: checkers.AckedRecords, Outcome: o, Reason: "so", Measures: measures}
	}
	for _, c := range []struct {
		name  string
		topic history.TopicInfo
		acked checkers.Verdict
		want  string
	}{
		{"some went", history.TopicInfo{Name: "orders", RetentionMillis: 1000}, acked(checkers.Holds, checkers.Measure{Name: checkers.MeasureStartsMoved, Seen: 97},
			checkers.Measure{Name: checkers.MeasureGone, Seen: 5755}), "retention    97 log starts moved, 5,755 acknowledged records deleted\n"},
		{"none went", history.TopicInfo{Name: "orders", RetentionBytes: 1000}, acked(checkers.Holds), "retention    nothing was deleted: "},
		{"nobody knows", history.TopicInfo{Name: "orders", RetentionBytes: 1000}, acked(checkers.Inconclusive), ""},
		{"nothing may go", history.TopicInfo{Name: "orders"}, acked(checkers.Holds), ""},
	} {
		run := exampleRun()
		run.RecordTopics = []history.TopicInfo{{Name: "payments"}, c.topic}
		var b bytes.Buffer
		if err := show.End(&b, show.Style{}, show.Ending{Run: run, Report: exampleReport(checkers.Holds, "all is well", c.acked)}); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(b.String(), c.want) || c.want == "" && strings.Contains(b.String(), "retention") {
			t.Errorf("%s: want %q in\n%s", c.name, c.want, b.String())
		}
	}
}

// What was seen of what was needed stands in the terminal, however narrow that is.
func TestCoverageIsFoldedToTheTerminal(t *testing.T) {
	for _, columns := range []int{60, 80, 160} {
		var b bytes.Buffer
		if err := show.End(&b, show.Style{Columns: columns}, show.Ending{Run: exampleRun(), Report: exampleReport(checkers.Holds, "all is well", coverage(checkers.Holds, "seen", 30))}); err != nil {
			t.Fatal(err)
		}
		for line := range strings.SplitSeq(b.String(), "\n") {
			if show.Columns(line) > columns {
				t.Errorf("%d columns: %q is longer", columns, line)
			}
		}
	}
}

func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(path, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff(string(want), string(got)); d != "" {
		t.Errorf("%s differs (-want +got):\n%s", path, d)
	}
}

// With any number of checkers and violations, the end fits a small window and names the earliest.
func TestEndFitsAScreen(t *testing.T) {
	bad := checkers.Verdict{Checker: "bad", Outcome: checkers.Violated}
	var vs []checkers.Verdict
	for i := range 40 {
		vs = append(vs, holds(fmt.Sprint("checker-", i), 5, "things"), checkers.Verdict{Checker: fmt.Sprint("open-", i), Reason: fmt.Sprint(i)})
		bad.Violations = append(bad.Violations, checkers.Violation{Kind: fmt.Sprint("kind", i), Time: at(float64(50 - i)),
			Sentence: fmt.Sprintf("n%d broke", i) + strings.Repeat(" 16.611", 200)})
	}
	rep := exampleReport(checkers.Violated, "broken", append(vs, bad)...)
	rep.Notes = slices.Repeat([]string{"a note"}, 10)
	var b bytes.Buffer
	if err := show.End(&b, show.Style{Columns: 80}, show.Ending{Run: exampleRun(), Report: rep, Facts: exampleFacts(), Folder: "FOLDER", Reproduce: []string{"soak", "again"}}); err != nil {
		t.Fatal(err)
	}
	out := b.String()
	if lines := strings.Split(out, "\n"); len(lines) > 24 || slices.ContainsFunc(lines, func(l string) bool { return len(l) > 80 }) {
		t.Errorf("it does not fit 80x24:\n%s", out)
	}
	for _, want := range []string{"VIOLATED  bad: 40 violations", " broke", "n39 broke", "16.611 ...", "reproduce:   soak again", "folder:      FOLDER"} {
		if strings.Count(out, want) != 1 {
			t.Errorf("%q is not once in\n%s", want, out)
		}
	}
}

func TestALogLineStaysText(t *testing.T) {
	rep := exampleReport(checkers.Violated, "", checkers.Verdict{Checker: "bad", Outcome: checkers.Violated, Violations: violations()})
	lines := show.Explanation(show.Style{}, exampleRun(), rep, &report.Explanation{Log: []report.Moment{{At: "1.000 s", Text: "a\x1b[2J%s\nHOLDS"}}})
	if got := lines[len(lines)-1]; got != "   1.000 s   a[2J%s HOLDS" {
		t.Errorf("got %q", got)
	}
}

func TestStyle(t *testing.T) {
	for _, c := range []struct{ lcAll, lang, want string }{
		{"", "en_US.UTF-8", "a→b…"},
		{"", "", "a->b..."},
		{"C", "en_US.UTF-8", "a->b..."},
		{"", "C.utf8", "a→b…"},
	} {
		env := func(k string) string { return map[string]string{"LC_ALL": c.lcAll, "LANG": c.lang}[k] }
		s := show.StyleOf(&bytes.Buffer{}, env)
		if got := s.Text("a→b…"); got != c.want || s.Colour || s.Terminal {
			t.Errorf("LC_ALL=%q LANG=%q: %q, %+v, want %q without colour", c.lcAll, c.lang, got, s, c.want)
		}
	}
	if got := (show.Style{}).Text("a\x1b[2Jb\nc\u009b"); got != "a[2Jb c" {
		t.Errorf("control characters of a log line reach the terminal: %q", got)
	}
	rep := exampleReport(checkers.Violated, "s")
	if got := show.Headline(show.Style{Colour: true}, rep); got != "\x1b[31;1mVIOLATED\x1b[0m  s" {
		t.Errorf("with colour: %q", got)
	}
}

func TestWords(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{show.Count(0), "0"}, {show.Count(999), "999"}, {show.Count(1000), "1,000"}, {show.Count(-1234567), "-1,234,567"},
		{words.Duration(345 * time.Millisecond), "345 ms"}, {words.Duration(12340 * time.Millisecond), "12.3 s"},
		{words.Duration(125 * time.Second), "2 min 5 s"}, {words.Duration(0), "0 s"},
		{words.Duration(3 * time.Second), "3.0 s"}, {words.Duration(3250 * time.Millisecond), "3.25 s"},
		{words.Duration(8 * time.Hour), "8 h"}, {words.Duration(150 * time.Minute), "2.5 h"},
		{show.Plural(1, "run"), "1 run"}, {show.Plural(2000, "run"), "2,000 runs"},
		{shell.Command("soak", "run", "a b", "it's", ""), `soak run 'a b' 'it'\''s' ''`},
		{show.Cut("abcdef", 5), "ab..."}, {show.Cut("abcde", 5), "abcde"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}

func TestEndAndExplanationSayWhatWasExcused(t *testing.T) {
	excused := func(checker string, count int64) checkers.Verdict {
		v := holds(checker, 100, "records")
		v.Excused = []checkers.Excused{{Kind: "lost-tail", Excuse: "disk-loss", Ruling: checkers.RulingTolerated, Count: count,
			Place: "orders-0", From: at(8), To: at(12), Why: "its last replica lost its disk", Example: "offset 7 is gone"}}
		return v
	}
	r := exampleReport(checkers.Holds, "2 checkers hold", excused("acked-records", 19), excused("phantom-read", 2))
	var b bytes.Buffer
	if err := show.End(&b, show.Style{}, show.Ending{Run: exampleRun(), Report: r}); err != nil {
		t.Fatal(err)
	}
	if want := "excused      21 by disk-loss: acked-records, phantom-read; in orders-0\n"; !strings.Contains(b.String(), want) {
		t.Errorf("no %q in\n%s", want, &b)
	}
	const want = "  acked-records: lost-tail, 19 times: disk-loss (tolerated) in orders-0, from 8.000 s to 12.000 s: its last replica lost its disk. First: offset 7 is gone"
	if got := show.Explanation(show.Style{}, exampleRun(), r, &report.Explanation{}); !slices.Contains(got, want) {
		t.Errorf("no %q in %q", want, got)
	}
}

func TestTheStepsOfAnExplanationComeBeforeTheNotes(t *testing.T) {
	rep := exampleReport(checkers.Violated, "", checkers.Verdict{Checker: "bad", Outcome: checkers.Violated, Violations: violations()})
	rep.Notes = []string{"a remark"}
	x := &report.Explanation{Steps: []report.Moment{{At: "1.000 s", Text: "a step"}}}
	text := strings.Join(show.Explanation(show.Style{}, exampleRun(), rep, x), "\n")
	if strings.Index(text, "a remark") < strings.Index(text, "a step") {
		t.Error(text)
	}
}
