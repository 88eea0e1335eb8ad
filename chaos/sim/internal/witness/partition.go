package witness

import (
	"fmt"
	"slices"

	"soak/broker/core"
	"soak/broker/meta"
	"soak/history"
)

// topic is one creation of a topic. It is kept after its deletion, as nodes learn of that late.
type topic struct {
	w          *Witness
	name       string
	partitions []*partition
	namesake   bool // an earlier topic had its name
}

// partition is its committed metadata, and its logs.
type partition struct {
	topic *topic
	id    meta.PartitionID
	dir   string

	leader, epoch int32
	isr           []int32
	replicas      []*replica // by node

	committed history.Commitment
	// replicated is the last commitment that was made while the ISR was not short: below
	// min.insync.replicas. A restarted leader also shows consumers what only it has.
	replicated history.Commitment
	short      bool
	// since is the leader epoch in which the last member of the ISR came back with less, or was
	// replaced by eligible replicas. What earlier leaders committed may be gone.
	since   int32
	lacking uint64 // members of the ISR that lacked it at the last event, a bit each
	changes int    // of that
}

// replica is a node's log of a partition.
type replica struct {
	log
	of *partition

	serves  bool   // the node has reported it in this boot, so it is registered
	damage  string // as in history.Copy
	looked  int64  // its end when it was last compared with the node's belief
	differs bool   // and what came of that

	// The highest that it has had in any boot: its log end, and a start that DeleteRecords asked for.
	reached, trimmed int64
}

// write is a disk operation that moves the end of a log.
type write struct {
	id            uint64
	r             *replica
	end           int64
	cut, unsynced bool
}

func (w *Witness) partition(id meta.PartitionID) *partition {
	t := w.topics[id.Topic]
	if t == nil {
		t = &topic{w: w}
		w.topics[id.Topic] = t
	}
	for len(t.partitions) <= int(id.Partition) {
		next := meta.PartitionID{Topic: id.Topic, Partition: int32(len(t.partitions))}
		t.partitions = append(t.partitions, &partition{topic: t, id: next, replicas: make([]*replica, len(w.nodes))})
	}
	return t.partitions[id.Partition]
}

// partition is nil if there is none. The topic may be nil.
func (t *topic) partition(number int32) *partition {
	if t == nil || number < 0 || int(number) >= len(t.partitions) {
		return nil
	}
	return t.partitions[number]
}

func (n *Node) replica(id meta.PartitionID) *replica {
	p := n.w.partition(id)
	if p.replicas[n.id] == nil {
		p.replicas[n.id] = &replica{of: p}
		n.logs = append(n.logs, p.replicas[n.id])
	}
	return p.replicas[n.id]
}

// copyOn is nil if the node has none. A broken controller may name any node.
func (p *partition) copyOn(node int32) *replica {
	if node < 0 || int(node) >= len(p.replicas) {
		return nil
	}
	return p.replicas[node]
}

func (p *partition) place() history.TopicPartition {
	return history.TopicPartition{Topic: p.topic.name, Partition: p.id.Partition}
}

func (p *partition) folder() string {
	if p.dir == "" {
		p.dir = fmt.Sprintf("%x-%d", p.id.Topic, p.id.Partition)
	}
	return p.dir
}

// mustSync: the coordinators' logs are synced whatever the contract says of records.
func (p *partition) mustSync() bool {
	return p.topic.w.synced || p.topic.name == core.GroupsTopic || p.topic.name == core.TransactionsTopic
}

// committed takes a raft entry that no node had applied before. The state may hold later ones.
func (w *Witness) committed(a *history.Apply, state *meta.State) {
	w.applied = a.Index
	for i := range a.Changes {
		ch := &a.Changes[i]
		if ch.Gone {
			if p := w.named[ch.Topic].partition(ch.Partition); p != nil {
				p.isr = nil
			}
			continue
		}
		t := state.Topic(ch.Topic)
		now := t.Partition(ch.Partition)
		if now == nil {
			continue
		}
		p := w.partition(meta.PartitionID{Topic: t.ID, Partition: ch.Partition})
		if old := w.named[t.Name]; old != p.topic {
			w.named[t.Name], p.topic.name, p.topic.namesake = p.topic, t.Name, old != nil
		}
		isr, leader := p.isr, p.leader
		p.leader, p.epoch, p.isr = now.Leader, now.LeaderEpoch, slices.Clone(now.ISR)
		p.short = len(p.isr) < t.MinISR(ch.Partition)
		if len(isr) == 1 && ch.Leader == meta.NoLeader && !slices.Contains(ch.ISR, isr[0]) {
			p.committed, p.since = p.replicated, p.epoch // eligible replicas replace the last member
		}
		if joined := slices.IndexFunc(p.isr, func(id int32) bool { return !slices.Contains(isr, id) }); joined >= 0 {
			p.look(p.isr[joined], "joined the ISR")
		} else if p.leader != leader && p.leader != meta.NoLeader {
			p.look(p.leader, "was elected")
		}
	}
}

// submitted takes a disk operation that a node asks for.
func (n *Node) submitted(c *core.Node, op *core.DiskOp) {
	switch op.Kind {
	case core.OpLogAppend:
		r := n.replica(op.Part)
		n.appends(c, r, op.Data)
		newEpoch := r.add(op.Data)
		r.reached = max(r.reached, r.end)
		n.writes = append(n.writes, write{id: op.ID, r: r, end: r.end})
		if newEpoch && len(r.epochs) > 1 {
			r.of.look(n.id, "appended the first batch of a leader epoch")
		}
	case core.OpLogTruncate:
		r := n.replica(op.Part)
		n.cut(r, op.Offset)
		n.writes = append(n.writes, write{id: op.ID, r: r, end: r.end, cut: true})
		r.of.look(n.id, "truncated its log")
	case core.OpLogRestart:
		r := n.replica(op.Part)
		n.cut(r, 0)
		r.end, r.stored, r.reached = op.Offset, op.Offset, max(r.reached, op.Offset)
		r.of.look(n.id, "gave up its log")
	case core.OpLogTrim:
		r := n.replica(op.Part)
		r.trimmed = max(r.trimmed, op.Offset)
	case core.OpLogClean:
		n.cleans(op)
	case core.OpLogRetain:
		n.deleting = append(n.deleting, deletion{op.ID, op.Part})
	case core.OpLogDelete:
		r := n.replica(op.Part)
		n.cut(r, 0)
		r.of.look(n.id, "deleted its log")
	}
}

func (n *Node) cut(r *replica, to int64) {
	r.cut(to)
	r.looked = 0
	if n.pass.r == r {
		n.pass = pass{}
	}
	for i := range n.writes {
		if w := &n.writes[i]; w.r == r {
			w.end = min(w.end, to)
		}
	}
}

// written takes the completion of a write.
func (n *Node) written(w write, d *core.DiskDone) {
	switch r := w.r; {
	case d.Err != nil || w.unsynced:
	case w.cut && d.End < w.end && r.end == w.end: // the offset lay inside a batch
		n.cut(r, d.End)
	case !w.cut:
		r.stored = max(r.stored, w.end)
	}
}

// serve notes that a node's replica is registered in its present boot.
func (n *Node) serve(r *replica) {
	r.serves = true
	if p := r.of; r.damage != "" {
		p.look(n.id, "registered")
		if slices.Equal(p.isr, []int32{n.id}) {
			p.committed, p.replicated, p.since, p.lacking = history.Commitment{}, history.Commitment{}, p.epoch, 0
		}
		r.damage = ""
	}
}

// maxChanges bounds the events of one partition that a broken broker can cause with each response.
const maxChanges = 20

// commit takes a node's word that the log is committed.
func (p *partition) commit(c history.Commitment) {
	if p.since > 0 && c.Epoch < p.since {
		return
	}
	lacking := p.lack(c)
	if lacking&^p.lacking != 0 && p.changes < maxChanges {
		p.changes++
		p.tell(c, fmt.Sprintf("n%d responded to %s", c.By, c.In))
	}
	if c.End > p.committed.End {
		p.committed, p.lacking = c, lacking
		if !p.short {
			p.replicated = c
		}
	}
}

// lack are the members of the ISR that do not hold a commitment.
func (p *partition) lack(c history.Commitment) (lacking uint64) {
	for _, id := range p.isr {
		if r := p.replicas[id]; r == nil || !r.holds(c) && (r.damage == "" || r.serves) {
			lacking |= 1 << id
		}
	}
	return lacking
}

// look writes an event about what a node did, if there is anything to lose.
func (p *partition) look(node int32, did string) {
	if p.committed.End > 0 && len(p.isr) > 0 {
		p.lacking = p.lack(p.committed)
		p.tell(p.committed, fmt.Sprintf("n%d %s", node, did))
	}
}

// fewEpochs is how many of a log's epochs an event has, besides those of what is not committed.
const fewEpochs = 3

func (p *partition) tell(c history.Commitment, cause string) {
	e := &history.CopiesSeen{TopicPartition: p.place(), Cause: cause, Leader: p.leader, LeaderEpoch: p.epoch, ISR: p.isr, Committed: c}
	for id, r := range p.replicas {
		if r == nil {
			continue
		}
		from := len(r.epochs)
		for from > 0 && r.epochs[from-1].Start >= c.End {
			from--
		}
		e.Copies = append(e.Copies, history.Copy{
			Of: int32(id), Stored: r.stored, End: r.end, Epochs: slices.Clone(r.epochs[max(from-fewEpochs, 0):]),
			Damage: r.damage, Unregistered: r.damage != "" && !r.serves,
		})
	}
	p.topic.w.tell(e)
}
