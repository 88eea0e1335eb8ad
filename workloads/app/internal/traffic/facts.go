package traffic

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Facts are what the requests show of an application.
type Facts struct {
	Requests []history.Request        // the types that it has sent; of a consumer's, those about the input
	Learnt   time.Time                // when it sent the first of the newest type
	Asked    []string                 // topics whose metadata it wanted
	Reads    []history.TopicPartition // that any boot has fetched
	Writes   []string                 // topics to which it sent tokens
	Groups   []string
	// Consumers are those of the groups that read the input.
	Consumers []string
	// Carries are those of Writes that got the token of a valid record.
	Carries []string

	Joins    int       // members that have completed their first join
	Rejoined time.Time // when any member last took part in a rebalance
	Joining  time.Time // when a new member began to wait for its classic group; zero: none waits
	// Working is when it last fetched, wrote, or prepared for either.
	Working time.Time
	// TwoPhase is set once it has committed a transaction that an earlier boot left open.
	TwoPhase bool

	// Resumed has the first offsets that the newest boots have fetched.
	Resumed map[history.TopicPartition]int64
	Fetched time.Time // the input, for the first time
	// Writer is the newest boot that has sent a token.
	Writer int

	Acks         []int16
	Plain        bool          // some tokens were sent without idempotence
	InTxn        bool          // some were sent in a transaction
	OutsideTxn   bool          // some were not
	WriteTimeout time.Duration // the shortest
	Session      time.Duration // the longest; 0: it joined no classic group
	TxnTimeout   time.Duration

	// Of the commits that moved an offset forward:
	Commits    int
	LastCommit time.Time
	CommitGap  time.Duration // the longest time without one; the first counts from Fetched
}

// Sends reports whether it has sent a request of this type.
func (f Facts) Sends(r history.Request) bool { return slices.Contains(f.Requests, r) }

// maxNames bounds each list of names.
const maxNames = 1000

func add[T comparable](list *[]T, x T) {
	if len(*list) < maxNames && !slices.Contains(*list, x) {
		*list = append(*list, x)
	}
}

func millis(ms int32) time.Duration { return time.Duration(ms) * time.Millisecond }

var work = []kmsg.Key{kmsg.InitProducerID, kmsg.OffsetFetch, kmsg.Fetch, kmsg.Produce}

// ofConsumers are the requests at which faults aim only if they are about the input.
var ofConsumers = []kmsg.Key{kmsg.JoinGroup, kmsg.OffsetFetch, kmsg.OffsetCommit}

// learn needs w.mu.
func (w *Watch) learn(c *conn, r *Request) {
	f := &w.facts
	if !f.Sends(r.Request) && (r.OfInput || !slices.Contains(ofConsumers, r.key)) {
		f.Learnt = r.at
		add(&f.Requests, r.Request)
	}
	if r.group != "" {
		add(&f.Groups, r.group)
	}
	if slices.Contains(work, r.key) {
		f.Working = r.at
	}
	w.meetMember(c, r)
	w.meetTxn(c, r)
	switch body := r.body.(type) {
	case *kmsg.MetadataRequest:
		for _, t := range body.Topics {
			if t.Topic != nil {
				add(&f.Asked, *t.Topic)
			}
		}
	case *kmsg.JoinGroupRequest:
		f.Session = max(f.Session, millis(body.SessionTimeoutMillis))
	case *kmsg.InitProducerIDRequest:
		if body.TransactionalID != nil {
			f.TxnTimeout = max(f.TxnTimeout, millis(body.TransactionTimeoutMillis))
		}
	case *kmsg.FetchRequest:
		w.fetches(c, r, body)
	case *kmsg.ShareFetchRequest:
		for _, t := range body.Topics {
			for _, p := range t.Partitions {
				add(&f.Reads, history.TopicPartition{Topic: w.topic("", t.TopicID), Partition: p.Partition})
			}
		}
	case *kmsg.ProduceRequest:
		for _, b := range r.Batches {
			add(&f.Writes, b.Topic)
			if w.c.Valid == nil || slices.ContainsFunc(b.Tokens, w.c.Valid) {
				add(&f.Carries, b.Topic)
			}
			add(&f.Acks, r.Acks)
			f.Plain, f.Writer = f.Plain || b.Producer < 0, max(f.Writer, r.Boot)
			f.InTxn = f.InTxn || b.Transactional
			f.OutsideTxn = f.OutsideTxn || !b.Transactional
			if timeout := millis(body.TimeoutMillis); f.WriteTimeout == 0 || timeout < f.WriteTimeout {
				f.WriteTimeout = timeout
			}
		}
	}
}

// ExpectCommits has the wait for the first commit count from now: so far there was none to make.
func (w *Watch) ExpectCommits() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.facts.Commits == 0 {
		w.facts.LastCommit = time.Now()
	}
}

// committed notes a commit that has moved an offset. It needs w.mu.
func (w *Watch) committed(r *Request) {
	for _, o := range r.Offsets {
		w.offsets[groupPartition{r.group, o.TopicPartition}] = o.Offset
	}
	if !r.Advances {
		return
	}
	f := &w.facts
	if f.LastCommit.IsZero() {
		f.LastCommit = f.Fetched
	}
	if !f.LastCommit.IsZero() {
		f.CommitGap = max(f.CommitGap, r.at.Sub(f.LastCommit))
	}
	f.Commits, f.LastCommit = f.Commits+1, r.at
}
