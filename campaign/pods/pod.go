package pods

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	"soak/campaign"
	"soak/campaign/child"
	"soak/campaign/clusters"
	"soak/campaign/internal/jobs"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/internal/input/runspec"
	"soak/internal/version"
	"soak/results"
)

// The kinds of work.
const (
	campaignKind = "campaign"
	gateKind     = "gate"
	serversKind  = "servers"
	huntKind     = "hunt"
)

// Command is the hidden command of soak that pods run. Without an argument it calls Serve, and with
// one Hand.
const Command = jobs.Command

// Serve does a pod's work, writes its results to log, and returns the pod's exit code.
func Serve(ctx context.Context, getenv func(string) string, log io.Writer, pool func(workers int) *campaign.Pool, runs child.Runner) int {
	runs.Transient = true
	t := tools{pool: pool, run: runs.Do, out: runs.Out, runs: runs, checksum: checksumOf}
	t.make = func(ctx context.Context, p *jobs.Pod, s *serversSpec) *clusters.Made {
		return makeTask(ctx, p, s, runs)
	}
	return jobs.Serve(ctx, getenv, log, build(), func(p *jobs.Pod) (jobs.Outcome, error) { return doUnit(ctx, p, t) })
}

// Hand answers kubectl exec, by which a session fetches a run that is too large for a pod's log. It
// also copies Soak into a pod of a server's image.
func Hand(word string, getenv func(string) string, out io.Writer) error {
	return jobs.Hand(word, getenv, out)
}

// tools make the runs of a pod.
type tools struct {
	pool func(workers int) *campaign.Pool
	run  func(context.Context, runspec.Spec, time.Duration, io.Writer) child.Result
	out  string // where the runs' folders go
	runs child.Runner
	// make returns nil if a signal or the time has ended the run.
	make     func(context.Context, *jobs.Pod, *serversSpec) *clusters.Made
	checksum func(context.Context, runspec.Spec) (string, error)
}

// doUnit writes files into the working directory.
func doUnit(ctx context.Context, p *jobs.Pod, t tools) (jobs.Outcome, error) {
	switch p.Kind {
	case campaignKind:
		return doSeeds(ctx, p, t)
	case gateKind:
		return doRun(ctx, p, t)
	case serversKind:
		return doServerRun(ctx, p, t)
	case huntKind:
		return doHuntTask(ctx, p, t.runs)
	}
	return "", fmt.Errorf("unknown kind of work %q", p.Kind)
}

// build is this program's. Its first call simulates a run, so nothing else in the process may use
// randomness meanwhile (see sim.Run).
var build = sync.OnceValue(func() jobs.Build {
	info := version.Get()
	return jobs.Build{Version: info.Version, Commit: info.Commit, Probe: probe()}
})

// probe tells builds apart whose commit says too little: `go run` stamps none, and a checkout may
// have changes. It covers the checkers' list, what seeds draw, and one short run with its verdict.
func probe() string {
	const drawn, length = 20, 10 * time.Second
	sum := sha256.New()
	for seed := range uint64(drawn) {
		sum.Write(sim.Draw(seed, sim.SwarmOptions{}).YAML())
	}
	short := sim.Draw(1, sim.SwarmOptions{Length: length, Nodes: 3})
	_ = json.NewEncoder(sum).Encode(checkers.List()) // a hash takes all, and these are plain data
	_ = json.NewEncoder(sum).Encode(campaign.Simulate(campaign.Job{Seed: 1, Scenario: string(short.YAML())}))
	return fmt.Sprintf("%x", sum.Sum(nil)[:8])
}

// report sends a pod's record, with its run if it has one.
func report(p *jobs.Pod, record any, found bool, folder *results.Folder) (jobs.Outcome, error) {
	outcome := jobs.Clean
	if found {
		outcome = jobs.Found
	}
	data, err := json.Marshal(record)
	switch {
	case err != nil:
		return outcome, err
	case folder == nil:
		return outcome, p.Send(data)
	case found: // packing the folder takes time, in which the pod may be killed
		if err := p.Send(data); err != nil {
			return outcome, err
		}
	}
	return outcome, p.SendFile(data, func(w io.Writer) error {
		_, err := results.Export(folder, w)
		return err
	})
}
