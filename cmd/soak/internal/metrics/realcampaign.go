package metrics

import (
	"soak/campaign/servers"
)

// RealProgress takes how far a campaign on a profile has come.
func (c *Campaign) RealProgress(t *servers.Tally) {
	failures := map[string]int{}
	for _, g := range t.Groups {
		failures[g.Checker] += len(g.Seeds)
		for checker, n := range g.Also {
			failures[checker] += n
		}
	}
	now := append(seedMetrics(t.Seeds, t.Failed, len(t.Groups), t.AllFaults(), failures),
		counter("soak_campaign_run_seconds_total", "Time of all runs on real clusters.", t.Took.Seconds()))
	for _, outcome := range []servers.Outcome{servers.Held, servers.Violated, servers.Inconclusive, servers.Broken} {
		now = append(now, counter("soak_campaign_runs_total", "Runs on real clusters, with repeats, by how they ended.", t.Runs[outcome], "outcome", string(outcome)))
	}
	c.show(now)
}
