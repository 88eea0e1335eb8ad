package metrics

import (
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"soak/campaign"
	"soak/campaign/clusters"
	"soak/results/listing"
)

// Campaign is the endpoint of a campaign. Its methods may be called from any goroutine. One that
// does not listen shows nothing.
type Campaign struct {
	Scenario string // "": each seed draws its own
	Profile  string // "": the simulator
	Bugs     string
	From     uint64
	Wanted   uint64 // seeds; 0: it ends by time
	Version  string
	Memory   func() []int64 // of each worker, 0 where none has told; asked whenever somebody looks; nil: no workers

	endpoint
	mu       sync.Mutex
	progress []prometheus.Metric // nil before the first answer: counters that began at 0 and jumped to what the journal holds would look like a rate
}

// Listen opens the endpoint at an address that Addr gave.
func (c *Campaign) Listen(addr string) error { return c.listen(addr, c) }

// Progress takes how far the campaign has come: this process has done so many seeds in that time.
func (c *Campaign) Progress(t *campaign.Tally, done uint64, took time.Duration) {
	if c.http == nil {
		return
	}
	c.show(append(seedMetrics(&t.SeedTally),
		counter("soak_campaign_seeds_rechecked_total", "Seeds that were simulated twice, and had to come out the same.", t.Rechecked),
		counter("soak_campaign_simulated_seconds_total", "Virtual time of all runs.", t.Virtual.Seconds()),
		counter("soak_campaign_events_total", "Events of all runs.", t.Events),
		gauge("soak_campaign_coverage_holes", "Pairs of a fault's kind and a cluster's state that no run has met yet.", len(t.Holes())),
		gauge("soak_campaign_seeds_per_second", "Seeds done a second, since this process began.", float64(done)/max(took, time.Millisecond).Seconds()),
	))
}

// RealProgress takes how far a campaign on a profile has come.
func (c *Campaign) RealProgress(t *clusters.Tally) {
	now := append(seedMetrics(&t.SeedTally), counter("soak_campaign_run_seconds_total", "Time of all runs on real clusters.", t.Took.Seconds()))
	for _, outcome := range []listing.Verdict{clusters.Held, clusters.Violated, clusters.Inconclusive, clusters.Broken} {
		now = append(now, counter("soak_campaign_runs_total", "Runs on real clusters, with repeats, by how they ended.", t.Runs[outcome], "outcome", string(outcome)))
	}
	c.show(now)
}

// seedMetrics are those of every campaign.
func seedMetrics(t *campaign.SeedTally) []prometheus.Metric {
	rows, failures := t.Rows(), map[string]int{}
	for _, row := range rows {
		failures[row.Checker] += len(row.Seeds)
		for checker, n := range row.Also {
			failures[checker] += n
		}
	}
	now := []prometheus.Metric{
		counter("soak_campaign_seeds_total", "Seeds done, with those that an earlier call had done.", t.Seeds),
		counter("soak_campaign_seeds_failed_total", "Seeds whose run violated something.", t.Failed),
		gauge("soak_campaign_failure_kinds", "Different failures, by their identity.", len(rows)),
		counter("soak_campaign_faults_total", "Faults injected in all runs.", t.Faults),
	}
	for checker, n := range failures {
		now = append(now, counter("soak_campaign_failures_total", "Failures by the checker that saw them. A seed may have several.", n, "checker", checker))
	}
	return now
}

func (c *Campaign) show(now []prometheus.Metric) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.progress = now
}

// Collect is of prometheus.Collector.
func (c *Campaign) Collect(ch chan<- prometheus.Metric) {
	ch <- gauge("soak_campaign_info", "1, with what the campaign is: its scenario (empty: each seed draws its own), the injected bugs, the first seed.", 1,
		"scenario", c.Scenario, "bugs", c.Bugs, "from", strconv.FormatUint(c.From, 10), "version", c.Version)
	if c.Wanted > 0 {
		ch <- gauge("soak_campaign_seeds_wanted", "Seeds that the campaign is to do. Absent where it ends by time.", c.Wanted)
	}
	if c.Profile != "" {
		ch <- gauge("soak_campaign_profile_info", "1, with the profile of a campaign on real clusters.", 1, "profile", c.Profile)
	}
	var workers []int64
	if c.Memory != nil {
		workers = c.Memory()
	}
	for i, bytes := range workers {
		if bytes > 0 {
			ch <- gauge("soak_campaign_worker_memory_bytes", "Resident memory of a worker process, as of its last result. Absent before that.", bytes, "worker", strconv.Itoa(i+1))
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range c.progress {
		ch <- m
	}
}
