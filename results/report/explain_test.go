package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"soak/checkers"
	"soak/history"
)

func TestThePageHasEachStepOfTheExplanationOnce(t *testing.T) {
	in := lose(t)
	_, rows := storyRows(draw(t, in))
	steps := Explain(in).Steps
	if n := strings.Count(fmt.Sprint(steps), "n3 truncates"); n != 1 {
		t.Errorf("the truncation is told %d times: %v", n, steps)
	}
	for _, m := range steps {
		i := slices.IndexFunc(rows, func(row string) bool { return strings.Contains(row, m.Text) })
		if i < 0 {
			t.Fatalf("%q is not among the later rows %q", m.Text, rows)
		}
		rows = rows[i+1:]
	}
}

func TestAnErrorThatTheClientHidIsShownInsteadOfTheISR(t *testing.T) {
	in := lose(t)
	v := &in.Report.Verdicts[0].Violations[0]
	_, op := evidence(v.Evidence[0])
	op.ID, op.Produce.Offsets = "hidden", []int64{-1, -1, -1, -1, -1}
	op.Produce.Wire = &history.ProduceWire{Producer: history.ProducerEpoch{ID: 7, Epoch: 1}, Code: 46}
	v.Evidence[0] = string(opLine(t, op))
	x := Explain(in)
	const want = "producer id 7, epoch 1, sequence 0 → DUPLICATE_SEQUENCE_NUMBER (46), which the client takes for success"
	for name, got := range map[string]string{"observed": fmt.Sprint(x.Observed), "steps": fmt.Sprint(x.Steps), "page": draw(t, in)} {
		if !strings.Contains(got, want) || strings.Contains(got, "offsets -1") || strings.Contains(got, "each of them must hold") {
			t.Errorf("%s: %.2000s", name, got)
		}
	}
}

func TestAJSONLogLineKeepsItsFields(t *testing.T) {
	const line = `{"time":"2026-01-01T00:00:00Z","level":"INFO","msg":"hw_advanced","event":"own","to":9007199254740993,"isr":[1,2],"token":"a b"}`
	const want = "INFO hw_advanced event=own to=9007199254740993 isr=[1,2] token=***"
	if got, _ := readLogLine([]byte(line), 1, 1); got.Text != want {
		t.Errorf("got %q, want %q", got.Text, want)
	}
}

func TestTheExplanationQuotesTheLogOfACrash(t *testing.T) {
	in := lose(t)
	const reason = "panic: torn index, in main.load (main.go:7)"
	at := in.Report.Verdicts[0].Violations[0].Time
	tail := history.AppendEvent(nil, &history.Event{Time: at, Boot: 1, Seq: 999, Body: &history.LogLine{Of: 1, What: "tail", Line: reason}})
	exit := checkers.Violation{Kind: "unasked-exit", Time: at, Nodes: []int32{1}, Evidence: []string{string(tail)}}
	in.Report.Verdicts = []checkers.Verdict{{Checker: checkers.NoCrash, Outcome: checkers.Violated, Violations: []checkers.Violation{exit}}}
	if log := fmt.Sprint(Explain(in).Log); !strings.Contains(log, reason) {
		t.Errorf("the log is %s", log)
	}
}

func TestAViolationOfAnotherFailureIsNoEvidence(t *testing.T) {
	in := lose(t)
	other := checkers.Violation{Kind: "wrong-response", Sentence: "no producer is listed", Time: 1, Facts: checkers.Facts{Topic: "other", Symptom: "DescribeProducers"}}
	in.Report.Verdicts = append(in.Report.Verdicts, checkers.Verdict{Checker: checkers.Responses, Outcome: checkers.Violated, Violations: []checkers.Violation{other}})
	if steps := fmt.Sprint(Explain(in).Steps); strings.Contains(steps, other.Sentence) {
		t.Errorf("the steps are %s", steps)
	}
}
