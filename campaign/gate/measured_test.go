package gate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soak/checkers"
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

// runGateFile runs a gate file whose runs all come to the same.
func runGateFile(t *testing.T, file string, change func(*Done)) *Result {
	t.Helper()
	p, err := Parse("release.yaml", []byte(file), today)
	if err != nil {
		t.Fatal(err)
	}
	d := holds.done(t, Job{Entry: &p.Entries[0]})
	change(&d)
	r, err := p.Run(Options{
		Do: func(Job) Done { return d }, Seed: func() uint64 { return 1 }, Now: func() time.Time { return today },
		Stopped: func() string { return "" }, Save: func(*Result) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAnUnsafeSettingFailsAGateUnlessItIsAccepted(t *testing.T) {
	const file = "drivers: [process]\nscenarios: [takeover]\n"
	const known = file + "known_failures: [{failure: 'unsafe-setting:min.insync.replicas=1', owner: anna, expires: 2099-01-01}]"
	unsafe := func(d *Done) {
		d.Report = checkers.OfSettings([]history.UnsafeSetting{{Setting: "min.insync.replicas=1", Harm: "can lose records", Fix: "set it to 2"}})
	}
	r := runGateFile(t, file, unsafe)
	if lines := r.Short().Rows; r.Exit != exitViolated || !strings.Contains(lines[1].Text, "min.insync.replicas=1 can lose records: set it to 2") {
		t.Errorf("exit %d: %v", r.Exit, lines)
	}
	if r := runGateFile(t, known, unsafe); r.Exit != exitHolds {
		t.Errorf("accepted: %s", r.Sentence)
	}
	r = runGateFile(t, known, func(d *Done) {
		unsafe(d)
		lost := checkers.Verdict{Checker: checkers.AckedRecords, Outcome: checkers.Violated, Violations: []checkers.Violation{{Kind: "lost-tail"}}}
		d.Report.Verdicts = append(d.Report.Verdicts, lost)
	})
	if r.Exit != exitViolated || r.Failures()[0].ID != "records-lost" {
		t.Errorf("the setting's entry has accepted a loss: %s", r.Sentence)
	}
}

func TestEachThresholdIsShownWithItsMarkAndValue(t *testing.T) {
	const file = "drivers: [process]\nscenarios: [takeover]\nthresholds: {latency_max: '<1s', longest_outage: '<2s', error_share: '<1%'}"
	r := runGateFile(t, file, func(d *Done) {
		d.Measures = measured(t, 3)
		d.Run.Phases = []history.Phase{{Name: "steady", Start: 1000 * int64(time.Second)}}
	})
	parent := t.TempDir()
	dir, err := MakeFolder(parent, "slo", today)
	if err != nil {
		t.Fatal(err)
	}
	if beside, err := Write(dir, r); beside != nil || err != nil {
		t.Fatal(beside, err)
	}
	for _, name := range []string{PageFile, "summary.md", "junit.xml"} {
		text, _ := os.ReadFile(filepath.Join(dir, name))
		for _, want := range []string{"✗ latency", "✗ longest", "✓ error", "first crossed from 0.0 s to 3.0 s"} {
			if !strings.Contains(string(text), want) {
				t.Errorf("%s lacks %q:\n%s", name, want, text)
			}
		}
	}
	if all := Crossings(parent); len(all) != 1 || len(all[0].Crossed()) != 2 {
		t.Errorf("the stored gate has the crossings %+v", all)
	}
}
