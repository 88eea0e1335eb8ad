// Command stalls shows that Soak finds a server which stands still far from any fault. It builds a
// broker with testdata/stall.go laid over it, and runs that as a black box: once for each kind of
// work, once unchanged, and once for eight simulated hours. With -leaks it runs the default
// scenario on brokers that have the defects of testdata/leak. With -disks it sweeps the crash
// points of brokers that have those of testdata/careless, and of an unchanged one. With -nights it
// makes the long checks of runs in rounds. With -age it runs old-age on a broker with ageEdits.
//
//	go run ./e2e/stalls -n 3
//	go run ./e2e/stalls -driver sim -manner silent -node 2 -only writes,reads
//	go run ./e2e/stalls -leaks -n 1 -jobs 1 -only socket
//	go run ./e2e/stalls -nights -only loss,kill
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// The stall lasts from second 12 to second 37, which is after a cold start and before the fault.
const (
	shortRun = `
election_interval: 1s
session_timeout: 3s
intervals: 48
steady: 42
topics: [{name: orders, partitions: 3}]
faults: [{kind: pause, target: partition-leader, at: 42, until: failover}]
workloads:
  produce: {rate: 30, producers: 2, batch: 1, value_bytes: 64, idempotent: true}
`
	longRun = `
election_interval: 1s
session_timeout: 3s
duration: 8h
intervals: 0
steady: 6
topics: [{name: orders, partitions: 3}]
faults: [{kind: pause, target: partition-leader, at: 8, until: failover}]
workloads:
  produce: {rate: 3, producers: 1, batch: 1, value_bytes: 64, idempotent: true}
`
	reads        = "  consume: {readers: 1}\n"
	groups       = "  groups: {flavours: [eager], members: 2, change_every: 2s}\n"
	transactions = "  transactions: {producers: 2, partitions: 3, pause: 200ms}\n"
	topics       = "  metadata: {rate: 4, clients: 2, names: 4}\n"
)

// trial is a run, and the symptom that progress must report. Without one the run must hold.
type trial struct {
	name, work, symptom, scenario string
	long                          bool

	// Violations of resources must match each pattern.
	leaks    string
	patterns []string
	// fileLimit is that of a broker which leaks until it dies. The verdict must name it.
	fileLimit int
}

const (
	keptSockets = `more sockets of ended connections .* connections that close cleanly`
	keptMemory  = `grew from .* during \d+ connections`
	keptFiles   = `more descriptors .* topics that are created, written and deleted`
	keptThreads = `more threads .* connections that close while a fetch waits`
)

var leakTrials = []trial{
	{name: "socket", leaks: "socket", patterns: []string{keptSockets}},
	{name: "memory", leaks: "memory", patterns: []string{keptMemory}},
	{name: "file", leaks: "file", patterns: []string{keptFiles}},
	{name: "thread", leaks: "thread", patterns: []string{keptThreads}},
	{name: "all", leaks: "socket memory file thread", patterns: []string{keptSockets, keptMemory, keptFiles, keptThreads}},
	{name: "fatal", leaks: "fatal", scenario: shortRun + topics, fileLimit: 1024},
	{name: "control", leaks: "none"},
}

var trials = []trial{
	{name: "night", work: "writes", symptom: "writes", scenario: longRun, long: true},
	{name: "writes", work: "writes", symptom: "writes", scenario: shortRun},
	{name: "reads", work: "reads", symptom: "reads", scenario: shortRun + reads},
	{name: "commits", work: "commits", symptom: "commits", scenario: shortRun + groups},
	{name: "rebalances", work: "rebalances", symptom: "rebalances", scenario: shortRun + groups},
	{name: "transactions", work: "transactions", symptom: "transactions", scenario: shortRun + transactions},
	{name: "topics", work: "topics", symptom: "topic changes", scenario: shortRun + topics},
	{name: "control", work: "none", scenario: shortRun + reads + groups + transactions + topics},
}

type options struct {
	n, jobs, node             int
	driver, manner, only, out string
	leaks, disks, nights, age bool
}

func main() {
	var o options
	flag.IntVar(&o.n, "n", 3, "runs of each stall")
	flag.IntVar(&o.jobs, "jobs", 4, "runs at a time")
	flag.IntVar(&o.node, "node", 0, "the only node that stalls; 0: all")
	flag.StringVar(&o.driver, "driver", "process", "process or sim")
	flag.StringVar(&o.manner, "manner", "refusing", "refusing, or silent")
	flag.StringVar(&o.only, "only", "", "names of runs, with commas between them")
	flag.StringVar(&o.out, "out", "results/stalls", "folder for the program and the runs")
	flag.BoolVar(&o.leaks, "leaks", false, "try leaks instead of stalls")
	flag.BoolVar(&o.disks, "disks", false, "sweep crash points instead")
	flag.BoolVar(&o.nights, "nights", false, "try runs in rounds instead")
	flag.BoolVar(&o.age, "age", false, "try defects in the last producer epoch instead")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := measure(ctx, o)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func measure(ctx context.Context, o options) error {
	if o.disks {
		return sweepAll(ctx, o)
	}
	if o.age {
		return measureAge(ctx, o)
	}
	if o.nights {
		return measureNights(ctx, o)
	}
	all := trials
	if o.leaks {
		all = leakTrials
	}
	chosen := slices.DeleteFunc(slices.Clone(all), func(t trial) bool {
		return o.only != "" && !slices.Contains(strings.Split(o.only, ","), t.name)
	})
	if o.n < 1 || o.jobs < 1 || len(chosen) == 0 || o.manner != "refusing" && o.manner != "silent" {
		return errors.New("want -n and -jobs of 1 or more, the name of a run in -only, and -manner refusing or silent")
	}
	soak, err := build(ctx, o.out)
	if err != nil {
		return err
	}
	var (
		running sync.WaitGroup
		wrong   atomic.Int64
	)
	places := make(chan struct{}, o.jobs)
	for seed := 1; seed <= o.n; seed++ {
		for _, t := range chosen {
			if t.long && seed > 1 {
				continue
			}
			places <- struct{}{}
			running.Go(func() {
				defer func() { <-places }()
				began, mark := time.Now(), "ok"
				said, err := t.run(ctx, soak, seed, o)
				if err != nil {
					mark, said = "WRONG", err.Error()
					wrong.Add(1)
				}
				fmt.Printf("%-5s %-12s seed %d %4.0f s  %s\n", mark, t.name, seed, time.Since(began).Seconds(), said)
			})
		}
	}
	if running.Wait(); wrong.Load() > 0 {
		return fmt.Errorf("%d runs went wrong; their folders are in %s", wrong.Load(), o.out)
	}
	return nil
}

// verdict is what is read of verdict.json.
type verdict struct {
	Outcome, Sentence string
	Verdicts          []struct {
		Checker, Outcome, Reason string
		Violations               []struct {
			Sentence string
			Facts    struct{ Symptom string }
		}
	}
}

// run returns what the checker said, or an error if that is not what it must say.
func (t trial) run(ctx context.Context, soak string, seed int, o options) (string, error) {
	dir, err := os.MkdirTemp(o.out, t.name+"-")
	if err != nil {
		return "", err
	}
	scenario, driver, after := filepath.Join(dir, t.name+".yaml"), o.driver, "12s"
	if t.long {
		driver, after = "sim", "5h"
	}
	defect := fmt.Sprintf("SOAK_STALL=%s %s %d %s", t.work, o.manner, o.node, after)
	if t.leaks != "" {
		defect = "SOAK_LEAK=" + t.leaks
	}
	if t.scenario == "" {
		scenario = "full"
	} else if err := os.WriteFile(scenario, []byte(t.scenario), 0o600); err != nil {
		return "", err
	}
	words := []string{soak, "run", scenario, "--profile", "black-box", "--driver", driver, "--seed", fmt.Sprint(seed), "--out", dir}
	if t.fileLimit > 0 {
		words = append([]string{"sh", "-c", `ulimit -n "$0" && exec "$@"`, fmt.Sprint(t.fileLimit)}, words...)
	}
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Env = append(os.Environ(), defect)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it stops its nodes
	out, ended := cmd.CombinedOutput()
	var v verdict
	text, err := os.ReadFile(filepath.Join(dir, "latest", "verdict.json"))
	if err != nil || json.Unmarshal(text, &v) != nil {
		return "", fmt.Errorf("no verdict (%v): %s", ended, bytes.TrimSpace(out))
	}
	switch {
	case t.fileLimit > 0:
		return t.judgeDeath(v)
	case t.leaks != "":
		return t.judgeLeaks(v)
	}
	return t.judge(v)
}

func (t trial) judgeDeath(v verdict) (string, error) {
	if limit := fmt.Sprintf("limit of open files (%d)", t.fileLimit); v.Outcome != "violated" || !strings.Contains(v.Sentence, limit) {
		return "", fmt.Errorf("the run is %s: %s", v.Outcome, v.Sentence)
	}
	return v.Sentence, nil
}

func (t trial) judgeLeaks(v verdict) (string, error) {
	for _, of := range v.Verdicts {
		if of.Checker != "resources" {
			continue
		}
		var sentences []string
		for _, found := range of.Violations {
			sentences = append(sentences, found.Sentence)
		}
		missed := func(pattern string) bool {
			return !slices.ContainsFunc(sentences, regexp.MustCompile(pattern).MatchString)
		}
		if slices.ContainsFunc(t.patterns, missed) || t.patterns == nil && (v.Outcome != "holds" || of.Outcome != "holds") {
			return "", fmt.Errorf("resources is %s: %s; the run is %s: %s", of.Outcome, of.Reason, v.Outcome, v.Sentence)
		}
		return of.Reason, nil
	}
	return "", errors.New("the verdict lacks resources")
}

func (t trial) judge(v verdict) (string, error) {
	for _, of := range v.Verdicts {
		if of.Checker != "progress" {
			continue
		}
		for _, found := range of.Violations {
			if t.symptom != "" && found.Facts.Symptom == t.symptom {
				return found.Sentence, nil
			}
		}
		if t.symptom == "" && v.Outcome == "holds" && of.Outcome == "holds" {
			return of.Reason, nil
		}
		return "", fmt.Errorf("progress is %s: %s; the run is %s: %s", of.Outcome, of.Reason, v.Outcome, v.Sentence)
	}
	return "", errors.New("the verdict lacks progress")
}
