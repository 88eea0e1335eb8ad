package witness

import (
	pb "go.etcd.io/raft/v3/raftpb"

	"soak/broker/core"
	"soak/history"
	"soak/internal/node/vfs"
)

// raft is what a node's disk has of raft.
type raft struct {
	written, synced history.RaftState
	safe            uint64 // synced.Last, or where a write under way begins to replace entries
	awaited         uint64 // the operation whose completion has synced all that is written
	unsynced        int    // writes of the present operations
	told, toldAhead uint64 // terms in which an acknowledgement was written
}

func (r *raft) called(op vfs.Op) {
	switch op {
	case vfs.OpWrite:
		r.unsynced++
	case vfs.OpSync:
		r.unsynced = -1 // a mark follows, which says that the file was synced
	}
}

func (r *raft) executed(ops []core.DiskOp) {
	for i := range ops {
		op := &ops[i]
		if op.Kind != core.OpRaftSave {
			continue
		}
		if op.HardState != nil {
			r.written.Term, r.written.Vote = op.HardState.GetTerm(), int32(op.HardState.GetVote())
		}
		if op.Snapshot != nil {
			r.written.Last = op.Snapshot.GetMetadata().GetIndex()
			r.safe = min(r.safe, r.written.Last)
		}
		if k := len(op.Entries); k > 0 {
			r.safe, r.written.Last = min(r.safe, op.Entries[0].GetIndex()-1), op.Entries[k-1].GetIndex()
		}
	}
	if r.unsynced <= 0 {
		r.awaited = ops[len(ops)-1].ID
	}
	r.unsynced = 0
}

func (r *raft) completed() { r.synced, r.safe = r.written, r.written.Last }

func (n *Node) raftRecovered(boot core.Boot) {
	found := history.RaftState{Term: boot.HardState.GetTerm(), Vote: int32(boot.HardState.GetVote()), Last: boot.BaseIndex + uint64(len(boot.Entries))}
	had := n.raft.synced
	had.Last = n.raft.safe
	if had.Term > 0 {
		n.w.tell(&history.RaftSeen{Of: n.id, Act: history.RaftRecovered, Shown: found, Synced: had})
	}
	// A killed node may find more than it had synced. That is safe only once its start, which syncs
	// it, has ended.
	kept := found
	if kept.Last = min(found.Last, had.Last); found.Term > had.Term || found.Term == had.Term && had.Vote == 0 {
		kept.Term, kept.Vote = had.Term, had.Vote
	}
	n.raft = raft{written: found, synced: kept, safe: kept.Last}
}

// Up takes the end of a start.
func (n *Node) Up() { n.raft.completed() }

func (n *Node) raftSent(m *pb.Message) {
	r, shown, act := &n.raft, history.RaftState{Term: m.GetTerm()}, history.RaftVoted
	switch t := m.GetType(); {
	case m.GetReject():
		return
	case t == pb.MsgVote:
		shown.Vote = n.id
	case t == pb.MsgVoteResp:
		shown.Vote = int32(m.GetTo())
	case t == pb.MsgAppResp:
		told := &r.told
		if m.GetIndex() > r.synced.Last {
			told = &r.toldAhead
		}
		if *told == shown.Term {
			return
		}
		*told, shown.Last, act = shown.Term, m.GetIndex(), history.RaftAppended
	default:
		return
	}
	n.w.tell(&history.RaftSeen{Of: n.id, Act: act, Shown: shown, Synced: r.synced})
}
