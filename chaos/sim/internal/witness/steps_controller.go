package witness

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	pb "go.etcd.io/raft/v3/raftpb"

	"soak/broker/core"
	"soak/broker/meta"
	"soak/history"
)

// What the controller owes the other nodes: raft's entries, and leaders.

// peerNotes are what a node has had to do with another.
type peerNotes struct {
	beat    int64 // when its last heartbeat came
	leaving bool
	replied int64 // to raft's heartbeat

	starved    int // seconds in which it was behind, and was sent nothing
	snapshot   uint64
	snapshotAt int64
	arrived    bool
}

func (n *Node) heard(m *core.PeerMessage) {
	switch p := &n.notes.peers[m.From]; {
	case m.Heartbeat != nil:
		p.beat, p.leaving = n.instant(), m.Heartbeat.Leaving
	case m.Raft.GetType() == pb.MsgHeartbeatResp:
		p.replied = n.instant()
	case m.Raft.GetType() == pb.MsgSnap:
		n.w.nodes[m.From].notes.peers[n.id].arrived = true
	}
}

func (n *Node) sent(m *core.PeerMessage) {
	switch p := &n.notes.peers[m.To]; {
	case m.Raft.GetType() == pb.MsgApp:
		p.starved = 0
	case m.Raft.GetType() == pb.MsgSnap:
		p.starved, p.snapshot, p.snapshotAt, p.arrived = 0, m.Raft.GetSnapshot().GetMetadata().GetIndex(), n.instant(), false
		n.step("snapshot", "sends n%d a snapshot of the metadata up to raft entry %d", m.To, p.snapshot).tell()
	case m.Forward != nil && m.Forward.Req.Key() == kmsg.ControlledShutdown.Int16():
		n.notes.left = n.notes.boot
	}
}

func (n *Node) tookRole(r *history.RoleChange) {
	if sc := n.w.scribe; r.Role == history.RoleLeader {
		sc.controller = n.id
	} else if sc.controller == n.id {
		sc.controller = 0
	}
}

// hears reports whether another node is alive by its heartbeats, and means to stay.
func (n *Node) hears(id int32) bool {
	if !n.w.has(id) {
		return false
	}
	p := n.notes.peers[id]
	return id == n.id || n.instant()-p.beat < n.w.scribe.session && !p.leaving
}

// current reports whether the node is in touch with a controller.
func (n *Node) current() bool {
	const behind = 20 // entries that may be on their way
	c := n.w.scribe.controller
	return c != 0 && n.hears(c) && n.notes.applied+behind >= n.w.applied
}

// leftWords tell of a controlled shutdown that the others may still hold against the node.
func (n *Node) leftWords() string {
	if n.notes == nil || n.notes.left == 0 {
		return ""
	}
	return fmt.Sprintf(". n%d had asked for a controlled shutdown in its earlier boot %d", n.id, n.notes.left)
}

// watchCluster tells of what a controller has left undone.
func (n *Node) watchCluster(c *core.Node) {
	owed := n.notes.unled
	if n.notes.unled = nil; n.w.scribe.controller != n.id {
		return
	}
	for id := 1; id < len(n.w.nodes); id++ {
		p, other := &n.notes.peers[id], n.w.nodes[id]
		if p.starved++; other.notes == nil || other.raft.written.Last >= n.w.applied || n.instant()-p.replied > 1e9 {
			p.starved = 0
		} else if p.starved == patience {
			last := ""
			if p.snapshot > 0 && !p.arrived {
				last = fmt.Sprintf(". The snapshot up to entry %d that it sent %s before was lost on its way, and is not sent again", p.snapshot, n.since(p.snapshotAt))
			} else if p.snapshot > 0 && p.snapshot >= other.raft.written.Last {
				last = fmt.Sprintf(". It sent a snapshot up to entry %d, %s before, whose confirmation was lost. It neither retries that nor goes on", p.snapshot, n.since(p.snapshotAt))
			}
			n.step("raft", "(the controller) has sent n%d neither raft entries nor a snapshot for %d s", id, patience-1).
				though("n%d answers its heartbeats, and has only entry %d of %d%s", id, other.raft.written.Last, n.w.applied, last)
		}
	}
	n.notes.unled = map[meta.PartitionID]int{}
	for at, p := range c.Metadata().Partitions() {
		heir := slices.IndexFunc(p.ISR, func(id int32) bool {
			b := c.Metadata().Broker(id)
			return n.hears(id) && b != nil && b.Boot == n.w.nodes[id].notes.boot
		})
		if heir < 0 || p.Leader != meta.NoLeader && n.hears(p.Leader) {
			continue
		}
		if n.notes.unled[at.ID()] = owed[at.ID()] + 1; n.notes.unled[at.ID()] == patience {
			place, state := history.TopicPartition{Topic: at.Topic.Name, Partition: at.Partition}, "it has no leader"
			if p.Leader != meta.NoLeader {
				state = fmt.Sprintf("its leader n%d is silent or shuts down", p.Leader)
			}
			n.step("election", "(the controller) has elected nobody for %s for %d s", place, patience-1).in(place).
				though("%s, and n%d is in its ISR and sends heartbeats%s", state, p.ISR[heir], n.w.nodes[p.ISR[heir]].leftWords())
		}
	}
}
