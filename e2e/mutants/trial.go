package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// hang is hundreds of times what a seed takes.
const hang = 3 * time.Minute

// result is what a campaign made of a mutant.
type result struct {
	ID string `json:"id"`
	mutant
	Seed    uint64 `json:"seed,omitempty"` // the first that failed; 0: none did
	FoundBy string `json:"found_by,omitempty"`
}

// try builds soak with a mutant, and simulates a campaign's seeds until one fails. The source tree
// stays as it is.
func try(ctx context.Context, m mutant, seeds uint64) (result, error) {
	dir, err := os.MkdirTemp("", "soak-mutant-")
	if err != nil {
		return result{}, err
	}
	defer os.RemoveAll(dir)
	soak, err := build(ctx, m, dir)
	if err != nil {
		return result{}, err
	}
	r := result{ID: m.id(), mutant: m}
	r.Seed, r.FoundBy, err = firstFailure(ctx, soak, seeds)
	return r, err
}

func build(ctx context.Context, m mutant, dir string) (soak string, err error) {
	source, err := os.ReadFile(m.File)
	if err != nil {
		return "", err
	}
	soak, changed, overlay := filepath.Join(dir, "soak"), filepath.Join(dir, "changed.go"), filepath.Join(dir, "overlay.json")
	replace, err := json.Marshal(map[string]map[string]string{"Replace": {m.File: changed}})
	if err = errors.Join(err, os.WriteFile(changed, m.apply(source), 0o600), os.WriteFile(overlay, replace, 0o600)); err != nil {
		return "", err
	}
	out, err := exec.CommandContext(ctx, "go", "build", "-ldflags=-s -w", "-overlay", overlay, "-o", soak, "./cmd/soak").CombinedOutput()
	if err != nil {
		return "", errors.Join(ctx.Err(), fmt.Errorf("building it: %s", bytes.TrimSpace(out)))
	}
	return soak, nil
}

// firstFailure gives the seeds to a worker as soak campaign does, but stops at a failure.
func firstFailure(ctx context.Context, soak string, seeds uint64) (seed uint64, by string, err error) {
	life, end := context.WithCancel(ctx)
	worker := exec.CommandContext(life, soak, "sim-worker")
	worker.Env = append(os.Environ(), "GOMAXPROCS=2", "GOGC=400", "GOMEMLIMIT=1GiB")
	jobs, inErr := worker.StdinPipe()
	out, outErr := worker.StdoutPipe()
	if err := errors.Join(inErr, outErr, worker.Start()); err != nil {
		end()
		return 0, "", err
	}
	defer func() { end(); _ = worker.Wait() }() // it is killed
	answers := json.NewDecoder(out)
	for seed = 1; seed <= seeds; seed++ {
		var answer struct {
			Failures []struct{ Checker, Kind string }
			Error    string
		}
		patience := time.AfterFunc(hang, end)
		_, err := fmt.Fprintf(jobs, "{\"seed\":%d}\n", seed)
		err = errors.Join(err, answers.Decode(&answer))
		hung := !patience.Stop()
		switch {
		case ctx.Err() != nil:
			return 0, "", ctx.Err()
		case hung:
			return seed, "simulation/hung", nil
		case err != nil:
			return seed, "simulation/died", nil
		case answer.Error != "":
			return 0, "", fmt.Errorf("seed %d: %s", seed, answer.Error)
		case len(answer.Failures) > 0:
			return seed, answer.Failures[0].Checker + "/" + answer.Failures[0].Kind, nil
		}
	}
	return 0, "", nil
}
