package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// searching measures how many sequences a search of a server judges in its time.
func (p *pair) searching(row ratio, server ...string) func(context.Context) error {
	return func(ctx context.Context) error {
		return p.inTurn(func(s simulator) error {
			sequences, err := s.search(ctx, append([]string{"--duration", p.release.searchTime.String()}, server...))
			if err == nil {
				row.add(s.table, float64(sequences))
			}
			return err
		})
	}
}

// search takes a violation for a result too: Kafka has bugs that a search finds.
func (s simulator) search(ctx context.Context, flags []string) (sequences int, err error) {
	out := filepath.Join(s.dir, "results")
	defer os.RemoveAll(out)
	args := append([]string{"run", "search", "--driver", "process", "--seed", "1", "--out", out}, flags...)
	cmd := soakCommand(ctx, s.soak, args...)
	_, err = output(cmd)
	if exit, hasExited := errors.AsType[*exec.ExitError](err); err != nil && (!hasExited || exit.ExitCode() != 1) {
		return 0, err
	}
	text, err := os.ReadFile(filepath.Join(out, "latest", "run.json"))
	if err != nil {
		return 0, err
	}
	var run struct {
		Search struct{ Sequences, Restarts int }
	}
	if err := json.Unmarshal(text, &run); err != nil {
		return 0, fmt.Errorf("reading the run of %s: %w", s.soak, err)
	}
	fmt.Fprintf(os.Stderr, "%s: %d sequences, %d restarts\n", s.table.of, run.Search.Sequences, run.Search.Restarts)
	return run.Search.Sequences, nil
}
