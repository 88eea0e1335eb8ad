package kubernetes_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"soakkubernetes/cluster"
)

// What the tests share. Each part is made when a test first asks for it.
var (
	scratch string
	started *cluster.Cluster

	missing = sync.OnceValue(func() error { return cluster.Missing(context.Background()) })

	sharedCluster = sync.OnceValues(func() (c *cluster.Cluster, err error) {
		if dir := os.Getenv("SOAK_KUBERNETES"); dir != "" {
			started, err = cluster.Attach(dir)
		} else {
			started, err = cluster.Start(context.Background(), cluster.Options{MaxRestartDelay: 2 * time.Second})
		}
		return started, err
	})

	builtSoak = sync.OnceValues(func() (string, error) {
		if path := os.Getenv("SOAK"); path != "" {
			return filepath.Abs(path)
		}
		path := filepath.Join(scratch, "soak")
		cmd := exec.Command("go", "build", "-C", "../..", "-o", path, "./cmd/soak")
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0") // it also runs in images without libraries
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("building soak: %w\n%s", err, out)
		}
		return path, nil
	})
)

func TestMain(m *testing.M) {
	cluster.Serve()
	os.Setenv("SOAK_VERBOSE", "1") // the tests read the whole verdict
	var err error
	if scratch, err = os.MkdirTemp("", "soak-tests-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	code := m.Run()
	if started != nil {
		if err := started.Stop(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			code = 1
		}
	}
	os.RemoveAll(scratch)
	os.Exit(code)
}

// needs skips a test for the given reason, if there is one. With CI=true it fails the test.
func needs(t *testing.T, reason error) {
	t.Helper()
	if reason == nil {
		return
	}
	if os.Getenv("CI") == "true" {
		t.Fatalf("CI=true, and this test cannot run: %v", reason)
	}
	t.Skip(reason)
}

// kube is the cluster of all tests.
func kube(t *testing.T) *cluster.Cluster {
	t.Helper()
	needs(t, missing())
	c, err := sharedCluster()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// soakBinary is the path of a static soak.
func soakBinary(t *testing.T) string {
	t.Helper()
	path, err := builtSoak()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// eventually fails the test unless try succeeds within three minutes.
func eventually(t *testing.T, try func() error) {
	t.Helper()
	deadline := time.Now().Add(3 * time.Minute)
	for err := try(); err != nil; err = try() {
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
		time.Sleep(250 * time.Millisecond)
	}
}
