package metrics_test

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"soak/campaign"
	"soak/cmd/soak/internal/metrics"
)

func TestWhatTheCampaignKnows(t *testing.T) {
	c := &metrics.Campaign{Scenario: "quick", Bugs: "lost-wakeup", From: 7, Wanted: 100, Version: "1", Memory: func() []int64 { return []int64{64 << 20, 0} }}
	if err := c.Listen("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	info := `soak_campaign_info{bugs="lost-wakeup",from="7",scenario="quick",version="1"} 1`
	if got := ask(t, c.URL()); !strings.Contains(got, info) || !strings.Contains(got, "soak_campaign_seeds_wanted 100\n") || strings.Contains(got, "soak_campaign_seeds_total") {
		t.Errorf("before the first answer:\n%s", got)
	}
	tally := campaign.NewTally([]string{"kill"})
	recovery, records := campaign.Class{Checker: "recovery", Kind: "late"}, campaign.Class{Checker: "acked-records", Kind: "lost"}
	tally.Add(&campaign.Answer{Failures: []campaign.Failure{{Class: recovery}, {Class: records}}})
	tally.Add(&campaign.Answer{Seed: 1, Failures: []campaign.Failure{{Class: recovery}}})
	tally.Add(&campaign.Answer{Seed: 2, Failures: []campaign.Failure{{Class: recovery}}})
	tally.Seeds, tally.Rechecked, tally.Faults, tally.Virtual, tally.Events = 40, 2, 90, 90*time.Minute, 12345
	for _, state := range campaign.States()[5:] {
		tally.Met["kill/"+state] = 1
	}
	c.Progress(tally, 9, 2*time.Second)
	got := ask(t, c.URL())
	for _, want := range []string{
		info, "soak_campaign_seeds_total 40", "soak_campaign_seeds_failed_total 3", "soak_campaign_seeds_rechecked_total 2", "soak_campaign_failure_kinds 2",
		`soak_campaign_failures_total{checker="recovery"} 3`, `soak_campaign_failures_total{checker="acked-records"} 1`, "soak_campaign_simulated_seconds_total 5400",
		"soak_campaign_events_total 12345", "soak_campaign_faults_total 90", "soak_campaign_coverage_holes 5", "soak_campaign_seeds_per_second 4.5",
		`soak_campaign_worker_memory_bytes{worker="1"} 6.7108864e+07`,
	} {
		if !strings.Contains(got, want+"\n") {
			t.Errorf("nothing of %s in:\n%s", want, got)
		}
	}
	if strings.Contains(got, `worker="2"`) {
		t.Errorf("memory of a worker that has not told:\n%s", got)
	}
	problems, err := promlint.New(strings.NewReader(got)).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("promtool would say: %v, %v", problems, err)
	}
}

func TestNoCampaign(t *testing.T) {
	var c metrics.Campaign
	c.Progress(campaign.NewTally(nil), 1, time.Second)
	if err := c.Close(); err != nil {
		t.Error(err)
	}
}
