package lineage

import (
	"cmp"
	"fmt"
	"slices"

	"soak/history"
	"soak/results/words"
)

// clusterEvent takes what happens to whole nodes. It leads to a violation of the metadata; for a
// partition or a coordinator, their own threads tell what came of it.
func (l *Lineage) clusterEvent(e *history.Event) {
	l.cluster.Read(e)
	alone, at := l.alone(), l.states.Clocks.TimeOf(e)
	switch b := e.Body.(type) {
	case *history.Session:
		l.silent[b.Broker] = b.Silent
		if alone && b.State == "expired" {
			l.note(thread{sort: sessionExpired, node: b.Broker}, e.Time, background, words.Event(e)+l.struck(b.Broker, at, hindering))
		}
	case *history.RoleChange:
		if (alone || l.overdue && !l.coordinated()) && b.Role == history.RoleLeader {
			l.note(thread{sort: controllerChanged}, e.Time, useful, words.Event(e))
		}
	case *history.Started:
		if e.Boot > 1 && len(l.partitions) == 0 {
			l.note(thread{sort: restarted, node: e.Node}, e.Time, l.ifInvolved(e.Node), fmt.Sprintf("n%d restarts%s", e.Node, l.struck(e.Node, at, restarting)))
		}
	case *history.Snapshot:
		l.applied(e.Node, b.Index, e.Time)
		if (alone || slices.Contains(l.nodes, e.Node) && b.What == history.SnapshotInstalled) && b.What != history.SnapshotTaken {
			w := background
			if alone {
				w = l.ifInvolved(e.Node)
			}
			l.note(thread{sort: snapshotUsed, node: e.Node}, e.Time, w,
				fmt.Sprintf("n%d has %s a snapshot of the metadata up to raft entry %d", e.Node, b.What, b.Index))
		}
	}
}

// topicOperation tells of the last changes of the topic that their clients took for failed. One
// that took effect all the same stands beside its entry.
func (l *Lineage) topicOperation(op *history.Operation) {
	m := op.Meta
	if m.Name != l.topic || len(l.partitions) > 0 || op.Outcome == history.OK || m.Kind == history.MetaDescribe || m.Kind == history.MetaRead {
		return
	}
	if at := cmp.Or(op.Complete, op.Invoke); at <= l.until {
		asked, answered := words.Operation(op)
		l.note(thread{sort: changeFailed}, at, decisive, fmt.Sprintf("%s to n%d: %s → %s", cmp.Or(op.Client, "a client"), op.Node, asked, answered))
	}
}
