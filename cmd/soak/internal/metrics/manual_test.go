package metrics_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/campaign"
	"soak/campaign/clusters"
	"soak/chaos/runloop"
	"soak/cmd/soak/internal/metrics"
	"soak/history"
	"soak/internal/testkit/doctable"
)

type endpoint interface {
	Listen(addr string) error
	URL() string
	Close() error
}

// scraped is what an endpoint serves after fill has given it something of everything.
func scraped(t *testing.T, e endpoint, fill func()) string {
	t.Helper()
	if err := e.Listen("127.0.0.1:0"); err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	fill()
	return ask(t, e.URL())
}

var (
	described = regexp.MustCompile(`(?m)^# HELP (soak_\w+) .+\n# TYPE .*\n\w+(.*)`)
	label     = regexp.MustCompile(`(\w+)="`)
)

func TestManualListsTheMetrics(t *testing.T) {
	run := &metrics.Server{}
	text := scraped(t, run, func() {
		run.Begin(&history.Run{}, func() int { return 0 })
		run.Status(runloop.Status{Active: []history.Fault{{Kind: "kill"}}})
		run.Observe(&history.Metric{
			Acked: 1, LatencyP50: 1, LatencyP99: 1, LatencyMax: 1, DiskNanos: 1,
			Nodes: []history.NodeMetric{{Node: 1, Up: true, Memory: 1, Goroutines: 1, Descriptors: 1, Disk: 1, Cores: 1}},
		})
	})
	simulated := &metrics.Campaign{Wanted: 1, Memory: func() []int64 { return []int64{1} }}
	text += scraped(t, simulated, func() {
		tally := campaign.NewTally(nil)
		tally.Add(&campaign.Answer{Failures: []campaign.Failure{{Class: campaign.Class{Checker: "recovery"}}}})
		simulated.Progress(tally, 1, time.Second)
	})
	fresh := &metrics.Campaign{Profile: "kafka"}
	text += scraped(t, fresh, func() { fresh.RealProgress(&clusters.Tally{}) })

	var entries []string
	for _, m := range described.FindAllStringSubmatch(text, -1) {
		var labels []string
		for _, l := range label.FindAllStringSubmatch(m[2], -1) {
			labels = append(labels, l[1])
		}
		entry := m[1]
		if labels != nil {
			entry += "{" + strings.Join(labels, ",") + "}"
		}
		if !slices.Contains(entries, entry) {
			entries = append(entries, entry)
		}
	}
	doctable.Check(t, "docs/command-line.md", "metrics", doctable.Code(entries...)+"\n")
}
