package main

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// tally is what was acknowledged. The latencies may be of a sample.
type tally struct {
	count     int
	latencies []time.Duration
}

func (t tally) p99() time.Duration {
	return slices.Sorted(slices.Values(t.latencies))[(len(t.latencies)*99+99)/100-1]
}

// worker is one client of a load.
type worker struct {
	client *kgo.Client
	work   work
}

// work goes on until a time. It returns when all that it has sent is answered.
type work func(ctx context.Context, until time.Time) (tally, error)

type workers []worker

// run has all work at once, and adds up what they did.
func (ws workers) run(ctx context.Context, until time.Time) (sum tally, err error) {
	tallies, errs := make([]tally, len(ws)), make([]error, len(ws))
	var all sync.WaitGroup
	for i, w := range ws {
		all.Go(func() { tallies[i], errs[i] = w.work(ctx, until) })
	}
	all.Wait()
	for _, t := range tallies {
		sum.count += t.count
		sum.latencies = append(sum.latencies, t.latencies...)
	}
	return sum, errors.Join(errs...)
}

func (ws workers) close() {
	for _, w := range ws {
		w.client.Close()
	}
}

// oneByOne repeats a step as soon as the last has ended.
func oneByOne(step func(context.Context) error) work {
	return func(ctx context.Context, until time.Time) (t tally, err error) {
		for began := time.Now(); began.Before(until); began = time.Now() {
			if err := step(ctx); err != nil {
				return t, err
			}
			t.count++
			t.latencies = append(t.latencies, time.Since(began))
		}
		return t, nil
	}
}
