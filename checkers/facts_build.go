package checkers

import (
	"strconv"
	"strings"
	"time"

	"soak/history"
)

// about begins the facts of a violation in a partition.
func about(p partition) Facts { return Facts{Topic: p.Topic, Partition: new(p.Number)} }

func (f Facts) by(nodes ...int32) Facts {
	f.AtFault = nodes
	return f
}

// at sets the offsets, unless one is unknown.
func (f Facts) at(first, last int64) Facts {
	if first >= 0 && last >= 0 {
		f.Offsets = &Range{min(first, last), max(first, last)}
	}
	return f
}

// span sets n records at consecutive offsets.
func (f Facts) span(first, n int64) Facts {
	f.Records = n
	return f.at(first, first+n-1)
}

func (f Facts) sentBy(p producer, firstSeq, lastSeq uint64) Facts {
	f.Producer = &Producer{p.id, p.incarnation, firstSeq, lastSeq}
	return f
}

func (f Facts) inEpoch(leaderEpoch int32) Facts {
	if leaderEpoch >= 0 {
		f.LeaderEpoch = new(leaderEpoch)
	}
	return f
}

// proposed sets a raft entry, with its proposer at fault if the entry names one.
func (f Facts) proposed(a *history.Apply) Facts {
	f.Term, f.Index = a.Term, a.Index
	if a.Proposer > 0 {
		return f.by(a.Proposer)
	}
	return f
}

func (f Facts) missed(bound time.Duration, took int64) Facts {
	f.Bound, f.Took = bound, time.Duration(took)
	return f
}

// overdue is missed for something whose end was not seen.
func (f Facts) overdue(bound time.Duration, waited int64) Facts {
	f.Unfinished = true
	return f.missed(bound, waited)
}

// aboutKey is about for the key by which events name a partition: "orders-0".
func aboutKey(key string) Facts {
	i := strings.LastIndexByte(key, '-')
	n, err := strconv.ParseInt(key[i+1:], 10, 32)
	if i < 0 || err != nil {
		return Facts{}
	}
	return about(partition{Topic: key[:i], Number: int32(n)})
}

// doneBy are the facts of an event in which a node reports its own wrong action or state.
func doneBy(e *history.Event) (f Facts) {
	switch b := e.Body.(type) {
	case *history.Partition:
		f = about(partition{Topic: b.Topic, Number: b.Partition}).inEpoch(b.LeaderEpoch)
	case *history.LeaderCheck:
		f = aboutKey(b.Checked)
		f.Term = b.Term
	case *history.Propose:
		if b.Command == "set_partition_leader" {
			f = aboutKey(b.Key)
		}
		f.Term = b.Term
	case *history.Claim:
		f.Index = b.Index
	}
	return f.by(e.Node)
}

// answerTo are the facts of an operation that got a wrong answer. The node that answered is at
// fault, if the client knows it.
func (s *shared) answerTo(op *history.Operation) (f Facts) {
	switch p, c, m := op.Produce, op.Consume, op.Meta; {
	case p != nil:
		f = about(partition{Topic: p.Topic, Number: p.Partition}).sentBy(producerOf(p), p.FirstSeq, p.FirstSeq+uint64(max(1, p.Count))-1)
		f.Records = int64(p.Count)
	case c != nil:
		f = about(partition{Topic: c.Topic, Number: c.Partition}).inEpoch(c.LeaderEpoch)
	case m != nil:
		f = Facts{Topic: m.Name, Index: m.Index}
	}
	if s.run.IsNode(op.Node) {
		return f.by(op.Node)
	}
	return f
}
