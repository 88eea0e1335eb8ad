package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"soak/cmd/soak/internal/cli"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// Each case edits a copy of the user's own violated run.
// The program "marker" would leave the file "started".
func TestAStrangersRunStartsAndReadsNothingUnasked(t *testing.T) {
	longtest.Medium(t)
	t.Chdir(t.TempDir())
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	write := func(path, text string) {
		t.Helper()
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	soak := func(words ...string) (int, string) {
		var said strings.Builder
		code := cli.Main(append([]string{"soak"}, words...), &said, &said, os.Getenv)
		return code, said.String()
	}
	marker, private := filepath.Join(here, "marker"), filepath.Join(here, "private")
	write(marker, "#!/bin/sh\ntouch "+here+"/started\nexit 1\n")
	write(private, "my.private.note: my-private-value\n")
	write("short.yaml", "election_interval: 2s\nsession_timeout: 3s\nintervals: 12\ntopics: [{name: orders}]\n"+
		"workloads: {produce: {rate: 20}, metadata: {}, consume: {readers: 1}}\nfaults: [{kind: pause, target: partition-leader, at: 4, for: 7s}]\n")
	if code, said := soak("run", "short.yaml", "--profile", "black-box", "--driver", "sim", "--seed", "1", "--bug", "stale-epoch-served"); code != 1 {
		t.Fatal(said)
	}

	const asks = "nobody has agreed"
	replay, reproduce := []string{"replay", "--driver", "process"}, []string{"reproduce", "--times", "1"}
	kafka := func(r *history.Run) {
		r.Driver, r.Server = "process", &history.Server{Profile: "kafka", Config: private}
	}
	for name, c := range map[string]struct {
		folder  string
		edit    func(*history.Run)
		command []string
		want    string
	}{
		"unpacked by hand": {edit: func(r *history.Run) { r.Server.Set["soak"] = marker }, command: replay, want: asks},
		"a try of an imported run": {folder: "imported/tries/a", command: replay, want: asks,
			edit: func(r *history.Run) { r.Server.Set["soak"] = marker }},
		"an attached run's command": {command: replay, want: "attached cluster", edit: func(r *history.Run) {
			r.Attached, r.Command = &history.Attached{RequestFaults: true}, []string{"soak", "app", "--input", "a", "--output", "b", "--", marker}
		}},
		"an application": {command: replay, want: asks, edit: func(r *history.Run) {
			r.App, r.Command = &history.App{}, []string{"soak", "app", "--input", "a", "--output", "b", "--", marker}
		}},
		"flags behind the dashes": {command: replay, want: "no scenario", edit: func(r *history.Run) {
			r.Phases, r.ScenarioYAML = nil, "no scenario: 1"
			r.Command = []string{"soak", "run", "--", "takeover", "--set", "soak=" + marker}
		}},
		"settings outside":  {edit: kafka, command: replay, want: "does not hold them"},
		"a profile outside": {edit: func(r *history.Run) { r.Server.Profile = private }, command: reproduce, want: asks},
	} {
		dir := filepath.Join(t.TempDir(), c.folder, "20261230T000000Z-x-0123abcd")
		if err := os.CopyFS(dir, os.DirFS("results/latest")); err != nil {
			t.Fatal(err)
		}
		run, err := history.ReadRun(dir)
		if err != nil {
			t.Fatal(err)
		}
		c.edit(run)
		text, err := json.Marshal(run)
		if err != nil {
			t.Fatal(err)
		}
		write(filepath.Join(dir, history.RunFile), string(text))
		words := append([]string{c.command[0], dir}, c.command[1:]...)
		code, said := soak(words...)
		if _, err := os.Stat("started"); err == nil || code != 2 || !strings.Contains(said, c.want) || strings.Contains(said, "my-private") || strings.Contains(said, "my.private") {
			t.Errorf("%s: exit code %d, started: %v\n%s", name, code, err == nil, said)
		}
	}

	run, err := history.ReadRun("results/latest")
	if err != nil {
		t.Fatal(err)
	}
	run.Server.Set["soak"] = marker
	if err := history.WriteRun("results/latest", run); err != nil {
		t.Fatal(err)
	}
	_, said := soak("replay", "latest", "--driver", "process", "--yes")
	if _, err := os.Stat("started"); err != nil || !strings.Contains(said, "| --set soak="+marker) {
		t.Errorf("with consent, the program must be shown and started: %v\n%s", err, said)
	}
}
