package scenario

import (
	"strings"
	"testing"
	"time"

	"soak/history"
)

func forAttached(t *testing.T, text string, f AttachedFlags) (*Scenario, string, error) {
	t.Helper()
	s, err := Parse("mine.yaml", []byte("topics: [{name: orders, partitions: 3}]\n"+text))
	if err != nil {
		t.Fatal(err)
	}
	c, notes, err := s.Attached(f)
	return c, strings.Join(notes, "\n"), err
}

func TestAnAttachedRunNamesWhatItLeavesOut(t *testing.T) {
	s, notes, err := forAttached(t, `
client: franz-go
duration: 10m
workloads: {produce: {rate: 300}, metadata: {rate: 12}, autocreate: {}}
faults: [{kind: kill, target: all, at: 4}]
minimums: {faults: 1, leader_changes: 1, acked_records: 9000, metadata_operations: 60, auto_created: 5}
`, AttachedFlags{})
	if err != nil {
		t.Fatal(err)
	}
	want := Workloads{Produce: Produce{Rate: 300, Producers: 4, Batch: 5, ValueBytes: 256}, Metadata: attachedMetadata, Consume: Consume{Readers: 2}}
	if s.Workloads != want || s.Faults != nil || s.Client != history.FranzGo || s.Duration != 10*time.Minute ||
		s.Minimums != (history.Minimums{AckedRecords: 9000, MetaOps: 10}) {
		t.Errorf("got %+v", s)
	}
	for _, want := range []string{"300 records a second", "faults, the workload autocreate, topics", "from 12 to 2", "leader_changes 0", "auto_created 0"} {
		if !strings.Contains(notes, want) {
			t.Errorf("%q is not in the notes:\n%s", want, notes)
		}
	}
}

func TestFlagsOverrideAScenarioOnAnAttachedCluster(t *testing.T) {
	s, _, err := forAttached(t, "client: franz-go\nworkloads: {produce: {rate: 300}}\nminimums: {faults: 3, acked_records: 9000}",
		AttachedFlags{Rate: 100, Duration: 30 * time.Second, Client: history.KafkaGo, Metadata: true})
	if err != nil || s.Workloads.Produce.Rate != 100 || s.Workloads.Metadata != attachedMetadata || s.Client != history.KafkaGo ||
		s.Minimums != (history.Minimums{Faults: 3, AckedRecords: 1500}) {
		t.Errorf("got %+v, %v", s, err)
	}
}

func TestLoadsThatAnAttachedClusterIsNotGiven(t *testing.T) {
	for load, want := range map[string]string{
		"consume: {}": "writes no records",
		"produce: {rate: 10001, value_bytes: 100}":  "at most",
		"produce: {rate: 100, value_bytes: 100000}": "at most",
	} {
		if _, _, err := forAttached(t, "workloads: {"+load+"}", AttachedFlags{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", load, err, want)
		}
	}
}
