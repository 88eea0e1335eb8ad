package records

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/history/traffic"
	"soak/internal/kafka/state"
)

const kindIDReused = "producer-id-reused" // two new producers got the same id

// ProducerState is a line of the table of checkers.
var ProducerState = &judge.Entry{
	Info: judge.Info{
		ID: "producer-state", Family: "producer-state",
		Short: "leaders know each producer's sequence",
		What:  "a leader appends an idempotent producer's next batch exactly once, and refuses batches that are out of sequence or have an old producer epoch",
	},
	Needs: judge.OwnTopics(history.KindSequenced),
	Kinds: judge.Kinds{
		kindIDReused: "at_fault", judge.KindRetryAppended: "at_fault partition", judge.KindBatchDropped: "at_fault partition",
		judge.KindSequenceIgnored: "at_fault partition", judge.KindSequenceRefused: "at_fault partition", judge.KindRetryUnanswered: "at_fault partition bound",
	},
	New: func(b judge.Base) judge.Checker {
		return &producerState{Base: b, ids: map[int64]*history.Operation{}, logs: map[judge.Partition]*soleProducer{}}
	},
}

const (
	// keepsRole is the longest time in which no deposed leader catches up and leads again.
	keepsRole = int64(500 * time.Millisecond)
	// bothAnswered is how soon a node that has committed a batch responds to its other attempt.
	bothAnswered = int64(2 * time.Second)
)

// producerState relies on the order of the history: a partition has one batch at a time.
type producerState struct {
	judge.Base
	ids                 map[int64]*history.Operation
	logs                map[judge.Partition]*soleProducer
	unanswered          []judge.Anomaly // they wait until all faults are known
	attempts            int64
	acks, moved, epochs int64
}

// soleProducer is what a partition has said to its producer.
type soleProducer struct {
	last    sequenced      // the newest batch, by its last acknowledgement; without op: none
	offset  int64          // of that batch; -1: unknown
	refusal *judge.Anomaly // by another node than the one of last, which may be a deposed leader
}

type sequenced struct {
	*history.SequencedOp
	op *history.Operation
}

func (s sequenced) String() string {
	return fmt.Sprintf("sequence %d of producer epoch %d", s.Sequence, s.Producer.Epoch)
}

func (s sequenced) repeats(last sequenced) bool {
	return last.op != nil && s.Producer == last.Producer && s.Sequence == last.Sequence
}

func (s sequenced) follows(last sequenced) bool {
	if last.op == nil || s.Producer.ID != last.Producer.ID || s.Producer.Epoch > last.Producer.Epoch {
		return s.Sequence == 0
	}
	return s.Producer == last.Producer && s.Sequence == traffic.NextSequence(last.Sequence, last.Count)
}

// startsAged is true for the first batch of a producer id that begins just below the highest
// sequence. A leader may refuse it. Kafka accepts it, as it may have forgotten the producer.
func (s sequenced) startsAged(last sequenced) bool {
	const near = 1 << 10
	return s.Sequence > math.MaxInt32-near && (last.op == nil || s.Producer.ID != last.Producer.ID)
}

// Operation implements Checker.
func (c *producerState) Operation(op *history.Operation) {
	if op.Tagged == nil {
		return
	}
	switch p := op.Payload().(type) {
	case *history.ProducerIDOp:
		if first := c.ids[p.Producer.ID]; first != nil {
			c.Report(kindIDReused, []int32{op.Node}, judge.Facts{}.By(op.Node),
				fmt.Sprintf("%s gave a new producer the id %d, which another producer has", judge.NodeName(op.Node), p.Producer.ID), first, op)
		}
		c.ids[p.Producer.ID] = op
	case *history.SequencedOp:
		at := judge.Partition{Topic: p.Topic, Partition: p.Partition}
		if c.logs[at] == nil {
			c.logs[at] = &soleProducer{offset: -1}
		}
		c.attempt(c.logs[at], sequenced{p, op})
	}
}

func (c *producerState) attempt(l *soleProducer, s sequenced) {
	c.attempts++
	due := s.repeats(l.last) || s.follows(l.last)
	switch s.Code {
	case 0, kerr.DuplicateSequenceNumber.Code:
		if s.op.Outcome == history.OK || s.Code != 0 && (due || s.startsAged(l.last)) {
			c.acknowledged(l, s)
		}
	case kerr.OutOfOrderSequenceNumber.Code, kerr.UnknownProducerID.Code, kerr.InvalidProducerEpoch.Code:
		if !due {
			return
		}
		c.release(l, nil)
		a := l.anomaly(judge.KindSequenceRefused, s, fmt.Sprintf("refused %s with %s", s, s.op.Error))
		if l.last.op == nil || l.last.op.Node == s.op.Node && s.op.Complete-l.last.op.Complete < 2*keepsRole {
			c.Suspect(a)
		} else {
			l.refusal = &a
		}
	case kerr.RequestTimedOut.Code:
		if s.repeats(l.last) && s.op.Node == l.last.op.Node && s.op.Invoke < l.last.op.Complete && s.op.Complete-l.last.op.Complete > bothAnswered {
			a := l.anomaly(judge.KindRetryUnanswered, s, fmt.Sprintf("let an attempt at %s time out", s))
			a.Facts = a.Facts.Overdue(time.Duration(bothAnswered), s.op.Complete-l.last.op.Complete)
			c.unanswered = append(c.unanswered, a)
		}
	}
}

func (c *producerState) acknowledged(l *soleProducer, s sequenced) {
	c.acks++
	offset := s.Offset
	if s.Code != 0 {
		offset = -1
	}
	switch {
	case s.repeats(l.last):
		if s.op.Node != l.last.op.Node {
			c.moved++
		}
		if offset >= 0 && l.offset >= 0 && offset != l.offset {
			c.Suspect(l.anomaly(judge.KindRetryAppended, s, fmt.Sprintf("acknowledged a retry of %s at offset %d", s, offset)))
		}
		l.last, l.offset = s, max(l.offset, offset)
		return
	case !s.follows(l.last) && !s.startsAged(l.last):
		if !s.Again { // else it is a twin whose producer has moved on
			c.Suspect(l.anomaly(judge.KindSequenceIgnored, s, fmt.Sprintf("accepted %s", s)))
		}
		return
	case s.Code != 0 && !s.Again:
		c.Suspect(l.anomaly(judge.KindBatchDropped, s, fmt.Sprintf("answered the first attempt at %s with DUPLICATE_SEQUENCE_NUMBER", s)))
	case offset >= 0 && l.offset >= 0 && offset < l.offset+int64(l.last.Count):
		c.Suspect(l.anomaly(judge.KindBatchDropped, s, fmt.Sprintf("acknowledged %s at offset %d", s, offset)))
	}
	if l.last.op != nil && s.Producer != l.last.Producer {
		c.epochs++
	}
	c.release(l, s.op)
	l.last, l.offset = s, offset
}

// release reports the refusal that was held. Its node was in office if it has made the next
// acknowledgement at once.
func (c *producerState) release(l *soleProducer, ack *history.Operation) {
	if l.refusal == nil {
		return
	}
	a := *l.refusal
	if l.refusal = nil; ack == nil || ack.Node != a.Nodes[0] || ack.Complete-a.During.From > keepsRole {
		a = a.Plead(judge.Grounds{Excuse: judge.ExcuseDeposedLeader, Place: judge.NodeName(a.Nodes[0]), Window: a.During, Why: "it may have been deposed, and lack the last batch"})
	}
	c.Suspect(a)
}

func (l *soleProducer) anomaly(kind string, s sequenced, did string) judge.Anomaly {
	at, by := judge.Partition{Topic: s.Topic, Partition: s.Partition}, []*history.Operation{s.op}
	v := judge.Violation{Kind: kind, Nodes: []int32{s.op.Node}, Facts: judge.About(at).By(s.op.Node), Sentence: fmt.Sprintf("%s: %s %s", at, judge.NodeName(s.op.Node), did)}
	if l.last.op != nil {
		by = []*history.Operation{l.last.op, s.op}
		v.Sentence += fmt.Sprintf(", after %s had acknowledged %s at offset %d", judge.NodeName(l.last.op.Node), l.last, l.offset)
	}
	return judge.Anomaly{Violation: judge.Evidenced(v, by...), Written: by[0].Invoke, During: judge.Window{From: s.op.Invoke, To: s.op.Complete}}
}

// Finish implements Checker.
func (c *producerState) Finish() judge.Verdict {
	for _, at := range slices.SortedFunc(maps.Keys(c.logs), state.ComparePartitions) {
		c.release(c.logs[at], nil)
	}
	for _, a := range c.unanswered {
		// A fault may come between the arrivals of the two attempts.
		if !slices.ContainsFunc(c.Faults(), func(f *history.Fault) bool { return judge.Touches(f, a.During.From) || judge.Touches(f, a.During.To) }) {
			c.Suspect(a)
		}
	}
	c.Settle()
	c.EarliestFirst()
	v := c.Verdict(c.attempts, "attempts", fmt.Sprintf("%s kept their sequences, with %d retried at another leader and %s",
		judge.Plural(c.acks, "acknowledged attempt"), c.moved, judge.Plural(c.epochs, "raised epoch")), nil)
	if v.Outcome == judge.Holds && c.acks < 2 {
		v = c.TooLittle(v, "retries", "not enough data: fewer than two attempts were acknowledged")
	}
	return v
}
