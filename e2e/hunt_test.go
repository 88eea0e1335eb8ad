package e2e

import (
	"encoding/json"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"soak/internal/testkit/longtest"
	"soak/results/huntreport"
	"soak/results/track"
)

// The second hunt has a build without the bug, and the folder of the first.
func TestLongAHuntFindsABugAndTheNextSaysThatItIsGone(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	dir := t.TempDir()
	hunt := func(flags ...string) (r huntreport.Result, exit int) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), binary, append([]string{"hunt", "--driver", "process", "--time", "30s", "--jobs", "1", "--json"}, flags...)...)
		cmd.Dir = dir
		out, _ := cmd.Output() // the exit code says more
		if err := json.Unmarshal(out, &r); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return r, cmd.ProcessState.ExitCode()
	}
	first, exit := hunt("--bug", "sequence-gap-accepted")
	if exit != 1 || first.Failures[0].ID != "probe:sequence-gap" {
		t.Fatalf("exit code %d: %+v", exit, first)
	}
	again := exec.CommandContext(t.Context(), binary, strings.Fields(first.Failures[0].Reproduce)[1:]...)
	if out, _ := again.CombinedOutput(); again.ProcessState.ExitCode() != 1 {
		t.Errorf("%s does not show it:\n%s", first.Failures[0].Reproduce, out)
	}
	second, exit := hunt()
	isGone := false
	for _, f := range second.Findings() {
		isGone = isGone || f.ID == "probe:sequence-gap" && f.Presence == track.Gone
	}
	if exit != 3 || !isGone || len(second.Earlier) != 1 { // so short a hunt has no run under faults
		t.Errorf("exit code %d: %+v", exit, second)
	}
}

func TestLongAHuntFailsOnlyForWhatItsBaselineLacks(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	dir := t.TempDir()
	hunt := func(flags ...string) (out []byte, exit int) {
		cmd := exec.CommandContext(t.Context(), binary, append([]string{"hunt", "--driver", "process", "--time", "1m", "--jobs", "2", "--json"}, flags...)...)
		cmd.Dir = dir
		out, _ = cmd.Output() // the exit code says more
		return out, cmd.ProcessState.ExitCode()
	}
	for _, baseline := range []string{"bug=sequence-gap-accepted", "soak=/bin/false"} {
		if out, exit := hunt("--bug", "sequence-gap-accepted", "--baseline", baseline); exit != 2 {
			t.Errorf("%s is the same build, or does not start; exit code %d: %s", baseline, exit, out)
		}
	}
	dir = t.TempDir()
	flags := []string{"--bug", "sequence-gap-accepted", "--bug", "end-keeps-epoch", "--baseline", "bug=sequence-gap-accepted"}
	out, exit := hunt(flags...)
	for more := 2; more > 0 && exit == 3; more-- { // the baseline's results are cached, so a slow machine only needs further hunts
		out, exit = hunt(flags...)
	}
	var r huntreport.Result
	if err := json.Unmarshal(out, &r); err != nil || exit != 1 {
		t.Fatalf("exit code %d, %v: %s", exit, err, out)
	}
	isOldGap := func(f huntreport.Finding) bool { return f.ID == "probe:sequence-gap" && f.Comparison == track.Old }
	if !slices.ContainsFunc(r.Findings(), isOldGap) {
		t.Errorf("the bug of both builds is not old: %s", out)
	}
}

func TestLongAHuntNeedsNoImageOnEachDriver(t *testing.T) {
	longtest.Mark(t) // It is not parallel: making the image and probing must fit into the hunt's time.
	eachDriver(t, func(t *testing.T, driver string) {
		if driver != "docker" {
			t.Skip("the test above has processes")
		}
		cmd := exec.CommandContext(t.Context(), binary, "hunt", "--driver", driver, "--bug", "sequence-gap-accepted", "--time", "30s", "--jobs", "1", "--json")
		cmd.Dir = t.TempDir()
		out, _ := cmd.Output() // the exit code says more
		var r huntreport.Result
		if err := json.Unmarshal(out, &r); err != nil || cmd.ProcessState.ExitCode() != 1 {
			t.Fatalf("%v, %v: %s", cmd.ProcessState, err, out)
		}
		if !slices.ContainsFunc(r.Findings(), func(f huntreport.Finding) bool { return strings.Contains(f.Reproduce, "--driver docker") }) {
			t.Errorf("no command repeats a finding in containers: %s", out)
		}
	})
}
