package judge

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/history"
)

// About begins the facts of a violation in a partition.
func About(p Partition) Facts { return Facts{Topic: p.Topic, Partition: new(p.Partition)} }

// By sets the nodes at fault.
func (f Facts) By(nodes ...int32) Facts {
	f.AtFault = nodes
	return f
}

// At sets the offsets, unless one is unknown.
func (f Facts) At(first, last int64) Facts {
	if first >= 0 && last >= 0 {
		f.Offsets = &Range{min(first, last), max(first, last)}
	}
	return f
}

// Span sets n records at consecutive offsets.
func (f Facts) Span(first, n int64) Facts {
	f.Records = n
	return f.At(first, first+n-1)
}

// SentBy sets the producer and the sequences of the records.
func (f Facts) SentBy(p Producer) Facts {
	f.Producer = &p
	return f
}

// InEpoch sets the leader epoch, unless it is unknown.
func (f Facts) InEpoch(leaderEpoch int32) Facts {
	if leaderEpoch >= 0 {
		f.LeaderEpoch = new(leaderEpoch)
	}
	return f
}

// Missed sets a bound, and the nanoseconds that were taken instead.
func (f Facts) Missed(bound time.Duration, took int64) Facts {
	f.Bound, f.Took = bound, time.Duration(took)
	return f
}

// Overdue is Missed for something whose end was not seen.
func (f Facts) Overdue(bound time.Duration, waited int64) Facts {
	f.Unfinished = true
	return f.Missed(bound, waited)
}

// AboutKey is About for the key by which events name a partition: "orders-0".
func AboutKey(key string) Facts {
	i := strings.LastIndexByte(key, '-')
	n, err := strconv.ParseInt(key[i+1:], 10, 32)
	if i < 0 || err != nil {
		return Facts{}
	}
	return About(Partition{Topic: key[:i], Partition: int32(n)})
}

// DoneBy are the facts of an event in which a node reports its own wrong action or state.
func DoneBy(e *history.Event) (f Facts) {
	switch b := e.Body.(type) {
	case *history.Partition:
		f = About(Partition{Topic: b.Topic, Partition: b.Partition}).InEpoch(b.LeaderEpoch)
	case *history.LeaderCheck:
		f = AboutKey(b.Checked)
		f.Term = b.Term
	case *history.Propose:
		if b.Command == "set_partition_leader" {
			f = AboutKey(b.Key)
		}
		f.Term = b.Term
	case *history.Claim:
		f.Index = b.Index
	}
	return f.By(e.Node)
}

// AnswerTo are the facts of an operation that got a wrong answer. The node that answered is at
// fault, if the client knows it.
func (s *Shared) AnswerTo(op *history.Operation) (f Facts) {
	switch p, c, m := op.Produce, op.Consume, op.Meta; {
	case p != nil:
		f = About(Partition{Topic: p.Topic, Partition: p.Partition}).SentBy(ProducerOf(p).Sequences(p.FirstSeq, p.FirstSeq+uint64(max(1, p.Count))-1))
		f.Records = int64(p.Count)
	case c != nil:
		f = About(Partition{Topic: c.Topic, Partition: c.Partition}).InEpoch(c.LeaderEpoch)
	case m != nil:
		f = Facts{Topic: m.Name, Index: m.Index}
	}
	if s.Run.IsNode(op.Node) {
		return f.By(op.Node)
	}
	return f
}

// AboutGroup begins the facts of a violation in a group's partition.
func AboutGroup(group string, p Partition) Facts {
	f := About(p)
	f.Group = group
	return f
}

// KnownNodes are the nodes that answered operations, each once.
func KnownNodes(ops ...*history.Operation) (out []int32) {
	for _, op := range ops {
		if op.Node >= 0 && !slices.Contains(out, op.Node) {
			out = append(out, op.Node)
		}
	}
	return out
}
