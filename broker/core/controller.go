package core

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/meta"
)

// ctlInfo says where a request to the controller comes from.
type ctlInfo struct {
	cause string // as in history.Propose.Cause
	op    string // id of the client operation behind it, "" if none
	via   int32  // node that the client's request reached, 0 where there is no client
}

// ctlStatus is what the asker knows about a request to the controller.
type ctlStatus uint8

const (
	ctlAnswered ctlStatus = iota
	ctlRefused            // surely no effect: it never entered the log
	ctlUnknown            // no answer in time: it may take effect, now or later
)

// ctlResult is the outcome of a request to the controller. index is the raft index at which it was decided.
type ctlResult struct {
	resp   kmsg.Response
	status ctlStatus
	index  uint64
}

// controller is what this node does while it is the raft leader.
type controller struct {
	waiting      []waitingRequest       // arrived before the own-term entry was applied
	refusedProps uint64                 // raft proposals that came from the network
	seen         map[int32]seenForwards // by sender; for look-ups only, never ranged over
	topicSeq     uint64                 // topics placed by this node, for the rotation
	leaving      []*leavingBroker       // in the order in which they asked
	givenIDs     int64                  // producer ids given by this node in this boot; for a planted bug alone
}

type waitingRequest struct {
	req  kmsg.Request
	info ctlInfo
	from int32
	done func(ctlResult)
}

// handle carries out a request on the controller. The caller has checked that this node is the raft leader. Requests that come before the
// own-term entry is applied wait for it.
func (n *Node) handle(req kmsg.Request, info ctlInfo, from int32, done func(ctlResult)) {
	if n.ownTermApplied() {
		n.carryOut(req, info, from, done)
	} else {
		n.ctl.waiting = append(n.ctl.waiting, waitingRequest{req, info, from, done})
	}
}

func (n *Node) carryOut(req kmsg.Request, info ctlInfo, from int32, done func(ctlResult)) {
	c := &ctlCall{n: n, info: info, from: from, resp: answerAll(req, errNone), done: done, left: 1}
	switch req := req.(type) {
	case *kmsg.CreateTopicsRequest:
		if info.cause == causeJournals {
			c.createJournals()
		} else {
			c.createTopics(req)
		}
	case *kmsg.DeleteTopicsRequest:
		c.deleteTopics()
	case *kmsg.IncrementalAlterConfigsRequest:
		c.incrementalAlterConfigs(req)
	case *kmsg.AlterConfigsRequest:
		c.alterConfigs(req)
	case *kmsg.CreatePartitionsRequest:
		c.createPartitions(req)
	case *kmsg.ElectLeadersRequest:
		c.electLeaders(req)
	case *kmsg.BrokerRegistrationRequest:
		c.register(req)
	case *kmsg.AlterPartitionRequest:
		c.alterPartitions(req)
	case *kmsg.InitProducerIDRequest:
		c.newProducerID()
	case *kmsg.ControlledShutdownRequest:
		c.controlledShutdown(req)
	default:
		c.refused = true
	}
	c.settle()
}

// ctlCall is a request that the controller carries out. Its answer is laid out at the beginning,
// with no errors. Each part of the request that is to change something is proposed by itself, and
// puts into the answer what became of it.
type ctlCall struct {
	n    *Node
	info ctlInfo
	from int32 // node that asks
	resp kmsg.Response
	done func(ctlResult)

	left    int  // parts without an outcome, and one until all are begun
	refused bool // a part never entered the log
	decided bool // another has an outcome
	unknown bool // of one nobody knows
}

// propose proposes a part. code is where its answer has an error; applied is called with what it
// did.
func (c *ctlCall) propose(change meta.Change, code *int16, applied func(meta.Result)) {
	c.n.propose(c.info, change, c.part(code, applied))
}

// part begins a part, and returns what takes its outcome. One that was refused has a code to say
// so: without it, who asked would wait for a change that never comes.
func (c *ctlCall) part(code *int16, applied func(meta.Result)) func(proposalResult) {
	c.left++
	return func(a proposalResult) {
		switch {
		case a.lost:
			*code, c.refused = errNotController, true
		case a.unknown:
			c.unknown = true
		default:
			c.decided = true
			applied(a.res)
		}
		c.settle()
	}
}

// fail puts an error into the answer to a part of which nothing is proposed.
func (c *ctlCall) fail(code *int16, why int16) { *code, c.decided = why, true }

// linearizable begins parts that are judged by the state at a ReadIndex. A node that was deposed
// meanwhile gets that from its successor, and must begin nothing.
func (c *ctlCall) linearizable(begin func()) {
	c.left++
	c.n.linearizable(func() {
		if c.n.AmILeader() && c.n.ownTermApplied() {
			begin()
		} else {
			c.refused = true
		}
		c.settle()
	}, func() {
		c.refused = true
		c.settle()
	})
}

// settle counts an outcome; the last answers the request: as refused where all of it was, as
// unknown where any part is.
func (c *ctlCall) settle() {
	c.left--
	switch {
	case c.left > 0:
	case c.unknown:
		c.done(ctlResult{status: ctlUnknown})
	case c.refused && !c.decided:
		c.done(ctlResult{status: ctlRefused})
	default:
		c.done(ctlResult{resp: c.resp, index: c.n.applied})
	}
}

// controllerReady is called when this node leads and its own-term entry is applied (and again with
// later entries).
func (n *Node) controllerReady() {
	n.startupReady()
	waiting := n.ctl.waiting
	n.ctl.waiting = nil
	for _, w := range waiting {
		n.handle(w.req, w.info, w.from, w.done)
	}
	n.relieve()
}

// controllerLost is called when this node stops being the leader of its term: what waits has not
// entered the log.
func (n *Node) controllerLost() {
	waiting := n.ctl.waiting
	n.ctl.waiting = nil
	for _, w := range waiting {
		w.done(ctlResult{status: ctlRefused})
	}
	n.forgetLeaving(everyLeaving)
}

// alterPartitions lets a partition's leader change its ISR. A stale boot, a dead member, and
// another epoch are refused (KIP-903).
func (c *ctlCall) alterPartitions(req *kmsg.AlterPartitionRequest) {
	resp := c.resp.(*kmsg.AlterPartitionResponse)
	if req.BrokerID != c.from || uint64(req.BrokerEpoch) != c.n.bootOf(c.from) {
		resp.ErrorCode = errStaleBrokerEpoch
		return
	}
	resp.Topics = make([]kmsg.AlterPartitionResponseTopic, len(req.Topics))
	for ti := range req.Topics {
		qt, at := &req.Topics[ti], &resp.Topics[ti]
		at.TopidID = qt.TopicID // spelled so in kmsg
		at.Partitions = make([]kmsg.AlterPartitionResponseTopicPartition, len(qt.Partitions))
		for pi := range qt.Partitions {
			q, a := &qt.Partitions[pi], &at.Partitions[pi]
			a.Partition = q.Partition
			isr, code := c.n.judgeISR(meta.PartitionID{Topic: qt.TopicID, Partition: q.Partition}, q, c.from)
			if code != errNone {
				c.fail(&a.ErrorCode, code)
				continue
			}
			c.propose(isr, &a.ErrorCode, func(res meta.Result) {
				if res.Refused != "" {
					a.ErrorCode = errInvalidUpdateVersion
				} else if len(res.Changes) == 1 {
					p := res.Changes[0]
					a.LeaderID, a.LeaderEpoch, a.ISR, a.PartitionEpoch = p.Leader, p.LeaderEpoch, p.ISR, p.PartitionEpoch
				}
			})
		}
	}
}

// judgeISR is the change of the ISR that a partition's leader asks for, or why there is none.
func (n *Node) judgeISR(id PartitionID, q *kmsg.AlterPartitionRequestTopicPartition, from int32) (*meta.ChangeISR, int16) {
	p := n.state.Partition(id)
	switch {
	case p == nil:
		return nil, errUnknownTopicID
	case p.Leader != from:
		return nil, errNotLeader
	case p.LeaderEpoch != q.LeaderEpoch:
		return nil, errFencedLeaderEpoch
	case p.PartitionEpoch != q.PartitionEpoch:
		return nil, errInvalidUpdateVersion
	}
	var isr []int32
	for _, m := range q.NewEpochISR {
		isr = append(isr, m.BrokerID)
		// A new member must live, and is not judged by what an earlier boot of it had reported
		// (KIP-903).
		joins := !slices.Contains(p.ISR, m.BrokerID)
		if !slices.Contains(p.Replicas, m.BrokerID) || joins && (uint64(m.BrokerEpoch) != n.bootOf(m.BrokerID) || !n.replicaLive(m.BrokerID)) {
			return nil, errIneligibleReplica
		}
	}
	slices.Sort(isr)
	isr = slices.Compact(isr)
	if !slices.Contains(isr, from) {
		return nil, errInvalidRequest
	}
	return &meta.ChangeISR{
		At:          meta.At{PartitionID: id, Name: n.state.TopicByID(id.Topic).Name, ExpectedEpoch: q.PartitionEpoch},
		LeaderEpoch: q.LeaderEpoch, ISR: isr,
	}, errNone
}
