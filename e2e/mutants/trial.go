package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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
	Changes int    `json:"changes"`        // seeds in which the change gives another answer
	Seed    uint64 `json:"seed,omitempty"` // the first that failed; 0: none did
	FoundBy string `json:"found_by,omitempty"`
}

// try builds soak with a mutant, and simulates seeds until one fails.
func try(ctx context.Context, m mutant, seeds []uint64) (result, error) {
	r := result{ID: m.id(), mutant: m, Changes: len(seeds)}
	source, err := os.ReadFile(m.File)
	if err != nil || len(seeds) == 0 {
		return r, err
	}
	soak, remove, err := build(ctx, map[string][]byte{m.File: m.apply(source)})
	if err != nil {
		return r, err
	}
	defer remove()
	r.Seed, r.FoundBy, err = firstFailure(ctx, soak, seeds, io.Discard)
	return r, err
}

// build makes a soak in which some files have another source. The source tree stays as it is.
func build(ctx context.Context, sources map[string][]byte) (soak string, remove func(), err error) {
	dir, err := os.MkdirTemp("", "soak-mutant-")
	if err != nil {
		return "", nil, err
	}
	soak, overlay, replaced := filepath.Join(dir, "soak"), filepath.Join(dir, "overlay.json"), map[string]string{}
	for file, source := range sources {
		replaced[file] = filepath.Join(dir, fmt.Sprint(len(replaced), ".go"))
		err = errors.Join(err, os.WriteFile(replaced[file], source, 0o600))
	}
	text, unsaid := json.Marshal(map[string]map[string]string{"Replace": replaced})
	if err = errors.Join(err, unsaid, os.WriteFile(overlay, text, 0o600)); err == nil {
		if out, failed := exec.CommandContext(ctx, "go", "build", "-ldflags=-s -w", "-overlay", overlay, "-o", soak, "./cmd/soak").CombinedOutput(); failed != nil {
			err = errors.Join(ctx.Err(), fmt.Errorf("building it: %s", bytes.TrimSpace(out)))
		}
	}
	if remove = func() { os.RemoveAll(dir) }; err != nil {
		remove()
	}
	return soak, remove, err
}

// firstFailure gives the seeds to a worker as soak campaign does, but stops at a failure.
func firstFailure(ctx context.Context, soak string, seeds []uint64, stderr io.Writer) (seed uint64, by string, err error) {
	life, end := context.WithCancel(ctx)
	worker := exec.CommandContext(life, soak, "sim-worker")
	worker.Env = append(os.Environ(), "GOMAXPROCS=2", "GOGC=400", "GOMEMLIMIT=1GiB")
	worker.Stderr = stderr
	jobs, inErr := worker.StdinPipe()
	out, outErr := worker.StdoutPipe()
	if err := errors.Join(inErr, outErr, worker.Start()); err != nil {
		end()
		return 0, "", err
	}
	defer func() { end(); _ = worker.Wait() }() // it is killed
	answers := json.NewDecoder(out)
	for _, seed := range seeds {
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
