package gate

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"soak/history"
	"soak/results/measure"
)

// measured are the measures of a run whose p99 is so many seconds; under 0: the run sent nothing.
func measured(t *testing.T, p99 float64) *measure.Measures {
	t.Helper()
	dir := t.TempDir()
	const from = 1000 * int64(time.Second)
	run := &history.Run{Driver: "process", Phases: []history.Phase{{Name: "steady", Start: from}, {Name: "drain", Start: from + 10*int64(time.Second)}}}
	rec, err := history.NewRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	if p99 >= 0 {
		rec.Operation(&history.Operation{ID: "a", Invoke: from + 1, Complete: from + 1 + int64(p99*float64(time.Second)), Outcome: history.OK,
			Produce: &history.ProduceOp{Topic: "orders", Count: 1, Offsets: []int64{0}, Acks: -1}})
	}
	if err := rec.Close(); err != nil {
		t.Fatal(err)
	}
	m, err := measure.Of(dir, run, nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestAGateNamesTheSettingsThatFailIt(t *testing.T) {
	p, err := Parse("settings", []byte(`{drivers: [process], thresholds: {unsafe_settings: "<1"}, scenarios: [takeover]}`), today)
	if err != nil {
		t.Fatal(err)
	}
	d := holds.done(t, Job{Entry: &p.Entries[0]})
	d.Report.Unsafe = []history.UnsafeSetting{{Setting: "min.insync.replicas=1", Harm: "can lose acknowledged records", Fix: "set it to 2"}}
	d.Run.Server = &history.Server{Config: "server.properties", Unsafe: d.Report.Unsafe}
	dir := t.TempDir()
	rec, err := history.NewRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := rec.Close(); err != nil {
		t.Fatal(err)
	}
	if d.Measures, err = measure.Of(dir, d.Run, d.Report); err != nil {
		t.Fatal(err)
	}
	r, err := p.Run(Options{
		Do: func(Job) Done { return d }, Seed: func() uint64 { return 1 }, Now: func() time.Time { return today },
		Stopped: func() string { return "" }, Save: func(*Result) error { return nil },
	})
	const advice = "min.insync.replicas=1 can lose acknowledged records: set it to 2"
	if err != nil || r.Exit != exitViolated || r.Sentence != "unsafe 1 of 1; "+advice {
		t.Fatalf("%+v, %v", r, err)
	}
	lost := &r.Repetitions[0]
	lost.Outcome, lost.Attempts[0].Failures = Violated, make([]FailureUse, 1)
	lost.Attempts[0].Failures[0].Lost = 4355
	r.sum()
	_, lines := r.Short()
	for _, text := range []string{r.Sentence, fmt.Sprint(lines)} {
		if !strings.Contains(text, "4,355") || !strings.Contains(text, advice) {
			t.Error(text)
		}
	}
}
