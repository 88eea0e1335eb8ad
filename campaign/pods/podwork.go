// Package pods splits campaigns and gates into the units of campaign/jobs. It has both ends of
// each: what a pod does, and how its results become the same journal and run folders as on one
// machine. The command line calls it for --on kubernetes, and in the pods.
//
//	c, err := podwork.NewCampaign(options, seedsPerPod, parallelism)
//	session := jobs.New(c.Work, podOptions, namespace)
//	tally, missing, err := c.Run(ctx, session)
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
	"soak/campaign/jobs"
	"soak/chaos/sim"
	"soak/checkers"
	"soak/internal/version"
	"soak/results"
)

// The kinds of work.
const (
	campaignKind = "campaign"
	gateKind     = "gate"
)

// Tools are what a pod needs of the command line.
type Tools struct {
	Pool func(workers int) *campaign.Pool
	// Run does `soak` with these words in a process of its own. An error says why there is no verdict.
	Run func(words []string, progress io.Writer) (*results.Folder, error)
}

// Do does a pod's unit, and writes files into the working directory.
func Do(ctx context.Context, p *jobs.Pod, t Tools) (jobs.Outcome, error) {
	switch p.Kind {
	case campaignKind:
		return doSeeds(ctx, p, t)
	case gateKind:
		return doRun(ctx, p, t)
	}
	return "", fmt.Errorf("unknown kind of work %q", p.Kind)
}

// Build is this program's. Its first call simulates a run, so nothing else in the process may use
// randomness meanwhile (see sim.Run).
var Build = sync.OnceValue(func() jobs.Build {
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
