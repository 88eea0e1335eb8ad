package kubernetes_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"soakkubernetes/cluster"
)

// soakRun is a soak command under way.
type soakRun struct {
	cmd   *exec.Cmd
	dir   string // its working folder, and its XDG_STATE_HOME
	log   string // a file, because a guard that outlives soak would hold a pipe open
	ended chan struct{}
}

// startSoak starts soak in a new folder, with a user's access to Kubernetes.
func startSoak(t *testing.T, user *cluster.Access, args ...string) *soakRun {
	t.Helper()
	return startSoakIn(t, t.TempDir(), user, args...)
}

// startSoakIn starts soak in a folder. It is killed after 15 minutes, and with the test.
func startSoakIn(t *testing.T, dir string, user *cluster.Access, args ...string) *soakRun {
	t.Helper()
	path := soakBinary(t)
	log, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	t.Cleanup(cancel)
	r := &soakRun{cmd: exec.CommandContext(ctx, path, args...), dir: dir, log: log.Name(), ended: make(chan struct{})}
	r.cmd.Dir, r.cmd.Stdout, r.cmd.Stderr = dir, log, log
	r.cmd.Env = append(append(os.Environ(), user.Env()...), "XDG_STATE_HOME="+dir)
	if err := r.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	go func() {
		defer close(r.ended)
		_ = r.cmd.Wait() // the exit code says it
	}()
	t.Cleanup(func() {
		<-r.ended
		if t.Failed() {
			t.Logf("soak %s:\n%s", strings.Join(args, " "), r.output())
		}
	})
	return r
}

// wait waits for soak's end, and returns its exit code.
func (r *soakRun) wait() int {
	<-r.ended
	return r.cmd.ProcessState.ExitCode()
}

// output is what soak has printed so far, on both streams.
func (r *soakRun) output() string {
	text, err := os.ReadFile(r.log)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// awaitOutput waits until soak has printed a text, and fails the test if it ends without.
func (r *soakRun) awaitOutput(t *testing.T, text string) {
	t.Helper()
	for ended := false; !strings.Contains(r.output(), text); {
		if ended {
			t.Fatalf("soak ended without printing %q", text)
		}
		select {
		case <-r.ended:
			ended = true
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (r *soakRun) signal(t *testing.T, s os.Signal) {
	t.Helper()
	if err := r.cmd.Process.Signal(s); err != nil {
		t.Fatalf("sending %v to soak: %v", s, err)
	}
}
