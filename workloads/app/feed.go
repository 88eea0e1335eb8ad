package app

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/app/internal/child"
	"soak/workloads/app/internal/token"
)

// mode is how the input is written.
type mode int

const (
	probing mode = iota // until the application is ready
	steady
	busy   // keeps a record in work at every moment
	paused // only bursts are written
)

const (
	steadyPace = 50 * time.Millisecond
	busyPace   = 10 * time.Millisecond
	// maxWindow bounds the backlog. At a fixed rate, a slow handler would never catch up.
	maxWindow = 40
	// openWindows is the further backlog of each lane, if records wait there for later ones.
	openWindows = 4
	// A full backlog still gets a trickle, as all of it may be lost.
	fastTrickle, firstTrickle = 250 * time.Millisecond, 4 * time.Second
	// probeAgain is for a probe that a filter has dropped.
	probeAgain  = 4 * time.Second
	writeWithin = 30 * time.Second
	maxTokens   = 200_000
	// joinLag is how far a join's other inputs are behind the first, so that a kill falls between.
	joinLag = 200 * time.Millisecond
)

// feeder writes the input, in a goroutine of its own.
type feeder struct {
	*trial
	producer *kgo.Client // nil with --write
	shell    child.Shell
	close    func() // waits for the writes under way

	turns  []int  // by lane: its records so far
	order  []int  // the lanes that are left of this round
	halves []half // of a join, that are due later
	batching

	mu      sync.Mutex
	mode    mode
	bursts  int                // records that are to be written at once
	cancel  context.CancelFunc // of the last command
	failure error              // of the last write
}

// half is what the other inputs of a join get of a token.
type half struct {
	due   time.Time
	write func()
}

func (r *trial) feed() (f *feeder, err error) {
	f = &feeder{trial: r, cancel: func() {}, turns: make([]int, len(r.ledger.Lanes))}
	f.windows.Store(slices.ContainsFunc(r.input.samples, func(s sample) bool { return s.value.HasTime() }))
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
	f.catchUp(time.Now().Add(joinLag))
	ctx, cancel := context.WithTimeout(f.ctx, writeWithin)
	defer cancel()
	_ = f.producer.Flush(ctx) // each write records its own end
}

func (f *feeder) setMode(m mode) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.mode = m
}

// burst has a full backlog written at once, and returns the number of a token early in it.
func (f *feeder) burst() (token int) {
	window, _ := f.room(busy)
	if f.producer == nil {
		window = 0 // commands come one after the other
	}
	return f.add(window) + 1 + window/4
}

// add has so many records written at once, behind the token that it returns.
func (f *feeder) add(records int) (last int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.bursts = records
	return f.ledger.Last()
}

func (f *feeder) takeBurst() (records int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	records, f.bursts = f.bursts, 0
	return records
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
	last, pace := time.Now(), steadyPace
	for concurrent.Sleep(ctx, pace) == nil && f.ledger.Last() < maxTokens {
		f.catchUp(time.Now())
		for range f.takeBurst() {
			f.write(ctx, f.nextLane(), false)
		}
		f.learnBatch()
		m, failure := f.state()
		switch window, trickle := f.room(m); {
		case m == paused:
		case m == probing:
			f.probe(ctx)
			f.raise(ctx)
		case f.batch.Load() > 0:
			f.fillBatches(ctx, pace, f.ledger.Backlog() < window)
		default:
			due := f.ledger.Backlog() < window || time.Since(last) > trickle
			if f.prompts.sees(time.Now(), f.ledger.Progress(), due) {
				f.windows.Store(true)
			}
			if due {
				f.write(ctx, f.nextLane(), false)
				last = time.Now()
			}
		}
		switch pace = steadyPace; {
		case failure != nil:
			pace = fastTrickle
		case m == busy:
			pace = busyPace
		}
	}
}

// nextLane takes each once in a round. In a fixed order, an application's round robin would send
// each input partition to one output partition, and none of its records could overtake another.
func (f *feeder) nextLane() (lane int) {
	if len(f.order) == 0 {
		f.order = rand.Perm(len(f.ledger.Lanes))
	}
	lane, f.order = f.order[0], f.order[1:]
	return lane
}

// catchUp writes the halves that are due by then.
func (f *feeder) catchUp(by time.Time) {
	for ; len(f.halves) > 0 && !f.halves[0].due.After(by); f.halves = f.halves[1:] {
		f.halves[0].write()
	}
}

// room is how long the backlog may be, and how seldom a full one gets another token.
func (f *feeder) room(m mode) (window int, trickle time.Duration) {
	pace := f.ledger.Pace()
	window = max(len(f.ledger.Lanes), defaultPartitions) + min(pace.Quick, maxWindow)
	if m == busy && pace.Quick >= maxWindow {
		window *= 3
	}
	window += 2 * int(f.batch.Load())
	if f.windows.Load() {
		window, pace.Gap = window+openWindows*len(f.ledger.Lanes), 1 // its pace is Soak's own
	}
	if pace.Gap == 0 {
		return window, firstTrickle
	}
	// A slow start must not pile up more than a slow application can work off.
	over := max(1, float64(f.ledger.Backlog())/float64(window))
	return window, max(min(time.Duration(over*over*float64(fastTrickle)), firstTrickle), 3*pace.Gap)
}

// probe writes to each lane that has given nothing yet, if its last probe will not come.
func (f *feeder) probe(ctx context.Context) {
	behind, _ := f.ledger.Behind(0)
	_, moved := f.ledger.Behind(maxTokens)
	facts := f.watch.Facts()
	for _, lane := range behind {
		last := f.ledger.Newest(lane)
		from, resumed := facts.Resumed[last.At.TopicPartition]
		skipped := resumed && last.At.Offset >= 0 && from > last.At.Offset
		reads := resumed || facts.Sends(requestShareHeartbeat) && slices.Contains(facts.Reads, last.At.TopicPartition)
		overdue := (reads || f.producer == nil) && time.Since(last.Began) > probeAgain && time.Since(moved) > probeAgain
		if last.Number == 0 || skipped || overdue {
			f.write(ctx, lane, true)
		}
	}
}

func (f *feeder) write(ctx context.Context, lane int, probe bool) {
	at, partitions, turn := f.ledger.Lanes[lane], f.c.Partitions, f.turns[lane]
	if f.turns[lane]++; f.producer == nil {
		partitions = 1
	}
	c := f.input.choose(at.Topic, int(at.Partition), partitions, turn, !probe)
	invalid := f.input.samples[c.sample].invalid
	in := &history.AppInputOp{Probe: probe || invalid && f.c.DeadLetters == "", Sample: c.sample, Invalid: invalid, Key: c.key}
	in.Token, in.At.TopicPartition = f.ledger.Next(lane, c.sample, in.Probe), at
	op, values := &history.Operation{Invoke: time.Now().UnixNano(), Outcome: history.OK, Tagged: history.Tag(in)}, f.tokens.Values(in.Token, c.key).At(f.now())
	if f.counts != nil {
		f.counts.add(c.key, in.Token)
	}
	ended := func(offset int64, err error) {
		if in.At.Offset = offset; err != nil {
			op.Outcome, op.Error = history.Unknown, err.Error()
			f.ledger.Refused(in.Token)
			if f.counts != nil {
				f.counts.doubt(in.Token)
			}
		} else {
			f.ledger.Written(in.Token, offset)
		}
		f.mu.Lock()
		f.failure = err
		f.mu.Unlock()
		f.record(op)
	}
	if f.producer == nil {
		ended(0, f.handOver(ctx, turn, values))
		return
	}
	all := &joined{left: 1, ended: ended}
	if f.c.Join && !invalid {
		all.left = len(f.c.Inputs)
		all.others = func(offsets []history.PartitionOffset) {
			f.event(history.AppEventOp{Change: history.AppInputJoined, Token: in.Token, Offsets: offsets})
		}
		f.halves = append(f.halves, half{time.Now().Add(joinLag), func() {
			for _, topic := range f.c.Inputs[1:] {
				other := f.input.choose(topic, int(at.Partition), partitions, turn, false)
				f.produce(history.TopicPartition{Topic: topic, Partition: at.Partition}, other.sample, values, all.other)
			}
		}})
	}
	f.produce(at, c.sample, values, all.first)
}

// now is the time in the records.
func (r *trial) now() time.Time {
	passed := time.Since(r.began).Milliseconds()
	return time.UnixMilli(r.began.UnixMilli() + passed*int64(r.c.TimeScale))
}

func (f *feeder) produce(to history.TopicPartition, sample int, v token.Values, ended func(*kgo.Record, error)) {
	record := f.input.record(sample, v)
	record.Topic, record.Partition = to.Topic, to.Partition
	f.producer.Produce(f.ctx, record, ended)
}

// joined collects the writes of one token. It is owed only if all of them succeed. franz-go calls
// back one at a time.
type joined struct {
	left    int
	offset  int64
	offsets []history.PartitionOffset
	err     error

	ended  func(offset int64, err error)
	others func([]history.PartitionOffset)
}

func (j *joined) first(r *kgo.Record, err error) {
	j.offset = r.Offset
	j.done(err)
}

func (j *joined) other(r *kgo.Record, err error) {
	j.offsets = append(j.offsets, history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: r.Topic, Partition: r.Partition}, Offset: r.Offset})
	j.done(err)
}

func (j *joined) done(err error) {
	j.err = cmp.Or(j.err, err)
	if j.left--; j.left > 0 {
		return
	}
	if j.ended(j.offset, j.err); j.offsets != nil && j.err == nil {
		j.others(j.offsets)
	}
}

// handOver runs the command of --write, for each instance in turn. A token needs no quotes.
func (f *feeder) handOver(ctx context.Context, turn int, v token.Values) error {
	ctx, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	f.mu.Lock()
	f.cancel = cancel
	f.mu.Unlock()
	s := f.setting(&boot{instance: 1}) // while none runs, nothing listens on its port
	if all := f.running(); len(all) > 0 {
		s = f.setting(all[turn%len(all)])
	}
	return f.shell.Run(ctx, s.fill(string(token.Text(f.c.Write).With(v))), s.environment(), nil)
}
