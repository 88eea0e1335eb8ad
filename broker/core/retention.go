package core

import (
	"soak/broker/bugs"
	"soak/broker/partlog/producers"
	"soak/history"
)

// Retention: a leader has the disk remove whole segments from the beginning of its log, by age and size as the topic's configuration says, and never
// above the high watermark, so that every member of the ISR has had what goes. Followers follow their leader's log start. Time is the node's clock
// against the times that producers gave their batches.

// checkRetention is the one timer of all partitions that this node leads.
func (n *Node) checkRetention() {
	if n.cfg.Bugs.Has(bugs.RetentionNotResumed) && n.cfg.Boot > 1 {
		n.bugHit(bugs.RetentionNotResumed)
		return
	}
	for _, r := range n.repl.order {
		n.wakeCleaner(r) // a snapshot may have changed its topic's configs
		if r.role != replicaLeader || !r.onDisk || r.end == r.start || !policyOf(r.topic).delete && !n.ignoresPolicy(r) {
			continue
		}
		keep := Retention{Below: r.hw, Bytes: r.topic.Number("retention.bytes", -1)}
		if n.cfg.Bugs.Has(bugs.RetentionAboveHW) && r.end > r.hw {
			n.bugHit(bugs.RetentionAboveHW)
			keep.Below = r.end
		}
		if ms := r.topic.Number("retention.ms", -1); ms >= 0 {
			keep.Before = max(n.nowMillis()-ms, 0)
		}
		if (keep.Before > 0 || keep.Bytes >= 0) && !r.retaining {
			n.tell(r, history.CauseRetention)
			n.retain(r, keep, history.CauseRetained)
		}
	}
	n.after(n.cfg.RetentionCheck, n.checkRetention)
}

// ignoresPolicy is the bug retention-ignores-policy.
func (n *Node) ignoresPolicy(r *replica) bool {
	if !n.cfg.Bugs.Has(bugs.RetentionIgnoresPolicy) || r.topic.Number("retention.ms", -1) < 0 && r.topic.Number("retention.bytes", -1) < 0 {
		return false
	}
	n.bugHit(bugs.RetentionIgnoresPolicy)
	return true
}

// retainUntil follows the leader's log start: what is older goes here as well, as far as whole segments of it are below both.
func (n *Node) retainUntil(r *replica, start int64) {
	if start > r.leaderStart && start <= r.hw && r.onDisk && !r.retaining {
		r.leaderStart, r.found = start, 0
		n.retain(r, Retention{Below: start, Until: start, Bytes: -1}, history.CauseFollowed)
	}
}

// retain has the disk remove segments, and takes note of where the log begins then. Another one must not be under way.
func (n *Node) retain(r *replica, keep Retention, cause string) {
	r.retaining = true
	n.submit(DiskOp{Kind: OpLogRetain, Part: r.id, Retain: keep}, func(d *DiskDone) {
		r.retaining = false
		if !r.deleted && d.End > r.start {
			r.beginAt(d.End)
			n.touch(r)
			n.tell(r, cause)
		}
	})
}

// beginAt forgets what lies below a new log start.
func (l *replicaLog) beginAt(start int64) {
	l.start = start
	l.epochs.From(start)
	l.cache.evict(-1, start)
}

// restartLog gives up all of a follower's log and has it begin at its leader's start. The leader has told that all below is gone, and was committed
// before that: so this replica is not in the ISR, or has nothing that was. The high watermark is the start, as in Kafka, before the disk has confirmed the empty log:
// nothing stands below it that could be missing.
func (n *Node) restartLog(r *replica, start int64) {
	r.cutAt(r.start)
	r.start, r.end, r.hw, r.epochs = start, start, start, nil
	// A leader that has lost its records begins below this log. Nothing above is on disk any more.
	r.durable, r.found = min(r.durable, start), min(r.found, start)
	for _, w := range r.writes {
		w.end = min(w.end, start)
	}
	r.leaderStart = start
	r.floor, r.floorAsked, r.compacted = min(r.floor, start), min(r.floor, start), 0
	r.producers = producers.New(0)
	r.onDisk = true
	n.write(r, &logWrite{end: start}, DiskOp{Kind: OpLogRestart, Offset: start})
	n.touch(r)
	n.tell(r, history.CauseRestart)
}
