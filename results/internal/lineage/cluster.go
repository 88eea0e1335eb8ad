package lineage

import (
	"fmt"

	"soak/history"
	"soak/results/words"
)

// clusterEvent takes what happens to whole nodes. It leads to a violation of the metadata; for a
// partition or a coordinator, their own threads tell what came of it.
func (l *Lineage) clusterEvent(e *history.Event) {
	alone := len(l.partitions) == 0 && !l.coordinated()
	switch b := e.Body.(type) {
	case *history.Session:
		l.silent[b.Broker] = b.Silent
		if alone && b.State == "expired" {
			l.note(thread{sort: sessionExpired, node: b.Broker}, e.Time, background, words.Event(e)+l.struck(b.Broker, e.Time, hindering))
		}
	case *history.RoleChange:
		if alone && b.Role == history.RoleLeader {
			l.note(thread{sort: controllerChanged}, e.Time, useful, words.Event(e))
		}
	case *history.Started:
		if e.Boot > 1 && len(l.partitions) == 0 {
			l.note(thread{sort: restarted, node: e.Node}, e.Time, l.ifInvolved(e.Node), fmt.Sprintf("n%d restarts%s", e.Node, l.struck(e.Node, e.Time, restarting)))
		}
	case *history.Snapshot:
		l.Applied(e.Node, b.Index, e.Time)
		if alone && b.What != history.SnapshotTaken {
			l.note(thread{sort: snapshotUsed, node: e.Node}, e.Time, l.ifInvolved(e.Node),
				fmt.Sprintf("n%d has %s a snapshot of the metadata up to raft entry %d", e.Node, b.What, b.Index))
		}
	}
}
