package app

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/ctxtime"
	"soak/workloads/app/internal/child"
	"soak/workloads/app/internal/token"
)

// mode is how the input is written.
type mode int

const (
	probing mode = iota // until the application is ready
	steady
	busy // keeps a record in work at every moment
)

const (
	steadyPace = 50 * time.Millisecond
	busyPace   = 10 * time.Millisecond
	// maxWindow bounds the backlog. At a fixed rate, a slow handler would never catch up.
	maxWindow = 40
	// A full backlog still gets a trickle, as all of it may be lost.
	fastTrickle, firstTrickle = 250 * time.Millisecond, 4 * time.Second
	// probeAgain is for a probe that a filter has dropped.
	probeAgain  = 4 * time.Second
	writeWithin = 30 * time.Second
	maxTokens   = 200_000
)

// feeder writes the input, in a goroutine of its own.
type feeder struct {
	*trial
	producer *kgo.Client // nil with --write
	shell    child.Shell
	close    func() // waits for the writes under way

	mu      sync.Mutex
	mode    mode
	cancel  context.CancelFunc // of the last command
	failure error              // of the last command
}

func (r *trial) feed() (f *feeder, err error) {
	f = &feeder{trial: r, cancel: func() {}}
	if r.c.Write == "" {
		options := append(r.admin.options, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()))
		if f.producer, err = kgo.NewClient(options...); err != nil {
			return nil, fmt.Errorf("making the producer of the input: %w", err)
		}
		// These are there before the application, and show whether it starts at the end.
		for lane := range r.ledger.Lanes {
			f.write(r.ctx, lane, true)
		}
		f.flush()
	}
	ctx, stop := context.WithCancel(r.ctx)
	var running sync.WaitGroup
	running.Go(func() { f.run(ctx) })
	f.close = sync.OnceFunc(func() {
		stop()
		running.Wait()
		if f.shell.Close(); f.producer != nil {
			f.flush()
			f.producer.Close()
		}
	})
	return f, nil
}

func (f *feeder) flush() {
	ctx, cancel := context.WithTimeout(f.ctx, writeWithin)
	defer cancel()
	_ = f.producer.Flush(ctx) // each write records its own end
}

func (f *feeder) setMode(m mode) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.mode = m
}

func (f *feeder) state() (mode, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.mode, f.failure
}

// interrupt kills the command of --write that is running.
func (f *feeder) interrupt() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cancel()
}

func (f *feeder) run(ctx context.Context) {
	lane, last, pace := 0, time.Now(), steadyPace
	for ctxtime.Sleep(ctx, pace) == nil && f.ledger.Last() < maxTokens {
		m, failure := f.state()
		if m == probing {
			f.probe(ctx)
		} else if window, trickle := f.room(m); f.ledger.Backlog() < window || time.Since(last) > trickle {
			f.write(ctx, lane, false)
			lane, last = (lane+1)%len(f.ledger.Lanes), time.Now()
		}
		switch pace = steadyPace; {
		case failure != nil:
			pace = fastTrickle
		case m == busy:
			pace = busyPace
		}
	}
}

// room is how long the backlog may be, and how seldom a full one gets another token.
func (f *feeder) room(m mode) (window int, trickle time.Duration) {
	pace := f.ledger.Pace()
	window = max(len(f.ledger.Lanes), defaultPartitions) + min(pace.Quick, maxWindow)
	if m == busy && pace.Quick >= maxWindow {
		window *= 3
	}
	if pace.Gap == 0 {
		return window, firstTrickle
	}
	return window, max(fastTrickle, 3*pace.Gap)
}

// probe writes to each lane that has given nothing yet, if its last probe will not come.
func (f *feeder) probe(ctx context.Context) {
	behind, _ := f.ledger.Behind(0)
	_, moved := f.ledger.Behind(maxTokens)
	resumed := f.watch.Facts().Resumed
	for _, lane := range behind {
		last := f.ledger.Newest(lane)
		from, reads := resumed[last.At.TopicPartition]
		skipped := reads && last.At.Offset >= 0 && from > last.At.Offset
		overdue := (reads || f.producer == nil) && time.Since(last.Began) > probeAgain && time.Since(moved) > probeAgain
		if last.Number == 0 || skipped || overdue {
			f.write(ctx, lane, true)
		}
	}
}

func (f *feeder) write(ctx context.Context, lane int, probe bool) {
	in := &history.AppInputOp{Token: f.ledger.Next(lane, probe), Probe: probe}
	op, text := &history.Operation{Invoke: time.Now().UnixNano(), Outcome: history.OK, Tagged: history.Tag(in)}, f.app.Token(in.Token)
	ended := func(offset int64, err error) {
		if in.At.Offset = offset; err != nil {
			op.Outcome, op.Error = history.Unknown, err.Error()
			f.ledger.Refused(in.Token)
		} else {
			f.ledger.Written(in.Token, offset)
		}
		f.record(op)
	}
	if f.producer == nil {
		ended(0, f.handOver(ctx, text))
		return
	}
	in.At.TopicPartition = f.ledger.Lanes[lane]
	record := &kgo.Record{Topic: in.At.Topic, Partition: in.At.Partition, Key: f.key.With(text), Value: f.value.With(text)}
	f.producer.Produce(f.ctx, record, func(r *kgo.Record, err error) { ended(r.Offset, err) })
}

// handOver runs the command of --write. A token has only letters and digits, so it needs no quotes.
func (f *feeder) handOver(ctx context.Context, text string) error {
	ctx, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	f.mu.Lock()
	f.cancel = cancel
	f.mu.Unlock()
	err := f.shell.Run(ctx, strings.ReplaceAll(f.fill(f.c.Write), token.Short, text), f.environment(), nil)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failure = err
	return err
}
