package child

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
	"soak/internal/input/runspec"
	"soak/results"
)

// scripted is a runner whose child is a shell script.
func scripted(t *testing.T, script string) Runner {
	t.Helper()
	r := Runner{Program: filepath.Join(t.TempDir(), "soak"), Out: t.TempDir()}
	if err := os.WriteFile(r.Program, []byte("#!/bin/sh\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	return r
}

// unjudged stores a run without a verdict, and returns its id.
func unjudged(t *testing.T, out string, crashed bool) string {
	t.Helper()
	const start = 1_000e9
	run := &history.Run{Format: history.FormatVersion, Driver: "process", Nodes: 3, ElectionInterval: 2e9, SessionTimeout: 1e9, Phases: []history.Phase{{Name: "start", Start: start}}}
	f, err := results.Create(out, "x", run)
	if err != nil {
		t.Fatal(err)
	}
	rec, err := history.NewRecorder(f.Path())
	if err != nil {
		t.Fatal(err)
	}
	rec.Event(history.Event{Time: start, Body: &history.Exit{Of: 1, Code: 1, Asked: !crashed}})
	if err := rec.Close(); err != nil {
		t.Fatal(err)
	}
	return run.ID
}

func TestAKilledRunIsJudgedOnlyIfItHasAViolation(t *testing.T) {
	for crashed, want := range map[bool]Ending{true: Judged, false: Lost} {
		r := scripted(t, `echo '{"type":"start","id":"'$RUN'"}'; kill -KILL $$`)
		t.Setenv("RUN", unjudged(t, r.Out, crashed))
		got := r.Do(t.Context(), runspec.Spec{}, 0, io.Discard)
		if got.Ending != want || got.Folder == nil || (got.Report != nil) != crashed || (got.Err == nil) != crashed {
			t.Errorf("with a crashed node: %v; got %+v", crashed, got)
		}
	}
}

// stopOnWrite ends a context once the child has logged something.
type stopOnWrite context.CancelFunc

func (stop stopOnWrite) Write(p []byte) (int, error) {
	stop()
	return len(p), nil
}

func TestAnEvictedPodJudgesItsInterruptedRun(t *testing.T) {
	for transient, want := range map[bool]Ending{true: Judged, false: Stopped} {
		r := scripted(t, `echo '{"type":"start","id":"'$RUN'"}'; echo running >&2; exec sleep 60`)
		r.Transient = transient
		t.Setenv("RUN", unjudged(t, r.Out, true))
		ctx, stop := context.WithCancel(t.Context())
		if got := r.Do(ctx, runspec.Spec{}, 0, stopOnWrite(stop)); got.Ending != want {
			t.Errorf("in a pod: %v; got %+v", transient, got)
		}
	}
}

func TestEndingsWithoutAVerdict(t *testing.T) {
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if got := scripted(t, "exit 0").Do(stopped, runspec.Spec{}, 0, io.Discard); got.Ending != Stopped || got.Err == nil {
		t.Errorf("stopped: %+v", got)
	}
	if got := scripted(t, `echo '{"type":"error","message":"no image","exit":2}'`).Do(t.Context(), runspec.Spec{}, 0, io.Discard); got.Ending != Refused {
		t.Errorf("refused: %+v", got)
	}
	overdue := -hangsAfter(runspec.Spec{}, 0) // so that its time is over at once
	if got := scripted(t, "exec sleep 60").Do(t.Context(), runspec.Spec{}, overdue, io.Discard); got.Ending != Lost || !strings.Contains(fmt.Sprint(got.Err), "hung") {
		t.Errorf("hung: %+v", got)
	}
}

func TestVariablesTravelOnStandardInput(t *testing.T) {
	var said strings.Builder
	scripted(t, `read -r spec; echo "arguments: $*" >&2; echo "$spec" >&2`).Do(t.Context(), runspec.Spec{Set: map[string]string{"password": "made-up"}}, 0, &said)
	arguments, input, _ := strings.Cut(said.String(), "\n")
	s, err := ReadSpec(strings.NewReader(input))
	if strings.Contains(arguments, "made-up") || err != nil || s.Set["password"] != "made-up" {
		t.Errorf("%s: %v", &said, err)
	}
}

func TestAChildOfAnotherBuildRefusesTheRun(t *testing.T) {
	for build, refused := range map[string]bool{runspec.OwnBuild(): false, "another": true} {
		if _, err := ReadSpec(strings.NewReader(`{"Build":"` + build + `"}`)); (err != nil) != refused {
			t.Errorf("%s: %v", build, err)
		}
	}
}
