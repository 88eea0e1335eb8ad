// Command mutants measures how many unknown bugs a campaign finds. It makes small random changes
// to conditions in the broker's replication, recovery and coordinators, one at a time, and runs a
// campaign on each. It prints one JSON object for each change. Whether a change that was not found
// can break a guarantee is for the reader to decide: many cannot.
//
//	go run ./e2e/mutants -n 30 -draw 1
//	go run ./e2e/mutants -only 3fa94c01 -seeds 2000
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// subjects are the files of replication, recovery and the coordinators, by folder.
var subjects = map[string]string{
	"broker/core": "elector follower idempotence isr leader move replica replicalog sessions shutdown snapshot startup " +
		"journal replicated shard stable txnwrites",
	"broker/meta":              "apply",
	"broker/partlog":           "recover",
	"broker/partlog/batch":     "epochs",
	"broker/partlog/producers": "producers transactions",
	"broker/raftlog":           "recover",
	"broker/internal/group":    "coordinator entries join members offsets rebalance transactions",
	"broker/internal/txn":      "coordinator end enlist init transaction",
}

type options struct {
	n, jobs     int
	draw, seeds uint64
	only        string
}

func main() {
	var o options
	flag.IntVar(&o.n, "n", 30, "changes to try")
	flag.Uint64Var(&o.draw, "draw", 1, "chooses the changes")
	flag.Uint64Var(&o.seeds, "seeds", 200, "of each campaign")
	flag.StringVar(&o.only, "only", "", "ids of changes, with commas between them, instead of a draw")
	flag.IntVar(&o.jobs, "jobs", runtime.NumCPU(), "campaigns at a time")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := measure(ctx, o)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(2)
	}
}

func choose(o options) ([]mutant, error) {
	var all []mutant
	for folder, names := range subjects {
		for name := range strings.FieldsSeq(names) {
			file := filepath.Join(folder, name+".go")
			source, err := os.ReadFile(file)
			if err != nil {
				return nil, fmt.Errorf("%w; run this in the root of the repository", err)
			}
			some, err := mutantsOf(file, source)
			if err != nil {
				return nil, err
			}
			all = append(all, some...)
		}
	}
	shuffle(all, o.draw)
	if o.only == "" {
		return all[:min(o.n, len(all))], nil
	}
	var named []mutant
	for id := range strings.SplitSeq(o.only, ",") {
		i := slices.IndexFunc(all, func(m mutant) bool { return m.id() == id })
		if i < 0 {
			return nil, fmt.Errorf("no change has the id %q; its condition may have been edited", id)
		}
		named = append(named, all[i])
	}
	return named, nil
}

func measure(ctx context.Context, o options) error {
	if o.n < 1 || o.jobs < 1 || o.seeds < 1 {
		return errors.New("-n, -jobs and -seeds must be 1 or more")
	}
	chosen, err := choose(o)
	if err != nil {
		return err
	}
	seeds, err := reach(ctx, chosen, o)
	if err != nil {
		return err
	}
	var (
		mu      sync.Mutex
		found   int
		errs    []error
		running sync.WaitGroup
	)
	out, places := json.NewEncoder(os.Stdout), make(chan struct{}, o.jobs)
	out.SetEscapeHTML(false)
	for i, m := range chosen {
		places <- struct{}{}
		running.Go(func() {
			defer func() { <-places }()
			r, err := try(ctx, m, seeds[i])
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				err = out.Encode(r)
			}
			if err != nil {
				errs = append(errs, fmt.Errorf("%s:%d: %w", m.File, m.Line, err))
			} else if r.Seed != 0 {
				found++
			}
		})
	}
	running.Wait()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	fmt.Fprintf(os.Stderr, "campaigns of %d seeds found %d of %d changes\n", o.seeds, found, len(chosen)-len(errs))
	return errors.Join(errs...)
}
