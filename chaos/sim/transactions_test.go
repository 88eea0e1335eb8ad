package sim_test

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"soak/broker/bugs"
	"soak/chaos/scenario"
	"soak/chaos/sim"
	"soak/checkers"
)

// transacting is a short scenario with the workload transactions. More is further lines of it.
func transacting(t *testing.T, settings, more string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse("transactions.yaml", fmt.Appendf(nil, `
election_interval: 1s
session_timeout: 1500ms
steady: 0
topics: [{name: orders, partitions: 2}]
workloads: {produce: {rate: 10, producers: 1, batch: 1}, transactions: {partitions: 3, writes: 2, %s}}
%s`, settings, more))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func verdictOf(report *checkers.Report, checker string) checkers.Verdict {
	return report.Verdicts[slices.IndexFunc(report.Verdicts, func(v checkers.Verdict) bool { return v.Checker == checker })]
}

// everything has a producer that is fenced and abandons transactions, and a member that stalls.
const everything = "producers: 2, pause: 200ms, timeout: 3s, fence_every: 4s, abandon_every: 10s, pipeline: 2"

func TestTransactionsHoldInBothProtocols(t *testing.T) {
	for _, more := range []string{"sim: {wire: true}", `client_protocol: "3.9"`, `client_protocol: "2.5"`} {
		s := transacting(t, everything, more+`
duration: 24s
faults:
  - {kind: answer-drop, request: EndTxn, every: 1s, at: 2s, for: 3s, brief: true}
  - {kind: client-crash, target: clients, at: 6s, for: 1s, brief: true}
  - {kind: kill, target: transaction-coordinator, at: 9s, for: 3s, brief: true}
  - {kind: partition, target: group-coordinator, at: 16s, for: 3s, brief: true}`)
		r, report, _ := judged(t, s, 1)
		clean(t, s, 1, r, report)
		for _, id := range []string{checkers.TxnAtomic, checkers.ReadCommitted, checkers.ProducersFenced, checkers.TxnHanging, checkers.ExactlyOnce} {
			if v := verdictOf(report, id); v.Outcome != checkers.Holds {
				t.Errorf("%s: %s is %s: %s", more, id, v.Outcome, v.Reason)
			}
		}
	}
}

func TestALateEndTearsOnlyTransactionsOfTheOlderProtocol(t *testing.T) {
	const settings, late = "producers: 3, pause: 100ms, aborts: 50", `
duration: 8s
faults: [{kind: request-late, request: EndTxn, by: 100ms, jitter: 500ms, every: 500ms, at: 1s, for: 6s, brief: true}]`
	s := transacting(t, settings, late)
	r, report, _ := judged(t, s, 1)
	clean(t, s, 1, r, report)

	_, report, _ = judged(t, transacting(t, settings, `client_protocol: "3.9"`+late), 1)
	torn := verdictOf(report, checkers.TxnAtomic).Violations
	if len(torn) == 0 || slices.ContainsFunc(torn, func(v checkers.Violation) bool { return v.Facts.KnownFlaw != "KAFKA-17754" }) {
		t.Errorf("with the older protocol: %+v", torn)
	}

	_, report, _ = judged(t, s, 1, mustBugs(t, "end-keeps-epoch"))
	if torn := verdictOf(report, checkers.TxnAtomic).Violations; len(torn) == 0 || torn[0].Facts.KnownFlaw != "" {
		t.Errorf("with a broker that keeps the epoch: %+v", torn)
	}
}

func TestTheLoadExposesTheBugsOfTransactions(t *testing.T) {
	for bug, checker := range map[string]string{
		"parked-fetch-uncommitted": checkers.ReadCommitted,
		"successor-shares-epoch":   checkers.ProducersFenced,
		"timeout-without-markers":  checkers.TxnHanging,
		"abort-keeps-offsets":      checkers.ExactlyOnce,
	} {
		_, report, _ := judged(t, transacting(t, everything, "duration: 12s"), 1, mustBugs(t, bug))
		if v := verdictOf(report, checker); v.Outcome != checkers.Violated {
			t.Errorf("%s: %s is %s: %s", bug, checker, v.Outcome, v.Reason)
		}
	}
}

func TestWhatNeverEndsIsAViolation(t *testing.T) {
	s := transacting(t, "producers: 2, pause: 400ms, timeout: 2s, abandon_every: 1m, abandon_first: 1s", `duration: 20s
minimums: {txn_timeouts: 1}`)
	_, report, _ := judged(t, s, 1, mustBugs(t, "txn-timeout-ignored"))
	if v, seen := verdictOf(report, checkers.TxnHanging), verdictOf(report, checkers.Coverage); v.Outcome != checkers.Violated || !strings.Contains(seen.Reason, "timed-out transactions 0 of 1") {
		t.Errorf("without time-outs: %s; %s", v.Reason, seen.Reason)
	}
	s = transacting(t, "producers: 1, pause: 400ms", `duration: 22s
faults: [{kind: kill, target: transaction-coordinator, at: 2s, for: 3s, brief: true}]`)
	_, report, _ = judged(t, s, 1, mustBugs(t, "committed-fetch-starved"))
	if v := verdictOf(report, checkers.ReadCommitted); v.Outcome != checkers.Violated || v.Violations[0].Kind != "reader-stuck" {
		t.Errorf("with starved fetches: %s", v.Reason)
	}
}

func mustBugs(t *testing.T, name string) bugs.Set {
	t.Helper()
	set, err := bugs.Parse([]string{name})
	if err != nil {
		t.Fatal(err)
	}
	return set
}

// Each task of an actor is a goroutine. A campaign that left them behind would run out of memory.
func TestActorsEndWithTheirRunAndRepeatIt(t *testing.T) {
	s, before := transacting(t, everything, "duration: 3s"), runtime.NumGoroutine()
	for _, stopAfter := range []int{-1, 5000} {
		var hashes [2]uint64
		for i := range hashes {
			left := stopAfter
			r, err := sim.Run(sim.Options{Scenario: s, Seed: 1, RunHash: 1, Stop: func() string {
				if left--; left == 0 {
					return "enough"
				}
				return ""
			}})
			if err != nil || stopAfter > 0 && left > 0 {
				t.Fatalf("%v, with %d events left", err, left)
			}
			hashes[i] = r.Hash
		}
		if hashes[0] != hashes[1] {
			t.Errorf("one seed gave %x", hashes)
		}
	}
	if now := runtime.NumGoroutine(); now > before {
		t.Errorf("%d goroutines became %d", before, now)
	}
}
