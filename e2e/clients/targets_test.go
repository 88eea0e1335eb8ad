package clients_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soakkafka/cluster"
)

// target is a cluster that clients talk to.
type target struct {
	bootstrap string
	kill      func(node int32) error // with SIGKILL; the node comes back by itself, or is not needed
}

// soak starts three nodes of the reference broker, or what else the arguments of "soak cluster up" say. They end with
// the test.
func soak(t *testing.T, args ...string) target {
	t.Helper()
	dir, err := os.MkdirTemp("", "soak") // short: the owner's socket lies in it
	if err != nil {
		t.Fatal(err)
	}
	binary := filepath.Join(programs, "soak")
	if out, err := exec.Command("go", "build", "-C", "../..", "-o", binary, "./cmd/soak").CombinedOutput(); err != nil {
		t.Fatalf("building soak: %v\n%s", err, out)
	}
	run := func(args ...string) ([]byte, error) {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
		defer cancel()
		cmd := exec.CommandContext(ctx, binary, append([]string{"cluster"}, args...)...)
		cmd.Env, cmd.Stderr = append(os.Environ(), "XDG_STATE_HOME="+dir), os.Stderr
		return cmd.Output()
	}
	t.Cleanup(func() {
		if _, err := run("down"); err != nil {
			t.Errorf("ending the cluster: %v", err)
		}
		os.RemoveAll(dir)
	})
	out, err := run(append([]string{"up", "-d", "--json", "--driver", "process"}, args...)...)
	if err != nil {
		t.Fatalf("starting the cluster: %v", err)
	}
	var up struct{ Bootstrap []string }
	if err := json.Unmarshal(out, &up); err != nil {
		t.Fatal(err)
	}
	return target{strings.Join(up.Bootstrap, ","), func(node int32) error {
		_, err := run("fault", "kill", fmt.Sprintf("n%d", node), "--for", "5s")
		return err
	}}
}

// kafka starts three brokers of Apache Kafka, which end with the test.
func kafka(t *testing.T) target {
	t.Helper()
	c, err := cluster.Start(t.Context(), cluster.Options{Logf: t.Logf, Config: map[string]string{
		"transaction.abort.timed.out.transaction.cleanup.interval.ms": "500", // spares waiting for 10 s
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return target{strings.Join(c.Addrs(), ","), func(node int32) error { return c.Kill(int(node)) }}
}
