// Package exchange turns requests and responses into the records of package traffic. The simulator
// shows it what each node takes and gives, and Watch what passes on real connections. So the
// checkers get the same records from both.
//
// It compares each response with its request, because most are not kept. Whether a server may
// respond like that is for a checker to say.
package exchange

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/history/traffic"
)

const (
	// longWait is from when a request is kept for its wait alone. A fetch's own wait comes on top.
	longWait = int64(time.Second)
	// repeatTime is how long equal errors are only counted.
	repeatTime = int64(100 * time.Millisecond)
	tallyEvery = int64(time.Second)
	// maxPending bounds the requests of a connection that wait.
	maxPending = 1024
	// maxMismatches bounds those of one response.
	maxMismatches = 4
)

// Log takes the requests of all of a run's clients. It is not safe for concurrent use.
type Log struct {
	record func(*traffic.Record)
	sample int64

	conns  map[uint64]*Conn
	opened uint64
	spare  []*call

	memory
	tally     traffic.Tally
	tallied   int64
	seen      map[repeat]bool
	seenSince int64
	counts    counts
}

// New makes a log that keeps one plain write and one plain fetch of each partition in every
// interval, for each node and each leader epoch that was asked for. record may keep what it gets.
func New(interval time.Duration, record func(*traffic.Record)) *Log {
	return &Log{record: record, sample: int64(interval), conns: map[uint64]*Conn{}, seen: map[repeat]bool{}, memory: newMemory()}
}

// Conn is a connection between a client and a node.
type Conn struct {
	log     *Log
	id      uint64
	node    int32
	pending []*call
	turn    int64 // before that, no response could be given or taken
	// mayClose: it has had a request whose only refusal is the end of the connection.
	mayClose bool
	// opaque: it has had a request that the log does not follow.
	opaque bool
}

// Open begins a connection. The node is -1 if it is not known.
func (l *Log) Open(node int32) *Conn {
	l.opened++
	c := &Conn{log: l, id: l.opened, node: node}
	l.conns[c.id] = c
	return c
}

// Close ends all connections, and records the last tally.
func (l *Log) Close(now int64) {
	for _, id := range slices.Sorted(maps.Keys(l.conns)) {
		l.conns[id].End(now, traffic.Broken)
	}
	l.count(now)
	l.counts.flush(now, l.record)
}

func (l *Log) count(now int64) {
	if t := l.tally; t != (traffic.Tally{}) {
		t.Time, l.tally = now, traffic.Tally{}
		l.record(&traffic.Record{Tally: &t})
	}
	if l.tallied = now; now-l.counts.flushed >= countEvery {
		l.counts.flush(now, l.record)
	}
}

// Request takes a request. The caller may change it afterwards.
func (c *Conn) Request(now int64, correlation int32, client string, req kmsg.Request) {
	l := c.log
	if p, ok := req.(*kmsg.ProduceRequest); ok && p.Acks == 0 {
		c.mayClose = true
		return
	}
	if len(c.pending) == maxPending {
		c.opaque = true
		return
	}
	k := l.newCall()
	k.correlation = correlation
	k.Request, k.Version, k.Node, k.Conn, k.Client, k.Sent = traffic.Request(req.Key()), req.GetVersion(), c.node, c.id, client, now
	k.ask(req)
	c.pending = append(c.pending, k)
}

func (l *Log) newCall() *call {
	last := len(l.spare) - 1
	if last < 0 {
		return &call{log: l}
	}
	k := l.spare[last]
	l.spare = l.spare[:last]
	*k = call{log: l, parts: k.parts[:0]}
	return k
}

func (c *Conn) find(correlation int32) int {
	return slices.IndexFunc(c.pending, func(k *call) bool { return k.correlation == correlation })
}

// Awaits reports whether a request waits for its response.
func (c *Conn) Awaits(correlation int32) bool { return c.find(correlation) >= 0 }

// Lost notes that the simulator has dropped a request or its response, and lets the connection
// live. Later responses do not overtake it.
func (c *Conn) Lost(correlation int32) {
	if i := c.find(correlation); i >= 0 {
		c.pending[i].lost = true
	}
}

// Response takes a response, or nil if it could not be decoded. The caller may change it
// afterwards.
func (c *Conn) Response(now int64, correlation int32, resp kmsg.Response) {
	i := c.find(correlation)
	if i < 0 {
		c.stray(now, resp)
		return
	}
	k := c.pending[i]
	c.pending = slices.Delete(c.pending, i, i+1)
	k.Ended = now
	if due := slices.IndexFunc(c.pending[:i], func(k *call) bool { return !k.lost }); due >= 0 {
		k.differs(traffic.Unasked, nil, "came before that to an earlier %s on the same connection", c.pending[due].Request)
	} else {
		k.Waited, c.turn = now-max(k.Sent, c.turn), now
	}
	if t, ok := resp.(kmsg.ThrottleResponse); ok {
		if wait, _ := t.Throttle(); wait > 0 {
			k.partial = true // a throttled fetch is empty
			c.log.tally.Throttled++
		}
	}
	if resp == nil || resp.Key() != int16(k.Request) {
		k.Ending = traffic.Broken
		k.differs(traffic.Unreadable, nil, "cannot be read as one to this request")
	} else {
		k.answer(resp)
	}
	c.log.finish(k)
}

// stray records a response that no request waits for. Its type is known only in the simulator.
func (c *Conn) stray(now int64, resp kmsg.Response) {
	if c.opaque {
		c.turn = now
		return
	}
	k := c.log.newCall()
	if k.Node, k.Conn, k.Sent, k.Ended, k.Ending = c.node, c.id, now, now, traffic.Broken; resp != nil {
		k.Request, k.Version = traffic.Request(resp.Key()), resp.GetVersion()
	}
	k.differs(traffic.Unasked, nil, "came although no request waited for it: it is a second one, or one to a write with acks=0")
	c.log.finish(k)
}

// End ends the connection. It may be called again.
func (c *Conn) End(now int64, how traffic.Ending) {
	unconfirmed := func(k *call) bool { return k.Is(kmsg.Metadata) && k.Version < 13 } // it has no code for that
	if how == traffic.Closed && (c.mayClose || slices.ContainsFunc(c.pending, unconfirmed)) {
		how = traffic.Broken
	}
	for i, k := range c.pending {
		if k.Ended, k.Ending = now, traffic.Broken; i == 0 {
			k.Waited, k.Ending = now-max(k.Sent, c.turn), how
		}
		c.log.finish(k)
	}
	c.pending, c.opaque = nil, true
	delete(c.log.conns, c.id)
}

// repeat is what equal errors, or equal mismatches, have in common.
type repeat struct {
	request   traffic.Request
	node      int32
	key       string
	topic     string
	partition int32
	code      int16
	producer  int64
	detail    int64
	mismatch  traffic.MismatchKind
}

func (l *Log) isNew(now int64, r repeat) bool {
	if now-l.seenSince >= repeatTime {
		clear(l.seen)
		l.seenSince = now
	}
	seen := l.seen[r]
	l.seen[r] = true
	return !seen
}

// finish records a call, or counts it.
func (l *Log) finish(k *call) {
	frequent := k.Is(kmsg.Produce, kmsg.Fetch, kmsg.Metadata, kmsg.ApiVersions, kmsg.FindCoordinator) || k.onlyAges()
	terse := frequent || k.Is(kmsg.OffsetCommit, kmsg.TxnOffsetCommit, kmsg.OffsetFetch)
	long := k.Waited >= longWait
	if k.Is(kmsg.Fetch) {
		long = k.Waited >= longWait+int64(k.Timeout)*int64(time.Millisecond)
	}
	whole := repeat{request: k.Request, node: k.Node, code: k.Code}
	keep := !frequent || long || k.Ending == traffic.Closed || k.Code != 0 && l.isNew(k.Ended, whole)
	plain := k.Code == 0 && len(k.Mismatches) == 0
	for _, m := range k.Mismatches {
		whole.mismatch, whole.topic, whole.partition = m.Kind, m.Topic, m.Partition
		keep = l.isNew(k.Ended, whole) || keep
	}
	for i := range k.parts {
		p := &k.parts[i]
		plain = plain && p.Code == 0
		switch {
		case !terse, long && k.Is(kmsg.Produce), k.Is(kmsg.OffsetFetch) && p.Partition < 0:
		case p.Code != 0 && (!frequent || l.isNew(k.Ended, k.repeatOf(p))):
		case p.Code == 0 && k.isSample(p):
		default:
			continue
		}
		keep, k.Items = true, append(k.Items, k.item(p))
	}
	n := l.counts.of(&k.Exchange)
	if k.Ending != "" && k.Waited > 0 && !n.worked { // it may be the evidence that this version never works
		keep = l.isNew(k.Ended, repeat{request: k.Request, node: k.Node, detail: int64(k.Version)}) || keep
	}
	switch {
	case keep:
		l.record(&traffic.Record{Exchange: new(k.Exchange)})
		n.worked = n.worked || plain && k.Ending == ""
	case !plain:
		l.tally.Repeated++
		n.countRepeat(k)
	case k.Ending != "":
		l.tally.Unanswered++
		n.Unanswered++
	default:
		l.tally.Matched++
		n.Succeeded++
		n.worked = true
	}
	if k.Ended-l.tallied >= tallyEvery {
		l.count(k.Ended)
		l.forget(k.Ended)
	}
	l.spare = append(l.spare, k)
}

// onlyAges is true for a success of the client that raises an epoch 32,000 times.
func (k *call) onlyAges() bool { return k.Client == history.AgeingClient && k.OK() }

func (k *call) repeatOf(p *part) repeat {
	r := repeat{request: k.Request, node: k.Node, key: p.Key, topic: p.Topic, partition: p.Partition, code: p.Code, producer: p.Batch.Producer.ID}
	const outOfRange, outOfOrder, unknownProducer = 1, 45, 59 // these depend on what was asked
	switch p.Code {
	case outOfRange:
		r.detail = p.Asked
	case outOfOrder, unknownProducer:
		r.detail = int64(p.Batch.Sequence)
	default:
		r.detail = int64(p.epoch)<<16 + int64(p.Batch.Producer.Epoch)
	}
	return r
}

// isSample reports whether an item without an error is kept. A transaction's first write to a
// partition always is: it may be what began the transaction.
func (k *call) isSample(p *part) bool {
	if k.TransactionalID != "" && p.Known.Ended == 0 {
		return true
	}
	if p.state == nil || k.Ending != "" || k.Code != 0 {
		return false
	}
	return p.state.sample(source{node: k.Node, epoch: p.epoch, write: k.Is(kmsg.Produce), replica: k.Replica}, k.Ended, k.log.sample)
}
