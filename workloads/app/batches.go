package app

import (
	"context"
	"sync/atomic"
	"time"
)

// An application may write nothing until it has a batch of some size. Soak then raises the input
// until output comes, and keeps that pace. Or it may wait for a later record to close a window.
// It must not be taken for slow then: the less it gets, the slower it seems.

const (
	// raiseAfter is longer than the slowest handlers take for a record. They must get no pile.
	raiseAfter = 10 * time.Second
	// smallBatch is what an application gets although it may just wait for a timer. It fills 100
	// records in each of three partitions. Larger ones come once a timer is unlikely.
	smallBatch, largestBatch = 330, 4000
	maxBatchBytes            = 64 << 20
	// raiseBy is the inverse of the growth in each step. Output takes a moment to show, and what
	// is written meanwhile counts towards the batch.
	raiseBy = 50

	batchEvery = 2 * time.Second
	maxRate    = 500 // records a second
)

// batching is the part of a feeder that knows about batches.
type batching struct {
	batch atomic.Int64 // the records that released output; 0: it does not wait for any

	raised   bool
	credit   float64   // records that are due
	progress int       // of the ledger
	moved    time.Time // when that last rose

	windows atomic.Bool // only a later record releases output
	prompts prompts
}

// prompts finds out whether output comes only right after a write, although a backlog waits.
type prompts struct {
	wrote        time.Time
	before, soon int // the progress at that write, and a moment later
	streak       int
}

// sees takes the progress at each step, and whether a record is written in it. It reports true once
// two long pauses in a row have had output only at their start.
func (p *prompts) sees(now time.Time, progress int, writes bool) bool {
	const moment = time.Second
	since := now.Sub(p.wrote)
	if since < moment {
		p.soon = progress
	}
	if !writes {
		return false
	}
	if since > 2*moment {
		if p.streak++; p.soon == p.before || progress > p.soon {
			p.streak = 0
		}
	}
	p.wrote, p.before, p.soon = now, progress, progress
	return p.streak >= 2
}

// raise is a step of probing. It does nothing unless the application fetches all, and is silent.
func (f *feeder) raise(ctx context.Context) {
	written, fetching := f.ledger.Last(), f.watch.Facts().Fetched
	waited := time.Since(fetching)
	switch {
	case f.ledger.Progress() > 0, fetching.IsZero(), waited < min(raiseAfter, f.c.Patience/4):
		return
	case !f.watch.HasFetched(f.ledger.Token(max(1, written/2)).At):
		return
	}
	records, most := 2, smallBatch
	if waited > f.c.Patience*11/20 {
		records, most = max(records, written/raiseBy), largestBatch
	}
	for range min(records, min(most, maxBatchBytes/max(1, f.input.largest))-written) {
		f.raised = true
		f.write(ctx, f.nextLane(), true)
	}
}

// learnBatch notes how many records it took, once raising has brought output.
func (f *feeder) learnBatch() {
	if f.raised && f.ledger.Progress() > 0 {
		f.raised = false
		f.batch.Store(int64(f.ledger.Last()))
		f.watch.ExpectCommits()
	}
}

// fillBatches writes what is due after a pause. A full backlog still gets several batches within
// the patience, as all of it may be lost. It gets none while output comes: an application that was
// only slow to begin would never catch up.
func (f *feeder) fillBatches(ctx context.Context, pause time.Duration, room bool) {
	if progress := f.ledger.Progress(); progress != f.progress {
		f.progress, f.moved = progress, time.Now()
	}
	if !room && time.Since(f.moved) < batchEvery {
		return
	}
	batch := float64(f.batch.Load())
	rate := batch / (f.c.Patience / 4).Seconds()
	if room {
		rate = max(batch/batchEvery.Seconds(), 1/pause.Seconds())
	}
	for f.credit += min(rate, maxRate) * pause.Seconds(); f.credit >= 1; f.credit-- {
		f.write(ctx, f.nextLane(), false)
	}
}
