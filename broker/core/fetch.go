package core

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/api"
	"soak/broker/bugs"
	"soak/broker/meta"
)

// Fetch (key 1), versions 4 to 17 from clients: from the leader, below the high watermark, with
// long polling (MinBytes, MaxWait), leader epochs (KIP-320) and without fetch sessions (a session
// id of 0 in the answer declines them, KIP-227). READ_COMMITTED reads below the last stable offset.
// Replica id -2, the debugging consumer, is answered by any replica up to its log end. Followers
// ask by PeerMessage and get their leader's log end, and where their log diverges (KIP-595).

// Kafka error codes that only reading answers with.
const (
	errStorage              int16 = 56
	errClusterAuthorization int16 = 31
	errFetchSessionNotFound int16 = 70
	errOffsetNotAvailable   int16 = 78
)

// debuggingConsumer is the replica id of a reader that may read any replica up to its log end.
const debuggingConsumer int32 = -2

// fetchRedirects is the first version whose answer has the addresses of new leaders (KIP-951).
const fetchRedirects = 16

type fetchKind uint8

const (
	fetchConsumer fetchKind = iota
	fetchDebug
	fetchFollower
)

// fetchCall is one fetch, of a client or a follower, until it is answered.
type fetchCall struct {
	kind  fetchKind
	rq    *request // clients
	from  int32    // followers
	boot  uint64
	num   uint64
	req   *kmsg.FetchRequest
	resp  *kmsg.FetchResponse
	parts []fetchPart

	timer timer
	due   bool // MaxWait is over
	dirty bool // an injected bug has it read past the last stable offset
	eager bool // another has it read past the high watermark
	reads int  // cold reads under way
}

// fetchPart is one partition of a fetch. q and a point into the request and the answer.
type fetchPart struct {
	t    *meta.Topic
	r    *replica // nil: code says why
	code int16
	q    *kmsg.FetchRequestTopicPartition
	a    *kmsg.FetchResponseTopicPartition
}

// newFetch begins a fetch. The call is used again once it has been answered.
func (n *Node) newFetch(kind fetchKind, req *kmsg.FetchRequest) *fetchCall {
	c := n.repl.calls.take()
	if c.timer.f == nil {
		c.timer.f = func() {
			c.due = true
			n.unpark(c)
			n.answerFetch(c)
		}
	}
	c.kind, c.req = kind, req
	c.eager = kind == fetchConsumer && n.injected(bugs.FetchAboveHW)
	return c
}

// refusedFetch is the answer to a fetch that is refused as a whole.
func refusedFetch(req *kmsg.FetchRequest, code int16) *kmsg.FetchResponse {
	return &kmsg.FetchResponse{Version: req.Version, ErrorCode: code}
}

func (n *Node) onFetch(rq *request, req *kmsg.FetchRequest) {
	if req.SessionEpoch > 0 { // goes on with a session; 0 and -1 ask for everything, whatever the id
		n.reply(rq, refusedFetch(req, errFetchSessionNotFound))
		return
	}
	c := n.newFetch(fetchConsumer, req)
	c.rq = rq
	replica := req.ReplicaID
	if req.Version >= 15 {
		replica = req.ReplicaState.ID
	}
	if replica == debuggingConsumer {
		c.kind = fetchDebug
	}
	n.buildFetch(c, req.Version >= 13)
	if replica >= 0 {
		for i := range c.parts { // followers do not come by the clients' door
			c.parts[i].r, c.parts[i].code = nil, errClusterAuthorization
		}
	}
	n.serveFetch(c)
}

// onPeerFetch serves a follower. A fetch of another boot than the registered one is refused (KIP-903): it could speak of
// a log that is gone since.
func (n *Node) onPeerFetch(from int32, fromBoot uint64, m *PeerFetch) {
	if m.Req == nil {
		return
	}
	n.dropPeerFetch(from, 0) // the follower has given up on what it asked before
	c := n.newFetch(fetchFollower, m.Req)
	c.from, c.boot, c.num = from, fromBoot, m.Num
	if fromBoot != n.bootOf(from) || uint64(m.Req.ReplicaState.Epoch) != fromBoot || m.Req.ReplicaState.ID != from {
		c.resp = refusedFetch(m.Req, errStaleBrokerEpoch)
		n.sendFetch(c)
		return
	}
	n.buildFetch(c, true)
	for i := range c.parts {
		p := &c.parts[i]
		if p.r == nil {
			continue
		}
		f := p.r.follower(from)
		if p.r.role == replicaLeader && f == nil {
			p.r, p.code = nil, errNotLeader // not a replica of this partition
			continue
		}
		if code := n.fetchError(c, p); code == errNone && p.q.FetchOffset >= p.r.start && p.q.FetchOffset <= p.r.end {
			if _, _, diverges := c.divergesAt(p.r, p.q); !diverges {
				f.floor = api.OffsetTag(&p.q.UnknownTags, api.FloorTag)
				n.followerFetched(p.r, f, fromBoot, p.q.FetchOffset)
			}
		}
	}
	n.serveFetch(c)
}

// buildFetch lays out the answer in the request's order and finds the replicas.
func (n *Node) buildFetch(c *fetchCall, byID bool) {
	count := 0
	for ti := range c.req.Topics {
		count += len(c.req.Topics[ti].Partitions)
	}
	resp, room := n.cfg.Spares.answer(c.req, count)
	c.resp, c.parts = resp, resized(c.parts, count)
	parts := c.parts
	for ti := range c.req.Topics {
		qt := &c.req.Topics[ti]
		resp.Topics[ti] = kmsg.FetchResponseTopic{Topic: qt.Topic, TopicID: qt.TopicID, Partitions: room[:len(qt.Partitions)]}
		t, unknown := n.topicOf(qt.Topic, qt.TopicID, byID)
		replicas := n.replicasOf(t)
		for pi := range qt.Partitions {
			p := &parts[pi]
			p.t, p.q, p.a = t, &qt.Partitions[pi], &room[pi]
			p.r, p.code = n.replicaAmong(replicas, t, p.q.Partition, unknown)
		}
		parts, room = parts[len(qt.Partitions):], room[len(qt.Partitions):]
	}
}

// topicOf finds what a request names by id or by name, nil if there is no such topic. unknown says
// so then.
func (n *Node) topicOf(name string, id meta.TopicID, byID bool) (t *meta.Topic, unknown int16) {
	if byID {
		return n.state.TopicByID(id), errUnknownTopicID
	}
	return n.state.Topic(name), errUnknownTopicOrPartition
}

// replicaOf finds this node's replica, or the code that says why there is none to ask.
func (n *Node) replicaOf(t *meta.Topic, p int32, unknown int16) (*replica, int16) {
	return n.replicaAmong(n.replicasOf(t), t, p, unknown)
}

// replicasOf returns this node's replicas of a topic, which may be nil.
func (n *Node) replicasOf(t *meta.Topic) topicReplicas {
	if t == nil {
		return nil
	}
	return n.repl.parts[t.ID]
}

// replicaAmong is replicaOf for a caller that has the topic's replicas.
func (n *Node) replicaAmong(all topicReplicas, t *meta.Topic, p int32, unknown int16) (*replica, int16) {
	switch {
	case !n.repl.active:
		return nil, errNotLeader // it knows only the past
	case t == nil:
		return nil, unknown
	case p < 0 || int(p) >= len(t.Partitions):
		return nil, errUnknownTopicOrPartition
	}
	r := all.at(p)
	if r == nil {
		return nil, errNotLeader
	}
	return r, errNone
}

// leaderOf finds this node's replica for somebody who asks the leader, and believes in a leader
// epoch. anyReplica: a follower will do.
func (n *Node) leaderOf(t *meta.Topic, p, epoch int32, anyReplica bool) (*replica, int16) {
	r, code := n.replicaOf(t, p, errUnknownTopicOrPartition)
	if code == errNone {
		code = r.checkEpoch(epoch)
	}
	if code == errNone && !anyReplica && r.role != replicaLeader {
		code = errNotLeader
	}
	return r, code
}

// checkEpoch compares the leader epoch that a client or follower believes in, -1 if it says none (KIP-320).
func (r *replica) checkEpoch(epoch int32) int16 {
	switch {
	case epoch < 0 || epoch == r.state.LeaderEpoch:
		return errNone
	case epoch < r.state.LeaderEpoch:
		return errFencedLeaderEpoch
	}
	return errUnknownLeaderEpoch
}

// fetchError is why a partition of a fetch cannot be served, offsets apart.
func (n *Node) fetchError(c *fetchCall, p *fetchPart) int16 {
	switch {
	case p.r == nil:
		return p.code
	case p.r.deleted && (c.kind == fetchFollower || c.req.Version >= 13):
		return errUnknownTopicID
	case p.r.deleted:
		return errUnknownTopicOrPartition
	}
	code := p.r.checkEpoch(p.q.CurrentLeaderEpoch)
	if code == errFencedLeaderEpoch && p.r.role == replicaLeader && n.cfg.Bugs.Has(bugs.StaleEpochServed) {
		n.bugHit(bugs.StaleEpochServed)
		code = errNone
	}
	if code != errNone {
		return code
	}
	if c.kind != fetchDebug && p.r.role != replicaLeader {
		return errNotLeader
	}
	return errNone
}

// divergesAt says where the log of who asks parts from the replica's. A follower that ends where the replica's log begins, with an epoch older than all that are
// left, may have parted before that, and nobody can tell any more: it has to begin anew there. A member of the ISR has what was committed, and all below a log
// start was.
func (c *fetchCall) divergesAt(r *replica, q *kmsg.FetchRequestTopicPartition) (epoch int32, end int64, diverges bool) {
	if q.LastFetchedEpoch < 0 || q.LastFetchedEpoch == r.epochs.Latest() && q.FetchOffset <= r.end {
		return -1, -1, false // as nearly always
	}
	epoch, end, diverges = r.divergesAt(q.LastFetchedEpoch, q.FetchOffset)
	if !diverges && c.kind == fetchFollower && r.forgot(q.LastFetchedEpoch, q.FetchOffset) && !slices.Contains(r.state.ISR, c.from) {
		return q.LastFetchedEpoch, r.start, true
	}
	return epoch, end, diverges
}

// limit is the offset below which a fetch may read.
func (c *fetchCall) limit(r *replica) int64 {
	if c.committed() && !c.dirty {
		return r.lastStable()
	}
	if c.kind == fetchConsumer && !c.eager {
		return r.hw
	}
	return r.end
}

// serveFetch answers a fetch now or parks it until there is enough to give or MaxWait is over.
func (n *Node) serveFetch(c *fetchCall) {
	if n.enough(c) {
		n.answerFetch(c)
		return
	}
	if c.committed() && n.cfg.Bugs.Has(bugs.ParkedFetchUncommitted) {
		n.bugHit(bugs.ParkedFetchUncommitted)
		c.dirty = true
	}
	n.again(&c.timer, time.Duration(c.req.MaxWaitMillis)*time.Millisecond)
	n.repl.parked = append(n.repl.parked, c)
}

func (n *Node) unpark(c *fetchCall) {
	n.repl.parked = slices.DeleteFunc(n.repl.parked, func(x *fetchCall) bool { return x == c })
}

// enough reports whether a fetch is to be answered without more waiting: MinBytes are there, or a partition has an error, diverges or (for a
// follower) has a high watermark or a floor that it does not know.
func (n *Node) enough(c *fetchCall) bool {
	if c.due || c.req.MaxWaitMillis <= 0 || c.req.MinBytes <= 0 || len(c.parts) == 0 {
		return true
	}
	have, want := 0, int(c.req.MinBytes)
	for i := range c.parts {
		p := &c.parts[i]
		if n.fetchError(c, p) != errNone {
			return true
		}
		r, limit := p.r, c.limit(p.r)
		_, _, diverges := c.divergesAt(r, p.q)
		if diverges || p.q.FetchOffset < r.start || p.q.FetchOffset > r.end || c.kind == fetchFollower && r.hw > p.q.HighWatermark {
			return true
		}
		if c.kind == fetchFollower && r.floor > api.OffsetTag(&p.q.UnknownTags, api.FloorTag) {
			return true
		}
		if p.q.FetchOffset < limit && !n.starves(c, r) {
			size, cached := r.cache.size(p.q.FetchOffset, limit, want)
			if !cached {
				return true // old enough to have left the cache: there is plenty
			}
			have += min(size, max(int(p.q.PartitionMaxBytes), 1))
		}
	}
	return have >= want
}

// wakeFetches answers the parked fetches that have got what they wait for since the last Ready.
func (n *Node) wakeFetches() {
	if len(n.repl.touched) == 0 {
		return
	}
	awake := n.repl.awake[:0]
	n.repl.parked = slices.DeleteFunc(n.repl.parked, func(c *fetchCall) bool {
		wakes := c.touched() && n.enough(c)
		if wakes {
			awake = append(awake, c)
		}
		return wakes
	})
	n.repl.awake = awake
	for _, r := range n.repl.touched {
		r.isTouched = false
	}
	n.repl.touched = n.repl.touched[:0]
	for _, c := range awake {
		c.timer.cancel()
		n.answerFetch(c)
	}
}

// touched reports whether something has changed in one of the fetch's replicas.
func (c *fetchCall) touched() bool {
	for i := range c.parts {
		if r := c.parts[i].r; r != nil && r.isTouched {
			return true
		}
	}
	return false
}

// answerFetch collects what there is, at most MaxBytes but at least one batch, and answers when the cold reads are done.
func (n *Node) answerFetch(c *fetchCall) {
	left, first := int(min(c.req.MaxBytes, maxFetchBytes)), true
	for i := range c.parts {
		p := &c.parts[i]
		*p.a = kmsg.FetchResponseTopicPartition{}
		p.a.Default()
		p.a.Partition, p.a.HighWatermark = p.q.Partition, -1
		p.a.RecordBatches = []byte{} // Kafka never answers null here
		if p.a.ErrorCode = n.fetchError(c, p); p.a.ErrorCode != errNone {
			n.redirectFetch(c, p)
			continue
		}
		r := p.r
		epoch, end, diverges := c.divergesAt(r, p.q)
		if !diverges && (p.q.FetchOffset < r.start || p.q.FetchOffset > r.end) {
			p.a.ErrorCode, p.a.LogStartOffset = errOffsetOutOfRange, r.start
			continue
		}
		p.a.HighWatermark, p.a.LastStableOffset, p.a.LogStartOffset = r.hw, r.lastStable(), r.start
		if diverges {
			p.a.DivergingEpoch.Epoch, p.a.DivergingEpoch.EndOffset = epoch, end
			continue
		}
		if c.kind == fetchFollower {
			r.tellFollower(p.a)
		}
		limit := c.limit(r)
		if p.q.FetchOffset >= limit || left <= 0 && !first {
			continue
		}
		if n.starves(c, r) {
			n.bugHit(bugs.CommittedFetchStarved)
			continue
		}
		most := min(max(int(p.q.PartitionMaxBytes), 0), left)
		data, cached := r.cache.read(p.q.FetchOffset, limit, most, first)
		if !cached && most <= 0 && !first {
			continue
		} else if !cached {
			n.coldRead(c, p, p.q.FetchOffset, min(limit, r.durable), max(most, 1))
			// It gives at least one batch, however little was asked: that is what it may cost, and what bounds the reads of one fetch.
			left, first = left-max(most, int(n.maxBatch(r.topic))), false
			continue
		}
		data, _ = c.forConsumer(p, n.swapBatch(c, r, data))
		c.give(p, data)
		left -= len(data)
		first = first && len(data) == 0
	}
	if c.reads == 0 {
		n.sendFetch(c)
	}
}

// redirectFetch tells who leads a partition that this node does not serve, or serves in another epoch.
// As in Kafka, only versions that can carry the address do so: kafka-python exits when it is sent
// to a broker that it does not know. Followers learn their leader from the metadata log.
func (n *Node) redirectFetch(c *fetchCall, p *fetchPart) {
	moved := p.a.ErrorCode == errNotLeader || p.a.ErrorCode == errFencedLeaderEpoch
	if !moved || c.kind == fetchFollower || c.req.Version < fetchRedirects {
		return
	}
	leader, epoch, b := n.currentLeader(p.t, p.q.Partition)
	p.a.CurrentLeader.LeaderID, p.a.CurrentLeader.LeaderEpoch = leader, epoch
	if b == nil || slices.ContainsFunc(c.resp.Brokers, func(x kmsg.FetchResponseBroker) bool { return x.NodeID == b.ID }) {
		return
	}
	x := kmsg.NewFetchResponseBroker()
	x.NodeID, x.Host, x.Port = b.ID, b.Host, b.Port
	c.resp.Brokers = append(c.resp.Brokers, x)
}

// bound empties what goes beyond the answer's bytes: a cold read gives at least one batch, however large.
func (c *fetchCall) bound(maxBytes int) {
	total := 0
	for i := range c.parts {
		a := c.parts[i].a
		if total > 0 && total+len(a.RecordBatches) > maxBytes {
			a.RecordBatches = []byte{}
		}
		total += len(a.RecordBatches)
	}
}

// coldRead reads from disk what is no longer in memory. What was not durable when it began is cut off: a truncation and other
// batches could have come between.
func (n *Node) coldRead(c *fetchCall, p *fetchPart, from, limit int64, most int) {
	r, truncations, passes, epoch := p.r, p.r.truncations, p.r.passes, p.r.state.LeaderEpoch
	c.reads++
	n.readLog(r, from, int32(most), func(d *DiskDone) {
		c.reads--
		code := n.fetchError(c, p)
		switch {
		case code == errNone && (r.truncations != truncations || c.kind != fetchDebug && r.state.LeaderEpoch != epoch):
			code = errNotLeader
		case code == errNone && p.q.FetchOffset < r.start:
			code, p.a.LogStartOffset = errOffsetOutOfRange, r.start // retention was quicker
		case code == errNone && d.Err != nil:
			code = errStorage
		}
		switch data, next := c.forConsumer(p, trimBatches(d.Data, from, limit)); {
		case code != errNone:
			p.a.ErrorCode = code
		case r.passes != passes && c.committed():
			n.coldRead(c, p, from, limit, most)
		case 0 < next && next < limit: // compaction has left nothing here
			n.coldRead(c, p, next, limit, most)
		default:
			c.give(p, data)
		}
		if c.reads == 0 {
			c.bound(int(min(c.req.MaxBytes, maxFetchBytes)))
			n.sendFetch(c)
		}
	})
}

// sendFetch ends a fetch, which is neither parked nor waiting for the disk.
func (n *Node) sendFetch(c *fetchCall) {
	if c.kind == fetchFollower {
		n.send(c.from, &PeerMessage{FetchResp: &PeerFetchResp{Num: c.num, Resp: c.resp}})
		n.cfg.Spares.keepFetch(c.req)
	} else {
		n.reply(c.rq, c.resp)
	}
	*c = fetchCall{parts: emptied(c.parts), timer: c.timer} // or it would hold on to the records
	n.repl.calls.keep(c)
}

// dropPeerFetch forgets the fetch of a follower that is parked here, unless it came in the boot keep.
func (n *Node) dropPeerFetch(from int32, keep uint64) {
	for _, c := range takeOut(&n.repl.parked, func(c *fetchCall) bool { return c.kind == fetchFollower && c.from == from && c.boot != keep }) {
		c.timer.cancel()
	}
}

// dropGoneFetches forgets the parked fetches of connections that have closed.
func (n *Node) dropGoneFetches() {
	for _, c := range takeOut(&n.repl.parked, func(c *fetchCall) bool { return c.rq != nil && c.rq.conn.gone }) {
		c.timer.cancel()
	}
}
