package broker

import (
	"sync"

	"soak/broker/core"
	"soak/broker/disk"
	"soak/internal/node/vfs"
)

// storage is an open data directory.
type storage interface {
	Do(ops []core.DiskOp, sync func([]vfs.File) error) []core.DiskDone
	Read(op core.DiskOp) core.DiskDone
	Cuts() []disk.Cut
	Close() error
}

// readers is how many reads of partition logs are under way at a time.
const readers = 4

// disks executes disk operations: raft saves in one ordered queue, writes to partition logs in
// another, reads beside them.
type disks struct {
	dir  storage
	sync func([]vfs.File) error
	done func(*core.DiskDone)

	raft, logs opQueue
	reading    chan struct{} // a token for each read under way
	workers    sync.WaitGroup
}

// opQueue is what waits while a worker is busy. It is unbounded: the core bounds what it has under way.
type opQueue struct {
	mu   sync.Mutex
	ops  []core.DiskOp
	busy bool
}

func startDisks(dir storage, sync func([]vfs.File) error, done func(*core.DiskDone)) *disks {
	return &disks{dir: dir, sync: sync, done: done, reading: make(chan struct{}, readers)}
}

// submit hands operations over; each is answered by one completion. It never waits.
func (d *disks) submit(ops []core.DiskOp) {
	var raft, logs []core.DiskOp
	for _, op := range ops {
		switch op.Kind {
		case core.OpRaftSave, core.OpRaftSnapshot:
			raft = append(raft, op)
		case core.OpLogRead:
			d.workers.Go(func() { d.read(op) })
		default:
			logs = append(logs, op)
		}
	}
	d.put(&d.raft, raft)
	d.put(&d.logs, logs)
}

// flush waits until all is executed. Nothing may be submitted any more.
func (d *disks) flush() { d.workers.Wait() }

func (d *disks) put(q *opQueue, ops []core.DiskOp) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.ops = append(q.ops, ops...)
	if len(q.ops) > 0 && !q.busy {
		q.busy = true
		d.workers.Go(func() { d.write(q) })
	}
}

// write executes what waits until nothing does. It takes everything at once, so that one sync serves it
// all: the group commit.
func (d *disks) write(q *opQueue) {
	for {
		q.mu.Lock()
		ops := q.ops
		q.ops, q.busy = nil, len(ops) > 0
		q.mu.Unlock()
		if len(ops) == 0 {
			return
		}
		done := d.dir.Do(ops, d.sync)
		for i := range done {
			d.done(&done[i])
		}
	}
}

func (d *disks) read(op core.DiskOp) {
	d.reading <- struct{}{}
	done := d.dir.Read(op)
	<-d.reading
	d.done(&done)
}
