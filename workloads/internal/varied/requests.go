package varied

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// Is reports whether an error is one of these codes.
func Is(err error, codes ...*kerr.Error) bool {
	e, ok := errors.AsType[*protocol.BrokerError](err)
	return ok && slices.ContainsFunc(codes, func(k *kerr.Error) bool { return k.Code == e.Code })
}

// Ensure creates a topic unless it exists. It tries until the load is over or a config is refused,
// and reports whether it has succeeded. Configs are names and values in turn.
func (c *Client) Ensure(name string, partitions int32, configs ...string) bool {
	t := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: partitions, ReplicationFactor: c.Replicas()}
	for pair := range slices.Chunk(configs, 2) {
		t.Configs = append(t.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: pair[0], Value: &pair[1]})
	}
	for {
		req := &kmsg.CreateTopicsRequest{Version: c.Version(kmsg.CreateTopics, 0, 7), TimeoutMillis: protocol.TimeoutMillis(c.Hasty()), Topics: []kmsg.CreateTopicsRequestTopic{t}}
		resp, err := Send[kmsg.CreateTopicsResponse](c, c.AnyNode(), req, c.Hasty())
		if len(resp.Topics) == 1 {
			if err = Code(resp.Topics[0].ErrorCode); err == nil || Is(err, kerr.TopicAlreadyExists) {
				return true
			}
		}
		if Is(err, kerr.InvalidConfig) || !c.Rest(haste/4) {
			c.Note("%s is left out: the topic %s could not be created: %v", c.Name, name, cmp.Or(err, protocol.ErrNotAnswered))
			return false
		}
	}
}

// Coordinator is a client's way to the coordinator of a group or of a transactional id.
type Coordinator struct {
	Key           string
	Transactional bool
	Node          int32 // valid while Known
	Known         bool
}

// Find asks any node for the coordinator, unless it is known. It reports whether it is then.
func (c *Client) Find(k *Coordinator) bool {
	if k.Known {
		return true
	}
	req := kmsg.NewPtrFindCoordinatorRequest()
	if k.Transactional {
		req.CoordinatorType = request.OfTransaction
	}
	req.Version = c.Version(kmsg.FindCoordinator, int16(req.CoordinatorType), 4)
	req.CoordinatorKey, req.CoordinatorKeys = k.Key, []string{k.Key + ".other", k.Key}
	resp, err := Send[kmsg.FindCoordinatorResponse](c, c.AnyNode(), req, c.Hasty())
	k.Node, k.Known = resp.NodeID, err == nil && resp.ErrorCode == 0 && req.Version < 4
	for _, a := range resp.Coordinators {
		if a.Key == k.Key {
			k.Node, k.Known = a.NodeID, a.ErrorCode == 0
		}
	}
	k.Known = k.Known && slices.Contains(c.Nodes, k.Node)
	return k.Known
}

// Producer sends the requests of a transactional id, in the protocol that every server speaks. In
// that one a late EndTxn ends the next transaction, so the caller must call Init after any error.
type Producer struct {
	*Client
	Coordinator
	history.ProducerEpoch
	Sent kmsg.Request // the last request

	timeout time.Duration // that InitUpTo asks for; 0: it has not asked
	noted   bool          // what the server makes of that
}

// NewProducer has no producer id yet.
func NewProducer(c *Client, id string) *Producer {
	return &Producer{Client: c, Coordinator: Coordinator{Key: id, Transactional: true}, ProducerEpoch: history.ProducerEpoch{ID: -1}}
}

// Transacts reports whether the server has transactions.
func (c *Client) Transacts() bool {
	return c.Serves(kmsg.FindCoordinator, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.EndTxn)
}

// insist repeats a request while the markers of the last transaction are being written. The
// coordinator must be known.
func (p *Producer) insist(req kmsg.Request, take func(kmsg.Response) error) error {
	const tries, pause = 20, 50 * time.Millisecond
	p.Sent = req
	for try := 1; ; try++ {
		resp, err := p.Ask(p.Node, req, p.Wait())
		if err == nil {
			err = take(resp)
		}
		if try > 1 && err != nil && lane.Lost(err) == history.Failed { // the tries before it were sent
			err = errors.New(err.Error())
		}
		if try == tries || !Is(err, kerr.ConcurrentTransactions) {
			p.Known = err == nil
			return err
		}
		p.Sleep(pause)
	}
}

// Init gets the next epoch, and so aborts an open transaction.
func (p *Producer) Init(timeout time.Duration) error {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.Version, req.TransactionalID, req.TransactionTimeoutMillis = p.Version(kmsg.InitProducerID, 0, 4), &p.Key, int32(timeout.Milliseconds())
	return p.insist(req, func(resp kmsg.Response) error {
		r := resp.(*kmsg.InitProducerIDResponse)
		if r.ErrorCode == 0 {
			p.ProducerEpoch = history.ProducerEpoch{ID: r.ProducerID, Epoch: r.ProducerEpoch}
		}
		return Code(r.ErrorCode)
	})
}

// ShortestTimeout is the least that InitUpTo asks for.
const ShortestTimeout = time.Second

// InitUpTo is Init for a producer that can do with a shorter timeout. It halves one that the server
// refuses, and keeps that for later calls.
func (p *Producer) InitUpTo(wanted time.Duration) error {
	p.timeout = cmp.Or(p.timeout, wanted)
	err := p.Init(p.timeout)
	for Is(err, kerr.InvalidTransactionTimeout) && p.timeout > ShortestTimeout {
		p.timeout = max(p.timeout/2, ShortestTimeout)
		err = p.Init(p.timeout)
	}
	switch {
	case p.noted:
	case Is(err, kerr.InvalidTransactionTimeout):
		p.noted = true
		p.Note("the transactions of %s are not tested: the server refuses a timeout of %s (transaction.max.timeout.ms)", p.Name, p.timeout)
	case err == nil && p.timeout < wanted:
		p.noted = true
		p.Note("the transactions of %s have a timeout of %s: the server refuses %s (transaction.max.timeout.ms)", p.Name, p.timeout, wanted)
	}
	return err
}

// Add adds partitions of a topic to the transaction, which begins with the first.
func (p *Producer) Add(topic string, partitions []int32) error {
	req := &kmsg.AddPartitionsToTxnRequest{
		Version: p.Version(kmsg.AddPartitionsToTxn, 0, 3), TransactionalID: p.Key, ProducerID: p.ID, ProducerEpoch: p.Epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: partitions}},
	}
	return p.insist(req, func(resp kmsg.Response) error {
		topics := resp.(*kmsg.AddPartitionsToTxnResponse).Topics
		if len(topics) != 1 || len(topics[0].Partitions) != len(partitions) {
			return protocol.ErrNotAnswered
		}
		return Code(request.Code(resp))
	})
}

// End commits or aborts the transaction.
func (p *Producer) End(commit bool) error {
	req := &kmsg.EndTxnRequest{Version: p.Version(kmsg.EndTxn, 0, 3), TransactionalID: p.Key, ProducerID: p.ID, ProducerEpoch: p.Epoch, Commit: commit}
	return p.insist(req, func(resp kmsg.Response) error { return Code(resp.(*kmsg.EndTxnResponse).ErrorCode) })
}
