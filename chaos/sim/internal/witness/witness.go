// Package witness watches the disks and the messages of simulated nodes, and writes what it sees as
// events: history.CopiesSeen, ReplicaSeen, RaftSeen, SegmentSeen, FetchSeen and EpochEndSeen.
// The simulator calls it.
//
// It reads batches and follows logs with code of its own, so that no defect of the broker can hide
// in its evidence. It cannot record all facts, so it chooses the moments that tell most.
// What one step can break, it asserts itself (assertions.go). For a run that is stored it also
// writes the nodes' other steps in words (steps.go).
// It gives no verdict (checkers/internal/invariants does), and must not change what a node does.
package witness

import (
	"slices"
	"strings"

	"soak/broker/core"
	"soak/broker/meta"
	"soak/history"
	"soak/internal/node/vfs"
)

// Witness watches one simulation.
type Witness struct {
	tell   func(history.Detail)
	now    func() int64
	synced bool    // records must be synced before they count
	nodes  []*Node // by id

	topics  map[meta.TopicID]*topic // for look-ups only
	named   map[string]*topic       // the latest of each name; for look-ups only
	applied uint64                  // the highest raft index that any node has applied

	transactions map[int64]*txnNotes          // by producer id; for look-ups only
	told         map[history.StepSeen]telling // by a step without its words and offsets; the same
	objections   map[string]int               // by invariant; the same

	scribe *scribe // nil unless steps are told
}

// New takes the number of nodes, whether their records must be synced, and the true time.
func New(nodes int, synced bool, now func() int64, tell func(history.Detail)) *Witness {
	w := &Witness{
		tell: tell, now: now, synced: synced, nodes: make([]*Node, nodes+1), topics: map[meta.TopicID]*topic{}, named: map[string]*topic{},
		transactions: map[int64]*txnNotes{}, told: map[history.StepSeen]telling{}, objections: map[string]int{},
	}
	for id := 1; id <= nodes; id++ {
		w.nodes[id] = &Node{w: w, id: int32(id), fetches: make([]fetch, nodes+1)}
	}
	return w
}

// Node is the part that watches one node.
func (w *Witness) Node(id int32) *Node { return w.nodes[id] }

// Node watches one node, through all its boots.
type Node struct {
	w    *Witness
	id   int32
	logs []*replica

	exposed string // the kind of fault that may have cost it records since its last start
	erased  bool   // that fault takes synced ones too

	writes   []write  // to its logs, under way
	unsynced []string // segments that the present disk operations have written and not synced
	asked    []asked
	raft     raft
	pass     pass

	fs       *vfs.Sim
	now      int64      // its clock in the present turn
	deleting []deletion // under way
	fetches  []fetch    // the latest to each node, by id
	offered  []offer    // in the present turn
}

// Exposed notes a fault that may cost the node what it has not synced, or everything.
func (n *Node) Exposed(kind string, erases bool) {
	if !n.erased {
		n.exposed, n.erased = kind, erases
	}
}

// Booted takes a start, once the node has recovered its files.
func (n *Node) Booted(boot core.Boot, fs *vfs.Sim) {
	n.fs, n.writes, n.unsynced, n.asked, n.deleting, n.offered = fs, nil, nil, nil, nil, nil
	clear(n.fetches)
	n.raftRecovered(boot)
	n.pass = pass{}
	for _, l := range boot.Logs {
		n.replica(l.ID)
	}
	for _, r := range n.logs {
		had := r.stored
		r.log, r.looked, r.serves = log{}, 0, false
		if i := slices.IndexFunc(boot.Logs, func(l core.LogInfo) bool { return l.ID == r.of.id }); i >= 0 {
			r.read(fs.Peek(logsDir+r.of.folder(), segmentSuffix), boot.Logs[i].Start)
			r.reached, r.trimmed = max(r.reached, r.end), max(r.trimmed, boot.Logs[i].Floor)
		}
		if r.stored < had && (n.erased || !r.of.mustSync()) && n.exposed != "" {
			r.damage = n.exposed
		}
		if had > 0 {
			r.of.look(n.id, "recovered its log")
		}
	}
	n.exposed, n.erased = "", false
}

// Turned takes what a node hands out, before any of it is carried out.
func (n *Node) Turned(c *core.Node, out *core.Output) {
	for i := range out.Events {
		if a, is := out.Events[i].Body.(*history.Apply); is && a.Index > n.w.applied {
			n.w.committed(a, c.Metadata())
			n.noteEntry(a, c.Metadata())
		}
	}
	if out.Fatal != nil {
		return
	}
	for i := range out.Events {
		if s, is := out.Events[i].Body.(*history.TxnState); is {
			n.txnStored(s)
		}
	}
	for i := range out.Disk {
		n.submitted(c, &out.Disk[i])
	}
	for i := range out.Events {
		switch b := out.Events[i].Body.(type) {
		case *history.Partition:
			n.reported(c, b)
		case *history.Work: // once a second
			n.lookAtSegments(c, out.Events[i].Boot)
		}
	}
	n.lookAtOffers(c)
	for _, m := range out.Messages {
		switch {
		case m.Raft != nil:
			n.raftSent(m.Raft)
		case m.Fetch != nil:
			n.fetches[m.To] = fetch{m.Fetch.Num, m.FromBoot, n.now}
		case m.FetchResp != nil:
			n.fetched(m.FetchResp.Resp)
		}
	}
	n.noteTurn(c, out)
	for i := range out.Responses {
		n.responded(c, &out.Responses[i])
	}
}

// Where and under which names a node keeps its logs.
const (
	logsDir       = "/data/logs/"
	segmentSuffix = ".log"
	raftSuffix    = ".wal"
)

// Called takes a call of the node's file system.
func (n *Node) Called(op vfs.Op, path string) {
	if strings.HasSuffix(path, raftSuffix) {
		n.raft.called(op)
		return
	}
	switch op {
	case vfs.OpWrite:
		if strings.HasSuffix(path, segmentSuffix) && !slices.Contains(n.unsynced, path) {
			n.unsynced = append(n.unsynced, path)
		}
	case vfs.OpSync, vfs.OpRemove:
		if i := slices.Index(n.unsynced, path); i >= 0 {
			n.unsynced = slices.Delete(n.unsynced, i, i+1)
		}
	}
}

// Executed takes the operations that one queue has just executed together.
func (n *Node) Executed(ops []core.DiskOp) {
	if k := ops[0].Kind; k == core.OpRaftSave || k == core.OpRaftSnapshot {
		n.raft.executed(ops)
	} else if len(n.unsynced) > 0 {
		for i := range n.writes {
			w := &n.writes[i]
			if p := w.r.of; w.id <= ops[len(ops)-1].ID && p.mustSync() {
				w.unsynced = slices.ContainsFunc(n.unsynced, func(path string) bool { return strings.Contains(path, p.folder()+"/") })
			}
		}
	}
	n.unsynced = n.unsynced[:0]
}

// Completed takes their completions, before the node does.
func (n *Node) Completed(done []core.DiskDone) {
	for i := range done {
		switch d := &done[i]; {
		case len(n.writes) > 0 && n.writes[0].id == d.ID:
			n.written(n.writes[0], d)
			n.writes = slices.Delete(n.writes, 0, 1)
		case d.ID == n.raft.awaited && d.Err == nil:
			n.raft.completed()
		case d.ID == n.pass.op && d.Err == nil:
			n.cleaned(d)
		case len(n.deleting) > 0:
			n.deleting = slices.DeleteFunc(n.deleting, func(x deletion) bool { return x.id == d.ID })
		}
	}
}
