package kafka_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"

	"soak/checkers"
	"soakkafka/cluster"
)

var series = flag.Bool("coordinators", false, "make each run of groups and transactions, -runs times")

// checkersOf must hold in a scenario's run: NOT JUDGED would not do.
var checkersOf = map[string][]string{
	"groups":       {"committed-offsets", "one-owner", "members-fenced", "group-delivery", "group-progress", "acked-records"},
	"transactions": {"txn-atomic", "read-committed", "producers-fenced", "txn-hanging", "exactly-once", "committed-offsets", "acked-records"},
}

// heldBy waits for the end of a run that must hold, by these checkers among others.
func (r *soakRun) heldBy(t *testing.T, ids ...string) {
	t.Helper()
	r.end(t)
	outcome, of := r.verdict(t)
	isRight := outcome == "holds" || r.metOnlyThePendingFence(t)
	for _, checker := range ids {
		if !isRight || of[checker] != "holds" {
			t.Fatalf("%s, and %s is %q: %v", outcome, checker, of[checker], of)
		}
	}
}

// metOnlyThePendingFence reports whether a run's only flaw is that true bug of Kafka. A coordinator
// that wakes from a pause may get a request for a transaction that it is just timing out.
func (r *soakRun) metOnlyThePendingFence(t *testing.T) bool {
	t.Helper()
	var report checkers.Report
	if err := json.Unmarshal([]byte(r.read("verdict.json")), &report); err != nil {
		t.Fatal(err)
	}
	isOther := func(x checkers.Violation) bool { return x.Facts.KnownFlaw != "pending-fence" }
	return report.Outcome == checkers.Violated && !slices.ContainsFunc(report.Verdicts, func(v checkers.Verdict) bool {
		return v.Outcome == checkers.Inconclusive || slices.ContainsFunc(v.Violations, isOther)
	})
}

// onRelease runs a built-in scenario on processes of a release.
func onRelease(t *testing.T, version string, scenario ...string) *soakRun {
	t.Helper()
	dir := folder(t)
	release(t, dir, "kafka", version)
	return soakUnlessStarved(t, dir, append([]string{"run", "--profile", "kafka", "--set", "home=kafka"}, scenario...)...)
}

// inSeries runs a test so many times. Unless it is alone, -parallel says how many at once.
func inSeries(t *testing.T, name string, times int, alone bool, test func(*testing.T)) {
	for n := range times {
		t.Run(fmt.Sprintf("%s-%d", name, n+1), func(t *testing.T) {
			if !alone {
				besideAnother(t)
			}
			test(t)
		})
	}
}

func TestGroupsAndTransactionsHold(t *testing.T) {
	if !*series { // a series has runs that must be alone
		t.Parallel()
	}
	versions := []string{*version}
	if *series {
		versions = []string{cluster.DefaultVersion, "3.9.2"}
	}
	for _, scenario := range []string{"groups", "transactions"} {
		for _, v := range versions {
			inSeries(t, scenario+"-"+v, *runs, false, func(t *testing.T) { onRelease(t, v, scenario).heldBy(t, checkersOf[scenario]...) })
		}
		if !*series {
			continue
		}
		inSeries(t, scenario+"-containers", 1, false, func(t *testing.T) {
			soakIn(t, folder(t), "run", scenario, "--profile", "kafka", "--image", imageOf(t, *version)).heldBy(t, checkersOf[scenario]...)
		})
		inSeries(t, scenario+"-attached", 1, false, func(t *testing.T) { duringARollingRestart(t, scenario) })
	}
}

// duringARollingRestart watches a cluster with Kafka's own time-outs while its owner restarts it.
func duringARollingRestart(t *testing.T, scenario string) {
	c := start(t, cluster.Options{Version: *version})
	run := soakIn(t, folder(t), "run", scenario, "--bootstrap", c.Addrs()[0], "--records", "plain", "--duration", "130s")
	run.await(t, "history.jsonl", `"produce":`, 400)
	for id := 1; id <= 3; id++ {
		if err := c.Restart(t.Context(), id); err != nil {
			t.Fatal(err)
		}
		run.await(t, "faults.jsonl", `"broker-away"`, id)
	}
	run.heldBy(t, checkersOf[scenario]...)
}

// Each bug is found by the checker that is about it, and its control holds by the same.
func TestBugsOfGroupsAndTransactions(t *testing.T) {
	if !*series {
		t.Skip("it is for make coordinators")
	}
	for _, bug := range []struct {
		name, version, command, checker, says string
		control                               string // a release; "": that of the row before
		alone                                 bool   // a race of two threads, which hardly shows beside another cluster
	}{
		{"KAFKA-17754-old-clients", "4.3.1", "late-requests --client-protocol 3.9", "txn-atomic", "KAFKA-17754", "4.3.1", false},
		{"KAFKA-17754", "3.9.2", "late-requests", "txn-atomic", "KAFKA-17754", "", false},
		{"KAFKA-20634", "4.3.0", "lost-commits", "committed-offsets", "", "4.3.1", false},
		{"KAFKA-14884", "3.5.2", "late-writes", "txn-hanging", "", "3.6.1", false},
		{"KAFKA-15653", "3.6.0", "compressed", "errors-quiet", "UNKNOWN_SERVER_ERROR", "3.6.1", true},
	} {
		command := strings.Fields(bug.command)
		inSeries(t, bug.name, *runs, bug.alone, func(t *testing.T) {
			run := onRelease(t, bug.version, command...)
			if code := run.end(t); code != 1 {
				t.Errorf("exit code %d", code)
			}
			if _, of := run.verdict(t); of[bug.checker] != "violated" || !strings.Contains(run.read("verdict.json"), bug.says) {
				t.Errorf("want %s violated, with the words %q: %v", bug.checker, bug.says, of)
			}
		})
		if bug.control != "" {
			inSeries(t, bug.name+"-control", 1, bug.alone, func(t *testing.T) { onRelease(t, bug.control, command[0]).heldBy(t, bug.checker) })
		}
	}
}
