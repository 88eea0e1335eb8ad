package core

import (
	"go.etcd.io/raft/v3"

	"soak/history"
)

// raftNode is raft's state machine, and what it last said. Most inputs of a node are none of raft's
// business, and to ask it after each of them whether anything has changed is slow.
type raftNode struct {
	raw *raft.RawNode // only to read from: changes go through edit

	role      history.RoleChange
	roleKnown bool
	idle      bool // it has nothing ready
}

// edit returns raft for one call that may change it.
func (r *raftNode) edit() *raft.RawNode {
	r.roleKnown, r.idle = false, false
	return r.raw
}

// status is raft's term, this node's role, and the leader that it knows.
func (r *raftNode) status() history.RoleChange {
	if !r.roleKnown {
		st := r.raw.BasicStatus()
		r.role = history.RoleChange{Term: st.GetTerm(), Role: roleOf(st.RaftState), Leader: int32(st.Lead)}
		r.roleKnown = true
	}
	return r.role
}

func (r *raftNode) hasReady() bool {
	r.idle = r.idle || !r.raw.HasReady()
	return !r.idle
}
