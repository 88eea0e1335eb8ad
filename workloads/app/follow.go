package app

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/internal/concurrent"
	"soak/workloads/app/internal/child"
	"soak/workloads/app/internal/ledger"
	"soak/workloads/app/internal/token"
)

const (
	readEvery  = 300 * time.Millisecond
	readWithin = 30 * time.Second
	lastReads  = 3
	// maxCopies bounds what is recorded of one token in one topic.
	maxCopies = 100
	// maxRank is above any token. Ranks compare only within one read, as a sink may be rewritten.
	maxRank = 1_000_000
)

// follower reads the output: topics with one goroutine, and the sink with another.
type follower struct {
	*trial
	topics   *reader // nil: there are none
	stopSink func()

	shell  child.Shell
	copies map[int]token.Tally // of the last read of the sink
	reads  int64

	mu      sync.Mutex
	failure error // of that read
}

func (r *trial) follow() (f *follower, err error) {
	f = &follower{trial: r, stopSink: func() {}}
	if len(r.c.Outputs) > 0 {
		if f.topics, err = r.read(r.c.Outputs, f.takeRecords()); err != nil {
			return nil, err
		}
	}
	if r.c.Read != "" {
		ctx, stop := context.WithCancel(r.ctx)
		var running sync.WaitGroup
		running.Go(func() {
			// A slow command takes a third of the time at most.
			for took := time.Duration(0); concurrent.Sleep(ctx, max(readEvery, min(2*took, adminRound))) == nil; {
				began := time.Now()
				_ = f.readSink(ctx) // a table may be missing or locked for a while
				took = time.Since(began)
			}
		})
		f.stopSink = func() { stop(); running.Wait() }
	}
	return f, nil
}

func (f *follower) close() {
	f.stopSink()
	if f.shell.Close(); f.topics != nil {
		f.topics.close()
	}
}

// finish reads what the application has left.
func (f *follower) finish() (err error) {
	if f.stopSink(); f.c.Read != "" {
		for range lastReads {
			if err = f.readSink(f.ctx); err == nil || concurrent.Sleep(f.ctx, time.Second) != nil {
				break
			}
		}
	}
	if err != nil || f.topics == nil {
		return err
	}
	return f.topics.toEnd(f.ctx, f.admin)
}

func (f *follower) found(out history.AppOutputOp) {
	if f.ledger.Out(out.Token, out.At.Topic, out.Copies) {
		f.record(&history.Operation{Outcome: history.OK, Tagged: history.Tag(&out)})
	}
}

// takeRecords counts a token once in a record, however many of its fields have it.
func (f *follower) takeRecords() func(*kgo.Record) {
	type place struct {
		token int
		topic string
	}
	earlier := map[place][][sha256.Size]byte{}
	if f.counts != nil {
		return f.takeCount
	}
	return func(r *kgo.Record) {
		numbers := f.tokensOf(r)
		sum := sha256.Sum256(slices.Concat(r.Key, r.Value))
		at := history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: r.Topic, Partition: r.Partition}, Offset: r.Offset}
		var key uint32
		if f.c.Ordered {
			key = crc32.ChecksumIEEE(r.Key)
		}
		for _, n := range numbers {
			if p := (place{n, r.Topic}); n <= f.ledger.Last() && len(earlier[p]) < maxCopies {
				f.found(history.AppOutputOp{Token: n, At: at, Copies: 1, Same: slices.Contains(earlier[p], sum), Key: key})
				earlier[p] = append(earlier[p], sum)
			}
		}
	}
}

func (r *trial) tokensOf(record *kgo.Record) []int {
	numbers := append(r.tokens.Find(record.Key), r.tokens.Find(record.Value)...)
	for _, h := range record.Headers {
		numbers = append(numbers, r.tokens.Find(h.Value)...)
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// readSink records how the sink has changed since the last read.
func (f *follower) readSink(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, max(readWithin, f.c.Patience))
	defer cancel()
	printed, rows := make(chan map[int]token.Tally, 1), make(chan map[int]int, 1)
	err := f.shell.Run(ctx, f.setting(nil).fill(f.c.Read), f.setting(nil).environment(), func(r io.Reader) {
		if f.counts != nil {
			rows <- f.counts.inSink(r)
			return
		}
		counts, _ := f.tokens.Count(r) // a pipe only ends
		printed <- counts
	})
	if err != nil {
		err = fmt.Errorf("--read failed: %w", err)
	}
	f.mu.Lock()
	f.failure = err
	f.mu.Unlock()
	if err != nil {
		return err
	}
	if f.counts != nil {
		f.takeRows(<-rows)
		return nil
	}
	counts, at := <-printed, history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: history.AppSink}}
	for n := range f.copies {
		if _, stays := counts[n]; !stays {
			counts[n] = token.Tally{}
		}
	}
	for _, n := range slices.Sorted(maps.Keys(counts)) {
		if change := counts[n].Copies - f.copies[n].Copies; change != 0 {
			if f.c.Ordered {
				at.Offset = f.reads*maxRank + int64(counts[n].Rank)
			}
			f.found(history.AppOutputOp{Token: n, At: at, Copies: change})
		}
	}
	f.copies, f.reads = counts, f.reads+1
	return nil
}

func (f *follower) lastFailure() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failure
}

// checkInput records what the cluster itself has done to these tokens: the missing ones that an
// input no longer has, and the repeated ones that an input has twice.
func (r *trial) checkInput(missing []ledger.Token, repeated []int) error {
	if len(missing)+len(repeated) == 0 || len(r.c.Inputs) == 0 || !r.input.hasTokens() {
		return nil
	}
	copies := map[int]int{}
	in, err := r.read(r.c.Inputs, func(record *kgo.Record) {
		for _, n := range r.tokensOf(record) {
			copies[n]++
		}
	})
	if err != nil {
		return err
	}
	err = in.toEnd(r.ctx, r.admin)
	if in.close(); err != nil {
		return err
	}
	written := 1
	if r.c.Join {
		written = len(r.c.Inputs)
	}
	for _, t := range missing {
		if copies[t.Number] == 0 || copies[t.Number] < written && !r.input.samples[t.Sample].invalid {
			r.event(history.AppEventOp{Change: history.AppInputLost, Token: t.Number})
		}
	}
	for _, n := range repeated {
		if copies[n] > written {
			r.event(history.AppEventOp{Change: history.AppInputRepeated, Token: n})
		}
	}
	return nil
}

// reader reads the committed records of topics from their start, each once.
type reader struct {
	topics []string
	close  func()

	mu   sync.Mutex
	next map[history.TopicPartition]int64
}

func (r *trial) read(topics []string, take func(*kgo.Record)) (*reader, error) {
	// Markers are kept so that the position reaches the end behind a transaction.
	client, err := kgo.NewClient(append(r.admin.options, kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxWait(pollEvery),
		kgo.FetchMaxBytes(4<<20))...) // a backlog must stay within the bound on decompressed responses
	if err != nil {
		return nil, fmt.Errorf("making a consumer of %v: %w", topics, err)
	}
	in := &reader{topics: topics, next: map[history.TopicPartition]int64{}}
	ctx, stop := context.WithCancel(r.ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(func(record *kgo.Record) {
				in.mu.Lock()
				defer in.mu.Unlock()
				if p := (history.TopicPartition{Topic: record.Topic, Partition: record.Partition}); record.Offset >= in.next[p] {
					if in.next[p] = record.Offset + 1; !record.Attrs.IsControl() {
						take(record)
					}
				}
			})
		}
	})
	in.close = func() {
		stop()
		running.Wait()
		client.Close()
	}
	return in, nil
}

// toEnd waits for the high watermarks. An open transaction keeps the reader from them.
func (in *reader) toEnd(ctx context.Context, a *admin) error {
	return a.retry(ctx, fmt.Sprint("reading ", in.topics), func(ctx context.Context) error {
		ends, err := a.ListEndOffsets(ctx, in.topics...)
		err = cmp.Or(err, ends.Error())
		in.mu.Lock()
		defer in.mu.Unlock()
		ends.Each(func(end kadm.ListedOffset) {
			if p := (history.TopicPartition{Topic: end.Topic, Partition: end.Partition}); err == nil && in.next[p] < end.Offset {
				err = fmt.Errorf("%s was read to offset %d of %d", p, in.next[p], end.Offset)
			}
		})
		return err
	})
}
