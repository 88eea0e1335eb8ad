package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"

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
