package app

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"soak/history"
	"soak/workloads/app/internal/count"
	"soak/workloads/app/internal/ledger"
)

// With --count, the output has no tokens. Soak steers as if a count of n were the first n tokens of
// its key. To compare the counts, it pauses the input: that is an audit.

const (
	maxCountedKeys = 100 // each gets records in each audit
	adviceCount    = "each output must have the input's key, and the number in the field of --count; --read must print both in one line. " +
		"The count must begin at 0, and have no window; " + adviceLog
)

func (c *Config) checkCount() error {
	switch {
	case c.Count == "":
	case c.Write != "" || c.Join || c.Ordered || c.DeadLetters != "" || len(c.Invalid) > 0:
		return problem("test those in a run of their own", "--count excludes --write, --join, --ordered, --invalid and --dead-letters")
	case len(c.Outputs) > 1 || len(c.Outputs) == 1 && c.Read != "":
		return problem("name the one that has the counts; --topic creates other topics", "--count needs one output")
	case c.Expect == history.AtMostOnce:
		return problem("expect at-least-once or exactly-once", "--count cannot judge at-most-once")
	case c.Keys > maxCountedKeys:
		return problem("leave it out for two in each partition", "--keys %d: want at most %d with --count", c.Keys, maxCountedKeys)
	}
	return nil
}

// counts knows what each key was given, and what the output says. Keys count from 1.
type counts struct {
	count.Reader
	wrong bool // an audit has found that; only the steering goroutine uses it

	mu       sync.Mutex
	keys     []counter
	doubtful map[int]bool // tokens that may or may not be counted
	newest   int          // token
	changed  time.Time
}

type counter struct {
	tokens  []int
	out     int // so many of them are out
	last    reading
	changed time.Time
}

// reading is one count in the output.
type reading struct {
	value int
	at    history.PartitionOffset
	time  time.Time
}

// replaces reports whether a reading is newer. Between partitions, only timestamps can tell.
func (x reading) replaces(old reading) bool {
	return x.at.TopicPartition == old.at.TopicPartition || x.time.After(old.time) || x.time.Equal(old.time) && x.value > old.value
}

func (r *trial) newCounts() *counts {
	var keys []string
	for key := range r.input.keys {
		keys = append(keys, string(r.input.key.With(r.tokens.Values(0, key+1))))
	}
	return &counts{Reader: count.NewReader(r.c.Count, keys), keys: make([]counter, len(keys)), doubtful: map[int]bool{}}
}

func (c *counts) add(key, token int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.keys[key-1].tokens, c.newest = append(c.keys[key-1].tokens, token), token
}

func (c *counts) doubt(token int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.doubtful[token] = true
}

// forgetSkipped drops the probes behind which the application has begun to read.
func (c *counts) forgetSkipped(l *ledger.Ledger, resumed map[history.TopicPartition]int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.keys {
		k := &c.keys[i]
		k.tokens = slices.DeleteFunc(k.tokens, func(n int) bool {
			at := l.Token(n).At
			return at.Offset >= 0 && at.Offset < resumed[at.TopicPartition]
		})
		k.out = 0 // the ledger may hear of a probe twice
	}
}

// take returns the tokens that a count reaches for the first time.
func (c *counts) take(key int, x reading) (reached []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	k := &c.keys[key-1]
	if !x.replaces(k.last) {
		return nil
	}
	same := x.value == k.last.value
	if k.last = x; same {
		return nil
	}
	k.changed, c.changed = time.Now(), time.Now()
	from := k.out
	k.out = max(from, min(x.value, len(k.tokens)))
	return slices.Clone(k.tokens[from:k.out])
}

// standing is how the counts compare with the input at one moment.
type standing struct {
	newest    int
	values    []int
	low, high bool
	changed   time.Time // any count
	stillest  time.Time // when the count that has stood still longest last changed
}

// reachedSince also asks that each count has moved: a surplus would hide that none does.
func (s standing) reachedSince(t time.Time) bool { return !s.low && s.stillest.After(t) }

func (c *counts) standing() standing {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := standing{newest: c.newest, changed: c.changed, stillest: time.Now()}
	for _, k := range c.keys {
		owed := len(slices.DeleteFunc(slices.Clone(k.tokens), func(n int) bool { return c.doubtful[n] }))
		s.values, s.high = append(s.values, k.last.value), s.high || k.last.value > len(k.tokens)
		s.low = s.low || k.last.value < owed
		if k.changed.Before(s.stillest) {
			s.stillest = k.changed
		}
	}
	return s
}

func (f *follower) takeCount(record *kgo.Record) {
	if key, value, has := f.counts.InRecord(record.Key, record.Value); has {
		at := history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: record.Topic, Partition: record.Partition}, Offset: record.Offset}
		f.counted(key, reading{value, at, record.Timestamp})
	}
}

// inSink returns the last count of each key that a sink prints.
func (c *counts) inSink(printed io.Reader) map[int]int {
	values, lines := map[int]int{}, bufio.NewScanner(printed)
	for lines.Buffer(nil, maxSample); lines.Scan(); {
		c.InLine(lines.Bytes(), values)
	}
	_, _ = io.Copy(io.Discard, printed) // behind a line that is too long
	return values
}

func (f *follower) takeRows(values map[int]int) {
	for key := 1; key <= f.input.keys; key++ {
		f.counted(key, reading{values[key], history.PartitionOffset{TopicPartition: history.TopicPartition{Topic: history.AppSink}}, time.Now()})
	}
}

func (f *follower) counted(key int, x reading) {
	for _, n := range f.counts.take(key, x) {
		f.found(history.AppOutputOp{Token: n, At: x.at, Copies: 1})
	}
}

// audit pauses the input, and records the counts once they are final. It reports false if the
// application has stalled. A low count is final if later records have moved it, they are committed,
// and it has stayed low for the patience.
func (r *trial) audit() (settled bool, err error) {
	r.feeder.setMode(paused)
	s, began := standing{}, time.Now()
	for round := 1; ; round++ {
		roundBegan := time.Now()
		if s, err = r.countRound(); err != nil {
			return false, err
		}
		moved := s.stillest.After(roundBegan)
		passed := round > 1 && moved && r.committedAll()
		if s.reachedSince(began) || passed && time.Since(began) > r.patience() {
			break
		}
		silent := !moved && min(time.Since(began), time.Since(s.stillest)) > r.patience()
		if silent || time.Since(began) > longest*r.patience() {
			r.feeder.setMode(steady)
			return false, nil
		}
	}
	e := history.AppEventOp{Change: history.AppCounted, Token: s.newest, Counts: s.values}
	if s.low {
		e.Waited = time.Since(began)
	}
	r.event(e)
	r.counts.wrong = s.low || s.high && (r.c.Expect == history.ExactlyOnce || !r.calmed)
	r.decided = s.newest
	return true, nil
}

// countRound gives each key records, and waits until the counts are right or stand still.
func (r *trial) countRound() (s standing, err error) {
	const overshoot = 2 * readEvery // a count that is going to be too high passes the right value
	lanes := len(r.ledger.Lanes)
	// A key comes twice in a row, and the lanes of a round are shuffled.
	records := lanes * (2*(r.input.keys+r.c.Partitions-1)/r.c.Partitions + 1)
	began, written := time.Now(), r.feeder.add(records)+records
	quiet := max(r.patience()/2, r.grace())
	_, err = r.await(longest*r.patience(), func() bool {
		s = r.counts.standing()
		still := min(time.Since(s.changed), time.Since(began))
		return s.newest >= written && (s.reachedSince(began) && still > overshoot || still > quiet)
	})
	return s, err
}

// committedAll reports whether the application has committed beyond the last token of each lane, if
// it commits at all.
func (r *trial) committedAll() bool {
	commits := r.polledCommits(r.watch.Facts().Groups)
	for lane := range r.ledger.Lanes {
		if r.interval > 0 && !covers(commits, r.ledger.Newest(lane)) {
			return false
		}
	}
	return true
}

// calmCounts makes sure that the counts are right without faults.
func (r *trial) calmCounts() error {
	if r.counts == nil {
		return nil
	}
	settled, err := r.audit()
	if r.decided = 0; err != nil || settled && !r.counts.wrong {
		return err
	}
	return &gaveUp{fmt.Sprintf("without any fault, the counts in %s are not the numbers of records of their keys", listed(r.app.Outputs)), adviceCount}
}
