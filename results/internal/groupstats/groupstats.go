// Package groupstats computes what a run did to its consumer groups and transactions: stalls,
// records processed twice, rebalances, lag, and how transactions ended. results/report and
// results/measure call it, so that a page, the terminal and a gate give the same figures.
//
//	var stats groupstats.Stats
//	stats.Take(op) // each operation, in the order of the history
//	for _, g := range stats.Groups() { … }
//
// Its memory grows with groups and partitions, not with the run's length. It must not judge.
package groupstats

import (
	"cmp"
	"slices"

	"soak/history"
)

// Stats follows a history. The zero value is ready.
type Stats struct {
	// OnLag and OnRebalance, if set, are told of each change of a group's lag, and of each rebalance.
	OnLag       func(group string, at, records int64)
	OnRebalance func(group string, at int64, generation int32)

	Transactions Transactions

	groups  map[string]*group
	ends    map[history.TopicPartition]int64 // behind the highest acknowledged offset
	readers map[string][]*group              // by topic
}

// Transactions counts transactions by what is known of their ends.
type Transactions struct{ Committed, Aborted, Unknown int64 }

// Add counts a transaction.
func (t *Transactions) Add(result history.TxnResult) {
	switch result {
	case history.TxnCommitted:
		t.Committed++
	case history.TxnAborted:
		t.Aborted++
	default:
		t.Unknown++
	}
}

// Total counts all of them.
func (t Transactions) Total() int64 { return t.Committed + t.Aborted + t.Unknown }

// Wanted reports whether a run has groups with members, or transactions.
func Wanted(run *history.Run) bool {
	return run.Records(history.KindMember) || run.Records(history.KindTransaction)
}

// Take reads an operation. Groups without members, which only store offsets, are left out.
func (s *Stats) Take(op *history.Operation) {
	at := cmp.Or(op.Complete, op.Invoke)
	switch p := op.Payload().(type) {
	case *history.ProduceOp:
		if op.Outcome == history.OK && len(p.Offsets) > 0 {
			s.acknowledged(history.TopicPartition{Topic: p.Topic, Partition: p.Partition}, slices.Max(p.Offsets)+1, at)
		}
	case *history.MemberOp:
		s.member(op, p, at)
	case *history.AssignmentOp:
		if g := s.active(p.Group, at); g != nil && op.Outcome == history.OK {
			g.Library = cmp.Or(g.Library, op.Library)
			if g.assigned(p.Generation, at) && s.OnRebalance != nil {
				s.OnRebalance(g.Name, at, p.Generation)
			}
		}
	case *history.DeliveryOp:
		if g := s.active(p.Group, at); g != nil {
			g.delivered(p, at)
		}
	case *history.OffsetCommitOp:
		if p.Request != history.RequestTxnOffsetCommit {
			s.committed(p.Group, acknowledged(p.Offsets), at)
		}
	case *history.OffsetFetchOp:
		if p.Final { // it shows what became of the last commits of unknown outcome
			s.committed(p.Group, acknowledged(p.Offsets), at)
		}
	case *history.TransactionOp:
		s.Transactions.Add(p.Result)
		if p.Result == history.TxnCommitted {
			s.committed(p.Group, p.Offsets, at)
		}
	case *history.GroupEndOp:
		s.active(p.Group, at)
	}
}

// Groups gives the figures so far, by name. A stall that has not ended lasts until the last
// operation that concerned its group.
func (s *Stats) Groups() []Group {
	var out []Group
	for _, g := range s.groups {
		out = append(out, g.figures())
	}
	slices.SortFunc(out, func(a, b Group) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// active finds a group with members, nil for any other, and notes that it was still there.
func (s *Stats) active(name string, at int64) *group {
	g := s.groups[name]
	if g != nil {
		g.last = max(g.last, at)
	}
	return g
}

func (s *Stats) member(op *history.Operation, m *history.MemberOp, at int64) {
	if s.groups == nil {
		s.groups, s.readers = map[string]*group{}, map[string][]*group{}
	}
	if s.groups[m.Group] == nil {
		s.groups[m.Group] = newGroup(op, m)
	}
	g := s.active(m.Group, at)
	for _, topic := range m.Topics {
		if slices.Contains(s.readers[topic], g) {
			continue
		}
		s.readers[topic] = append(s.readers[topic], g)
		for p, end := range s.ends {
			if p.Topic == topic {
				g.written(p, end, at)
			}
		}
		s.lagged(g, at)
	}
}

func (s *Stats) acknowledged(p history.TopicPartition, end, at int64) {
	if end <= s.ends[p] {
		return
	}
	if s.ends == nil {
		s.ends = map[history.TopicPartition]int64{}
	}
	s.ends[p] = end
	for _, g := range s.readers[p.Topic] {
		g.last = max(g.last, at)
		g.written(p, end, at)
		s.lagged(g, at)
	}
}

func (s *Stats) committed(name string, offsets []history.PartitionOffset, at int64) {
	g := s.active(name, at)
	if g == nil || len(offsets) == 0 {
		return
	}
	for _, o := range offsets {
		g.committed(o)
	}
	s.lagged(g, at)
}

func (s *Stats) lagged(g *group, at int64) {
	g.HighestLag = max(g.HighestLag, g.lag)
	if s.OnLag != nil {
		s.OnLag(g.Name, at, g.lag)
	}
}

func acknowledged(offsets []history.GroupOffset) []history.PartitionOffset {
	var out []history.PartitionOffset
	for _, o := range offsets {
		if o.Outcome == history.OK {
			out = append(out, o.PartitionOffset)
		}
	}
	return out
}
