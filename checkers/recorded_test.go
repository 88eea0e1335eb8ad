package checkers

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"soak/checkers/internal/app"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/resources"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/testkit/longtest"
)

var (
	freshHistory = flag.String("history", "", "prove the checkers on this run folder instead of those in testdata/kafka")
	storeAs      = flag.String("store", "", "with -history: keep it in testdata/kafka under this name")
)

const (
	recordedDir = "testdata/kafka"
	// The histories of the workloads beside plain records. Only the second has metrics.
	ofCoordinators = "coordinators"
	ofRecreated    = "recreated"
)

var ofPlainRecords = []string{"profile", "attached", "watched"}

// recordedNames lists the histories. That of a new workload comes last, and needs no line here.
func recordedNames(t *testing.T) []string {
	t.Helper()
	names := append(slices.Clone(ofPlainRecords), ofCoordinators, ofRecreated)
	entries, err := os.ReadDir(recordedDir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() && !slices.Contains(names, e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names
}

// Each checker fails on a history of real Kafka that was changed for it, and holds on the unchanged
// one. Or the table of checkers says why it never judges Kafka.
func TestEveryCheckerCanFailOnKafka(t *testing.T) {
	longtest.Medium(t)
	names := recordedNames(t)
	unchanged := map[string]*Report{}
	for _, name := range names {
		if unchanged[name] = reportOf(recorded(t, filepath.Join(recordedDir, name))); unchanged[name].Outcome == Violated {
			t.Fatalf("%s is violated unchanged: %s", name, unchanged[name].Sentence)
		}
	}
	for _, e := range catalogue() {
		t.Run(e.ID, func(t *testing.T) {
			if why, never := neverOnKafka(e.Needs); never {
				for name, r := range unchanged {
					if name == "app" {
						continue // an application's run is judged by its own checkers alone
					}
					if v := verdictIn(r, e.ID); why == "" || v.Outcome != NotApplicable || v.Reason != why {
						t.Errorf("it never judges Kafka because %q, but on %s it is %s: %s", why, name, v.Outcome, v.Reason)
					}
				}
				return
			}
			if e.ID == Resources {
				proveResources(t)
				return
			}
			if e.ID == Sequences {
				proveSequences(t, filepath.Join(recordedDir, "profile"))
				return
			}
			if e.ID == SafeSettings || e.ID == KnownBugs {
				proveKnownHarm(t, filepath.Join(recordedDir, "profile"), e.ID)
				return
			}
			if e.ID == app.CountsID {
				proveCounts(t)
				return
			}
			if e.ID == "old-data" {
				proveOldData(t, filepath.Join(recordedDir, "profile"))
				return
			}
			i := slices.IndexFunc(names, func(name string) bool { return verdictIn(unchanged[name], e.ID).Outcome == Holds })
			if i < 0 {
				t.Fatal("it holds on no recorded history; testdata/kafka/README.md says how to record one")
			}
			tries := mutations[e.ID]
			if slices.Contains(ofPlainRecords, names[i]) { // TestWhatHoldsOnKafkaCanFail has the rest
				tries = tries[:min(1, len(tries))]
			}
			if missed := proveChecker(t, filepath.Join(recordedDir, names[i]), e.ID, tries); missed != nil {
				t.Errorf("mutations that were not noticed: %q", missed)
			}
		})
	}
}

// neverOnKafka reports whether no run on Kafka has some evidence, and why. A profile may name log
// lines of proposals, but Kafka has none.
func neverOnKafka(e *judge.Evidence) (why string, never bool) {
	if e == nil {
		return "", false
	}
	return e.Lack, e.Profile == nil && e.Attached == nil || e == judge.LeaderChecks || e == judge.RefusedProposals
}

// proveSequences adds a search to a run, since the checker reads nothing else.
func proveSequences(t *testing.T, dir string) {
	for harm, want := range map[string]Outcome{"harmless": Holds, "wrong-value": Violated} {
		s := recorded(t, dir)
		s.Run.Search = &history.Search{
			End: 1, Tallies: []history.SearchTally{{Request: "Fetch", Sent: 100, Compared: 100}},
			Findings: []history.SearchFinding{{Harm: harm, Signature: "Fetch.Offset", Sentence: "Fetch has another offset"}},
		}
		if v := verdictIn(reportOf(s), Sequences); v.Outcome != want {
			t.Errorf("with a finding that is %s, it is %s: %s", harm, v.Outcome, v.Reason)
		}
	}
}

// proveKnownHarm adds what is known before the load, since these checkers read nothing else.
func proveKnownHarm(t *testing.T, dir, checker string) {
	s := recorded(t, dir)
	s.Run.AvoidedBugs = []string{"KAFKA-17754"}
	s.Run.Server.Unsafe = []history.UnsafeSetting{{Setting: "min.insync.replicas=1", Harm: "can lose acknowledged records"}}
	if v := verdictIn(reportOf(s), checker); v.Outcome != Violated {
		t.Errorf("it is %s: %s", v.Outcome, v.Reason)
	}
}

// proveOldData adds a look at old records to a run, since the checker reads nothing else.
func proveOldData(t *testing.T, dir string) {
	for read, want := range map[int32]Outcome{5: Holds, 4: Violated} {
		s := recorded(t, dir)
		s.Run.Payloads = append(s.Run.Payloads, history.PayloadUse{Kind: history.KindOldData})
		look := &history.OldDataOp{Part: history.OldRecords, Topic: "old", Acked: []history.Span{{Count: 5}}, Read: []history.Span{{Count: read}}}
		end := s.Run.Phase("drain").End
		s.Ops = append(s.Ops, &history.Operation{ID: "old", Node: 1, Invoke: end, Complete: end, Outcome: history.OK, Tagged: history.Tag(look)})
		if v := verdictIn(reportOf(s), "old-data"); v.Outcome != want {
			t.Errorf("with %d of 5 records, it is %s: %s", read, v.Outcome, v.Reason)
		}
	}
}

// proveResources repeats the recorded faults and measurements, because a leak shows only after many
// faults.
func proveResources(t *testing.T) {
	const rounds = 8
	repeated := func(leak int64) Verdict {
		dir := filepath.Join(recordedDir, ofRecreated)
		s, once := recorded(t, dir), recordedMetrics(t, dir)
		faults := slices.DeleteFunc(s.Faults, func(f *history.Fault) bool { return f.Healed == 0 })
		length := once[len(once)-1].Time - once[0].Time + judgetest.Second
		var metrics []*history.Metric
		s.Faults, s.Ops = nil, nil
		for round := range int64(rounds) {
			by := round * length
			for _, f := range faults {
				x := *f
				x.ID, x.Asked, x.Effective, x.HealAsked, x.Healed = len(s.Faults)+1, x.Asked+by, x.Effective+by, x.HealAsked+by, x.Healed+by
				s.Faults = append(s.Faults, &x)
			}
			for _, m := range once {
				x := *m
				x.Time, x.Nodes = x.Time+by, slices.Clone(x.Nodes)
				for i := range x.Nodes {
					n, kept := &x.Nodes[i], round*leak
					n.ClosedSockets, n.Sockets, n.Descriptors = n.ClosedSockets+kept, n.Sockets+kept, n.Descriptors+kept
				}
				metrics = append(metrics, &x)
			}
		}
		steady, end := s.Run.Phase("steady"), metrics[len(metrics)-1].Time
		s.Run.Phases = []history.Phase{steady, {Name: "faults", Start: steady.End, End: end}, {Name: "drain", Start: end, End: end}}
		return s.MeteredVerdict(resources.Resources, metrics)
	}
	judgetest.Wants(t, repeated(0), Holds, "faults left no sockets of ended connections")
	if v := repeated(3); !(judgetest.Mutation{Kind: resources.KindLeak}).Noticed(v) {
		t.Errorf("sockets stay with each round: %s: %s", v.Outcome, v.Reason)
	}
}

// A checker may report HOLDS on a history of real Kafka only if a mutation of that same history
// makes it fail. testdata/kafka/README.md says how the histories are recorded.
func TestWhatHoldsOnKafkaCanFail(t *testing.T) {
	longtest.Medium(t)
	if *freshHistory != "" {
		if *storeAs == "" || slices.Contains(ofPlainRecords, *storeAs) { // others need not prove the older checkers
			prove(t, *freshHistory)
		}
		if *storeAs != "" {
			var metrics []*history.Metric
			if *storeAs == ofRecreated {
				metrics = recordedMetrics(t, *freshHistory)
			}
			store(t, recorded(t, *freshHistory), metrics, filepath.Join(recordedDir, *storeAs))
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
			if r := reportOf(recorded(t, dir)); r.Outcome != Holds {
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
	for _, v := range reportOf(recorded(t, dir)).Verdicts {
		if v.Outcome == Holds {
			missed = append(missed, proveChecker(t, dir, v.Checker, mutations[v.Checker])...)
		}
	}
	return missed
}

// proveChecker fails the test unless a mutation makes the checker fail.
func proveChecker(t *testing.T, dir, id string, tries []judgetest.Mutation) (missed []string) {
	proven := false
	for _, m := range tries {
		s := recorded(t, dir)
		s.Run.Version = ""   // in runs of 0.2.0, a slow start excuses missed bounds
		if id != Responses { // its own test has the settings
			withHarmlessConfig(s) // settings can only excuse, so this is the harder case
		}
		m.Change(s)
		got := verdictIn(reportOf(s), id)
		t.Logf("%s, %s: %s: %s", id, m.Name, got.Outcome, got.Reason)
		if !m.Noticed(got) {
			missed = append(missed, m.Name)
			continue
		}
		proven = proven || got.Outcome == Violated || id == Coverage || id == AppCoverage // these never violate
	}
	if !proven {
		t.Errorf("%s holds, and no mutation makes it fail", id)
	}
	return missed
}

// Otherwise a checker could stop judging Kafka, and so escape its proof.
func TestTheRecordedHistoriesLeaveNoCheckerOut(t *testing.T) {
	for _, names := range [][]string{{"profile"}, {"attached", "watched"}} {
		held := map[string]bool{}
		for _, name := range names {
			s := recorded(t, filepath.Join(recordedDir, name))
			r := reportOf(s)
			for _, e := range catalogue() {
				// These histories have no metrics. proveResources makes resources fail.
				// Those that were recorded before responses have no traffic.
				if e.Needs.In(&s.Run) && e.ID != Resources && (e.ID != Responses || s.Traffic != nil) {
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

// verdictIn takes a checker whose workload did not run as not judged.
func verdictIn(r *Report, id string) Verdict {
	if i := slices.IndexFunc(r.Verdicts, func(v Verdict) bool { return v.Checker == id }); i >= 0 {
		return r.Verdicts[i]
	}
	return Verdict{Checker: id, Outcome: NotApplicable}
}

func reportOf(s *judgetest.Story) *Report {
	f := NewFeeder(&s.Run)
	for _, x := range s.Faults {
		f.Fault(x)
	}
	for _, op := range s.Ops {
		f.Operation(op)
	}
	for _, e := range s.Events {
		f.Event(e)
	}
	for _, r := range s.Traffic {
		f.Traffic(r)
	}
	return f.Report()
}

// recorded reads a run folder without stalls and metrics: a busy machine would excuse mutations.
func recorded(t *testing.T, dir string) *judgetest.Story {
	t.Helper()
	run, err := history.ReadRun(dir)
	if err != nil {
		t.Fatal(err)
	}
	s := judgetest.NewStory()
	s.Run = *run
	if _, err := history.ReadFolder(dir, history.Handler{
		Fault:     func(f *history.Fault) error { s.Faults = append(s.Faults, f); return nil },
		Operation: func(op *history.Operation) error { s.Ops = append(s.Ops, op); return nil },
		Event: func(e *history.Event) error {
			if _, stall := e.Body.(*history.Stall); !stall {
				s.Events = append(s.Events, e)
			}
			return nil
		},
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := traffic.Read(dir, func(r *traffic.Record) { s.Traffic = append(s.Traffic, r) }); err != nil {
		t.Fatal(err)
	}
	return s
}

// recordedMetrics reads what the nodes used.
func recordedMetrics(t *testing.T, dir string) (all []*history.Metric) {
	t.Helper()
	if _, err := history.ReadFolder(dir, history.Handler{Metric: func(m *history.Metric) error {
		all = append(all, &history.Metric{Time: m.Time, Nodes: m.Nodes})
		return nil
	}}); err != nil {
		t.Fatal(err)
	}
	return all
}

// store writes a history compressed, and without what names the machine or its paths.
func store(t *testing.T, s *judgetest.Story, metrics []*history.Metric, dir string) {
	run := &s.Run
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
	for _, f := range s.Faults {
		for i := range f.Evidence {
			f.Evidence[i].What = "" // may quote commands
		}
		r.Fault(*f)
	}
	for _, op := range s.Ops {
		r.Operation(op)
	}
	for _, e := range s.Events {
		r.Event(*e)
	}
	for _, x := range s.Traffic {
		r.Traffic(x.Line())
	}
	for _, m := range metrics {
		r.Metric(*m)
	}
	if err := errors.Join(r.Close(), history.WriteRun(dir, run)); err != nil {
		t.Fatal(err)
	}
}
