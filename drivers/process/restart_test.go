package process

import (
	"strings"
	"testing"

	"soak/chaos"
	"soak/internal/testkit/longtest"
	"soak/servers"
)

func TestWhoIsAtFaultIfANodeDoesNotStartAgain(t *testing.T) {
	for name, c := range map[string]struct {
		script, reason string
		ofServer       bool
	}{
		"a panic": {
			`printf 'panic: torn index\n\ngoroutine 1 [running]:\nmain.load()\n\t/src/main.go:7\n'; for i in $(seq 300); do printf 'main.idle()\n\t/src/main.go:9\n'; done; exit 2`,
			"panic: torn index, in main.load (main.go:7)", true,
		},
		"no program": {"exec ./no-such-program", "no-such-program", false},
	} {
		t.Run(name, func(t *testing.T) {
			f := buildGuests(t)
			marker := t.TempDir() + "/started"
			wrapper := "if [ {{.ID}} = 1 ]; then if [ -e " + marker + " ]; then " + c.script + "; fi; touch " + marker + `; fi; exec "$@"`
			f.profile.Command = append([]string{"sh", "-c", wrapper, "sh"}, f.profile.Command...)
			if err := f.Start(f.ctx); err != nil {
				t.Fatal(err)
			}
			f.inject(t, chaos.Spec{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}})
			err := f.HealAll(f.ctx)
			if err == nil || !strings.Contains(err.Error(), c.reason) {
				t.Fatalf("got %v", err)
			}
			tails := f.sink.logLines("tail")
			if (servers.FailedRestarts(err) != nil) != c.ofServer || strings.Contains(strings.Join(tails, ""), c.reason) != c.ofServer {
				t.Errorf("got %v, with the tails %q", err, tails)
			}
		})
	}
}

func TestAKillAlsoEndsALaunchersChild(t *testing.T) {
	longtest.Medium(t)
	f := buildGuests(t)
	f.profile.Command = append([]string{"sh", "-c", `"$@"; exit $?`, "sh"}, f.profile.Command...)
	if err := f.Start(f.ctx); err != nil {
		t.Fatal(err)
	}
	f.inject(t, chaos.Spec{ID: 1, Kind: chaos.Kill, Nodes: []int32{1}})
	if err := f.HealAll(f.ctx); err != nil {
		t.Errorf("the old server is in the way: %v", err)
	}
}
