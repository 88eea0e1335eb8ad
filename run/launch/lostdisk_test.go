package launch

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/checkers"
	"soak/internal/testkit/longtest"
	"soak/workloads/gen"
)

// outage draws faults of all nodes that overlap with the loss of n1's disk. With a second lost
// disk, a min.insync.replicas of 1, or a kill without flushes, a correct server may lose records.
func outage(seed uint64) (text string, mayLose bool) {
	r := gen.NewRand(seed)
	minISR, kinds := gen.Pick(r, 2, 2, 2, 2, 1), []string{"kill", "kill", "kill", "stop", "pause", "partition"}
	second := gen.Pick(r, gen.Pick(r, kinds...), gen.Pick(r, kinds...), "disk-loss")
	text = fmt.Sprintf(`
election_interval: 1s
session_timeout: 3s
duration: 22s
steady: 0
topics: [{name: orders, partitions: 3, min_insync_replicas: %d}]
workloads: {produce: {rate: 20, producers: 2, batch: 1, value_bytes: 64}}
faults:
`, minISR)
	add := func(kind, node string, from, to int) {
		text += fmt.Sprintf("  - {kind: %s, target: %s, at: %dms, for: %dms, brief: true, overlap: true}\n", kind, node, from, to-from)
	}
	back := r.Between(8500, 11000)
	add(gen.Pick(r, kinds...), "n3", r.Between(2000, 7000), back+r.Intn(300))
	add(second, "n2", r.Between(7000, 8000), back+r.Intn(300))
	add("disk-loss", "n1", 8000, r.Between(9000, 19000))
	unsynced := seed%3 == 1
	if unsynced {
		text += "flush: none\n"
	}
	return text, minISR == 1 || second == "disk-loss" || unsynced && strings.Contains(text, "kill")
}

// judgedAlike checks that audit events excuse no loss which the black box calls a violation. The
// unmodified broker must give neither of them a reason.
func judgedAlike(t *testing.T, text string, mayLose bool) {
	t.Helper()
	source := func(scenario.Defaults) (*scenario.Scenario, error) {
		return scenario.Parse("outage.yaml", []byte(text))
	}
	_, outside := blackBox(t, source, nil)
	_, inside := simulateAndJudge(t, Request{}, source, nil)
	for i, report := range []*checkers.Report{outside, inside} {
		view := []string{"the black box", "with audit events"}[i]
		for _, v := range report.Verdicts {
			excused := slices.ContainsFunc(v.Excused, func(x checkers.Excused) bool { return strings.HasPrefix(x.Kind, "lost-") })
			if v.Outcome == checkers.Violated || !mayLose && (excused || v.Checker == checkers.AckedRecords && v.Outcome != checkers.Holds) {
				t.Errorf("%s: %s is %s: %s\n%s", view, v.Checker, v.Outcome, v.Reason, text)
			}
		}
	}
}

func outages(t *testing.T, from, to uint64) {
	for seed := from; seed < to; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			text, mayLose := outage(seed)
			judgedAlike(t, text, mayLose)
		})
	}
}

func TestNoLossOfTheBlackBoxIsExcusedWithAuditEvents(t *testing.T) { outages(t, 0, 4) }

func TestLongNoLossOfTheBlackBoxIsExcusedWithAuditEvents(t *testing.T) {
	longtest.Mark(t)
	outages(t, 4, 60)
}

// The restarted nodes leave the ISR, because the controller does not yet know that n1 is dead.
func TestTwoKillsAndALostDiskLoseNothing(t *testing.T) {
	judgedAlike(t, `
election_interval: 1s
session_timeout: 3s
intervals: 40
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 50, producers: 2, batch: 1, value_bytes: 64}}
faults:
  - {kind: kill, target: n2+n3, at: 8, for: 6s}
  - {kind: disk-loss, target: n1, at: 12, for: 14s, overlap: true}
`, false)
}

// The simulator drops a request that reaches a node while it starts, and the connection lives on.
func TestARequestThatTheSimulatorDropsIsNotOvertaken(t *testing.T) {
	text, _ := outage(32)
	judgedAlike(t, text, false)
}
