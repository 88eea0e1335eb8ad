package index

import (
	"maps"
	"slices"

	"soak/history"
)

// Leaders knows who led which raft term. It learns this only from role events, in which a node
// reports its own role from raft's status. What other nodes believe, or what a faulty service
// reports, does not count.
type Leaders struct {
	of map[uint64]*history.Event // the first role event of each term's leader
}

func newLeaders() Leaders { return Leaders{of: map[uint64]*history.Event{}} }

// learn takes every event. Of two nodes that led one term, the first counts.
func (l *Leaders) learn(e *history.Event) {
	if r, ok := e.Body.(*history.RoleChange); ok && r.Role == history.RoleLeader && l.of[r.Term] == nil {
		l.of[r.Term] = e
	}
}

// Leader is who led the term, 0 if unknown.
func (l *Leaders) Leader(term uint64) int32 {
	if e, ok := l.of[term]; ok {
		return e.Node
	}
	return 0
}

// Elected is the first role event of a term's leader, nil if unknown.
func (l *Leaders) Elected(term uint64) *history.Event { return l.of[term] }

// Terms are those with a known leader, ascending.
func (l *Leaders) Terms() []uint64 { return slices.Sorted(maps.Keys(l.of)) }
