package core

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/meta"
)

// FindCoordinator (key 10), versions 0 to 4. The first request of a cluster creates the journals.
// The answer is this node's view: a wrong node says NOT_COORDINATOR, and the client asks again.

// causeJournals marks the request for the journals, which no client may create.
const causeJournals = "create_journals"

// journalsByType are those that a type of key needs, its own last. Transactions commit offsets.
var journalsByType = [][]string{{GroupsTopic}, {GroupsTopic, TransactionsTopic}}

func (n *Node) onFindCoordinator(rq *request, req *kmsg.FindCoordinatorRequest) {
	if req.CoordinatorType < 0 || int(req.CoordinatorType) >= len(journalsByType) {
		n.replyCoordinators(rq, req, func(string) (*meta.Broker, int16) { return nil, errInvalidRequest })
		return
	}
	needed := journalsByType[req.CoordinatorType]
	n.needJournals(needed, func() {
		n.replyCoordinators(rq, req, func(key string) (*meta.Broker, int16) {
			id, _ := n.journalOf(needed[len(needed)-1], key)
			if _, _, b := n.currentLeader(n.state.TopicByID(id.Topic), id.Partition); b != nil {
				return b, errNone
			}
			return nil, errCoordinatorUnavailable
		})
	})
}

func (n *Node) replyCoordinators(rq *request, req *kmsg.FindCoordinatorRequest, find func(key string) (*meta.Broker, int16)) {
	answer := func(key string) kmsg.FindCoordinatorResponseCoordinator {
		b, code := find(key)
		if b == nil {
			b = &meta.Broker{ID: -1, Port: -1}
		}
		c := kmsg.FindCoordinatorResponseCoordinator{Key: key, NodeID: b.ID, Host: b.Host, Port: b.Port, ErrorCode: code}
		if code == errInvalidRequest {
			c.ErrorMessage = new("this broker coordinates only classic groups and transactions")
		}
		return c
	}
	resp := req.ResponseKind().(*kmsg.FindCoordinatorResponse)
	if req.Version < 4 {
		c := answer(req.CoordinatorKey)
		resp.NodeID, resp.Host, resp.Port, resp.ErrorCode, resp.ErrorMessage = c.NodeID, c.Host, c.Port, c.ErrorCode, c.ErrorMessage
	}
	for _, key := range req.CoordinatorKeys {
		add(&resp.Coordinators, answer(key))
	}
	n.reply(rq, resp)
}

// needJournals calls done when the journals exist here, or an attempt to create them has failed.
func (n *Node) needJournals(names []string, done func()) {
	req := kmsg.NewPtrCreateTopicsRequest()
	for _, name := range names {
		if n.state.Topic(name) == nil {
			add(&req.Topics, kmsg.CreateTopicsRequestTopic{Topic: name})
		}
	}
	switch {
	case len(req.Topics) == 0 || !n.repl.active:
		done()
	case n.coord.creating != nil: // perhaps of another journal, so look again afterwards
		add(&n.coord.creating, func() {
			if n.state.Topic(GroupsTopic) == nil {
				done()
			} else {
				n.needJournals(names, done)
			}
		})
	default:
		n.coord.creating = []func(){done}
		n.controllerRequest(req, ctlInfo{cause: causeJournals, via: n.cfg.ID}, func(r ctlResult) {
			n.whenAppliedOr(r.index, n.now+int64(forwardTimeout), n.journalsTried, n.journalsTried)
		})
	}
}

func (n *Node) journalsTried() {
	waiting := n.coord.creating
	n.coord.creating = nil
	for _, done := range waiting {
		n.soon(done)
	}
}

func (c *ctlCall) createJournals() {
	resp := c.resp.(*kmsg.CreateTopicsResponse)
	configs := []meta.Config{{Key: "segment.bytes", Value: strconv.FormatInt(c.n.cfg.journalSegmentBytes(), 10)}}
	for i := range resp.Topics {
		a := &resp.Topics[i]
		if c.n.state.Topic(a.Topic) != nil {
			c.fail(&a.ErrorCode, errTopicExists)
			continue
		}
		create, code := c.n.toCreate(newTopic{name: a.Topic, partitions: journalPartitions, replication: c.n.defaultReplication(), configs: slices.Clone(configs)})
		if code != errNone {
			c.fail(&a.ErrorCode, code)
			continue
		}
		c.propose(create, &a.ErrorCode, func(meta.Result) {})
	}
}
