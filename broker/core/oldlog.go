package core

import (
	"slices"

	"soak/broker/bugs"
	"soak/broker/partlog/batch"
)

// The injected bug old-log-reopened. Logs are kept by topic id here, so the bug keeps the batches
// of a deleted one in memory, by name, and puts them into the next.

// keepOldLog is called when a replica is dropped. Only a leader removes its log.
func (n *Node) keepOldLog(r *replica) {
	if !n.cfg.Bugs.Has(bugs.OldLogReopened) || r.role != replicaFollower || len(r.cache.batches) == 0 || r.cache.batches[0].base != 0 {
		return
	}
	if n.repl.oldLogs == nil {
		n.repl.oldLogs = map[string]cache{}
	}
	n.repl.oldLogs[r.name()] = r.cache
}

// reopenOldLog is called when a new replica has taken its role.
func (n *Node) reopenOldLog(r *replica) {
	if len(n.repl.oldLogs) == 0 {
		return
	}
	old, kept := n.repl.oldLogs[r.name()]
	delete(n.repl.oldLogs, r.name())
	if !kept || r.role != replicaLeader || r.end != 0 {
		return
	}
	n.bugHit(bugs.OldLogReopened)
	for _, b := range old.batches {
		data := slices.Clone(b.data)
		batch.SetOffsetAndEpoch(data, b.base, r.state.LeaderEpoch)
		if headers, err := batch.Validate(data, len(data)); err == nil {
			n.appendLog(r, data, headers)
		}
	}
}
