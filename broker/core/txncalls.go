package core

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/broker/internal/txn"
	"soak/broker/meta"
	"soak/broker/partlog/batch"
)

// TxnCall is a request between a partition's leader and a transaction's coordinator. It may be
// lost, come late or come twice: the transaction's number makes that harmless.
type TxnCall struct {
	TxnCallHead
	TransactionalID string // not of a marker
}

// TxnCallHead is the part of a TxnCall that has a fixed size.
type TxnCallHead struct {
	Num        uint64
	Kind       TxnCallKind
	Part       PartitionID
	ProducerID int64
	Epoch      int16
	Marker     batch.Marker
}

// TxnCallKind says what a TxnCall asks for.
type TxnCallKind uint8

// The kinds of TxnCall.
const (
	TxnMark   TxnCallKind = iota // to a leader: write this marker
	TxnEnlist                    // to a coordinator: add the partition to the transaction
	TxnVerify                    // to a coordinator: is the partition in the transaction?
)

// TxnAnswer answers a TxnCall.
type TxnAnswer struct {
	Num    uint64
	Code   int16 // Kafka's
	Number int32 // of the transaction
}

// callLimit is how long a call waits for its answer.
const callLimit = 2 * time.Second

type pendingCall struct {
	timer *timer
	done  func(number int32, code int16)
}

// call asks the leader of a partition, which may be this node. done is called once, later.
func (n *Node) call(leaderOf PartitionID, c TxnCall, done func(number int32, code int16)) {
	if c.Kind == TxnMark {
		n.tried(try{what: "a transaction's marker", part: c.Part, a: c.ProducerID, b: int64(c.Marker.Number)})
	}
	p := n.state.Partition(leaderOf)
	if p == nil || p.Leader == meta.NoLeader {
		n.soon(func() { done(0, errCoordinatorUnavailable) })
		return
	}
	n.coord.lastCall++
	c.Num = n.cfg.Boot<<32 + n.coord.lastCall // an answer to an earlier boot matches nothing
	n.coord.calls[c.Num] = &pendingCall{done: done, timer: n.after(callLimit, func() {
		n.onTxnAnswer(&TxnAnswer{Num: c.Num, Code: errRequestTimedOut})
	})}
	if p.Leader == n.cfg.ID {
		n.soon(func() { n.onTxnCall(n.cfg.ID, &c) })
	} else {
		n.send(p.Leader, &PeerMessage{TxnCall: &c})
	}
}

func (n *Node) onTxnCall(from int32, c *TxnCall) {
	answer := func(number int32, code int16) {
		a := &TxnAnswer{Num: c.Num, Code: code, Number: number}
		if from == n.cfg.ID {
			n.soon(func() { n.onTxnAnswer(a) })
		} else {
			n.send(from, &PeerMessage{TxnAnswer: a})
		}
	}
	refuse := func(code int16) { answer(0, code) }
	p := txn.Producer{ID: c.ProducerID, Epoch: c.Epoch}
	if c.Kind == TxnMark {
		n.writeMarker(c.Part, p, c.Marker, refuse)
		return
	}
	switch coordinator := n.transactionsFor(c.TransactionalID, refuse); {
	case coordinator == nil:
	case c.Kind == TxnEnlist:
		coordinator.Enlist(c.TransactionalID, p, []PartitionID{c.Part}, answer)
	default:
		coordinator.Verify(c.TransactionalID, p, c.Part, answer)
	}
}

func (n *Node) onTxnAnswer(a *TxnAnswer) {
	if c := n.coord.calls[a.Num]; c != nil {
		delete(n.coord.calls, a.Num)
		c.timer.cancel()
		c.done(a.Number, a.Code)
	}
}

// askCoordinator gets the number of the transaction in which a producer may write to a partition.
func (n *Node) askCoordinator(id string, p txn.Producer, part PartitionID, enlist bool, done func(number int32, code int16)) {
	if id == "" || len(id) > txn.MaxIDBytes {
		n.soon(func() { done(0, errInvalidProducerIDMapping) })
		return
	}
	c := TxnCall{TxnCallHead{Kind: TxnVerify, Part: part, ProducerID: p.ID, Epoch: p.Epoch}, id}
	if enlist {
		c.Kind = TxnEnlist
	}
	journal, _ := n.journalOf(TransactionsTopic, id)
	n.call(journal, c, done)
}

// txnCluster is the node as a txn.Cluster.
type txnCluster struct{ n *Node }

func (c txnCluster) NewProducerID(done func(id int64, ok bool)) {
	c.n.controllerRequest(kmsg.NewPtrInitProducerIDRequest(), ctlInfo{cause: "init_producer_id", via: c.n.cfg.ID}, func(r ctlResult) {
		resp, ok := r.resp.(*kmsg.InitProducerIDResponse)
		if ok && r.status == ctlAnswered && resp.ErrorCode == errNone {
			c.n.soon(func() { done(resp.ProducerID, true) })
		} else {
			c.n.soon(func() { done(-1, false) })
		}
	})
}

// Mark takes a topic that is unknown here for deleted: whoever enlisted its partition had applied
// the creation before this node became the coordinator.
func (c txnCluster) Mark(part PartitionID, p txn.Producer, m batch.Marker, done func(ok bool)) {
	if c.n.state.Partition(part) == nil {
		c.n.soon(func() { done(true) })
		return
	}
	head := TxnCallHead{Kind: TxnMark, Part: part, ProducerID: p.ID, Epoch: p.Epoch, Marker: m}
	c.n.call(part, TxnCall{TxnCallHead: head}, func(_ int32, code int16) { done(code == errNone) })
}

func (c txnCluster) TopicName(part PartitionID) (string, bool) {
	if t := c.n.state.TopicByID(part.Topic); t.Partition(part.Partition) != nil {
		return t.Name, true
	}
	return "", false
}
