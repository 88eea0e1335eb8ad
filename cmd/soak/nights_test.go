package main

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"soak/history"
	"soak/history/failure"
	"soak/internal/testkit/longtest"
	"soak/results/ledger"
)

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t *testing.T, text string, path ...string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(path...), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// twentyNights leaves the nights of March in dir/results. Their bugs have no label, as real ones.
func twentyNights(t *testing.T, dir string, slowing float64, bugs func(night int) []string) {
	for night := 1; night <= 20; night++ {
		slower := math.Pow(slowing, float64(night-1))
		writeFile(t, readFile(t, "testdata/night.yaml")+fmt.Sprintf("sim: {sync_min: %.0fus, sync_max: %.0fus}\n", 1000*slower, 3000*slower), dir, "night.yaml")
		words := []string{"run", "night.yaml", "--driver", "sim", "--seed", fmt.Sprint(night), "--label", fmt.Sprint("build-", night), "--out", "tonight", "-q"}
		for _, bug := range bugs(night) {
			words = append(words, "--bug", bug)
		}
		soakIn(t, dir, words...)
		made, _ := filepath.EvalSymlinks(filepath.Join(dir, "tonight", "latest")) // reading says so
		run, err := history.ReadRun(made)
		if err != nil {
			t.Fatal(err)
		}
		run.Bugs = nil
		to := filepath.Join(dir, "results", fmt.Sprintf("202603%02dT021700Z-night-%.8s", night, run.ID))
		if history.WriteRun(made, run) != nil || os.MkdirAll(filepath.Dir(to), 0o755) != nil || os.Rename(made, to) != nil {
			t.Fatal("the run was not moved")
		}
	}
}

func TestLongTwoBugsInTwentyNightsAreTwoFailures(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	dir := t.TempDir()
	if keep := os.Getenv("NIGHTS"); keep != "" { // for the manual's picture
		dir = keep
	}
	twentyNights(t, dir, 1.04, func(night int) (bugs []string) {
		if night >= 12 {
			bugs = append(bugs, "isr-shrink-before-commit")
		}
		if slices.Contains([]int{4, 9, 15, 19}, night) {
			bugs = append(bugs, "stale-epoch-served")
		}
		return bugs
	})
	soakIn(t, dir, "prune", "--keep", "3", "--violated")
	var got []string
	for line := range strings.Lines(soakIn(t, dir, "list", "--failures", "--json")) {
		var f struct {
			failure.Name
			Status    string
			Shown, Of int
			First     ledger.Build `json:"first_seen"`
			Good      ledger.Build `json:"last_good"`
		}
		if err := json.Unmarshal([]byte(line), &f); err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprintf("%s %s since %s, after %s, %d of %d", f.Words(), f.Status, f.First, f.Good, f.Shown, f.Of))
	}
	want := []string{ // the loss has a row for each fault that is blamed
		"isr-lacks-committed:while-leaving after partition open since build-12, after build-11, 8 of 8",
		"isr-lacks-committed:while-leaving after bridge open since build-15, after build-11, 3 of 3",
		"isr-lacks-committed:while-leaving after partition-one-way open since build-17, after build-11, 1 of 1",
		"isr-lacks-committed:while-leaving for an unknown reason open since build-16, after build-11, 1 of 1",
		"stale-epoch-served open since build-4, after build-3, 4 of 17",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q,\nwant %q", got, want)
	}
	if list := soakIn(t, dir, "list", "--failures"); !strings.Contains(list, "latency_p50 drifted by +") {
		t.Errorf("the drift is not marked:\n%s", list)
	}
	if left := soakIn(t, dir, "list"); strings.Count(left, "results/2026") != 4 || !strings.Contains(left, "2026-03-11") {
		t.Errorf("want the last three nights and the last good one:\n%s", left)
	}
}

func TestLongTwentyCleanNightsMarkNothing(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	dir := t.TempDir()
	twentyNights(t, dir, 1, func(int) []string { return nil })
	soakIn(t, dir, "prune", "--keep", "20") // it reads all measures, however slow the machine is
	if list := soakIn(t, dir, "list", "--failures"); list != "no failure in 20 runs under results\n\nreport  results/index.html\n" {
		t.Errorf("got\n%s", list)
	}
}

func TestLongAGateAcceptsOneBugAndNoOther(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	dir := t.TempDir()
	writeFile(t, readFile(t, "testdata/night.yaml"), dir, "night.yaml")
	gate := func(seeds, bugs, known string) string {
		writeFile(t, fmt.Sprintf("drivers: [sim]\nscenarios: [{scenario: night.yaml, seeds: [%s], bugs: [%s]}]\n%s", seeds, bugs, known), dir, "gate.yaml")
		return soakIn(t, dir, "gate", "gate.yaml")
	}
	const known = "isr-shrink-before-commit"
	out := gate("1, 2, 3, 4", known, "") // these seeds show each cause of the loss
	entry := regexp.MustCompile(`(?m)^known_failures:\n(  - .*\n)+`).FindString(out)
	names := regexp.MustCompile(`failure: [^,]+`).FindAllString(entry, -1) // one for each blamed fault
	if len(slices.Compact(names)) != 1 {
		t.Fatalf("want the entries of one failure in\n%s", out)
	}
	if out := gate("5, 6, 7, 8, 9, 10, 11", known, entry); !regexp.MustCompile(`(?ms)^PASSED .*^accepted .* records lost`).MatchString(out) {
		t.Errorf("new seeds do not pass with\n%s%s", entry, out)
	}
	for _, bugs := range []string{"acks-before-replication", known + ", acks-before-replication"} {
		if out := gate("5", bugs, entry); !strings.Contains(out, "\nFAILED  The only run was violated") {
			t.Errorf("%s passes:\n%s", bugs, out)
		}
	}
}

// Two nights of the recipe, each in a new checkout. The server is the black-box broker, and the
// hour is short.
func TestLongTheNightlyWorkflowCarriesItsHistory(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	var workflow struct {
		Jobs map[string]struct {
			Steps []struct {
				Name, Run, Uses string
				With            struct{ Path string }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(readFile(t, "../../docs/recipes/nightly.yml")), &workflow); err != nil {
		t.Fatal(err)
	}
	shorter := strings.NewReplacer("./soak.yaml", "black-box", "--time 1h", "--time 15s")
	cache, dir := "", ""
	for _, commit := range []string{"1111111111111111", "2222222222222222"} {
		dir = t.TempDir()
		for _, step := range workflow.Jobs["nightly"].Steps {
			switch {
			case strings.HasPrefix(step.Uses, "actions/cache/save"):
				cache = filepath.Join(dir, step.With.Path)
			case strings.HasPrefix(step.Uses, "actions/cache/restore") && cache != "":
				if err := os.Rename(cache, filepath.Join(dir, step.With.Path)); err != nil {
					t.Fatal(err)
				}
			case step.Run != "" && !strings.HasPrefix(step.Name, "Build"):
				cmd := exec.CommandContext(t.Context(), "bash", "-e", "-c", shorter.Replace(step.Run))
				cmd.Dir, cmd.Env = dir, append(os.Environ(), "XDG_STATE_HOME="+dir, "GITHUB_SHA="+commit, "GITHUB_STEP_SUMMARY=step.md")
				if out, err := cmd.CombinedOutput(); err != nil && cmd.ProcessState.ExitCode() != 3 { // so short a run may prove too little
					t.Fatalf("%s: %v\n%s", step.Name, err, out)
				}
			}
		}
	}
	if summary := readFile(t, dir, "step.md"); !strings.Contains(summary, "no new failure") || !strings.Contains(summary, "| search |") {
		t.Errorf("the second night's summary is\n%s", summary)
	}
	for _, page := range []string{ledger.PageFile, "hunt-black-box/report.html"} {
		if text := readFile(t, dir, "results", page); !strings.Contains(text, "111111111111") || !strings.Contains(text, "222222222222") {
			t.Errorf("%s lacks one of the nights", page)
		}
	}
}
