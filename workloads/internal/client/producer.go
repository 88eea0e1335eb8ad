package client

import (
	"cmp"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
	"soak/internal/kafka/request"
	"soak/internal/kafka/router"
	"soak/workloads/lane"
	"soak/workloads/protocol"
)

// Producer sends the requests of a transactional id, in the protocol that every server speaks. In
// that one a late EndTxn ends the next transaction, so the caller must call Init after any error.
// Each method needs a known coordinator.
type Producer struct {
	*Client
	router.Coordinator
	history.ProducerEpoch
	Sent kmsg.Request // the last request

	timeout time.Duration // that InitUpTo asks for; 0: it has not asked
	noted   bool          // the run has a note on that timeout
}

// NewProducer has no producer id yet.
func NewProducer(c *Client, id string) *Producer {
	return &Producer{
		Client:        c,
		Coordinator:   router.Coordinator{Key: id, Transactional: true},
		ProducerEpoch: history.ProducerEpoch{ID: -1},
	}
}

// Transacts reports whether the server has transactions.
func (c *Client) Transacts() bool {
	return c.Serves(kmsg.FindCoordinator, kmsg.InitProducerID, kmsg.AddPartitionsToTxn, kmsg.EndTxn)
}

// toCoordinator sends a request, and repeats it while the markers of the last transaction are being
// written. Check finds the error in a response. After an error the coordinator is forgotten.
func (p *Producer) toCoordinator(req kmsg.Request, check func(kmsg.Response) error) error {
	const tries, pause = 20, 50 * time.Millisecond
	p.Sent = req
	for try := 1; ; try++ {
		resp, err := p.Ask(p.Node, req, p.RandomTimeout())
		if err == nil {
			err = check(resp)
		}
		unsent := err != nil && lane.Lost(err) == history.Failed
		if unsent && try > 1 {
			err = errors.New(err.Error()) // drops the mark "not sent", as earlier tries were sent
		}
		if try == tries || !Is(err, kerr.ConcurrentTransactions) {
			p.Known = err == nil
			return err
		}
		p.Sleep(pause)
	}
}

// firstError is the error of a response's first error code, or nil.
func firstError(resp kmsg.Response) error { return CodeError(request.Code(resp)) }

// Init gets the producer's next epoch, and so aborts an open transaction.
func (p *Producer) Init(timeout time.Duration) error {
	req := request.InitProducerID(p.Key, timeout)
	req.Version = p.Version(kmsg.InitProducerID, 0, 4)
	return p.toCoordinator(req, func(resp kmsg.Response) error {
		err := firstError(resp)
		if err == nil {
			p.ProducerEpoch = request.ReadInitProducerID(resp)
		}
		return err
	})
}

// ShortestTimeout is the least that InitUpTo asks for.
const ShortestTimeout = time.Second

// InitUpTo is Init for a producer that can do with a shorter transaction timeout. It halves one
// that the server refuses, and keeps that for later calls. The run gets one note about it.
func (p *Producer) InitUpTo(wanted time.Duration) error {
	p.timeout = cmp.Or(p.timeout, wanted)
	err := p.Init(p.timeout)
	for Is(err, kerr.InvalidTransactionTimeout) && p.timeout > ShortestTimeout {
		p.timeout = max(p.timeout/2, ShortestTimeout)
		err = p.Init(p.timeout)
	}
	if p.noted {
		return err
	}
	switch {
	case Is(err, kerr.InvalidTransactionTimeout):
		p.noted = true
		p.LeaveOut("transactions", "the transactions of %s are not tested: the server refuses a timeout of %s (transaction.max.timeout.ms)", p.Name, p.timeout)
	case err == nil && p.timeout < wanted:
		p.noted = true
		p.Note("the transactions of %s have a timeout of %s: the server refuses %s (transaction.max.timeout.ms)", p.Name, p.timeout, wanted)
	}
	return err
}

// Add adds partitions of a topic to the transaction, which begins with the first.
func (p *Producer) Add(topic string, partitions []int32) error {
	req := request.AddPartitionsToTxn(p.Key, p.ProducerEpoch, topic, partitions...)
	req.Version = p.Version(kmsg.AddPartitionsToTxn, 0, 3)
	return p.toCoordinator(req, func(resp kmsg.Response) error {
		topics := resp.(*kmsg.AddPartitionsToTxnResponse).Topics
		if len(topics) != 1 || len(topics[0].Partitions) != len(partitions) {
			return protocol.ErrNotAnswered
		}
		return firstError(resp)
	})
}

// AddGroup adds a group to the transaction, so that the producer may send its offsets.
func (p *Producer) AddGroup(group string) error {
	req := request.AddOffsetsToTxn(p.Key, p.ProducerEpoch, group)
	req.Version = p.Version(kmsg.AddOffsetsToTxn, 0, 3)
	return p.toCoordinator(req, firstError)
}

// End commits or aborts the transaction.
func (p *Producer) End(commit bool) error {
	req := request.EndTxn(p.Key, p.ProducerEpoch, commit)
	req.Version = p.Version(kmsg.EndTxn, 0, 3)
	return p.toCoordinator(req, firstError)
}
