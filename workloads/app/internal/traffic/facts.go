package traffic

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// Facts are what the requests show of an application.
type Facts struct {
	Requests []history.Request // the types that it has sent
	Learnt   time.Time         // when it sent the first of the newest type
	Asked    []string          // topics whose metadata it wanted
	Writes   []string          // topics to which it sent tokens
	Groups   []string
	TxnIDs   []string

	// Resumed has the first offsets that the newest boot has fetched.
	Resumed map[history.TopicPartition]int64
	Fetched time.Time // first
	// Writer is the newest boot that has sent a token.
	Writer int

	Acks         []int16
	Plain        bool          // some tokens were sent without idempotence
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

// learn needs w.mu.
func (w *Watch) learn(r *Request) {
	f := &w.facts
	if !f.Sends(r.Request) {
		f.Learnt = r.at
	}
	add(&f.Requests, r.Request)
	if r.group != "" {
		add(&f.Groups, r.group)
	}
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
			add(&f.TxnIDs, *body.TransactionalID)
			f.TxnTimeout = max(f.TxnTimeout, millis(body.TransactionTimeoutMillis))
		}
	case *kmsg.FetchRequest:
		w.fetches(r, body)
	case *kmsg.ProduceRequest:
		for _, b := range r.Batches {
			add(&f.Writes, b.Topic)
			add(&f.Acks, r.Acks)
			f.Plain, f.Writer = f.Plain || b.Producer < 0, max(f.Writer, r.Boot)
			if timeout := millis(body.TimeoutMillis); f.WriteTimeout == 0 || timeout < f.WriteTimeout {
				f.WriteTimeout = timeout
			}
		}
	}
}

// fetches records where a boot begins to read each partition.
func (w *Watch) fetches(r *Request, body *kmsg.FetchRequest) {
	f := &w.facts
	if f.Fetched.IsZero() {
		f.Fetched = r.at
	}
	for _, t := range body.Topics {
		for _, p := range t.Partitions {
			at := history.TopicPartition{Topic: w.topic(t.Topic, t.TopicID), Partition: p.Partition}
			if _, known := f.Resumed[at]; known || r.Boot != w.boot {
				continue
			}
			f.Resumed[at] = p.FetchOffset
			event := &history.AppEventOp{Change: history.AppResumed, Boot: r.Boot, Offsets: []history.PartitionOffset{{TopicPartition: at, Offset: p.FetchOffset}}}
			w.c.Record(&history.Operation{Invoke: r.at.UnixNano(), Outcome: history.OK, Tagged: history.Tag(event)})
		}
	}
}

// committed notes a commit that has moved an offset forward. It needs w.mu.
func (w *Watch) committed(r *Request) {
	for _, o := range r.Offsets {
		w.offsets[groupPartition{r.group, o.TopicPartition}] = o.Offset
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
