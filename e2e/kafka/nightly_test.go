package kafka_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"soak/checkers"
	"soakkafka/cluster"
)

var (
	nights     = flag.String("nightly", "", "releases on which to run the scenario nightly, with spaces between them")
	nightTime  = flag.Duration("night", 30*time.Minute, "length of each of these runs")
	nightSeed  = flag.String("night-seed", "3", "seed of these runs")
	bootsTime  = flag.Duration("boots", 35*time.Minute, "length of the run in which no node restarts")
	clusters   = flag.Int("clusters", 2, "how many of these runs are made at once")
	judgeAgain = flag.Bool("again", false, "start no cluster, and judge the runs in the folder of -keep")
)

// lateRule is a rule that judges only from some count or duration on. A short run holds without
// it, so its mistakes show only in a long one.
type lateRule struct {
	checker string
	from    string        // what it needs
	measure string        // of the verdict, above 0 if the rule has judged; "": the number of things checked
	says    string        // a pattern for the verdict's reason, where no figure shows it
	run     time.Duration // the shortest run that reaches it, if that is above the default
}

// lateRules are all that can apply to Kafka, by the scenario that reaches them. The others need
// the reference broker's events or measurements: growth and processor time in resources, balance,
// and the count of elections.
var lateRules = map[string][]lateRule{
	"nightly": {
		{checker: "errors-quiet", from: "100 writes in fault-free time", measure: "judged: writes of producer 1"},
		{checker: "errors-quiet", from: "100 creations in fault-free time", measure: "judged: topic operations (create)"},
		{checker: "errors-quiet", from: "100 deletions in fault-free time", measure: "judged: topic operations (delete)"},
		{checker: "errors-quiet", from: "100 transactions in fault-free time", measure: "judged: transactions"},
		{checker: "progress", from: "a fault that outlasts its bound", says: "while a majority was healthy"},
		{checker: "recovery", from: "a recovery that no fault cuts short"},
		{checker: "replica-agreement", from: "2,048 records in a partition", measure: "pairs of replicas compared"},
		{checker: "phantom-read", from: "10 s in which records wait"},
		{checker: "linearizable-metadata", from: "races on a topic name", measure: "overlapping pairs"},
		{checker: "recreated-topics", from: "25 s without faults"},
		{checker: "group-progress", from: "a minute without faults"},
		{checker: "read-committed", from: "30 s in which records wait"},
		{checker: "txn-hanging", from: "a transaction's time-out, and 10 s without faults"},
		{checker: "producers-fenced", from: "a commit after a successor has started"},
		{checker: "responses", from: "15 s after each disturbance", measure: "errors with a reason"},
	},
	"full": {
		{checker: "keyed-logs", from: "12 s for compaction"},
		{checker: "admin-state", from: "20 s for a node that lags"},
		{checker: "log-retention", from: "a segment that has expired"},
	},
	"share-groups": {
		{checker: "share-delivery", from: "a minute in which records wait"},
		{checker: "share-locks", from: "a lock that has expired"},
	},
	"long-boots": {
		{checker: "resources", from: "three times 35 s in one boot", says: "no sockets of ended connections"},
		{checker: "resources", from: "33 faults in one boot, in steps of 2 minutes", says: "no descriptors", run: 15 * time.Minute},
		{checker: "resources", from: "three times 11 minutes in one boot", says: "no sockets(,| behind)", run: 35 * time.Minute},
		{checker: "resources", from: "three times 11 minutes in one boot", says: "no threads", run: 35 * time.Minute},
	},
}

// longBoots has short faults that restart no node. In a night, a boot lasts about five minutes.
const longBoots = `name: long-boots
election_interval: 2s
session_timeout: 3s
intervals: 0
duration: %s
steady: 6
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 50, producers: 2, batch: 1, idempotent: true}, consume: {readers: 1}}
faults:
`

func longBootsFor(length time.Duration) string {
	const first, every = 12 * time.Second, 10 * time.Second
	kinds := []string{"connection-reset", "partition"}
	scenario := fmt.Sprintf(longBoots, length)
	for i, at := 0, first; at+every < length; i, at = i+1, at+every {
		scenario += fmt.Sprintf("  - {kind: %s, target: n%d, at: %s, for: 1s, brief: true}\n", kinds[i%len(kinds)], i%3+1, at)
	}
	return scenario
}

// longRun is one run of TestNightly.
type longRun struct {
	scenario, release string
	length            time.Duration // 0: the scenario's own, a few minutes
	mustHold          bool
}

func TestNightly(t *testing.T) {
	releases := strings.Fields(*nights)
	if len(releases) == 0 {
		t.Skip("it is for make nightly")
	}
	if *keep == "" || *clusters < 1 {
		t.Fatal("it needs a folder in -keep, and at least 1 in -clusters")
	}
	var all []longRun
	for _, release := range releases {
		all = append(all, longRun{"nightly", release, *nightTime, release == cluster.DefaultVersion})
	}
	all = append(all, longRun{scenario: "long-boots", release: releases[0], length: *bootsTime},
		longRun{scenario: "full", release: releases[0]}, longRun{scenario: "share-groups", release: releases[0]})
	slices.SortStableFunc(all, func(a, b longRun) int { return cmp.Compare(b.length, a.length) })

	var running sync.WaitGroup
	places := make(chan struct{}, *clusters)
	for _, r := range all {
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			t.Run(r.scenario+"-"+r.release, r.test)
		})
	}
	running.Wait()
}

func (r longRun) test(t *testing.T) {
	dir := filepath.Join(*keep, r.scenario+"-"+r.release)
	if !*judgeAgain {
		r.make(t, dir)
	}
	report := judged(t, filepath.Join(dir, "latest"))
	t.Logf("%s: %s", report.Outcome, report.Sentence)
	if report.HarnessError != "" || r.mustHold && report.Outcome != checkers.Holds {
		t.Errorf("the run is %s, and must hold", report.Outcome)
	}
	for _, v := range report.Verdicts {
		if i := slices.IndexFunc(v.Violations, func(x checkers.Violation) bool { return x.Facts.KnownFlaw == "" }); i >= 0 {
			t.Errorf("%s has a violation that is no known bug: %s", v.Checker, v.Violations[i].Sentence)
		}
	}
	for _, rule := range lateRules[r.scenario] {
		switch name := rule.checker + ", which needs " + rule.from; {
		case rule.judgedIn(report):
			t.Logf("judged: %s", name)
		case !r.mustHold && r.scenario == "nightly": // it leaves out the load that meets known bugs
			t.Logf("not judged on this release: %s", name)
		case rule.run > r.length:
			t.Logf("NOT JUDGED: %s; that takes a run of %s", name, rule.run)
		default:
			t.Errorf("NOT JUDGED: %s", name)
		}
	}
}

// make runs the scenario. What soak prints stays in the folder.
func (r longRun) make(t *testing.T, dir string) {
	needJava(t)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	_ = os.Remove(filepath.Join(dir, "latest")) // a run that does not start must not pass by an earlier one
	args := []string{"run", r.scenario, "--release", r.release, "--driver", "process", "--seed", *nightSeed, "--out", dir}
	switch {
	case r.scenario == "long-boots":
		args[1] = filepath.Join(dir, "long-boots.yaml")
		if err := os.WriteFile(args[1], []byte(longBootsFor(r.length)), 0o644); err != nil {
			t.Fatal(err)
		}
	case r.length > 0:
		args = append(args, "--duration", r.length.String())
	}
	output, err := os.Create(filepath.Join(dir, "output.txt"))
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close()
	cmd := soakWithin(t, r.length+15*time.Minute, args...)
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Run(); err != nil { // the verdict says whether that is wrong
		t.Logf("%v; see %s", err, output.Name())
	}
}

func soakWithin(t *testing.T, limit time.Duration, args ...string) *exec.Cmd {
	t.Helper()
	path, err := binary()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return exec.CommandContext(ctx, path, args...)
}

// judged is the verdict of the program under test, which may be newer than the run.
func judged(t *testing.T, folder string) *checkers.Report {
	t.Helper()
	var said bytes.Buffer
	cmd := soakWithin(t, 10*time.Minute, "check", "--json", folder)
	cmd.Stderr = &said
	out, err := cmd.Output() // any verdict but HOLDS is an error here
	for line := range bytes.Lines(out) {
		var verdict struct{ Report *checkers.Report }
		if json.Unmarshal(line, &verdict) == nil && verdict.Report != nil {
			return verdict.Report
		}
	}
	t.Fatalf("soak check gave no verdict on %s: %v\n%s%s", folder, err, out, &said)
	return nil
}

func (rule lateRule) judgedIn(report *checkers.Report) bool {
	return slices.ContainsFunc(report.Verdicts, func(v checkers.Verdict) bool {
		switch {
		case v.Checker != rule.checker, v.Outcome != checkers.Holds && v.Outcome != checkers.Violated:
			return false
		case rule.measure != "":
			return slices.ContainsFunc(v.Measures, func(m checkers.Measure) bool { return m.Name == rule.measure && m.Seen > 0 })
		}
		return v.Checked > 0 && regexp.MustCompile(rule.says).MatchString(v.Reason)
	})
}
