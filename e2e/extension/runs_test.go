// Package extension tests what a workload of another module gets from Soak: reports, coverage, and
// simulated and attached clusters. The workload is that of examples/workload.
package extension

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.org/ends"
	"example.org/ends/record"

	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/history"
	"soak/results/words"
	"soak/run"
	"soak/soaktest"
	"soak/workloads/catalogue"
	"soak/workloads/connect"
	"soak/workloads/lane"
	"soak/workloads/lane/live"
	"soak/workloads/workload"
)

func TestMain(m *testing.M) {
	ends.Register()
	registerVariants()
	soaktest.Main(m)
}

// registerVariants adds two workloads that only these tests need.
func registerVariants() {
	catalogue.Register(workload.Kind{Name: "wrong-ends", New: func() workload.Settings { return wrongEnds{ends.Kind.New().(scripted)} }, Attached: true})
	catalogue.Register(workload.Kind{Name: "unsafe-ends", New: ends.Kind.New})
}

type scripted interface {
	workload.Settings
	workload.Recording
	lane.Scripted
}

// wrongEnds stands for a broker which answers that every partition is empty.
type wrongEnds struct{ scripted }

func (w wrongEnds) Actor(env *workload.Env) (workload.Actor, error) {
	wrong := *env
	wrong.Record = func(op *history.Operation) {
		op.Payload().(*record.EndOp).End = 0
		env.Record(op)
	}
	return live.Actor(&wrong, w)
}

func plan(t *testing.T, load string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("ends.yaml", []byte(`
election_interval: 200ms
session_timeout: 5s
intervals: 10
client: franz-go
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 100, batch: 2, value_bytes: 100}
  `+load))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// carryOut runs r and judges its folder. An attached run is concluded once it has written enough.
func carryOut(t *testing.T, r *run.Run) *checkers.Report {
	t.Helper()
	if err := r.Create(t.TempDir()); err != nil {
		t.Fatal(err)
	}
	inputs := make(chan runloop.Input, 1)
	conclude := sync.OnceFunc(func() { inputs <- runloop.Conclude{} })
	err := r.Do(t.Context(), run.Hooks{Inputs: inputs, Status: func(s runloop.Status) {
		if r.Desc.Attached != nil && s.Acked+s.Failed >= 50 {
			conclude()
		}
	}})
	if err = errors.Join(err, r.Release()); err != nil {
		t.Fatal(err)
	}
	judged, err := r.Judge()
	if err != nil {
		t.Fatal(err)
	}
	return judged.Report
}

func expect(t *testing.T, r *checkers.Report, checker string, want checkers.Outcome) checkers.Verdict {
	t.Helper()
	i := slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checker })
	if i < 0 {
		t.Fatalf("%s gave no verdict", checker)
	}
	if v := r.Verdicts[i]; v.Outcome != want {
		t.Fatalf("%s is %s, want %s: %s", checker, v.Outcome, want, v.Reason)
	}
	return r.Verdicts[i]
}

func operations(t *testing.T, r *run.Run) (ops []*history.Operation) {
	t.Helper()
	_, err := history.ReadFolder(r.Folder.Path(), history.Handler{Operation: func(op *history.Operation) error {
		ops = append(ops, op)
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	return ops
}

// holds runs the correct workload. Its last operations lie between the writes and the final read.
func holds(t *testing.T, r *run.Run) {
	report := carryOut(t, r)
	expect(t, report, "end-offsets", checkers.Holds)
	expect(t, report, checkers.AckedRecords, checkers.Holds)
	var order []history.PayloadKind
	for _, op := range operations(t, r) {
		if end, is := op.Payload().(*record.EndOp); is && end.Final || op.Produce != nil || op.Drain != nil {
			order = append(order, op.Payload().PayloadKind())
		}
		library := op.Library == history.FranzGo || r.Desc.Driver == run.Simulated
		if p := op.Produce; p != nil && (p.Count != 2 || !library || (p.Topic == "orders") == (r.Desc.Attached != nil)) {
			t.Fatalf("%s wrote %+v", op.Library, p)
		}
	}
	if order = slices.Compact(order); !slices.Equal(order, []history.PayloadKind{"produce", record.KindEnd, "drain"}) {
		t.Errorf("operations came in the order %v", order)
	}
}

const (
	correct = "ends: {every: 100ms}"
	wrong   = "wrong-ends: {every: 100ms, minimum: 99999}"
)

// violated runs the wrong workload, which also misses its minimum.
func violated(t *testing.T, r *run.Run) {
	report := carryOut(t, r)
	v := expect(t, report, "end-offsets", checkers.Violated)
	if report.ExitCode() != 1 {
		t.Errorf("exit code %d", report.ExitCode())
	}
	op, err := history.ParseOperation([]byte(v.Violations[0].Evidence[1]))
	if err != nil {
		t.Fatal(err)
	}
	if asked, answered := words.Operation(op); !strings.HasPrefix(asked, "asks where") || answered != "at offset 0" {
		t.Errorf("the evidence reads %q, %q", asked, answered)
	}
	if page, err := os.ReadFile(filepath.Join(r.Folder.Path(), "report.html")); !strings.Contains(string(page), "asks where") {
		t.Errorf("the report does not word the operation (%v)", err)
	}
	missed := func(m checkers.Measure) bool {
		return m.Name == "end-offset operations" && m.Seen > 0 && m.Needed == 99999
	}
	if c := expect(t, report, checkers.Coverage, checkers.Inconclusive); !slices.ContainsFunc(c.Measures, missed) {
		t.Errorf("coverage counts %+v", c.Measures)
	}
}

// both runs the two cases at once, the second into a packed folder. They mostly wait, so the limit
// of t.Parallel would only make them slow.
func both(t *testing.T, prepare func(s *scenario.Scenario, packed bool) (*run.Run, error)) {
	var cases sync.WaitGroup
	for load, check := range map[string]func(*testing.T, *run.Run){correct: holds, wrong: violated} {
		cases.Go(func() {
			t.Run(load, func(t *testing.T) {
				r, err := prepare(plan(t, load), load == wrong)
				if err != nil {
					t.Fatal(err)
				}
				check(t, r)
			})
		})
	}
	cases.Wait()
}

func TestOnAStartedCluster(t *testing.T) {
	t.Parallel()
	both(t, func(s *scenario.Scenario, packed bool) (*run.Run, error) {
		return run.New(run.Options{Plan: s, Driver: "process", Seed: 1, Packed: packed})
	})
}

func TestOnAnAttachedCluster(t *testing.T) {
	t.Parallel()
	c := soaktest.Start(t, soaktest.Options{Load: &soaktest.Load{}, SessionTimeout: plan(t, "").SessionTimeout})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	to, err := connect.Open(ctx, connect.Options{Bootstrap: c.Bootstrap()})
	// A node that has just started is listed only after the controller's next heartbeat.
	for err == nil && len(to.Brokers()) < len(c.Bootstrap()) {
		to, err = connect.Open(ctx, connect.Options{Bootstrap: c.Bootstrap()})
	}
	if err != nil {
		t.Fatal(err)
	}
	both(t, func(s *scenario.Scenario, packed bool) (*run.Run, error) {
		p, err := run.Prepare(t.Context(), run.Target{Bootstrap: c.Bootstrap(), Scenario: s, Packed: packed})
		if err != nil {
			return nil, err
		}
		r, _, err := p.Attach(t.Context())
		return r, err
	})
	_, err = run.Prepare(t.Context(), run.Target{Bootstrap: c.Bootstrap(), Scenario: plan(t, "unsafe-ends: {}")})
	if err == nil || !strings.Contains(err.Error(), "unsafe-ends cannot run on an attached cluster") {
		t.Errorf("a workload that is not meant for attached clusters: %v", err)
	}
}

func TestOnASimulatedCluster(t *testing.T) {
	r, err := run.New(run.Options{Plan: plan(t, correct), Driver: run.Simulated, Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	holds(t, r)
}

func TestTheSimulatorRefusesAWorkloadThatIsNotMeantForIt(t *testing.T) {
	_, err := run.New(run.Options{Plan: plan(t, "unsafe-ends: {}"), Driver: run.Simulated})
	if err == nil || !strings.Contains(err.Error(), "the simulator cannot run the workload unsafe-ends") {
		t.Errorf("got %v", err)
	}
}

// It may send any request, so a drawn fault of requests cannot count on it.
func TestItLeavesTheRestOfADrawnScenarioAlone(t *testing.T) {
	for seed := range uint64(100) {
		with := sim.Draw(seed, sim.SwarmOptions{Workloads: []string{"ends"}})
		with.Workloads = with.Workloads.Without("ends")
		if got, want := string(with.YAML()), string(sim.Draw(seed, sim.SwarmOptions{}).YAML()); got != want {
			t.Fatalf("seed %d draws\n%s\nand without the workload\n%s", seed, got, want)
		}
	}
}

func TestAScenarioKeepsAndExplainsIt(t *testing.T) {
	s, err := scenario.Parse("again.yaml", plan(t, "ends: {every: 3s, minimum: 7}").YAML())
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"  ends: asks for all end offsets every 3s", "  end-offset operations: 7"} {
		if !slices.Contains(s.Explain(), want) {
			t.Errorf("%q is not in %q", want, s.Explain())
		}
	}
}

// judgeAlone judges operations in a minute without faults.
func judgeAlone(t *testing.T, load string, ops ...*history.Operation) *checkers.Report {
	desc := run.Describe(run.Options{Plan: plan(t, load)})
	desc.Phases = []history.Phase{{Name: "start", Start: 1, End: 1e9}, {Name: "steady", Start: 1e9, End: 61e9}, {Name: "drain", Start: 61e9, End: 62e9}}
	f := checkers.NewFeeder(desc)
	for _, op := range ops {
		f.Operation(op)
	}
	return f.Report()
}

func TestFailedOperationsCountAsErrorsAndProveNothing(t *testing.T) {
	failed := &history.Operation{ID: "e1", Invoke: 30e9, Complete: 31e9, Outcome: history.Failed, Tagged: history.Tag(&record.EndOp{Final: true})}
	report := judgeAlone(t, correct, slices.Repeat([]*history.Operation{failed}, 100)...)
	expect(t, report, checkers.ErrorsQuiet, checkers.Violated)
	expect(t, report, "end-offsets", checkers.Inconclusive)
}

func TestOtherRunsHaveNoVerdictOfTheRule(t *testing.T) {
	if with, without := len(judgeAlone(t, correct).Verdicts), len(judgeAlone(t, "ends: {every: 0s}").Verdicts); without != with-1 {
		t.Errorf("%d verdicts with the workload, %d without", with, without)
	}
}
