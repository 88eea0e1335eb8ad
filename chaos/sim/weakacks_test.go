package sim_test

import (
	"fmt"
	"slices"
	"testing"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/checkers"
)

// An isolated leader goes on acknowledging writes with acks=1, and its successor lacks them.
const weakAcks = `
name: weak-acks
election_interval: 500ms
session_timeout: 1s
intervals: 40
steady: 2
topics: [{name: orders, partitions: 3}]
workloads:
  produce: {rate: 200, acks: %s, value_bytes: [64, 2000], keys: 10, compression: lz4}
  consume: {}
faults:
  - {kind: partition, target: n2, at: 4, for: 4s}
  - {kind: kill, target: n1, at: 20, for: 3s}
`

func TestLossesWithWeakAcksAreCountedApart(t *testing.T) {
	for _, acks := range []string{"1", "0"} {
		s, err := scenario.Parse("weak-acks.yaml", fmt.Appendf(nil, weakAcks, acks))
		if err != nil {
			t.Fatal(err)
		}
		_, report, _ := judged(t, s, 1, bugs.Set{})
		seen := map[string]int64{}
		for _, m := range ackedRecordsOf(report).Measures {
			seen[m.Name] = m.Seen
		}
		lost, sent := seen[checkers.MeasureWeakLost], seen[checkers.MeasureWeak]
		if report.Outcome != checkers.Holds || lost == 0 || lost > sent/2 {
			t.Errorf("acks=%s: %d of %d lost: %s", acks, lost, sent, report.Sentence)
		}
		_, report, _ = judged(t, s, 1, bugs.Set{}.With(bugs.AcksBeforeReplication))
		if v := ackedRecordsOf(report); v.Outcome != checkers.Violated {
			t.Errorf("acks=%s hides the loss of records with acks=all: %s", acks, v.Reason)
		}
	}
}

func ackedRecordsOf(report *checkers.Report) checkers.Verdict {
	return report.Verdicts[slices.IndexFunc(report.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checkers.AckedRecords })]
}
