package checkers

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"soak/history"
)

var (
	freshHistory = flag.String("history", "", "prove the checkers on this run folder instead of those in testdata/kafka")
	storeAs      = flag.String("store", "", "with -history: keep it in testdata/kafka under this name")
)

const recordedDir = "testdata/kafka"

// A checker may report HOLDS on a history of real Kafka only if a mutation of that same history
// makes it fail. testdata/kafka/README.md says how the histories are recorded.
func TestWhatHoldsOnKafkaCanFail(t *testing.T) {
	if *freshHistory != "" {
		prove(t, *freshHistory)
		if *storeAs != "" {
			store(t, recorded(t, *freshHistory), filepath.Join(recordedDir, *storeAs))
		}
		return
	}
	for name, spared := range map[string][]string{
		"profile":  {staleOnBrokerZero, twoLeadersSeen},
		"attached": {uncleanElection},
		"watched":  {uncleanElection},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(recordedDir, name)
			if r := recorded(t, dir).report(); r.Outcome != Holds {
				t.Fatalf("unchanged, it is %s: %s", r.Outcome, r.Sentence)
			}
			if missed := prove(t, dir); !slices.Equal(missed, spared) {
				t.Errorf("mutations that were not noticed: %q; only %q find nothing to change here", missed, spared)
			}
		})
	}
}

// prove applies the mutations of each checker that holds, and returns those that it did not notice.
func prove(t *testing.T, dir string) (missed []string) {
	for _, v := range recorded(t, dir).report().Verdicts {
		if v.Outcome != Holds {
			continue
		}
		proven := false
		for _, m := range mutations[v.Checker] {
			s := recorded(t, dir)
			s.run.Version = "" // in runs of 0.2.0, a slow start excuses missed bounds
			m.change(s)
			got := verdictIn(s.report(), v.Checker)
			t.Logf("%s, %s: %s: %s", v.Checker, m.name, got.Outcome, got.Reason)
			if !m.noticed(got) {
				missed = append(missed, m.name)
				continue
			}
			proven = proven || got.Outcome == Violated || v.Checker == Coverage // which never violates
		}
		if !proven {
			t.Errorf("%s holds, and no mutation makes it fail", v.Checker)
		}
	}
	return missed
}

// Otherwise a checker could stop judging Kafka, and so escape its proof.
func TestTheRecordedHistoriesLeaveNoCheckerOut(t *testing.T) {
	for _, names := range [][]string{{"profile"}, {"attached", "watched"}} {
		held := map[string]bool{}
		for _, name := range names {
			s := recorded(t, filepath.Join(recordedDir, name))
			r := s.report()
			for _, e := range catalogue() {
				// These histories have no metrics. TestLeaksOfAProfilesNode makes resources fail.
				if e.needs.in(&s.run) && e.ID != Resources {
					held[e.ID] = held[e.ID] || verdictIn(r, e.ID).Outcome == Holds
				}
			}
		}
		for id, holds := range held {
			if !holds {
				t.Errorf("%s applies to %q, but does not hold there", id, names)
			}
		}
	}
}

func verdictIn(r *Report, id string) Verdict {
	return r.Verdicts[slices.IndexFunc(r.Verdicts, func(v Verdict) bool { return v.Checker == id })]
}

func (s *story) report() *Report {
	f := NewFeeder(&s.run)
	for _, x := range s.faults {
		f.Fault(x)
	}
	for _, op := range s.ops {
		f.Operation(op)
	}
	for _, e := range s.events {
		f.Event(e)
	}
	return f.Report()
}

// recorded reads a run folder without stalls and metrics: a busy machine would excuse mutations.
func recorded(t *testing.T, dir string) *story {
	t.Helper()
	run, err := history.ReadRun(dir)
	if err != nil {
		t.Fatal(err)
	}
	s := newStory()
	s.run = *run
	if _, err := history.ReadFolder(dir, history.Handler{
		Fault:     func(f *history.Fault) error { s.faults = append(s.faults, f); return nil },
		Operation: func(op *history.Operation) error { s.ops = append(s.ops, op); return nil },
		Event: func(e *history.Event) error {
			if _, stall := e.Body.(*history.Stall); !stall {
				s.events = append(s.events, e)
			}
			return nil
		},
	}); err != nil {
		t.Fatal(err)
	}
	return s
}

// store writes a history compressed, and without what names the machine or its paths.
func store(t *testing.T, s *story, dir string) {
	run := &s.run
	run.Format, run.Command, run.Machine, run.Notes = history.FormatVersion, nil, history.Machine{}, nil
	if run.Server != nil {
		run.Server.Set = nil
	} else if run.Attached.BrokenBy != "" {
		run.Attached.BrokenBy = "commands of nodes.yaml"
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	r, err := history.NewPackedRecorder(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range s.faults {
		for i := range f.Evidence {
			f.Evidence[i].What = "" // may quote commands
		}
		r.Fault(*f)
	}
	for _, op := range s.ops {
		r.Operation(op)
	}
	for _, e := range s.events {
		r.Event(*e)
	}
	if err := errors.Join(r.Close(), history.WriteRun(dir, run)); err != nil {
		t.Fatal(err)
	}
}
