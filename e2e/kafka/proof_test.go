package kafka_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"

	"soakkafka/cluster"
)

var record = flag.Bool("record", false, "record the histories in checkers/testdata/kafka again")

// Changed histories prove the checkers. This proves that the clients record what a broker got
// wrong.
func TestFalsifiedAnswersDoNotHold(t *testing.T) {
	besideAnother(t)
	c := start(t, cluster.Options{Version: *version, Brokers: 2, FromZero: true})
	for _, x := range []struct {
		name                   string
		falsify                func(fetched)
		checker, outcome, says string
	}{
		{"a replica refuses", func(f fetched) {
			if !f.consumer && f.broker == 0 && f.Partition == 0 {
				f.ErrorCode, f.RecordBatches = kerr.NotLeaderForPartition.Code, nil
			}
		}, "acked-records", "inconclusive", "-0 on n0 was never read"},
		{"true answers", func(fetched) {}, "phantom-read", "holds", "replicas hold the same bytes"},
		{"consumers skip", func(f fetched) {
			if b := f.RecordBatches; f.consumer && len(b) > 0 {
				rest := kbin.Reader{Src: b}
				rest.Int64() // the first batch: its offset, then its length and bytes
				rest.Bytes()
				f.RecordBatches = rest.Src
			}
		}, "phantom-read", "violated", `"read-skipped"`},
		{"consumers get corrupt batches", func(f fetched) {
			if b := f.RecordBatches; f.consumer && len(b) > 0 {
				b[len(b)-1] ^= 1
			}
		}, "phantom-read", "violated", `"read-corrupt"`},
		{"consumers get only errors", func(f fetched) {
			if f.consumer {
				f.ErrorCode, f.RecordBatches = kerr.UnknownServerError.Code, nil
			}
		}, "phantom-read", "inconclusive", "UNKNOWN_SERVER_ERROR"},
		{"consumers are always sent to another leader", func(f fetched) {
			if f.consumer {
				f.ErrorCode, f.RecordBatches = kerr.NotLeaderForPartition.Code, nil
			}
		}, "phantom-read", "inconclusive", "consumers read nothing"},
		{"the high watermark of broker 0 goes back", func(f fetched) {
			if f.consumer && f.broker == 0 && f.HighWatermark > 0 {
				f.HighWatermark = 1<<30 - f.HighWatermark
			}
		}, "high-watermark", "violated", "n0, asked as leader"},
	} {
		t.Run(x.name, func(t *testing.T) {
			args := []string{"run", "--bootstrap", c.Addrs()[0], "--records", "plain"}
			for id, addr := range c.Addrs() {
				args = append(args, "--map", fmt.Sprintf("%d=%s", id, falsifier{t, id, addr, x.falsify}.listen()))
			}
			run := soakIn(t, folder(t), args...)
			run.awaitWrites(t, 500, 0, 1)
			run.interrupt(t)
			if _, of := run.verdict(t); of[x.checker] != x.outcome || !strings.Contains(run.read("verdict.json"), x.says) {
				t.Errorf("want %s %s, with %s; got %v", x.checker, x.outcome, x.says, of)
			}
		})
	}
}

// prove changes the history of a finished run in many ways. Each checker that holds must notice
// one.
func (r *soakRun) prove(t *testing.T, flags ...string) {
	t.Helper()
	dir, err := filepath.Abs(filepath.Join(r.dir, "results", "latest"))
	if err != nil {
		t.Fatal(err)
	}
	args := []string{"test", "-C", "../..", "-count=1", "-vet=off", "./checkers", "-run", "^TestWhatHoldsOnKafkaCanFail$", "-history", dir}
	if out, err := exec.CommandContext(t.Context(), "go", append(args, flags...)...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestRecordHistories(t *testing.T) {
	if !*record {
		t.Skip("it needs -record")
	}
	onProfile := func(t *testing.T, name string) *soakRun {
		scenario, err := os.ReadFile("../../checkers/testdata/kafka/" + name + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		return onFreshNodes(t, string(scenario))
	}
	t.Run("profile", func(t *testing.T) {
		run := onProfile(t, "profile")
		run.holds(t)
		run.prove(t, "-store", "profile")
	})
	// These two need not cover enough. TestEveryCheckerCanFailOnKafka says if they lack something.
	t.Run("recreated", func(t *testing.T) {
		run := onProfile(t, "recreated")
		run.end(t)
		run.prove(t, "-store", "recreated")
	})
	t.Run("coordinators", func(t *testing.T) {
		scenario, err := filepath.Abs("../../checkers/testdata/kafka/coordinators.yaml")
		if err != nil {
			t.Fatal(err)
		}
		c := start(t, cluster.Options{Version: *version, Brokers: 1, Features: []string{"transaction.version=0"}})
		run := soakIn(t, folder(t), "run", scenario, "--bootstrap", c.Addrs()[0], "--records", "plain")
		run.end(t)
		run.prove(t, "-store", "coordinators")
	})
	t.Run("attached", func(t *testing.T) {
		c := start(t, cluster.Options{Version: *version, Config: shortSession, FromZero: true})
		nodes, err := c.Commands()
		if err != nil {
			t.Fatal(err)
		}
		// The first fault of this seed is a pause that lasts long enough for progress.
		run := soakIn(t, folder(t), "run", "--bootstrap", c.Addrs()[0], "--commands", nodes, "--yes", c.ID(),
			"--seed", "2", "--metadata", "--rate", "40", "--records", "plain")
		run.await(t, "faults.jsonl", wholeAgain, 1)
		if code := run.interrupt(t); code != 0 {
			t.Fatalf("exit code %d", code)
		}
		run.prove(t, "-store", "attached")
	})
	// Only a run that watches has enough time without faults for errors-quiet.
	t.Run("watched", func(t *testing.T) {
		c := start(t, cluster.Options{Version: *version, FromZero: true})
		run := soakIn(t, folder(t), "run", "--bootstrap", c.Addrs()[0], "--rate", "80", "--records", "plain")
		run.awaitWrites(t, 2400, 0, 1, 2)
		if err := c.Restart(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		if code := run.interrupt(t); code != 0 {
			t.Fatalf("exit code %d", code)
		}
		run.prove(t, "-store", "watched")
	})
}
