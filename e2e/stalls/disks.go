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

// sweep is a sweep of crash points, and the words that a failed point must have. Without them the
// sweep must hold.
type sweep struct {
	name, point string
	flags       []string
}

var sweeps = []sweep{
	{"write", "write-error at write of logs/", []string{"--crash-files", "*.log", "--crash-faults", "write-error"}},
	{"rename", "power-loss after rename of node.json", []string{"--crash-files", "node.json", "--crash-faults", "power-loss"}},
	{"control", "", nil},
}

func sweepAll(ctx context.Context, o options) error {
	chosen := slices.DeleteFunc(slices.Clone(sweeps), func(s sweep) bool {
		return o.only != "" && !slices.Contains(strings.Split(o.only, ","), s.name)
	})
	if len(chosen) == 0 {
		return fmt.Errorf("-only %s: want write, rename or control", o.only)
	}
	soak, err := build(ctx, o.out)
	if err != nil {
		return err
	}
	for _, s := range chosen {
		said, err := s.run(ctx, soak, o)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		fmt.Printf("ok    %-12s %s\n", s.name, said)
	}
	return nil
}

func (s sweep) run(ctx context.Context, soak string, o options) (string, error) {
	dir, err := os.MkdirTemp(o.out, s.name+"-")
	if err != nil {
		return "", err
	}
	words := []string{"campaign", "--profile", "black-box", "--driver", "process", "--crash-points", "--json", "--jobs", fmt.Sprint(o.jobs), "--out", filepath.Join(dir, "sweep")}
	cmd := exec.CommandContext(ctx, soak, append(words, s.flags...)...)
	cmd.Env, cmd.Stderr = append(os.Environ(), "SOAK_CARELESS="+s.name), os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it stops its nodes
	out, ended := cmd.Output()
	var end struct {
		Swept struct {
			Points, Hit int
			Failures    []struct{ Point, Sentence string }
		} `json:"crash_points"`
	}
	if json.Unmarshal(out, &end) != nil {
		return "", fmt.Errorf("no result (%v): %s", ended, out)
	}
	hit := fmt.Sprintf("hit %d of %d", end.Swept.Hit, end.Swept.Points)
	if s.point == "" && ended == nil {
		return hit, nil
	}
	for _, f := range end.Swept.Failures {
		if s.point != "" && strings.HasPrefix(f.Point, s.point) {
			return fmt.Sprintf("%s; %s: %s", hit, f.Point, f.Sentence), nil
		}
	}
	return "", fmt.Errorf("the sweep in %s did not end as it must: %s", dir, out)
}
