package core

import (
	"fmt"
	"time"

	"soak/broker/internal/journal"
)

// warnEvery keeps clients that retry at a limit from flooding the log.
const warnEvery = time.Minute

// limits is what a node's coordinators have refused because they were full.
type limits struct {
	refusals uint64
	warned   map[journal.Limit]int64 // when; for look-ups only, never ranged over
}

// Full implements journal.Host.
func (s *shard) Full(l journal.Limit) {
	n, all := s.n, &s.n.coord.limits
	all.refusals++
	if at, warned := all.warned[l]; warned && n.now-at < int64(warnEvery) {
		return
	}
	if all.warned == nil {
		all.warned = map[journal.Limit]int64{}
	}
	all.warned[l] = n.now
	add(&n.out.Full, fmt.Sprintf("%s-%d: the limit is %d %s", s.r.topic.Name, s.r.id.Partition, l.Most, l.Of))
}

func (n *Node) coordinatorStats(s *Stats) {
	s.RefusedAtLimits = n.coord.limits.refusals
	shards, _ := n.shardsOf(GroupsTopic) // one that is loading has nothing yet
	for _, of := range shards {
		groups, members := of.groups.Size()
		s.Groups, s.Members = s.Groups+groups, s.Members+members
	}
	shards, _ = n.shardsOf(TransactionsTopic)
	for _, of := range shards {
		ids, open := of.transactions.Size()
		s.TransactionalIDs, s.OpenTransactions = s.TransactionalIDs+ids, s.OpenTransactions+open
	}
}
