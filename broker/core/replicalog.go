package core

import (
	"slices"
	"time"

	"soak/broker/partlog/batch"
	"soak/broker/partlog/producers"
)

// replicaLog is what the core knows of a partition's log. Offsets are of batches: only its start,
// and those that are still there, can lie within one.
type replicaLog struct {
	start   int64 // first offset
	end     int64 // log end offset, what is not yet on disk included
	durable int64 // log end offset on disk (with FlushNone: written to it); only this counts toward the high watermark
	hw      int64 // high watermark: never above durable
	epochs  batch.Epochs
	onDisk  bool // the log exists on disk, or its creation is under way

	writes      []*logWrite      // appends and truncations under way, in their order
	producers   *producers.Table // of the whole log; nil while a truncation is under way and what is left not known
	retaining   bool             // an OpLogRetain is under way
	truncations uint64           // a cold read that began at another count may hold what was cut
	cache       cache

	floor      int64  // DeleteRecords has deleted all below it, durably; not above start
	floorAsked int64  // the same, with what is under way
	compacted  int64  // LogInfo.Compacted: it stands in for the high watermark of an earlier boot
	passes     uint64 // a cold read that began at another count may hold aborted records unknown now
}

// logWrite is one append or truncation on its way to the disk.
type logWrite struct {
	end   int64 // the durable log end once it is done; lowered by a later truncation
	bytes int64
}

// endOf answers where a leader epoch ends (KIP-101, KIP-279): the largest epoch not above the asked one, and the offset at which
// the next begins. An epoch newer than any known has no answer (-1, -1). One older than all known ends where the first begins.
func (l *replicaLog) endOf(epoch int32) (int32, int64) {
	last := l.epochs.Latest()
	switch {
	case epoch < 0 || epoch > last:
		return -1, -1
	case epoch == last:
		return last, l.end
	}
	i := slices.IndexFunc(l.epochs, func(e batch.EpochStart) bool { return e.Epoch > epoch })
	if i == 0 {
		return epoch, l.epochs[0].Start
	}
	return l.epochs[i-1].Epoch, l.epochs[i].Start
}

// divergesAt compares a follower's last epoch and log end with this log (KIP-595): diverges says that the follower holds what
// this log does not; then it must cut to where (epoch, end) allow it.
func (l *replicaLog) divergesAt(lastEpoch int32, offset int64) (epoch int32, end int64, diverges bool) {
	if lastEpoch < 0 {
		return -1, -1, false
	}
	epoch, end = l.endOf(lastEpoch)
	return epoch, end, epoch >= 0 && (epoch < lastEpoch || end < offset)
}

// forgot reports whether a follower with that last epoch ends where this log begins, and what stood there before is of no epoch that this log knows.
func (l *replicaLog) forgot(lastEpoch int32, offset int64) bool {
	return offset == l.start && offset > 0 && lastEpoch >= 0 && (len(l.epochs) == 0 || lastEpoch < l.epochs[0].Epoch)
}

// truncateTo is where a follower cuts its log, told by the leader that epoch ends at end there: no lower than what both
// certainly share of that epoch and those before it.
func (l *replicaLog) truncateTo(epoch int32, end int64) int64 {
	own := l.end
	for i := len(l.epochs) - 1; i >= 0 && l.epochs[i].Epoch > epoch; i-- {
		own = l.epochs[i].Start
	}
	return max(min(end, own), l.start)
}

// appendLog appends whole batches, stamped with offsets that follow the log's end. They count as durable when the disk says so.
func (n *Node) appendLog(r *replica, data []byte, hs []batch.Header) {
	base, at := r.end, int64(0)
	// Journals and markers are always synced: a transaction whose marker is lost stays open for ever.
	// So are compacted logs: the others drop a tombstone once every replica has reported it.
	sync := n.cfg.Flush == FlushSync || journalTopic(r.topic.Name) || policyOf(r.topic).compact
	for _, h := range hs {
		sync = sync || h.Control()
		r.epochs.Begin(h.LeaderEpoch, h.BaseOffset)
		r.cache.add(h.BaseOffset, h.NextOffset(), data[at:at+h.Size:at+h.Size])
		at += h.Size
		r.end = h.NextOffset()
	}
	n.noteProducers(r, hs)
	r.onDisk = true
	n.write(r, &logWrite{end: r.end, bytes: int64(len(data))}, DiskOp{Kind: OpLogAppend, Sync: sync, Offset: base, Data: data, Segment: r.topic.Number("segment.bytes", 0)})
	r.cache.evict(n.cacheLimit(), r.durable)
	n.touch(r)
	n.noteMoved(r)
}

// truncateLog cuts the log's end. What is cut is never served again: the count of truncations tells reads that are under way.
func (n *Node) truncateLog(r *replica, to int64) {
	n.tellTruncation(r, to)
	if !r.cutAt(to) {
		return
	}
	r.producers, r.found = nil, min(r.found, to)
	n.write(r, &logWrite{end: to}, DiskOp{Kind: OpLogTruncate, Offset: to})
	n.touch(r)
	n.tell(r, "truncation")
}

// cutAt forgets everything from an offset on, and reports whether a batch was among it.
func (l *replicaLog) cutAt(to int64) bool {
	l.epochs.Cut(to)
	if to >= l.end {
		return false
	}
	l.truncations++
	l.end, l.durable, l.hw = to, min(l.durable, to), min(l.hw, to)
	for _, w := range l.writes {
		w.end = min(w.end, to)
	}
	l.cache.truncate(to)
	return true
}

// write hands an operation to the disk's queue, which keeps the order within a partition.
func (n *Node) write(r *replica, w *logWrite, op DiskOp) {
	r.writes = append(r.writes, w)
	n.repl.queued += w.bytes
	op.Part = r.id
	kind, offset := op.Kind, op.Offset // all of op would live as long as the operation
	n.submit(op, func(d *DiskDone) {
		n.repl.queued -= w.bytes
		r.writes = slices.DeleteFunc(r.writes, func(x *logWrite) bool { return x == w })
		if r.deleted {
			return
		}
		if kind == OpLogTruncate && d.End < w.end && r.end == w.end {
			r.cutAt(d.End) // the offset lay inside a batch, which the disk cuts whole
		}
		if kind == OpLogTrim {
			n.floorRaised(r, offset, d.End)
		}
		if kind == OpLogTruncate {
			r.producers = knownProducers(d.Producers)
			r.forgetCleaned()
		}
		r.durable = max(r.durable, min(w.end, r.end))
		n.durableMoved(r)
	})
}

// knownProducers is the table that the disk gave, or an empty one.
func knownProducers(t *producers.Table) *producers.Table {
	if t == nil {
		return producers.New(0)
	}
	return t
}

// durableMoved follows a risen durable log end: the leader's own counts toward the high watermark, a follower's bounds its own.
func (n *Node) durableMoved(r *replica) {
	switch r.role {
	case replicaLeader:
		n.releaseDurable(r)
		n.advanceHW(r)
	case replicaFollower:
		n.followHW(r)
	}
}

// hwMoved follows a risen high watermark.
func (n *Node) hwMoved(r *replica) {
	if r.producers != nil {
		r.producers.Settle(r.start, r.hw)
	}
	n.touch(r)
	n.noteMoved(r)
}

// trimBatches cuts what a cold read gave to the batches that end after from and begin before limit.
func trimBatches(data []byte, from, limit int64) []byte {
	begin, at := -1, 0
	for at < len(data) {
		h, err := batch.ParseHeader(data[at:])
		if err != nil || int64(len(data)-at) < h.Size || h.BaseOffset >= limit {
			break
		}
		if begin < 0 && h.NextOffset() > from {
			begin = at
		}
		at += int(h.Size)
	}
	if begin < 0 {
		return nil
	}
	return data[begin:at:at]
}

// removalPoll is how often a failed read asks whether a removal of segments has ended.
const removalPoll = 5 * time.Millisecond

// readLog reads from disk. Reads pass writes, so one can fail on a segment that is removed before
// the disk has reported the new log start. Such a read ends when that is known.
func (n *Node) readLog(r *replica, from int64, most int32, done func(*DiskDone)) {
	n.submit(DiskOp{Kind: OpLogRead, Part: r.id, Offset: from, Max: most}, func(d *DiskDone) {
		if d.Err == nil {
			done(d)
			return
		}
		failed := DiskDone{ID: d.ID, Err: d.Err}
		var settle func()
		settle = func() {
			if !r.deleted && from >= r.start && (r.retaining || r.floorAsked > r.floor) {
				n.after(removalPoll, settle)
			} else {
				done(&failed)
			}
		}
		settle()
	})
}
