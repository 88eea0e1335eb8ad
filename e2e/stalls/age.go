package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// ageEdits give the broker two defects that show only in the last epoch of a transactional id. It
// aborts without markers there, and it forgets the producer whose commit has used up the epoch.
var ageEdits = []edit{
	importCareless("broker/internal/txn/end.go"),
	{"broker/internal/txn/end.go", "\tt.Marker = t.Producer\n", `	t.Marker = t.Producer
	if t.Marker.Epoch > lastEpoch && careless.About("age") {
		t.parts = nil
	}
`},
	{"broker/internal/txn/end.go", "\t\t\tt.Producer = Producer{ID: spare}\n", `			t.Producer = Producer{ID: spare}
			if careless.About("age") {
				t.Previous = Nobody
			}
`},
}

// ageTrials name the checkers that the scenario old-age must violate. Without any it must hold.
var ageTrials = []struct {
	name     string
	checkers []string
}{
	{"age", []string{"txn-hanging", "responses"}},
	{"control", nil},
}

func measureAge(ctx context.Context, o options) error {
	soak, err := build(ctx, o.out)
	if err != nil {
		return err
	}
	for _, t := range ageTrials {
		dir := filepath.Join(o.out, t.name)
		cmd := exec.CommandContext(ctx, soak, "run", "old-age", "--profile", "black-box", "--driver", "process", "--out", dir)
		cmd.Env, cmd.Stderr = append(os.Environ(), "SOAK_CARELESS="+t.name), os.Stderr
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it stops its nodes
		ended := cmd.Run()
		var v verdict
		text, err := os.ReadFile(filepath.Join(dir, "latest", "verdict.json"))
		if err != nil || json.Unmarshal(text, &v) != nil {
			return fmt.Errorf("%s: no verdict (%v)", t.name, ended)
		}
		missed := slices.Clone(t.checkers)
		for _, of := range v.Verdicts {
			missed = slices.DeleteFunc(missed, func(name string) bool { return name == of.Checker && of.Outcome == "violated" })
		}
		if len(missed) > 0 || t.checkers == nil && ended != nil {
			return fmt.Errorf("%s: want [%s] violated, and the run is %s: %s", t.name, strings.Join(t.checkers, " "), v.Outcome, v.Sentence)
		}
		fmt.Printf("ok    %-12s %s\n", t.name, v.Sentence)
	}
	return nil
}
