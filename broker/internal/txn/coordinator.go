// Package txn is the coordinator of transactions, as a deterministic state machine on a journal.
//
// A transaction ends in three steps: its outcome is replicated in the journal, a marker is
// replicated in each of its partitions, and the journal notes that it is complete. The client is
// answered after the first. A new coordinator repeats the second for all that it finds prepared.
//
// Each transaction of a producer id has a number. A partition takes a producer's first write only
// with the number from Enlist or Verify, and only if it has no marker of that number yet. It also
// ignores a second marker of one number. So neither a late write, a repeated marker nor a deposed
// coordinator can leave a transaction open, or end the wrong one.
package txn

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/broker/internal/journal"
	"soak/broker/meta"
	"soak/broker/partlog/batch"
	"soak/history"
)

// Limits of one coordinator.
const (
	MaxIDs        = 10_000
	MaxIDBytes    = 1024
	MaxOpen       = 1000 // transactions that are not complete
	MaxPartitions = 1000 // of one transaction
	MaxTimeout    = 15 * time.Minute
	IDExpiry      = 7 * 24 * time.Hour // of an id that is not used
)

const (
	// parkLimit is how long a request waits for the markers of the transaction before it.
	parkLimit = time.Second
	// markRetry is the pause before a marker is sent again.
	markRetry   = 50 * time.Millisecond
	expiryCheck = time.Hour
)

// Kafka's error codes.
const (
	errNone             int16 = 0
	errUnknownPartition int16 = 3
	errLoading          int16 = 14
	errNotAvailable     int16 = 15
	errNotCoordinator   int16 = 16
	errInvalidRequest   int16 = 42
	errPolicyViolation  int16 = 44
	errInvalidState     int16 = 48
	errIDMapping        int16 = 49
	errInvalidTimeout   int16 = 50
	errConcurrent       int16 = 51
	errFenced           int16 = 90
	errIDNotFound       int16 = 105
)

// Cluster is what a coordinator needs beyond its journal. Each done is called once, later.
type Cluster interface {
	// NewProducerID takes an id that nobody else gets.
	NewProducerID(done func(id int64, ok bool))
	// Mark has a marker replicated in a partition. That succeeds if the topic is deleted.
	Mark(part meta.PartitionID, p Producer, m batch.Marker, done func(ok bool))
	// TopicName is false if the partition does not exist.
	TopicName(part meta.PartitionID) (string, bool)
}

// Coordinator serves the transactional ids of one journal. It calls each done once. A producer that
// is fenced gets PRODUCER_FENCED, which the caller translates for old versions.
type Coordinator struct {
	host    journal.Host
	cluster Cluster
	ids     map[string]*transaction
	open    int
	closed  bool
}

// New makes a coordinator, which serves once it is started.
func New(host journal.Host, cluster Cluster) *Coordinator {
	return &Coordinator{host: host, cluster: cluster, ids: map[string]*transaction{}}
}

// Start implements journal.Machine.
func (c *Coordinator) Start(entries []journal.Entry) error {
	for _, e := range entries {
		t, err := decode(e)
		if err != nil {
			return fmt.Errorf("transactional id %q: %w", e.Key, err)
		}
		c.ids[t.id] = t
		c.tell(t, history.CauseLoaded)
		switch {
		case t.State == ongoing:
			c.open++
			c.watch(t)
		case t.State.prepared():
			c.open++
			c.markWhenReplicated(t)
		}
	}
	c.expire()
	return nil
}

// Checkpoint implements journal.Machine.
func (c *Coordinator) Checkpoint() []journal.Entry {
	var entries []journal.Entry
	for _, t := range c.all() {
		entries = append(entries, t.entry())
	}
	return entries
}

// Close implements journal.Machine.
func (c *Coordinator) Close() {
	c.closed = true
	for _, t := range c.all() {
		for _, p := range t.unpark() {
			p.fail(errNotCoordinator)
		}
	}
}

// Size is what counts against MaxIDs and MaxOpen.
func (c *Coordinator) Size() (ids, open int) { return len(c.ids), c.open }

// full reports a limit, and returns the code for the request that has met it.
func (c *Coordinator) full(of string, most int) int16 {
	c.host.Full(journal.Limit{Of: of, Most: most})
	return errPolicyViolation
}

func (c *Coordinator) all() []*transaction {
	all := make([]*transaction, 0, len(c.ids))
	for _, id := range slices.Sorted(maps.Keys(c.ids)) {
		all = append(all, c.ids[id])
	}
	return all
}

func (c *Coordinator) store(t *transaction) {
	t.Updated = c.host.Now()
	c.host.Append(t.entry())
	c.tell(t, t.cause)
	t.cause = ""
}

// answer gives a code once the state that it rests on is replicated. That holds for errors too: a
// producer must not give up for a successor that the next coordinator has never heard of.
func (c *Coordinator) answer(code int16, done func(code int16)) {
	c.host.Replicated(func(ok bool) {
		switch {
		case ok:
			done(code)
		case c.closed:
			done(errNotCoordinator)
		default:
			done(errNotAvailable)
		}
	})
}

// expire forgets the ids that nobody uses.
func (c *Coordinator) expire() {
	for _, t := range c.all() {
		if t.State != ongoing && !t.State.prepared() && c.host.Now()-t.Updated > int64(IDExpiry) {
			delete(c.ids, t.id)
			c.host.Append(journal.Entry{Key: []byte(t.id)})
			c.tell(t, "")
		}
	}
	c.host.After(expiryCheck, c.expire)
}

// parked is a request that waits for a transaction's markers. Kafka answers CONCURRENT_TRANSACTIONS
// at once, and clients sleep; waiting here spares them that.
type parked struct {
	again  func()
	fail   func(code int16)
	cancel func()
}

func (c *Coordinator) park(t *transaction, again func(), fail func(code int16)) {
	p := &parked{again: again, fail: fail}
	p.cancel = c.host.After(parkLimit, func() {
		t.parked = slices.DeleteFunc(t.parked, func(x *parked) bool { return x == p })
		fail(errConcurrent)
	})
	t.parked = append(t.parked, p)
}

func (t *transaction) unpark() []*parked {
	waiting := t.parked
	t.parked = nil
	for _, p := range waiting {
		p.cancel()
	}
	return waiting
}

// withID takes a producer id. The state may have changed when then is called.
func (c *Coordinator) withID(then func(id int64), fail func(code int16)) {
	c.cluster.NewProducerID(func(id int64, ok bool) {
		switch {
		case c.closed:
			fail(errNotCoordinator)
		case !ok:
			fail(errLoading)
		default:
			then(id)
		}
	})
}
