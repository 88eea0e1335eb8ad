package night

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/history"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAJournalThatIsCutAnywhereKeepsItsWholeRounds(t *testing.T) {
	dir := t.TempDir()
	must(t, errors.Join(Begin(dir, Plan{Rounds: 3}), Append(dir, Round{Number: 1, Outcome: Holds}), Append(dir, Round{Number: 2, Outcome: Unjudged})))
	whole, err := os.ReadFile(filepath.Join(dir, File))
	must(t, err)
	for end := slices.Index(whole, '\n'); end <= len(whole); end++ {
		must(t, os.WriteFile(filepath.Join(dir, File), whole[:end], 0o644))
		j, err := Read(dir)
		must(t, err)
		text := string(whole[:end])
		if j.Rounds != 3 || len(j.Done) != strings.Count(text, "}")-1 || j.Torn == strings.HasSuffix(strings.TrimSpace(text), "}") {
			t.Errorf("%q: %+v", text, j)
		}
	}
}

func TestDamageIsNamed(t *testing.T) {
	const plan = `{"format":1,"rounds":2}` + "\n"
	for text, want := range map[string]string{
		"":                                      "rounds.jsonl:1: it is not the plan",
		`{"number":1}`:                          "rounds.jsonl:1: it is not the plan",
		`{"format":2,"rounds":"many"}`:          "newer format",
		plan + "{\n" + `{"number":2}`:           "rounds.jsonl:2: ",
		plan + "{\"number\":1}\n{\"number\":1}": "rounds.jsonl:3: round 1 is out of order",
	} {
		dir := t.TempDir()
		must(t, os.WriteFile(filepath.Join(dir, File), []byte(text), 0o644))
		if _, err := Read(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func writeLines(t *testing.T, dir, name string, records ...any) {
	t.Helper()
	var text []byte
	for _, r := range records {
		line, err := json.Marshal(r)
		must(t, err)
		text = append(append(text, line...), '\n')
	}
	must(t, os.WriteFile(filepath.Join(dir, name), text, 0o644))
}

func TestARoundIsSummedUp(t *testing.T) {
	const second = int64(1e9)
	dir := t.TempDir()
	must(t, history.WriteRun(dir, &history.Run{
		Nodes: 3, ScenarioYAML: "workloads: {produce: {rate: 5}, groups: {}}", Contract: history.Contract{ValueBytes: 100},
		Phases: []history.Phase{{Name: "steady", Start: second, End: 30 * second}},
	}))
	if r := RoundOf(dir, 1, 2); r.Outcome != Unjudged || r.Why != "it has no verdict" {
		t.Errorf("without a verdict: %+v", r)
	}
	metric := func(at, latency int64, old history.NodeMetric) history.Metric {
		old.Node, old.Up = 2, true
		return history.Metric{Time: at * second, Acked: 10, LatencyP50: latency, Nodes: []history.NodeMetric{{Node: 1, Up: true, Boot: 1, Memory: 1}, old}}
	}
	writeLines(t, dir, history.MetricsFile,
		metric(2, 7, history.NodeMetric{Boot: 1, Memory: 50, Descriptors: 30, Sockets: 9, ClientSockets: 5, Files: 10}),
		metric(11, 900, history.NodeMetric{Boot: 1, Memory: 60, HeapLogged: 20}),
		metric(12, 900, history.NodeMetric{Boot: 2, Memory: 2}))
	writeLines(t, dir, history.FaultsFile,
		history.Fault{ID: 1, Kind: "kill", Nodes: []int32{1}, Asked: 10 * second, Effective: 10 * second, HealAsked: 12 * second, Healed: 16 * second},
		history.Fault{ID: 2, Kind: "pause", Asked: 20 * second})
	started := history.AppendEvent(nil, &history.Event{Node: 1, Boot: 2, Seq: 1, Time: 15 * second, Body: &history.Started{}})
	must(t, os.WriteFile(filepath.Join(dir, history.EventsFile), append(bytes.TrimSpace(started), '\n'), 0o644))
	writeLines(t, dir, "verdict.json", json.RawMessage(`{"outcome": "violated", "harness_error": "and that", "verdicts": [{"checker": "a", "outcome": "holds"},
		{"checker": "b", "outcome": "violated", "violations": [{"kind": "x"}, {"kind": "x"}, {"kind": "x", "facts": {"symptom": "y"}}]}]}`))
	r := RoundOf(dir, 1, 2)
	want := Measured{Records: 30, Bytes: 3000, Boot: 1, Restarted: true, Levels: map[Gauge]int64{
		Memory: 50, Heap: 20, Sockets: 4, Closed: 0, Descriptors: 11, OpenFiles: 10, Restart: 3 * second, Latency: 7, Pressure: 0,
	}}
	if diff := cmp.Diff(want, r.Measured) + cmp.Diff(map[string]int{"kill": 1}, r.Faults) + cmp.Diff([]string{"groups", "produce"}, r.Workloads); diff != "" {
		t.Error(diff)
	}
	if r.Outcome != Violated || len(r.Broken) != 1 || len(r.Broken[0].Violations) != 2 || !slices.Equal(r.Held, []string{"a"}) {
		t.Errorf("%+v", r)
	}
}
