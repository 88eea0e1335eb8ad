package released

import (
	gocmp "cmp"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/broker"
	"soak/campaign"
	"soak/campaign/gate"
	"soak/checkers"
	"soak/drivers/ports"
	"soak/history"
	"soak/history/failure"
	"soak/history/traffic"
	"soak/internal/testkit/longtest"
	"soak/results"
	"soak/results/known"
	"soak/results/report"
)

// The folders of the releases.
const (
	first  = "testdata/0.1.0"  // 54da534
	second = "testdata/0.2.0"  // acf2643
	third  = "testdata/0.3.0"  // de97e712
	fourth = "testdata/0.4.0"  // 2cf6c3bc
	fifth  = "testdata/0.5.0"  // 31c87e2d
	sixth  = "testdata/0.6.0"  // 52d969de
	ninth  = "testdata/0.9.0"  // e301aafb
	tenth  = "testdata/0.10.0" // e60aad27
)

// stored is a run as the release left it.
type stored struct {
	release, scenario                   string
	name, driver                        string
	format                              int
	outcome                             checkers.Outcome
	findings                            []string // without their places, which the stored verdict has
	events, operations, faults, metrics int
	traffic                             int
}

var runs = []stored{
	{release: first, scenario: "small", name: "plain", driver: "docker", format: 1, outcome: checkers.Holds, events: 1014, operations: 386, faults: 3, metrics: 20},
	{release: first, scenario: "small", name: "packed", driver: "process", format: 2, outcome: checkers.Holds, events: 988, operations: 335, faults: 3, metrics: 15},
	{release: first, scenario: "small", name: "violated", driver: "sim", format: 1, outcome: checkers.Violated, events: 978, operations: 364, faults: 3, findings: []string{
		"acked-records/lost-overwritten", "acked-records/inconsistent-offset", "high-watermark/high-watermark-back"}},
	{release: second, scenario: "small", name: "profile", driver: "process", format: 1, outcome: checkers.Holds, events: 32, operations: 647, faults: 1, metrics: 46},
	{release: second, scenario: "attached", name: "attached", driver: "attached", format: 1, outcome: checkers.Holds, events: 28, operations: 4119, faults: 1, metrics: 54},
	{release: second, scenario: "attached", name: "commands", driver: "attached", format: 1, outcome: checkers.Holds, events: 26, operations: 7067, faults: 1, metrics: 73},
	{release: third, scenario: "small-groups", name: "groups", driver: "sim", format: 3, outcome: checkers.Holds, events: 793, operations: 1792, faults: 3},
	{release: third, scenario: "small-transactions", name: "transactions", driver: "sim", format: 3, outcome: checkers.Holds, events: 1503, operations: 2902, faults: 3},
	{release: third, scenario: "small-both", name: "both", driver: "process", format: 3, outcome: checkers.Holds, events: 1840, operations: 1879, faults: 3, metrics: 52},
	{release: third, scenario: "small-power-loss", name: "power-loss", driver: "sim", format: 1, outcome: checkers.Holds, events: 207, operations: 1278, faults: 2},
	{release: third, scenario: "small-disk-loss", name: "disk-loss", driver: "sim", format: 1, outcome: checkers.Holds, events: 207, operations: 1279, faults: 2},
	{release: third, scenario: "small-groups", name: "unfenced", driver: "sim", format: 3, outcome: checkers.Violated, events: 797, operations: 1792, faults: 3, findings: []string{
		"members-fenced/stale-commit-accepted"}},
	{release: third, scenario: "small-groups", name: "stuck", driver: "sim", format: 3, outcome: checkers.Violated, events: 765, operations: 1601, faults: 3, findings: []string{
		"group-progress/group-stuck"}},
	{release: third, scenario: "small-transactions", name: "hanging", driver: "sim", format: 3, outcome: checkers.Violated, events: 1412, operations: 2809, faults: 3, findings: []string{
		"group-progress/group-stuck", "txn-hanging/hanging-transaction"}},
	{release: third, scenario: "small-transactions", name: "torn", driver: "sim", format: 3, outcome: checkers.Violated, events: 1530, operations: 2896, faults: 3, findings: []string{
		"committed-offsets/offset-not-committed", "txn-atomic/torn-transaction", "txn-atomic/aborted-visible", "txn-atomic/txn-offset-aborted",
		"read-committed/aborted-read", "read-committed/early-read", "producers-fenced/fenced-commit",
		"exactly-once/not-copied"}},
	{release: third, scenario: "small-both", name: "both-violated", driver: "process", format: 3, outcome: checkers.Violated, events: 1823, operations: 1957, faults: 3, metrics: 53, findings: []string{
		"committed-offsets/offset-not-committed", "group-delivery/not-delivered", "txn-atomic/txn-offset-aborted",
		"read-committed/early-read", "read-committed/aborted-read", "exactly-once/not-copied"}},
	{release: fourth, scenario: "small-keyed", name: "keyed", driver: "sim", format: 3, outcome: checkers.Holds, events: 1295, operations: 639, faults: 2, traffic: 736},
	{release: fourth, scenario: "small-admin", name: "admin", driver: "sim", format: 3, outcome: checkers.Holds, events: 1455, operations: 442, faults: 2, traffic: 616},
	{release: fourth, scenario: "small-admin", name: "undeleted", driver: "sim", format: 3, outcome: checkers.Violated, events: 1455, operations: 442, faults: 2, traffic: 616, findings: []string{
		"admin-state/coordinator-stale", "coordinator-state/load-differs"}},
	{release: fourth, scenario: "small-companions", name: "companions", driver: "process", format: 1, outcome: checkers.Holds, events: 434, operations: 130, faults: 2, metrics: 29, traffic: 87},
	{release: fourth, scenario: "app", name: "app", driver: "process", format: 3, outcome: checkers.Violated, events: 345, operations: 1015, faults: 1, metrics: 24, traffic: 20, findings: []string{
		"app-no-loss/record-lost"}},
	{release: fifth, scenario: "minute", name: "compressed", driver: "sim", format: 1, outcome: checkers.Holds, events: 562, operations: 1057, faults: 1, traffic: 485},
}

func open(t *testing.T, release, name string) *results.Folder {
	t.Helper()
	r, err := os.Open(filepath.Join(release, "runs", name+".tar.zst"))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	parent := t.TempDir()
	imported, _, err := results.Import(parent, r, 64<<20)
	if err != nil {
		t.Fatal(err)
	}
	f, err := results.Open(parent, imported.Name())
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestStoredRunsOpenWholeAndAreJudgedAlike(t *testing.T) {
	for _, want := range runs {
		t.Run(want.name, func(t *testing.T) {
			f := open(t, want.release, want.name)
			got := stored{release: want.release, scenario: want.scenario, name: want.name}
			count := func(n *int) func() error { return func() error { *n++; return nil } }
			event, operation, fault, metric := count(&got.events), count(&got.operations), count(&got.faults), count(&got.metrics)
			notes, err := history.ReadFolder(f.Path(), history.Handler{
				Event: func(*history.Event) error { return event() }, Operation: func(*history.Operation) error { return operation() },
				Fault: func(*history.Fault) error { return fault() }, Metric: func(*history.Metric) error { return metric() },
			})
			if err != nil || len(notes.Lines()) > 0 {
				t.Fatalf("reading its records: %v, %v", err, notes.Lines())
			}
			if _, err := traffic.Read(f.Path(), func(*traffic.Record) { got.traffic++ }); err != nil {
				t.Fatal(err)
			}
			run, err := history.ReadRun(f.Path())
			if err != nil {
				t.Fatal(err)
			}
			c, err := results.Check(f)
			if err != nil {
				t.Fatal(err)
			}
			changes := corrected(want.name)
			if d := cmp.Diff(changes, c.Changes); !c.Stored || c.Same != (changes == nil) || d != "" {
				t.Errorf("its stored verdict is not today's; if it was wrong, add it to corrections (-listed +got):\n%s", d)
			}
			keepsItsCheckers(t, f, c.Report)
			if facts, err := report.ReadFacts(f.Path(), run); err != nil || facts.Acked == 0 && run.App == nil || len(facts.Faults) != want.faults {
				t.Errorf("its report would say %+v, %v", facts, err)
			}
			got.driver, got.format, got.outcome = run.Driver, run.Format, c.Report.Outcome
			for _, x := range c.Report.Findings() {
				if kind := x.Signature.Checker + "/" + x.Signature.Kind; !slices.Contains(got.findings, kind) {
					got.findings = append(got.findings, kind)
				}
			}
			if d := cmp.Diff(want, got, cmp.AllowUnexported(stored{})); d != "" {
				t.Error(d)
			}
			list, err := results.List(filepath.Dir(f.Path()))
			if err != nil || len(list) != 1 || list[0].Problem != "" || list[0].Scenario != want.scenario {
				t.Errorf("it is listed as %+v, %v", list, err)
			}
		})
	}
}

// keepsItsCheckers finds what results.Check passes over: a checker that no longer judges the run.
func keepsItsCheckers(t *testing.T, f *results.Folder, today *checkers.Report) {
	t.Helper()
	was, err := f.Report()
	if err != nil {
		t.Fatal(err)
	}
	for _, old := range was.Verdicts {
		if !slices.ContainsFunc(today.Verdicts, func(v checkers.Verdict) bool { return v.Checker == old.Checker }) {
			t.Errorf("%s was %s, and gives no verdict now", old.Checker, old.Outcome)
		}
	}
}

func TestEachCorrectionNamesARunAndAReason(t *testing.T) {
	for _, c := range corrections {
		if !slices.ContainsFunc(runs, func(r stored) bool { return r.name == c.run }) || len(c.changes) == 0 || c.why == "" {
			t.Errorf("%+v", c)
		}
	}
}

// A gate file that was written for the release asks for the same runs, and its known failure is still the one that the release found.
func TestTheGateFileKnowsItsFailure(t *testing.T) {
	now := time.Date(2026, 12, 18, 0, 0, 0, 0, time.UTC)
	p, err := gate.Load(filepath.Join(first, "gate.yaml"), now)
	if err != nil {
		t.Fatal(err)
	}
	if len(p.Entries) != 2 || p.Entries[0].Runs() != 2 || len(p.Entries[1].Bugs) != 1 || p.Retry != 1 || len(p.Entries[0].Thresholds) != 1 {
		t.Errorf("it asks for other runs: %+v", p)
	}
	knows(t, p.Known, open(t, first, "violated"), now)
}

// knows checks that each finding of a run is a known failure.
func knows(t *testing.T, file known.File, f *results.Folder, now time.Time) {
	t.Helper()
	c, err := results.Check(f)
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range c.Report.Findings() {
		alone := failure.Finding{Signatures: []failure.Signature{{Checker: x.Checker, Kind: x.Kind, Place: x.Place}}}
		if file.Accept(&alone, "", now).By == "" {
			t.Errorf("%s is unknown to the gate", x.Signature)
		}
	}
}

// A stored simulation finds again what it found, and an executed schedule can be simulated. That of
// 0.1.0 ran on a real cluster.
func TestSchedulesRunAgain(t *testing.T) {
	longtest.Medium(t)
	for release, name := range map[string]string{first: "violated", third: "unfenced"} {
		t.Run(filepath.Base(release), func(t *testing.T) { runsAgain(t, release, name) })
	}
}

func runsAgain(t *testing.T, release, name string) {
	f := open(t, release, name)
	run, err := history.ReadRun(f.Path())
	if err != nil {
		t.Fatal(err)
	}
	report, err := f.Report()
	if err != nil {
		t.Fatal(err)
	}
	a := campaign.Simulate(campaign.Job{Seed: run.Seed, Scenario: run.ScenarioYAML, Bugs: run.Bugs})
	for _, x := range report.Findings() {
		if !a.Has(campaign.Class{Checker: x.Signature.Checker, Kind: x.Signature.Kind}) {
			t.Errorf("%s was found, and is not found again: %+v", x.Signature, a)
		}
	}
	schedule, err := os.ReadFile(filepath.Join(release, "schedule.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if a := campaign.Simulate(campaign.Job{Seed: 1, Scenario: string(schedule)}); a.Outcome != "holds" || a.Faults != 3 || a.Error != "" {
		t.Errorf("the schedule gave %+v", a)
	}
}

func TestStoredScenariosCanBeRun(t *testing.T) {
	files, _ := filepath.Glob("testdata/*/scenarios/*.yaml") // the pattern is valid
	if len(files) == 0 {
		t.Fatal("there are none")
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			_, err = campaign.Job{Seed: 1, Scenario: string(text)}.Plan()
		}
		if err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
}

// record is what a client read.
type record struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
	Time      int64  `json:"time"` // ms
	Key       string `json:"key"`
	Value     string `json:"value"`
	Header    []byte `json:"header"`
}

// A broker of today serves from the data directory of the release's: topics and their settings, from a raft snapshot, and every record, of
// every codec.
func TestANodesDataIsServed(t *testing.T) {
	longtest.Medium(t)
	for _, release := range []string{first, second, third} {
		t.Run(filepath.Base(release), func(t *testing.T) { served(t, release) })
	}
}

func served(t *testing.T, release string) {
	want := records(t, release)
	if d := cmp.Diff(want, read(t, serve(t, release), len(want))); d != "" {
		t.Errorf("records (-want +got):\n%s", d)
	}
}

// records are what a client read from the release's broker.
func records(t *testing.T, release string) (all []record) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(release, "records.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n") {
		var r record
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatal(err)
		}
		all = append(all, r)
	}
	return all
}

// serve starts a broker on a copy of the release's data directory, and returns its address.
func serve(t *testing.T, release string) string {
	t.Helper()
	data := filepath.Join(t.TempDir(), "node")
	if err := os.CopyFS(data, os.DirFS(filepath.Join(release, "node"))); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	at := freeAddress(t)
	go func() {
		ended <- broker.Run(t.Context(), broker.Options{ID: 1, Data: data, Listen: at, ElectionInterval: 500 * time.Millisecond, Stdout: io.Discard})
	}()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Errorf("the broker ended with %v", err)
		}
	})
	return at
}

// read reads so many records as a client, in the order of their places.
func read(t *testing.T, at string, n int, options ...kgo.Opt) []record {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(at), kgo.ConsumeTopics("orders", "payments"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))...)
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	var got []record
	for len(got) < n {
		f := client.PollFetches(ctx)
		if ctx.Err() != nil {
			t.Fatalf("%d of %d records were read: %v", len(got), n, f.Err())
		}
		f.EachRecord(func(r *kgo.Record) {
			got = append(got, record{r.Topic, r.Partition, r.Offset, r.Timestamp.UnixMilli(), string(r.Key), string(r.Value), r.Headers[0].Value})
		})
	}
	slices.SortFunc(got, func(a, b record) int {
		return gocmp.Or(strings.Compare(a.Topic, b.Topic), int(a.Partition-b.Partition), int(a.Offset-b.Offset))
	})
	return got
}

// freeAddress is one that the system gives to nobody else meanwhile.
func freeAddress(t *testing.T) string {
	t.Helper()
	chosen, err := ports.Choose(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(chosen[0].Release)
	return chosen[0].Addr()
}
