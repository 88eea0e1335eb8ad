package sim_test

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/checkers"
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
