package runloop

import (
	"slices"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
)

// Nobody can tell beforehand which nodes a dense schedule will have hit at an instant. So with
// scenario.Sim.Patient a fault waits until it fits, instead of being given up.

func (l *Loop) patient() bool { return l.c.Simulated && l.s.Sim.Patient }

// waitForOthers counts a fault's wait for its event or target from the end of the other faults.
func (l *Loop) waitForOthers(st *step) {
	if !l.patient() {
		return
	}
	if st.waiting = max(st.waiting, l.faults.lastOver); l.faults.busy() {
		st.waiting = l.now
	}
}

// workLimit is how long after the last fault the load goes on for workloads that have not reached
// their minimums. It lets the checkers' bounds for a group or a transaction that is stuck pass.
const workLimit = 80 * second

// Awaits reports whether the run waits for such operations of actors. It wants them as Acted.
func (l *Loop) Awaits(op *history.Operation) bool { return l.owedFor(op) >= 0 }

func (l *Loop) owedFor(op *history.Operation) int {
	if op.Tagged == nil || op.Outcome != history.OK {
		return -1
	}
	return slices.IndexFunc(l.owed, func(u history.PayloadUse) bool { return u.Kind == op.Payload().PayloadKind() })
}

func (l *Loop) planWork() {
	if l.patient() {
		l.owed = slices.DeleteFunc(l.s.Workloads.Payloads(), func(u history.PayloadUse) bool { return u.Minimum == 0 })
	}
}

func (l *Loop) countWork(op *history.Operation) {
	i := l.owedFor(op)
	if i < 0 {
		return
	}
	if l.owed[i].Minimum--; l.owed[i].Minimum == 0 {
		l.owed = slices.Delete(l.owed, i, i+1)
	}
}

// working reports whether the load must go on, because faults have left a workload too little time.
func (l *Loop) working() bool {
	limit := max(l.loadFrom, l.faults.lastOver) + workLimit
	if len(l.owed) == 0 || l.now >= limit {
		return false
	}
	l.run.WakeAt(limit)
	return true
}

// lastCopy is the node that a fault of this kind must spare for now, 0 if there is none. It is the
// only one with all records of the first replicated partition that no fault endangers. Lost
// records would be excused then, and one partition must be left to judge.
func (l *Loop) lastCopy(kind string) int32 {
	if !l.patient() || !l.destroys(kind) {
		return 0
	}
	for _, p := range l.view.Partitions {
		c := l.view.Of(p)
		if c == nil || len(c.Replicas) < 2 {
			continue
		}
		hit := l.faults.hit()
		safe := slices.DeleteFunc(slices.Clone(c.ISR), func(id int32) bool { return l.view.IsDown(id) || slices.Contains(hit, id) })
		if len(safe) == 1 {
			return safe[0]
		}
		break
	}
	return 0
}

// destroys reports whether a fault of this kind may take acknowledged records from its node.
func (l *Loop) destroys(kind string) bool {
	k := chaos.KindOf(kind)
	return k.ErasesDisk() || (l.s.Flush == scenario.FlushNone && k.LosesUnsynced)
}
