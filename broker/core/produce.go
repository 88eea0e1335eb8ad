package core

import (
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/bugs"
	"soak/broker/meta"
	"soak/broker/partlog/batch"
)

// Produce (key 0), versions 0 to 12; record batches (message format 2) come with version 3 and later, older formats are refused. Each
// partition of a request is decided on its own, and the answer leaves when all are. acks=all waits for the high watermark,
// acks=1 for this node's disk, acks=0 gets no answer, or a closed connection if anything went wrong (as Kafka does, so that the
// client looks for the leader). A batch that an idempotent producer sends again is acknowledged with its first offset, as soon as it is as safe
// as is asked for (idempotence.go).

// Kafka error codes that only Produce answers with.
const (
	errInvalidTimestamp       int16 = 32
	errUnsupportedCompression int16 = 76
	errInvalidRecord          int16 = 87
)

// produceCall is one Produce request until it is answered.
type produceCall struct {
	rq    *request
	req   *kmsg.ProduceRequest
	resp  *kmsg.ProduceResponse
	parts []producePart
	left  int // parts without an outcome
	timer timer
	done  bool

	one [1]producePart // room for parts

	unpacked int // bytes of compressed batches that were looked into
}

// producePart is one partition of a request. topic, q and a point into the request and the answer.
type producePart struct {
	call    *produceCall
	topic   *kmsg.ProduceRequestTopic
	t       *meta.Topic
	unknown int16 // why there is no t
	q       *kmsg.ProduceRequestTopicPartition
	a       *kmsg.ProduceResponseTopicPartition

	r      *replica // nil until its log has the batch, or is to get it
	base   int64
	target int64 // log end that must be safe enough
	over   bool  // it has an outcome
	ticket ticket
	keyed  bool // each of its records has a key
}

func (n *Node) onProduce(rq *request, req *kmsg.ProduceRequest) {
	c := &produceCall{rq: rq, req: req, resp: req.ResponseKind().(*kmsg.ProduceResponse)}
	c.parts = c.one[:0]
	c.resp.Topics = make([]kmsg.ProduceResponseTopic, len(req.Topics))
	for ti := range req.Topics {
		qt, at := &req.Topics[ti], &c.resp.Topics[ti]
		at.Default()
		at.Topic, at.TopicID = qt.Topic, qt.TopicID
		at.Partitions = make([]kmsg.ProduceResponseTopicPartition, len(qt.Partitions))
		for pi := range qt.Partitions {
			q, a := &qt.Partitions[pi], &at.Partitions[pi]
			a.Default()
			a.Partition, a.BaseOffset = q.Partition, -1
			c.parts = append(c.parts, producePart{call: c, topic: qt, q: q, a: a})
		}
	}
	c.left = len(c.parts)
	n.repl.waiting++
	if req.Acks < -1 || req.Acks > 1 {
		n.failAll(c, errInvalidRequiredAcks)
		return
	}
	n.admit(c)
}

// maxProduceWait bounds what a client may ask to be waited for.
const maxProduceWait = time.Minute

// dropBacklog forgets what a connection that is gone has waiting for the disk: nothing of it was appended.
func (n *Node) dropBacklog(c *conn) {
	for _, p := range takeOut(&n.repl.backlog, func(p *produceCall) bool { return p.rq.conn == c }) {
		n.failAll(p, errRequestTimedOut)
	}
	for _, r := range n.repl.held {
		for _, p := range takeOut(&r.held.writes, func(p *producePart) bool { return p.call.rq.conn == c }) {
			n.produceFailed(p, errRequestTimedOut)
		}
	}
}

// admit appends a request's batches, or has it wait behind those that wait for the disk.
func (n *Node) admit(c *produceCall) {
	c.timer.f = func() { n.produceLate(c) }
	n.again(&c.timer, min(time.Duration(max(c.req.TimeoutMillis, 0))*time.Millisecond, maxProduceWait))
	if len(n.repl.backlog) > 0 || n.repl.queued >= n.cfg.MaxQueuedDiskBytes {
		n.repl.backlog = append(n.repl.backlog, c)
		return
	}
	n.produce(c)
}

// drainBacklog appends what was waiting for the disk, as far as there is room now.
func (n *Node) drainBacklog() {
	for len(n.repl.backlog) > 0 && n.repl.queued < n.cfg.MaxQueuedDiskBytes {
		c := n.repl.backlog[0]
		n.repl.backlog[0] = nil
		n.repl.backlog = n.repl.backlog[1:]
		n.produce(c)
	}
}

func (n *Node) produce(c *produceCall) {
	if c.left == 0 {
		n.answerProduce(c)
		return
	}
	for i := range c.parts {
		p := &c.parts[i]
		p.t, p.unknown = n.topicOf(p.topic.Topic, p.topic.TopicID, c.req.Version >= 13)
		n.producePartition(p)
	}
}

// producePartition appends one partition's batch, which waits then, or fails it. Before a planned
// change of leader it is called again later.
func (n *Node) producePartition(p *producePart) {
	if code := n.tryProduce(p); code != errNone {
		n.produceFailed(p, code)
	}
}

// tryProduce says why nothing was appended, if so.
func (n *Node) tryProduce(p *producePart) int16 {
	req, name := p.call.req, p.topic.Topic
	if p.t != nil && internalTopic(p.t.Name) || req.Version < 13 && (internalTopic(name) || !validTopicName(name)) {
		return errInvalidTopic
	}
	r, code := n.replicaOf(p.t, p.q.Partition, p.unknown)
	if code != errNone {
		return code
	}
	if r.role != replicaLeader && n.injected(bugs.FollowerUnknownError) {
		return errUnknownServer
	}
	if r.role != replicaLeader {
		return errNotLeader
	}
	p.r = r
	if r.held != nil && req.Acks != 0 {
		r.held.writes = append(r.held.writes, p)
		return errNone
	}
	h, code := checkProduced(p.q.Records, req.Version, n.maxBatch(p.t))
	if code == errNone && policyOf(p.t).compact {
		code = p.checkKeys(h)
	}
	if code != errNone {
		return code
	}
	if req.Acks == -1 && len(r.state.ISR) < p.t.MinISR(r.id.Partition) { // before the sequence, as in Kafka: clients retry on 19, also with a batch that is in the log
		return errNotEnoughReplicas
	}
	if h.Idempotent() {
		if r.queueBehind(p, h.ProducerID) {
			return errNone
		}
		first, duplicate, code := n.judge(r, h)
		if code != errNone {
			return code
		}
		if duplicate {
			p.base, p.target = first.Offset, first.End()
			n.produceAgain(p)
			return errNone
		}
		if now, code := n.admitted(p, h); !now {
			return code
		}
	}
	data := slices.Clone(p.q.Records) // the request's bytes are its reader's
	h.BaseOffset, h.LeaderEpoch = r.end, r.state.LeaderEpoch
	batch.SetOffsetAndEpoch(data, h.BaseOffset, h.LeaderEpoch)
	p.base, p.target = r.end, h.NextOffset()
	switch {
	case req.Acks == -1 && n.cfg.Bugs.Has(bugs.AcksBeforeReplication):
		n.bugHit(bugs.AcksBeforeReplication)
		r.waitDurable = append(r.waitDurable, p)
	case req.Acks == -1:
		r.waitHW = append(r.waitHW, p)
	case req.Acks == 1:
		r.waitDurable = append(r.waitDurable, p)
	}
	n.appendLog(r, data, []batch.Header{h})
	if req.Acks == 0 {
		n.produceDone(p)
	}
	return errNone
}

// produceAgain answers for a batch that is in the log already, as soon as its first sending could have been answered.
func (n *Node) produceAgain(p *producePart) {
	switch r := p.r; p.call.req.Acks {
	case -1:
		r.waitHW = waitFor(r.waitHW, p)
		n.releaseHW(r)
	case 1:
		r.waitDurable = waitFor(r.waitDurable, p)
		n.releaseDurable(r)
	default:
		n.produceDone(p)
	}
}

// maxBatch is the largest batch that a topic takes, in bytes: its max.message.bytes or the node's default, and never more
// than fits into one answer to a follower.
func (n *Node) maxBatch(t *meta.Topic) int32 {
	return int32(min(t.Number("max.message.bytes", maxRecordBatch), maxFetchBytes))
}

// checkProduced checks what a producer sent for one partition: exactly one whole batch, as Kafka wants it since version 3.
func checkProduced(data []byte, version int16, maxBytes int32) (batch.Header, int16) {
	if len(data) == 0 {
		return batch.Header{}, errInvalidRecord
	}
	const magicAt = 16 // in every message format
	if len(data) > magicAt && data[magicAt] < batch.Magic || version < 3 {
		return batch.Header{}, errUnsupportedForFormat
	}
	hs, err := batch.Validate(data, int(maxBytes))
	switch {
	case errors.Is(err, batch.ErrTooLarge):
		return batch.Header{}, errMessageTooLarge
	case errors.Is(err, batch.ErrMagic):
		return batch.Header{}, errUnsupportedForFormat
	case err != nil:
		return batch.Header{}, errCorruptMessage
	case len(hs) != 1 || hs[0].Control() || hs[0].Transactional() && !hs[0].Idempotent() || hs[0].Idempotent() && (hs[0].ProducerEpoch < 0 || hs[0].BaseSequence < 0):
		return batch.Header{}, errInvalidRecord
	}
	const (
		zstd          = 4
		logAppendTime = 0x8
	)
	switch h := hs[0]; {
	case h.Compression() > zstd || h.Compression() == zstd && version < 7: // zstd came with version 7 (KIP-110)
		return h, errUnsupportedCompression
	case h.Attributes&logAppendTime != 0:
		return h, errInvalidTimestamp // only a broker sets it
	}
	return hs[0], errNone
}

// setProduceError puts an error into a partition's answer, with the leader where the asker is at the wrong node (KIP-951).
// The log start tells an idempotent producer whether its earlier records were deleted by retention. Without it Java's
// would send the same batch again until its time is over.
func (n *Node) setProduceError(p *producePart, code int16) {
	a, t, resp := p.a, p.t, p.call.resp
	a.ErrorCode, a.BaseOffset = code, -1
	if p.r != nil {
		t = p.r.topic // a snapshot may have taken the place of the one that was found
	}
	if t != nil {
		if r := n.repl.parts.get(PartitionID{Topic: t.ID, Partition: a.Partition}); r != nil && r.role == replicaLeader {
			a.LogStartOffset = r.start
		}
	}
	if code != errNotLeader || p.call.req.Version < 10 { // earlier versions lack these fields
		return
	}
	leader, epoch, b := n.currentLeader(t, a.Partition)
	a.CurrentLeader.LeaderID, a.CurrentLeader.LeaderEpoch = leader, epoch
	if b == nil || slices.ContainsFunc(resp.Brokers, func(x kmsg.ProduceResponseBroker) bool { return x.NodeID == b.ID }) {
		return
	}
	x := kmsg.NewProduceResponseBroker()
	x.NodeID, x.Host, x.Port = b.ID, b.Host, b.Port
	resp.Brokers = append(resp.Brokers, x)
}

// produceDone and produceFailed end a part that its replica's queues no longer hold.
func (n *Node) produceDone(p *producePart) {
	if !p.over {
		p.over, p.a.BaseOffset, p.a.LogStartOffset = true, p.base, p.r.start
		n.settle(p.call)
	}
}

func (n *Node) produceFailed(p *producePart, code int16) {
	if !p.over {
		p.over = true
		n.setProduceError(p, code)
		n.settle(p.call)
	}
}

// settle counts a partition's outcome; the last answers the request.
func (n *Node) settle(c *produceCall) {
	c.left--
	if c.left == 0 {
		n.answerProduce(c)
	}
}

// produceLate answers a request whose time is over. What was appended may still be replicated: the client cannot know.
func (n *Node) produceLate(c *produceCall) {
	if i := slices.Index(n.repl.backlog, c); i >= 0 {
		n.repl.backlog = slices.Delete(n.repl.backlog, i, i+1)
		n.failAll(c, errRequestTimedOut)
		return
	}
	for i := range c.parts {
		if p := &c.parts[i]; !p.over {
			is := func(x *producePart) bool { return x == p }
			p.r.waitHW = slices.DeleteFunc(p.r.waitHW, is)
			p.r.waitDurable = slices.DeleteFunc(p.r.waitDurable, is)
			if p.r.held != nil {
				p.r.held.writes = slices.DeleteFunc(p.r.held.writes, is)
			}
			n.produceFailed(p, errRequestTimedOut)
		}
	}
}

// failAll answers a request of which nothing was appended.
func (n *Node) failAll(c *produceCall, code int16) {
	for _, p := range c.parts {
		p.a.ErrorCode = code
	}
	n.answerProduce(c)
}

func (n *Node) answerProduce(c *produceCall) {
	if c.done {
		return
	}
	c.done = true
	n.repl.waiting--
	c.timer.cancel()
	switch failed := func(p producePart) bool { return p.a.ErrorCode != errNone }; {
	case c.req.Acks != 0:
		n.reply(c.rq, c.resp)
	case slices.ContainsFunc(c.parts, failed):
		n.closeConn(c.rq)
	default:
		n.reply(c.rq, nil)
	}
}
