package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"soak/chaos"
	"soak/internal/testkit/longtest"
)

// sleeper is a broker whose pod is this machine.
func sleeper(t *testing.T) *Broker {
	t.Helper()
	fakeKubectl(t, `while [ "$1" != -- ]; do shift; done; shift; exec "$@"`)
	cmd := exec.Command("sleep", "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	return &Broker{process: &process{pid: cmd.Process.Pid}}
}

func isStopped(b *Broker) bool {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", b.process.pid))
	return stopped(string(stat))
}

func eventually(t *testing.T, what string, is func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for !is() {
		if time.Sleep(10 * time.Millisecond); ctx.Err() != nil {
			t.Fatalf("never: %s", what)
		}
	}
}

func TestAPauseEndsHoweverItsRunnerDoes(t *testing.T) {
	longtest.Medium(t)
	for name, end := range map[string]func(*pause){
		"healed": func(p *pause) {
			if _, err := p.heal(t.Context()); err != nil {
				t.Error(err)
			}
		},
		"the input ends":         func(p *pause) { p.lease.stream.In.Close() },
		"the runtime kills exec": func(p *pause) { p.lease.stream.Kill() },
	} {
		b, p := sleeper(t), &pause{}
		if evidence, err := p.strike(t.Context(), b); err != nil || len(evidence) == 0 || !isStopped(b) {
			t.Fatalf("%s: %v, %v", name, evidence, err)
		}
		end(p)
		eventually(t, name+": it runs, and a probe says so", func() bool {
			_, err := p.probe()
			return !isStopped(b) && errors.Is(err, chaos.ErrLapsed)
		})
	}
}

// A laptop that sleeps closes no connection.
func TestAPauseEndsWhenItsRunnerIsSilent(t *testing.T) {
	longtest.Medium(t)
	b := sleeper(t)
	stream, err := b.kubectl.Start(b.shell(true, holdPause, fmt.Sprint(b.process.pid), "2")...)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.In.Close()
	eventually(t, "it is stopped", func() bool { return isStopped(b) })
	eventually(t, "it runs", func() bool { return !isStopped(b) })
}
