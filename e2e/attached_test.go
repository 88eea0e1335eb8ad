package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/testkit/longtest"
)

// Soak watches a cluster that it was not told more of than an address, while somebody else kills a node.
func TestLongWatchingAClusterThatRuns(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	b := newByHand(t)
	i := b.up("process")
	ours := func() bool {
		return slices.ContainsFunc(b.status().Partitions, func(p struct {
			Topic  string
			Leader int32
			ISR    []int32
		}) bool {
			return strings.HasPrefix(p.Topic, "soak-") && len(p.ISR) == 3
		})
	}
	run := startRun(t, b.env, "--bootstrap", i.Bootstrap[1], "--rate", "400")
	records, err := kgo.NewClient(kgo.SeedBrokers(i.Bootstrap...), kgo.ConsumeRegex(), kgo.ConsumeTopics("soak-.*"), kgo.MetadataMinAge(100*time.Millisecond), kgo.MetadataMaxAge(time.Second))
	if err != nil {
		t.Fatal(err)
	}
	defer records.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	read := func(n int) {
		for ; n > 0; n -= records.PollFetches(ctx).NumRecords() {
			if ctx.Err() != nil {
				t.Fatal("the load has ceased")
			}
		}
	}
	read(2000) // twice what a run needs to hold
	b.soak("cluster", "fault", "kill", "n2")
	read(600)
	b.soak("cluster", "heal")
	folder := filepath.Join(run.out, "latest")
	eventually(t, patience, "the run to record that the node was away", func() bool {
		faults, _ := os.ReadFile(filepath.Join(folder, history.FaultsFile)) // it may not be there yet
		return strings.Contains(string(faults), history.BrokerAway)
	})
	run.interrupt(t)
	r := result{exit: run.cmd.ProcessState.ExitCode()}
	verdict, err := os.ReadFile(filepath.Join(folder, "verdict.json"))
	if err = errors.Join(err, json.Unmarshal(verdict, &r.report)); err != nil {
		t.Fatal(err)
	}
	if r.exit != 0 || r.outcomeOf("acked-records") != "holds" || r.outcomeOf("replica-agreement") != "holds" || r.outcomeOf("single-leader-proposing") != "not-applicable" {
		r.fail(t, "a cluster that lost nothing")
	}
	if ours() {
		t.Error("the run's topic is left")
	}
}
