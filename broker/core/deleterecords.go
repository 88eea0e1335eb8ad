package core

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/api"
	"soak/broker/bugs"
	"soak/history"
)

// DeleteRecords (key 21), versions 0 to 2. The leader raises its log's floor: an exact log start,
// which is stored. Followers copy the floor and report theirs, in tagged fields of their fetches.
// The answer leaves when every in-sync replica has stored it, and no replica joins the ISR without
// it. So no later leader serves the records again.

// upToHighWatermark is the offset that asks for all committed records to be deleted.
const upToHighWatermark int64 = -1

// deleteCall is one DeleteRecords request until it is answered.
type deleteCall struct {
	rq    *request
	resp  *kmsg.DeleteRecordsResponse
	waits []deleteWait
	timer *timer
}

// deleteWait is a partition that has no outcome yet. a points into the answer.
type deleteWait struct {
	a     *kmsg.DeleteRecordsResponseTopicPartition
	r     *replica
	epoch int32
	floor int64
}

func (n *Node) onDeleteRecords(rq *request, req *kmsg.DeleteRecordsRequest) {
	c := &deleteCall{rq: rq, resp: req.ResponseKind().(*kmsg.DeleteRecordsResponse)}
	c.resp.Topics = make([]kmsg.DeleteRecordsResponseTopic, len(req.Topics))
	for ti, qt := range req.Topics {
		at := &c.resp.Topics[ti]
		at.Topic, at.Partitions = qt.Topic, make([]kmsg.DeleteRecordsResponseTopicPartition, len(qt.Partitions))
		for pi, q := range qt.Partitions {
			a := &at.Partitions[pi]
			a.Partition, a.LowWatermark = q.Partition, -1
			r, floor, code := n.floorAsked(qt.Topic, q)
			if a.ErrorCode = code; code == errNone {
				n.raiseFloor(r, floor)
				c.waits = append(c.waits, deleteWait{a: a, r: r, epoch: r.state.LeaderEpoch, floor: floor})
			}
		}
	}
	c.timer = n.after(min(time.Duration(max(req.TimeoutMillis, 0))*time.Millisecond, maxProduceWait), func() {
		for _, w := range c.waits {
			w.a.ErrorCode = errRequestTimedOut
		}
		c.waits = nil // the wake-up's Ready answers
	})
	n.repl.waiting++
	n.repl.deletes = append(n.repl.deletes, c)
}

// floorAsked is where a partition's log is to start, or the code that says why it cannot.
func (n *Node) floorAsked(topic string, q kmsg.DeleteRecordsRequestTopicPartition) (r *replica, floor int64, code int16) {
	if internalTopic(topic) {
		return nil, 0, errInvalidTopic
	}
	r, code = n.leaderOf(n.state.Topic(topic), q.Partition, -1, false)
	switch all := q.Offset == upToHighWatermark; {
	case code != errNone:
		return nil, 0, code
	case !policyOf(r.topic).delete:
		return nil, 0, errPolicyViolation
	case r.hw < r.epochStart && (all || r.hw < q.Offset && q.Offset <= r.epochStart):
		return nil, 0, errLeaderNotAvailable // a new leader may not know the high watermark yet
	case all:
		return r, r.hw, errNone
	case q.Offset < 0 || q.Offset > r.hw:
		return nil, 0, errOffsetOutOfRange
	case r.start <= q.Offset && q.Offset < r.hw && n.cfg.Bugs.Has(bugs.DeleteRecordsInclusive):
		n.bugHit(bugs.DeleteRecordsInclusive)
		return r, q.Offset + 1, errNone
	}
	return r, max(q.Offset, r.start), errNone // after retention, followers may start earlier
}

// raiseFloor has the disk delete the records below an offset, which must be committed.
func (n *Node) raiseFloor(r *replica, floor int64) {
	if floor > r.floorAsked {
		r.floorAsked = floor
		n.write(r, &logWrite{end: r.durable}, DiskOp{Kind: OpLogTrim, Offset: floor})
	}
}

// floorRaised takes the disk's answer to raiseFloor.
func (n *Node) floorRaised(r *replica, floor, start int64) {
	r.floor = floor
	n.touch(r)
	if start > r.start {
		r.beginAt(start)
		n.tell(r, history.CauseDeleted)
	}
}

// settleDeletes answers the requests whose partitions all have an outcome.
func (n *Node) settleDeletes() {
	for _, c := range takeOut(&n.repl.deletes, (*deleteCall).settle) {
		c.timer.cancel()
		n.repl.waiting--
		n.reply(c.rq, c.resp)
	}
}

func (c *deleteCall) settle() bool {
	c.waits = slices.DeleteFunc(c.waits, func(w deleteWait) bool {
		switch low := w.r.committedFloor(); {
		case w.r.deleted:
			w.a.ErrorCode = errUnknownTopicOrPartition
		case w.r.role != replicaLeader || w.r.state.LeaderEpoch != w.epoch:
			w.a.ErrorCode = errNotLeader
		case low >= w.floor:
			w.a.LowWatermark = low
		default:
			return false
		}
		return true
	})
	return len(c.waits) == 0
}

// committedFloor is the floor that all members have stored. They count as in committedEnd.
func (r *replica) committedFloor() int64 {
	low := r.floor
	for i := range r.followers {
		if f := &r.followers[i]; slices.Contains(r.state.ISR, f.id) || slices.Contains(r.adding, f.id) {
			low = min(low, f.floor)
		}
	}
	return low
}

// tellFollower adds to an answer what a follower must know to delete and to compact.
func (r *replica) tellFollower(a *kmsg.FetchResponseTopicPartition) {
	api.SetOffsetTag(&a.UnknownTags, api.FloorTag, r.floor)
	if policyOf(r.topic).compact {
		api.SetOffsetTag(&a.UnknownTags, api.EverywhereTag, r.everywhere())
	}
}

// heedLeader takes what tellFollower has added. Below its high watermark a follower's log is the
// leader's, so the floor means the same records on both.
func (n *Node) heedLeader(r *replica, a *kmsg.FetchResponseTopicPartition) {
	r.leaderEverywhere = api.OffsetTag(&a.UnknownTags, api.EverywhereTag)
	if floor := api.OffsetTag(&a.UnknownTags, api.FloorTag); floor <= r.hw {
		n.raiseFloor(r, floor)
	}
}
