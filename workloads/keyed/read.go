package keyed

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/gen"
	"soak/workloads/internal/client"
	"soak/workloads/protocol"
)

const (
	// The first versions of Fetch with sessions, leader epochs and topic ids.
	fetchSessions, fetchEpochs, fetchByID = 7, 9, 13

	plenty   = 1 << 20 // bytes
	longPoll = 4 * time.Second
)

// fetch is how a request reads.
type fetch struct {
	committed, replica bool
	bytes, partBytes   int32
	wait               time.Duration
	stale              bool     // it names the epoch before the leader's
	session            *session // nil: it asks for none
}

// session is a fetch session at one node (KIP-227).
type session struct {
	id, epoch  int32
	version    int16
	partitions []int32 // ascending
}

// cursor is a reader's place in a partition.
type cursor struct {
	*part
	next       int64
	outOfRange bool // by the last response
}

func (c *keyedClient) fetchRequest(f fetch, cursors []*cursor) *kmsg.FetchRequest {
	req, newest := request.Fetch(f.bytes), int16(17)
	if f.replica || c.id == [16]byte{} {
		newest = fetchByID - 1
	}
	req.Version = c.Version(kmsg.Fetch, 4, newest)
	req.MinBytes, req.MaxWaitMillis = 1, int32(f.wait.Milliseconds())
	if f.committed {
		req.IsolationLevel = request.ReadCommitted
	}
	if f.replica {
		req.ReplicaID = request.AnyReplica
	}
	var partitions []int32
	for _, at := range cursors {
		asked := request.AddToFetch(req, at.TopicPartition, at.next, f.partBytes)
		req.Topics[0].TopicID = c.id
		if !f.replica {
			asked.CurrentLeaderEpoch = c.epochOf(at.part, f.stale)
		}
		partitions = append(partitions, at.Partition)
	}
	if s := f.session; s != nil {
		if slices.Sort(partitions); s.id == 0 || !slices.Equal(partitions, s.partitions) {
			s.epoch, s.partitions = 0, partitions // the node closes the old session, and may open another
		}
		if s.id == 0 {
			s.version = req.Version
		}
		req.Version, req.SessionID, req.SessionEpoch = s.version, s.id, s.epoch
	}
	return req
}

func (c *keyedClient) epochOf(p *part, stale bool) int32 {
	epoch := c.leaders[p.Partition].LeaderEpoch
	if stale && epoch > 0 {
		epoch--
	}
	return epoch
}

// read makes one request, and moves the cursors on. It returns an operation for each partition
// that was served, and leaves it to the caller to record them.
func (c *keyedClient) read(node int32, f fetch, cursors ...*cursor) (ops []*history.Operation) {
	req, invoke := c.fetchRequest(f, cursors), c.Now()
	resp, err := client.Send[kmsg.FetchResponse](c.Client, node, req, f.wait+c.RandomTimeout())
	if s := f.session; s != nil {
		s.id, s.epoch = resp.SessionID, s.epoch+1
	}
	if err != nil || resp.ErrorCode != protocol.CodeNone {
		c.distrust()
		return nil
	}
	var answers []kmsg.FetchResponseTopicPartition
	for _, t := range resp.Topics {
		answers = append(answers, t.Partitions...)
	}
	empty, wait := true, f.wait
	for _, a := range answers {
		if empty = empty && len(a.RecordBatches) == 0; a.ErrorCode != protocol.CodeNone {
			wait = 0
		}
	}
	for i, at := range cursors {
		k := slices.IndexFunc(answers, func(a kmsg.FetchResponseTopicPartition) bool { return a.Partition == at.Partition })
		if at.outOfRange = k >= 0 && answers[k].ErrorCode == protocol.CodeOffsetOutOfRange; k < 0 || at.outOfRange {
			continue // a session leaves out what has not changed
		}
		if answers[k].ErrorCode != protocol.CodeNone {
			c.distrust()
			continue
		}
		r := at.take(f, &answers[k])
		r.First, r.Wait, r.Empty = i == 0 && (req.Version < fetchSessions || req.SessionEpoch <= 0), wait, empty
		if req.Version >= fetchEpochs {
			r.LeaderEpoch = req.Topics[0].Partitions[i].CurrentLeaderEpoch
		}
		ops = append(ops, &history.Operation{
			Client: c.Name, Node: node, Invoke: invoke, Complete: c.Now(), Outcome: history.OK, Tagged: history.Tag(r),
			Throttle: int64(resp.ThrottleMillis) * int64(time.Millisecond),
		})
	}
	return ops
}

// take reads batches with franz-go's code, so it leaves out aborted records as real consumers do.
func (at *cursor) take(f fetch, a *kmsg.FetchResponseTopicPartition) *history.KeyedReadOp {
	r := &history.KeyedReadOp{
		TopicPartition: at.TopicPartition, LeaderEpoch: -1, Committed: f.committed, Replica: f.replica,
		From: at.next, Start: a.LogStartOffset, Stable: a.LastStableOffset, High: a.HighWatermark,
	}
	options := kgo.ProcessFetchPartitionOpts{Offset: at.next, IsolationLevel: kgo.ReadUncommitted(), Topic: at.Topic, Partition: at.Partition}
	if f.committed {
		options.IsolationLevel = kgo.ReadCommitted()
	}
	got, next := kgo.ProcessFetchPartition(options, a, decompressor, nil)
	if got.Err != nil {
		r.Damage = got.Err.Error()
	}
	if f.replica {
		next = min(next, r.High)
	}
	for _, record := range got.Records {
		if !f.replica || record.Offset < r.High {
			r.Records = append(r.Records, seen(record))
		}
	}
	at.next, at.start = max(at.next, next), max(at.start, r.Start)
	r.Next = at.next
	return r
}

func (c *keyedClient) record(ops []*history.Operation) {
	for _, op := range ops {
		c.Record(op)
	}
}

// follow reads along at the end of the logs. Of two fetches in a row, the second has to wait.
func (c *keyedClient) follow() {
	if !c.await() {
		return
	}
	all, sessions := make([]*cursor, len(c.parts)), map[int32]*session{}
	for i, p := range c.parts {
		all[i] = &cursor{part: p}
	}
	for c.Rest(2 * c.config.Every) {
		node, known := c.leaderOf(gen.Pick(c.Rand, c.parts...))
		if !known {
			continue
		}
		if sessions[node] == nil {
			sessions[node] = new(session)
		}
		cursors := slices.DeleteFunc(slices.Clone(all), func(at *cursor) bool { return c.leaders[at.Partition].Node != node })
		f := fetch{committed: c.config.Transactions && c.Rand.OneIn(2), bytes: plenty, partBytes: plenty, session: sessions[node]}
		c.record(c.read(node, f, cursors...))
		if f.wait = gen.Pick(c.Rand, c.config.Every/2, longPoll); !f.committed && !c.LoadOver() {
			c.record(c.read(node, f, cursors...))
		}
		for _, at := range cursors {
			if at.outOfRange {
				at.next = at.start
			}
		}
	}
}

// readSomewhere reads from any offset, even a deleted one, within small limits.
func (c *keyedClient) readSomewhere(node int32, parts []*part) {
	limit := func() int32 { return gen.Pick[int32](c.Rand, 1, 200, 600, 2000, 4000) }
	f := fetch{committed: c.Rand.OneIn(2), bytes: limit(), partBytes: limit(), stale: c.Rand.OneIn(16)}
	if replicas := c.leaders[parts[0].Partition].ReplicaNodes; c.Rand.OneIn(3) && len(replicas) > 0 {
		if follower := gen.Pick(c.Rand, replicas...); slices.Contains(c.Nodes, follower) {
			node, f.committed, f.replica = follower, false, true
		}
	}
	var cursors []*cursor
	for _, p := range parts {
		low := max(0, p.start-3)
		cursors = append(cursors, &cursor{part: p, next: low + int64(c.Rand.Intn(int(max(1, p.high-low))))})
	}
	c.record(c.read(node, f, cursors...))
}

const (
	// poll is the pause between tries after the load.
	poll = 100 * time.Millisecond
	// lastTry is how long a step is tried then. It is above the checker's bounds.
	lastTry = 16 * time.Second
	// overdue is the age from which the reference broker should have compacted a record.
	overdue = 12 * time.Second
)

// retry reports whether try has succeeded in time. The pauses grow.
func (c *keyedClient) retry(try func() bool) bool {
	for begin := c.Now(); !try(); c.Sleep(poll + time.Duration(c.Now()-begin)/8) {
		if c.Now()-begin > int64(lastTry) {
			return false
		}
	}
	return true
}

// readFinally reads the leader's whole log as a consumer, and then that of each replica. A replica
// is read twice: a scan may meet a record, and miss its tombstone, while both are being removed.
func (c *keyedClient) readFinally(p *part) {
	var high, stable *history.Operation
	offset := func(op *history.Operation) int64 { return op.Payload().(*history.KeyedLookupOp).Offset }
	c.retry(func() bool {
		if h, s := c.lookUpOne(p, history.LookupLatest, false), c.lookUpOne(p, history.LookupLatest, true); h != nil && s != nil {
			high, stable = h, s
		}
		return high != nil && offset(high) == offset(stable)
	})
	if high == nil {
		return
	}
	for _, op := range []*history.Operation{high, stable} {
		op.Payload().(*history.KeyedLookupOp).Final = true
		c.Record(op)
	}
	c.retry(func() bool {
		node, known := c.leaderOf(p)
		return known && c.scan(p, node, fetch{committed: true}, offset(stable), 1) != nil
	})
	if c.config.AllEpochs {
		c.allEpochEnds(p)
	}
	for _, node := range c.leaders[p.Partition].ReplicaNodes {
		if slices.Contains(c.Nodes, node) {
			c.readReplica(p, node, offset(high))
		}
	}
}

// readReplica goes on while compaction is overdue. Other servers may refuse to serve followers, and
// may compact whenever they like, unless they promise more.
func (c *keyedClient) readReplica(p *part, node int32, end int64) {
	mayBeLate := c.Foreign && !c.config.PromptCompaction
	pass, old, tries := 1, (c.Now()-int64(overdue))/1e6, 0
	c.retry(func() bool {
		ops := c.scan(p, node, fetch{replica: true}, end, pass)
		if tries++; ops == nil {
			return c.Foreign && tries >= 12
		}
		pass++
		if c.config.Policy == policyDelete {
			return true
		}
		return pass > 2 && (mayBeLate || !repeatsKey(ops, old))
	})
}

// repeatsKey reports whether two records from before a time have the same key.
func repeatsKey(ops []*history.Operation, before int64) bool {
	keys := map[int32]bool{}
	for _, op := range ops {
		for _, r := range op.Payload().(*history.KeyedReadOp).Records {
			if r.Time < before && keys[r.Key] {
				return true
			}
			keys[r.Key] = keys[r.Key] || r.Time < before
		}
	}
	return false
}

// scan reads a log from its start to an end, and records that. It returns the fetches, or nil if it
// did not get there.
func (c *keyedClient) scan(p *part, node int32, f fetch, end int64, pass int) (ops []*history.Operation) {
	start := c.lookUp(node, lookup{what: history.LookupEarliest, replica: f.replica}, p)
	if len(start) == 0 {
		return nil
	}
	at := &cursor{part: p, next: start[0].Payload().(*history.KeyedLookupOp).Offset}
	f.bytes, f.partBytes = plenty, plenty
	for from := int64(-1); at.next > from && (from < 0 || at.next < end); {
		from = at.next
		ops = append(ops, c.read(node, f, at)...)
	}
	if at.next < end {
		c.record(ops)
		return nil
	}
	for _, op := range ops {
		op.Payload().(*history.KeyedReadOp).Pass = pass
	}
	c.record(ops)
	return ops
}
