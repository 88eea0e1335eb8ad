package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// loaded is a run at 5,000 records a second with a fault now and then: its seconds, and the records of one request.
const loaded = `name: loaded
nodes: 3
election_interval: 2s
session_timeout: 1s
duration: %ds
steady: 2
topics:
  - {name: orders, partitions: 6}
  - {name: payments, partitions: 6}
workloads:
  produce: {rate: 5000, producers: 4, batch: %d, value_bytes: 256}
  metadata: {rate: 12, clients: 6, names: 4}
  consume: {readers: 2}
mix: {period: 5 intervals, quiet: 4, most: 1, kinds: [kill, partition, pause]}
`

// Processor time leaves out a run's first and last seconds: they start the cluster and read its
// logs. The peak of memory includes the start.
const (
	runnerStart = 10 * time.Second
	runnerEnd   = 5 * time.Second
)

// runners measures what the runner takes beside its nodes, and what the baseline's takes.
func runners(ctx context.Context, o options, dir string) error {
	if time.Duration(o.load)*time.Second <= runnerStart+runnerEnd {
		return fmt.Errorf("-load %d leaves nothing to measure: want more than %v", o.load, runnerStart+runnerEnd)
	}
	old, err := baseline(ctx, o.baseline, dir)
	if err != nil {
		return err
	}
	scenario := filepath.Join(dir, "loaded.yaml")
	if err := os.WriteFile(scenario, fmt.Appendf(nil, loaded, o.load, o.batch), 0o600); err != nil {
		return err
	}
	ours, theirs := &table{of: "this build"}, &table{of: o.baseline}
	var errs []error
	for _, driver := range o.drivers {
		r := loadedRun{scenario: scenario, driver: driver, out: dir, lasts: time.Duration(o.load) * time.Second}
		what := fmt.Sprintf("the runner on %s, 5,000 records/s, %d a request", driver, o.batch)
		errs = append(errs, r.measure(ctx, o.soak, ours, what), r.measure(ctx, old, theirs, what))
	}
	ours.printBeside(os.Stdout, theirs)
	return errors.Join(errs...)
}

// baseline returns the binary of that name, or builds the commit of that name in dir.
func baseline(ctx context.Context, name, dir string) (string, error) {
	if _, err := os.Stat(name); err == nil {
		return filepath.Abs(name)
	}
	const script = `git -C "$(git rev-parse --show-toplevel)" archive --prefix=src/ -o "$2/src.tar" "$1" &&
tar -xf "$2/src.tar" -C "$2" && CGO_ENABLED=0 go build -C "$2/src" -trimpath -o "$2/soak" ./cmd/soak`
	if out, err := exec.CommandContext(ctx, "sh", "-c", script, "sh", name, dir).CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the baseline %s, which git must have: %w\n%s", name, err, out)
	}
	return filepath.Join(dir, "soak"), nil
}

// loadedRun is one `soak run` that either binary can do.
type loadedRun struct {
	scenario, driver, out string
	lasts                 time.Duration
}

func (r loadedRun) measure(ctx context.Context, soak string, t *table, what string) error {
	ctx, cancel := context.WithTimeout(ctx, r.lasts+2*patience)
	defer cancel()
	cmd := soakCommand(ctx, soak, "run", r.scenario, "--driver", r.driver, "--seed", "1", "--out", r.out)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		return err
	}
	share, peak, sampleErr := r.sample(ctx, cmd.Process.Pid)
	if sampleErr == nil {
		t.add(what+": processor time", share*100, "% of a core", 1)
		t.add(what+": most resident memory", peak, "MiB", 0)
	}
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%s run: %w; it said:\n%s", soak, err, out.Bytes())
	}
	return sampleErr
}

// sample watches a runner that has just started.
func (r loadedRun) sample(ctx context.Context, pid int) (share, mib float64, err error) {
	sleep(ctx, runnerStart)
	first, firstErr := processorTime(pid)
	began := time.Now()
	sleep(ctx, r.lasts-runnerStart-runnerEnd)
	last, lastErr := processorTime(pid)
	share = (last - first).Seconds() / time.Since(began).Seconds()
	mib, err = peakMiB(pid)
	return share, mib, errors.Join(firstErr, lastErr, err, ctx.Err())
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
