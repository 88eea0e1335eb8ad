package sim

import (
	"soak/broker/core"
	"soak/internal/node/vfs"
)

// diskQueue is one of a node's ordered queues: it takes everything that waits, writes it, syncs all touched files, and completes all.
type diskQueue struct {
	n       *node
	waiting []core.DiskOp
	busy    bool
	until   int64 // when what it executed last is done
}

// submit hands an operation to its queue, or to the pool of readers.
func (n *node) submit(op *core.DiskOp) {
	switch op.Kind {
	case core.OpRaftSave, core.OpRaftSnapshot:
		n.raft.add(op)
	case core.OpLogRead:
		n.read(*op)
	default:
		n.logs.add(op)
	}
}

func (q *diskQueue) add(op *core.DiskOp) {
	q.waiting = append(q.waiting, *op)
	if !q.busy {
		q.run()
	}
}

// run executes what waits. The code runs now; each call of the file system is stamped with an instant inside the operation's latency, so that a
// crash in the middle keeps what came before it.
func (q *diskQueue) run() {
	n := q.n
	ops := q.waiting
	q.busy = true
	n.fs.Begin(n.s.now)
	done := n.dir.Do(ops, func(files []vfs.File) error { return n.fs.SyncAll(files) })
	at := n.fs.End()
	n.witness.Executed(ops)
	clear(ops)
	q.waiting = ops[:0]
	q.until = at
	c := n.s.commits.take()
	*c = commit{q: q, life: n.life, done: done}
	n.s.noteDisk(n)
	n.crashWithin(n.s.now, at)
	for i := range done {
		// The node may stop because of this, even if the fault is healed before it knows.
		n.doomed = n.doomed || done[i].Err != nil && n.broken > 0
	}
	n.s.set(at, c)
}

// commit is the end of what a queue has executed.
type commit struct {
	q    *diskQueue
	life int
	done []core.DiskDone
}

func (c *commit) happen() {
	q, n := c.q, c.q.n
	if n.life == c.life {
		n.witness.Completed(c.done)
		for i := range c.done {
			n.receive(&c.done[i])
		}
		q.busy = false
		q.kick()
	}
	n.s.commits = append(n.s.commits, c)
}

// kick begins with what waits, unless the node is held: its threads are, too.
func (q *diskQueue) kick() {
	if !q.busy && len(q.waiting) > 0 && q.n.paused == 0 {
		q.run()
	}
}

// read executes a cold read.
func (n *node) read(op core.DiskOp) {
	n.fs.Begin(n.s.now)
	done := n.dir.Read(op)
	n.s.noteDisk(n)
	n.s.deliver(n.fs.End(), n, n.life, &done)
}

// disk says how long the calls of a node's file system take. None fails but by a fault.
func (s *sim) disk(n *node) vfs.Drive {
	return func(op vfs.Op, path string, bytes int) (takes int64, err error) {
		n.witness.Called(op, path)
		if n.crashIn != nil {
			n.site.see(op, path, n.fs.End())
		}
		switch op {
		case vfs.OpSync, vfs.OpSyncDir:
			h := mix(s.seed, saltDisk, uint64(n.id), uint64(s.now/noiseStep))
			return spread(h, s.mix.SyncMin, s.mix.SyncMax)*n.slowDisk + max(0, n.syncsHangUntil-n.fs.End()), nil
		case vfs.OpWrite:
			return 4_000 + int64(bytes)*int64(s.mix.WritePerKiB)/1024, nil
		case vfs.OpRead:
			return 10_000 + int64(bytes)/4, nil
		}
		return 15_000, nil
	}
}
