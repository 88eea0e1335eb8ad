package liveness

import (
	"fmt"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// heldBound is how long a reassignment that can end may stay open. Kafka ends it in the very entry
// that makes that possible, so no fault and no slow machine is an excuse.
const heldBound = 3 * time.Second

// isHeld reports whether a reassignment waits only for replicas that it neither adds nor removes.
// It need not: all new replicas are in sync, and they replace those that leave. One that lowers
// the replication factor may wait for all, as its end could shrink the ISR.
func isHeld(c *history.PartitionChange) bool {
	if c.Gone || c.Leader == judge.NoPartitionLeader || len(c.Adding) == 0 {
		return false
	}
	goal := judge.GoalOf(c)
	addedInSync := len(judge.Except(c.Adding, judge.Except(c.ISR, c.Removing))) == 0
	keptOneIsBehind := len(judge.Except(goal, c.ISR)) > 0
	return addedInSync && keptOneIsBehind && len(c.Adding) >= len(c.Removing)
}

// heldMoves follows the partitions' states, and reports the reassignments that could have ended.
type heldMoves struct {
	of   *recovery
	isr  map[judge.Partition][]int32 // the last one, of the partitions that are moving
	open map[judge.Partition]reassignment
}

func (c *recovery) newHeldMoves() *heldMoves {
	return &heldMoves{of: c, isr: map[judge.Partition][]int32{}, open: map[judge.Partition]reassignment{}}
}

// take notes a partition's next state.
func (h *heldMoves) take(p judge.Partition, next judge.Change, at int64) {
	// Kafka looks for the end of a move before it elects a leader from outside the ISR.
	before, wasMoving := h.isr[p]
	electedFromOutside := wasMoving && !slices.Contains(before, next.Leader)
	delete(h.isr, p)
	if next.Moving() {
		h.isr[p] = next.ISR
	}
	_, wasHeld := h.open[p]
	held := isHeld(next.PartitionChange) && !electedFromOutside
	switch {
	case held && !wasHeld:
		h.open[p] = reassignment{since: at, last: next}
	case wasHeld && !held:
		h.end(p, at)
	}
}

// end judges a partition's held move, which has lasted until a time.
func (h *heldMoves) end(p judge.Partition, until int64) {
	move := h.open[p]
	delete(h.open, p)
	took := until - move.since
	if took <= int64(heldBound) || !h.of.Traits().JudgesHeldMoves {
		return
	}
	state := move.last.PartitionChange
	goal := judge.GoalOf(state)
	sentence := fmt.Sprintf(
		"the reassignment of %s to %s stayed open for %s, though all that it adds (%s) was in the ISR: it waited for %s, which it does not move",
		p, judge.NodeNames(goal), time.Duration(took).Round(time.Millisecond), judge.NodeNames(state.Adding), judge.NodeNames(judge.Except(goal, state.ISR)))
	v := judge.ShownBy(judge.KindMoveHeld, nil, judge.About(p).Overdue(heldBound, took), sentence, move.last.By)
	v.Time = move.since + int64(heldBound)
	h.of.Suspect(judge.Anomaly{Violation: v, During: judge.Window{From: move.since, To: until}})
}
