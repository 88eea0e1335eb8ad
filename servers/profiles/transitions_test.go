package profiles

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"soak/history"
	"soak/servers"
)

// heard keeps the transitions that a collector tells of.
type heard []history.TransitionSeen

func (h *heard) Stats(history.NodeMetric) {}

func (h *heard) Event(e history.Event) {
	if seen, is := e.Body.(*history.TransitionSeen); is {
		*h = append(*h, *seen)
	}
}

// The lines are from Kafka 3.4, 3.9 and 4.3.
func TestKafkasLinesNameTransitions(t *testing.T) {
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "libs"), 0o755); err != nil {
		t.Fatal(err)
	}
	p, err := BuiltIn("kafka").ForProcesses(map[string]string{"home": home, "java": os.Args[0]}, "--set")
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]history.TransitionSeen{
		"Loading logs from log dirs ArraySeq(/n2/log) (kafka.log.LogManager)":                                              {What: history.NodeRecovering},
		"[BrokerLifecycleManager id=2] Successfully registered broker 2 with broker epoch 10":                              {What: history.NodeRegistered},
		"[UnifiedLog partition=orders-v1.2-3, dir=/n2/log] Truncating to offset 333":                                       {What: history.Truncating, Topic: "orders-v1.2", Partition: 3},
		"[UnifiedLog partition=orders-1, dir=/n2/log] Truncating to 7 has no effect as the largest offset in the log is 6": {},
		"[GroupCoordinator id=1] Scheduling loading of metadata from __consumer_offsets-0 with epoch 0":                    {What: history.CoordinatorLoading},
		"Scheduling loading of offsets and group metadata from __consumer_offsets-0 for epoch 0":                           {What: history.CoordinatorLoading},
		"[SnapshotGenerator 2] Creating new KRaft snapshot file snapshot 00000000000000000014-0000000002":                  {What: history.TakingSnapshot},
		"[LocalLog partition=__cluster_metadata-0, dir=/n2/log] Deleting segments as part of log truncation:":              {What: history.InstallingSnapshot},
		"Created log for partition orders-4 in /n2/log/orders-4 with properties {}":                                        {What: history.CreatingReplicas, Topic: "orders", Partition: 4},
		"Log for partition meta-2.6-0 is renamed to /n2/log/meta-2.6-0.f557-delete":                                        {What: history.DeletingReplicas, Topic: "meta-2.6"},
		"[ReplicaAlterLogDirsManager on broker 1] shutdown completed":                                                      {What: history.ClosingLogs},
		"Shutting down. (kafka.log.LogManager)":                                                                            {What: history.ClosingLogs},
	} {
		var got heard
		servers.NewCollector(0, p.Log, &got).Line([]byte("[2026-01-01 00:00:00,000] INFO "+line), false)
		if want.What == "" && len(got) > 0 || want.What != "" && !slices.Equal(got, heard{want}) {
			t.Errorf("%s: %+v, want %+v", line, got, want)
		}
	}
}

// The lines are from Java 17 and Java 8.
func TestKafkasHeapIsReadAfterFullCollections(t *testing.T) {
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "libs"), 0o755); err != nil {
		t.Fatal(err)
	}
	p, err := BuiltIn("kafka").ForProcesses(map[string]string{"home": home, "java": os.Args[0]}, "--set")
	if err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]int64{
		"[1.522s][info][gc] GC(0) Pause Full (System.gc()) 38M->22M(365M) 77.546ms":            22 << 20,
		"[9.100s][info][gc] GC(7) Pause Young (Allocation Failure) 138M->61M(365M) 7.5ms":      0,
		"[Full GC (Metadata GC Threshold)  61234K->9876K(373312K), 0.0312 secs]":               9876 << 10,
		"[GC (Allocation Failure)  103040K->12345K(373312K), 0.0101 secs]":                     0,
		"[1.522s][info][gc] GC(0) Pause Full (System.gc()) 38M->99999999999999999999M(1M) 7ms": 0,
	} {
		c := servers.NewCollector(1, p.Log, new(heard))
		c.Line([]byte(line), false)
		if got := []int64{c.Heap(), c.Heap(), c.Heap(), c.Heap()}; !slices.Equal(got, []int64{want, want, want, 0}) {
			t.Errorf("%s: %v, want %d three times", line, got, want)
		}
	}
}
