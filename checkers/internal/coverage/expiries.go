package coverage

import (
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
)

// expiries counts the silent members whose partitions went to others, with nothing but the end of
// their session to cause that.
type expiries struct {
	held   map[string][]history.TopicPartition // by client
	silent map[string]silence                  // by group: it has one episode at a time
	// settled are each group's members that were assigned partitions since one joined or left. The
	// others may be in a rebalance already.
	settled map[string][]string
	count   int64
}

// silence is a member that has stalled or crashed.
type silence struct {
	client string
	held   []history.TopicPartition
	// earliest is when its session can have ended. Its last heartbeat came before the silence began.
	earliest int64
}

func (e *expiries) add(op *history.Operation) {
	if e.held == nil {
		e.held, e.silent = map[string][]history.TopicPartition{}, map[string]silence{}
		e.settled = map[string][]string{}
	}
	switch p := op.Payload().(type) {
	case *history.MemberOp:
		// Whoever joins or leaves begins a rebalance, which drops a silent member by another time-out.
		delete(e.silent, p.Group)
		switch p.Change {
		case history.MemberStarted, history.MemberLeft:
			delete(e.settled, p.Group)
		case history.MemberStalled, history.MemberCrashed:
			if slices.Contains(e.settled[p.Group], op.Client) {
				e.silent[p.Group] = silence{op.Client, e.held[op.Client], op.Complete + p.Session/2}
			}
		}
		if p.Change == history.MemberCrashed || p.Change == history.MemberLeft {
			delete(e.held, op.Client)
		}
	case *history.AssignmentOp:
		if op.Outcome != history.OK {
			return
		}
		e.held[op.Client] = slices.Clone(p.Partitions)
		if !slices.Contains(e.settled[p.Group], op.Client) {
			e.settled[p.Group] = append(e.settled[p.Group], op.Client)
		}
		s := e.silent[p.Group]
		if s.client != op.Client && slices.ContainsFunc(s.held, func(x history.TopicPartition) bool { return slices.Contains(p.Partitions, x) }) {
			e.count += int64(judge.Btoi(op.Complete >= s.earliest))
			delete(e.silent, p.Group)
		}
	}
}
