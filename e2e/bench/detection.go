package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// onlyReal are the bugs that no simulated run shows.
var onlyReal = []string{"waiter-leak", "socket-leak", "eof-busy-loop"}

// detections measures the CPU time until `soak campaign` has a failed seed, for each bug that both
// builds know. Each search begins at another seed, so that no lucky seed decides for all bugs.
func detections(ctx context.Context, o options, dir string) error {
	if o.seeds < 1 || o.seeds >= seedsPerWorker || o.every < 1 {
		return fmt.Errorf("want -seeds from 1 to %d, and -every of at least 1", seedsPerWorker-1)
	}
	old, err := baseline(ctx, o.baseline, dir)
	if err != nil {
		return err
	}
	ours, err1 := bugsOf(ctx, o.soak)
	theirs, err2 := bugsOf(ctx, old)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	names := slices.DeleteFunc(ours, func(name string) bool { return !slices.Contains(theirs, name) || slices.Contains(onlyReal, name) })
	fmt.Printf("\n| CPU time to find, mean of %d searches | this build | %s | ratio |\n|---|---|---|---|\n", o.runs, o.baseline)
	var all [2][]float64
	for i := 0; i < len(names); i += o.every {
		var sums [2]search
		for n := range o.runs {
			for k, soak := range []string{o.soak, old} {
				s, err := searchFor(ctx, soak, names[i], 1+1000*(i*o.runs+n), o.seeds, filepath.Join(dir, "campaign"))
				if err != nil {
					return fmt.Errorf("%s: %w", names[i], err)
				}
				sums[k] = search{sums[k].cpu + s.cpu, sums[k].seeds + s.seeds, sums[k].missed + s.missed}
			}
		}
		for k, s := range sums {
			all[k] = append(all[k], s.cpu.Seconds()/float64(o.runs))
		}
		fmt.Printf("| %s | %s | %s | %.2f |\n", names[i], sums[0].mean(o.runs), sums[1].mean(o.runs), sums[0].cpu.Seconds()/sums[1].cpu.Seconds())
	}
	a, b := geometricMean(all[0]), geometricMean(all[1])
	fmt.Printf("| geometric mean of %d bugs | %.2f s | %.2f s | %.2f |\n", len(all[0]), a, b, a/b)
	return nil
}

// seedsPerWorker is when a campaign replaces its worker, whose time /proc then has no more.
const seedsPerWorker = 500

func bugsOf(ctx context.Context, soak string) (names []string, err error) {
	out, err := output(exec.CommandContext(ctx, soak, "bugs", "--json"))
	for line := range strings.Lines(out) {
		var bug struct{ Name string }
		err = errors.Join(err, json.Unmarshal([]byte(line), &bug))
		names = append(names, bug.Name)
	}
	return names, err
}

// search is what it took to find a bug. One that missed it counts with the time that it had.
type search struct {
	cpu           time.Duration
	seeds, missed int
}

func (s search) mean(of int) string {
	text := fmt.Sprintf("%.2f s, %.1f seeds", s.cpu.Seconds()/float64(of), float64(s.seeds)/float64(of))
	if s.missed > 0 {
		text += fmt.Sprintf(", %d missed", s.missed)
	}
	return text
}

// searchFor runs a campaign until its journal has a failed seed, or so many others.
func searchFor(ctx context.Context, soak, bug string, from, most int, out string) (s search, err error) {
	defer os.RemoveAll(out)
	cmd := exec.CommandContext(ctx, soak, "campaign", "--quiet", "--jobs", "1", "--seeds", strconv.Itoa(seedsPerWorker), "--bug", bug, "--from", strconv.Itoa(from), "--out", out)
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &said, &said
	if err := cmd.Start(); err != nil {
		return s, err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for found := false; !found && s.seeds < most; {
		select {
		case err := <-ended:
			return s, fmt.Errorf("%s ended early: %v; it said:\n%s", cmd, err, &said)
		case <-time.After(5 * time.Millisecond):
		}
		journal, _ := os.ReadFile(filepath.Join(out, "campaign.jsonl")) // it may not be there yet
		s.seeds, found = seedsUntilFailure(journal)
		s.missed = 0
		if !found {
			s.missed = 1
		}
	}
	pids := append(childrenOf(cmd.Process.Pid), cmd.Process.Pid)
	s.cpu, err = processorTime(pids...)
	s.cpu = max(s.cpu, clockTick)
	for _, pid := range slices.Backward(pids) {
		syscall.Kill(pid, syscall.SIGKILL) // an error means that it has ended
	}
	<-ended
	return s, err
}

// seedsUntilFailure counts the answers of a journal, up to the first that failed.
func seedsUntilFailure(journal []byte) (seeds int, found bool) {
	for line := range bytes.Lines(journal) {
		var answer struct {
			Seed               *uint64
			Failures, Findings []json.RawMessage
		}
		if json.Unmarshal(line, &answer) != nil || answer.Seed == nil { // half written, or the header
			continue
		}
		if seeds++; len(answer.Failures)+len(answer.Findings) > 0 {
			return seeds, true
		}
	}
	return seeds, false
}

func childrenOf(parent int) (pids []int) {
	all, _ := procfs.AllProcs() // processorTime reports a missing /proc
	for _, p := range all {
		if stat, err := p.Stat(); err == nil && stat.PPID == parent { // it may have ended
			pids = append(pids, p.PID)
		}
	}
	return pids
}

func geometricMean(values []float64) float64 {
	var sum float64
	for _, v := range values {
		sum += math.Log(v)
	}
	return math.Exp(sum / float64(len(values)))
}
