package show_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/cmd/soak/internal/show"
	"soak/history"
	"soak/results/narrate"
	"soak/results/report"
)

func summaryOf(run *history.Run, r *checkers.Report) []string {
	const folder = "results/20260314T150926Z-nightly-5eed0123"
	sum := narrate.Narrator{Run: run, Faults: exampleFacts().Faults}.Summary(r, 4700*time.Millisecond)
	return show.Summary(show.Style{Columns: 80}, sum, show.Ending{
		Folder: folder, Explain: []string{"soak", "explain", folder}, Reproduce: []string{"soak", "run", folder + "/schedule.yaml", strings.Repeat("x", 150)},
	})
}

func rowsOnScreen(lines []string) (rows int) {
	for _, line := range lines {
		rows += (show.Columns(line) + 79) / 80
	}
	return rows
}

func excusing(v checkers.Verdict, kind string, by checkers.Excuse, n int64) checkers.Verdict {
	v.Excused = append(v.Excused, checkers.Excused{Kind: kind, Excuse: by, Ruling: checkers.RulingTolerated, Count: n})
	return v
}

func TestHoldsSaysWhatWasLostAndFitsAScreen(t *testing.T) {
	long := strings.Repeat("a long text ", 10)
	acked := excusing(holds(checkers.AckedRecords, 39473, "acknowledged records"), "lost-prefix", "retention", 8205)
	r := &checkers.Report{Outcome: checkers.Holds, Verdicts: []checkers.Verdict{acked, holds(checkers.NoDuplicates, 1, ""), holds(checkers.TxnAtomic, 7, "")}}
	text := strings.Join(summaryOf(exampleRun(), r), "\n")
	if !strings.HasPrefix(text, "HOLDS  reference broker, 3 nodes as processes: 2 faults\nrecords      Of 39,473 acknowledged records, none was lost, and none was\n") ||
		strings.Contains(text, "retention") || !strings.Contains(text, "disk faults") {
		t.Errorf("got\n%s", text)
	}

	r.Verdicts[0] = excusing(acked, "lost-tail", "unsynced-loss", 19)
	r.LeftOut, r.Throttled, r.Notes, r.NotOffered, r.Avoided = "only 2 of the scenario's 10 faults", "throttled "+long, []string{long}, []string{long}, []string{"KAFKA-1"}
	r.Unsafe = []history.UnsafeSetting{{Setting: "min.insync.replicas=1", Harm: long}}
	lines := summaryOf(exampleRun(), r)
	text = strings.Join(strings.Fields(strings.Join(lines, " ")), " ")
	for _, want := range []string{"only 2 of the scenario's 10 faults; 19 lost records excused", "throttled", "min.insync.replicas=1", "19 gaps in logs", "its profile lacks", "outage of a partition was 4.7 s", "report.html"} {
		if !strings.Contains(text, want) || strings.Contains(text, "none was lost") || strings.Contains(text, "...") || rowsOnScreen(lines) > 22 {
			t.Errorf("want %q in 22 rows:\n%s", want, strings.Join(lines, "\n"))
		}
	}
}

func TestViolatedBeginsWithTheWorstAndFitsAScreen(t *testing.T) {
	long := strings.Repeat("a long text ", 8)
	r := &checkers.Report{Outcome: checkers.Violated, Unsafe: []history.UnsafeSetting{{Setting: "min.insync.replicas=1", Harm: long}}}
	for _, class := range []string{
		"linearizable-metadata/not-linearizable", "epoch-monotonic/stale-epoch-served", "no-crash/panic", "balance/placement", "resources/leak", "acked-records/lost-tail",
	} {
		checker, kind, _ := strings.Cut(class, "/")
		r.Verdicts = append(r.Verdicts, checkers.Verdict{Checker: checker, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: kind, Sentence: long, Time: at(9)}}})
	}
	r.Verdicts[5].Totals.Lost = checkers.Lost{Records: 6375, Partitions: []string{"orders-0"}}
	run := exampleRun()
	run.HarnessError = long
	lines := summaryOf(run, r)
	if lines[0] != "VIOLATED  acked-records: 6,375 acknowledged records of 1 partition were lost" || !strings.HasPrefix(lines[1], "setting      min.insync") ||
		!strings.Contains(strings.Join(lines, "\n"), "and 1 more") || rowsOnScreen(lines) > 22 {
		t.Errorf("%d rows:\n%s", rowsOnScreen(lines), strings.Join(lines, "\n"))
	}
}

func TestTheFirstScreenNamesFiveFailuresAndAlwaysACrash(t *testing.T) {
	r := &checkers.Report{Outcome: checkers.Violated, Verdicts: []checkers.Verdict{
		{Checker: checkers.NoCrash, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "unasked-exit", Sentence: "n1 exited"}}},
		{Checker: checkers.Sequences, Outcome: checkers.Violated},
	}}
	run := exampleRun()
	run.Search = &history.Search{}
	for _, name := range strings.Fields("a b c d e f") {
		f := history.SearchFinding{Harm: "wrong-value", Signature: name, Sentence: name + " is wrong", Impact: "data", Consequence: "a consumer skips"}
		run.Search.Findings = append(run.Search.Findings, f)
		r.Verdicts[1].Violations = append(r.Verdicts[1].Violations, checkers.Violation{Kind: f.Harm, Facts: checkers.Facts{Symptom: name, Sequence: &f}})
	}
	const want = `failure 1    wrong-value:a: 1 violation
first        a is wrong; a consumer skips
failure 2    b is wrong; a consumer skips
failure 3    c is wrong; a consumer skips
failure 4    d is wrong; a consumer skips
failure 7    unasked-exit: n1 exited
             and 2 more; soak explain lists them
`
	if got := strings.Join(summaryOf(run, r), "\n"); !strings.Contains(got, want) {
		t.Errorf("got\n%s", got)
	}
	one := narrate.Only(r, &r.Failures()[1])
	if got := show.Explanation(show.Style{}, run, one, &report.Explanation{})[0]; got != "VIOLATED  sequences: one of 6 findings of the search" {
		t.Errorf("the explanation begins with %q", got)
	}
}

func TestALongLineLosesWholeSentences(t *testing.T) {
	sentence := "This sentence is nearly as long as one row of the summary is. "
	sum := narrate.Summary{Outcome: checkers.Holds, Rows: []narrate.Row{{Label: "first", Text: strings.Repeat(sentence, 8), Weight: narrate.Main}}}
	lines := show.Summary(show.Style{Columns: 80}, sum, show.Ending{})
	text := strings.Join(strings.Fields(strings.Join(lines, " ")), " ")
	if !strings.Contains(text, "first "+strings.Repeat(sentence, 3)+"report") {
		t.Error(text)
	}
}

func TestEvenOneLineHasWeakLossesAndExcuses(t *testing.T) {
	acked := excusing(holds(checkers.AckedRecords, 100, "acknowledged records"), "phantom", "other-fault", 3)
	acked.Measures = []checkers.Measure{{Name: checkers.MeasureWeak, Seen: 450}, {Name: checkers.MeasureWeakLost, Seen: 20}}
	sum := narrate.Narrator{Run: exampleRun()}.Summary(&checkers.Report{Outcome: checkers.Holds, Verdicts: []checkers.Verdict{acked}}, 0)
	line := sum.OneLine()
	if !strings.Contains(line, "lost 20 of 450") || !strings.Contains(line, "which a correct cluster can show too") || strings.Contains(sum.Text(), "nothing to fix") {
		t.Errorf("%s\n%s", line, sum.Text())
	}
}

func TestCaveatsWithoutRoomStandWholeAboveTheSummary(t *testing.T) {
	sum := narrate.Summary{Outcome: checkers.Holds, Headline: "It held."}
	labels := []string{"unsafe", "left out", "settings", "assumed", "gaps"}
	text := func(label string) string {
		return strings.Repeat(label+" has a rather long clause of its own; ", 14) + "the end"
	}
	sum.Add(narrate.Harm, labels[0], text(labels[0]))
	for _, label := range labels[1:] {
		sum.Add(narrate.Caveat, label, text(label))
	}
	sum.Add(narrate.Limit, "what to do", "Correct the setting.")
	lines := show.Summary(show.Style{Columns: 80}, sum, show.Ending{Folder: "results/run"})
	screen := lines[slices.Index(lines, "HOLDS  It held."):]
	flat := func(lines []string) string { return strings.Join(strings.Fields(strings.Join(lines, " ")), " ") }
	for _, want := range []string{text("unsafe"), "Correct the setting.", "Scroll up for 4 more lines"} {
		if !strings.Contains(flat(screen), want) || rowsOnScreen(screen) > 22 {
			t.Errorf("want %q in 22 rows:\n%s", want, strings.Join(screen, "\n"))
		}
	}
	for _, label := range labels {
		if strings.Count(flat(lines), text(label)) != 1 {
			t.Errorf("want %s once and whole:\n%s", label, strings.Join(lines, "\n"))
		}
	}
}
