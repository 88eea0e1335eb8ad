package sim_test

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/internal/testkit/longtest"
)

// The broker once took a missing directory of logs for empty logs. A node that was back before its
// session expired stayed in its ISRs, led with nothing, and had the others cut their logs.
func TestANodeWithAnEmptyDiskCopiesItsLogsBeforeItLeads(t *testing.T) {
	const brief = ", brief: true, overlap: true}"
	for _, c := range []struct {
		name, faults string
		exempt       bool
	}{
		{"the others die soon after", "{kind: disk-loss, target: n1, at: 4s, for: 10ms" + brief + ", {kind: kill, target: n2+n3, at: 4100ms, for: 2s" + brief, false},
		{"the others restart meanwhile", "{kind: kill, target: n2+n3, at: 2s, for: 2s" + brief + ", {kind: disk-loss, target: n1, at: 3s, for: 6s" + brief, false},
		{"two disks at once", "{kind: disk-loss, target: n1+n2, at: 4s, for: 10ms" + brief, false},
		{"one disk after the other", "{kind: disk-loss, target: n1, at: 3s, for: 10ms" + brief + ", {kind: disk-loss, target: n2, at: 5s, for: 10ms" + brief +
			", {kind: disk-loss, target: n3, at: 7s, for: 10ms" + brief, false},
		{"all disks at once", "{kind: disk-loss, target: all, at: 4s, for: 10ms" + brief, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := scenario.Parse("loss.yaml", []byte("nodes: 3\nelection_interval: 1s\nsession_timeout: 1s\nduration: 12s\nsteady: 0\n"+
				"topics: [{name: orders, partitions: 3}]\nworkloads: {produce: {rate: 40, batch: 2, idempotent: true}, consume: {}}\nfaults: ["+c.faults+"]\n"))
			if err != nil {
				t.Fatal(err)
			}
			r, report, _ := judged(t, s, 5)
			clean(t, s, 5, r, report)
			for _, v := range report.Verdicts {
				if v.Checker == checkers.AckedRecords && (v.Outcome != checkers.Holds || strings.Contains(v.Reason, "every copy in sync was destroyed") != c.exempt) {
					t.Errorf("%s: %s", v.Outcome, v.Reason)
				}
			}
		})
	}
}

// Five nodes keep their quorum while n1 leads alone. After its restart it serves what only it has.
// It once confirmed markers too, and their transactions hung when the others took over.
func TestTheLostDiskOfARestartedLoneLeaderTakesNothingAcknowledged(t *testing.T) {
	longtest.Medium(t)
	s, err := scenario.Parse("lone.yaml", []byte(`
nodes: 5
election_interval: 1s
session_timeout: 1s
duration: 22s
steady: 0
topics: [{name: orders, partitions: 5, replication: 3}]
workloads: {produce: {rate: 60, batch: 2, idempotent: true}, consume: {}, keyed: {}, transactions: {}, groups: {}}
faults:
 - {kind: kill, target: n2+n3, at: 4s, for: 10s, brief: true, overlap: true}
 - {kind: kill, target: n1, at: 7s, for: 100ms, brief: true, overlap: true}
 - {kind: disk-loss, target: n1, at: 12s, for: 1s, brief: true, overlap: true}
`))
	if err != nil {
		t.Fatal(err)
	}
	r, report, _ := judged(t, s, 2)
	clean(t, s, 2, r, report)
	for _, v := range report.Verdicts {
		if v.Checker == checkers.AckedRecords && (v.Outcome != checkers.Holds || strings.Contains(v.Reason, "exempt")) {
			t.Errorf("%s: %s", v.Outcome, v.Reason)
		}
	}
}
