package keyed

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

const (
	// wakeBound is how long a waiting fetch may take once its node has acknowledged a record.
	wakeBound = 2 * time.Second
	// calm is how long after a fault messages may still queue on a link.
	calm = 10 * time.Second
	// finalBound is how long a cluster that has recovered may take to compact, or to write markers.
	finalBound = 12 * time.Second
	// replacedLongAgo is above the workload's segment.ms and min.compaction.lag.ms together.
	replacedLongAgo = 12 * time.Second
)

func (l *log) judgeReads() {
	passes := map[int32][][]read{} // by node
	for _, r := range l.reads {
		l.c.responses++
		l.judgeEpoch(r.op, r.LeaderEpoch)
		l.judgeRecords(r)
		l.judgeWait(r)
		if first := r.Start; first >= 0 || len(r.Records) > 0 {
			if len(r.Records) > 0 && (first < 0 || r.Records[0].Offset < first) {
				first = r.Records[0].Offset
			}
			if !r.Replica || r.Pass > 0 {
				l.judgeNotBelowStart(r.op, r.LeaderEpoch, r.Pass > 0, first)
			}
		}
		l.judgeStart(r.op, r.Start)
		if all := passes[r.op.Node]; r.Replica && r.Pass > 0 {
			if len(all) == 0 || all[len(all)-1][0].Pass != r.Pass {
				all = append(all, nil)
			}
			all[len(all)-1] = append(all[len(all)-1], r)
			passes[r.op.Node] = all
		}
	}
	scanned := 0
	for _, node := range slices.Sorted(maps.Keys(passes)) {
		all := passes[node]
		if len(all) >= 2 || !l.c.topic.Compact {
			scanned++
		}
		if len(all) >= 2 {
			l.judgeRevived(all[len(all)-2], all[len(all)-1])
			l.judgeCompacted(all[0][0].op, all[len(all)-1])
		}
	}
	if len(l.entries) > 0 {
		l.c.unscanned += int64(max(0, l.c.replicas()-scanned))
	}
}

// replicas is the replication factor that the workload asks for.
func (c *keyedLogs) replicas() int {
	topics, replicated := c.Run.RecordTopics, func(t history.TopicInfo) bool { return len(t.ReplicasOf(0)) != 1 }
	if c.traits.MayLimitReplicas && len(topics) > 0 && !slices.ContainsFunc(topics, replicated) {
		return 1
	}
	return min(3, c.Run.Nodes)
}

// judgeRecords compares what a fetch covers with the log.
func (l *log) judgeRecords(r read) {
	limit, m := r.High, moment{r.op.Complete, r.Committed, r.Pass > 0}
	if r.Committed {
		limit = r.Stable
	}
	switch {
	case r.Damage != "":
		l.accuse(kindCorrupt, r.Next, fmt.Sprintf("gives a batch at offset %d that cannot be read: %s", r.Next, r.Damage), r.op)
	case r.First && !r.Replica && r.Next == r.From && r.From < limit && r.op.Throttle == 0 && l.mustGive(r.From, limit, m):
		l.accuse(judge.KindFetchStuck, r.From, fmt.Sprintf("gives nothing from offset %d on, though consumers may read up to %d", r.From, limit), r.op)
	}
	got := map[int64]bool{}
	for _, s := range r.Records {
		got[s.Offset] = true
		// Kafka takes the limits that it tells before it reads.
		if s.Offset >= limit && !l.c.traits.MayReadPastMarks {
			l.accuse(kindUncommitted, s.Offset, fmt.Sprintf("gives offset %d, though consumers may read only below %d", s.Offset, limit), r.op)
		}
		if b := l.batches[s.Batch]; b != nil && r.Committed && !l.mayCount(b, m.at) {
			what := fmt.Sprintf("gives offset %d with read_committed, though its transaction %d had not asked to commit", s.Offset, b.Txn)
			l.accuse(judge.KindKeyAborted, s.Offset, what, b.op, l.c.ends[b.Txn], r.op)
		}
	}
	for _, e := range l.from(r.From) {
		switch {
		case e.offset >= r.Next:
			return
		case got[e.offset]:
		case !l.mayLack(e, m):
			l.lost(e, r.op, "lacks")
		case r.Pass > 0 && !r.Replica && l.committed(e.batch):
			l.c.compacted++
		}
	}
}

// mustGive reports whether a fetch below its limit must have a batch. Kafka's compaction may
// leave none there.
func (l *log) mustGive(from, limit int64, m moment) bool {
	return !l.c.traits.MayFetchNothing || !l.c.topic.Compact ||
		slices.ContainsFunc(l.from(from), func(e *entry) bool { return e.offset < limit && !l.mayLack(e, m) })
}

func (l *log) lost(e *entry, op *history.Operation, verb string) {
	why := "which nothing has replaced or deleted"
	if !l.c.topic.Compact {
		why = "which nobody has deleted"
	} else if l.mayLack(e, moment{at: op.Complete + int64(l.c.topic.Lag) + 1}) || e.Tombstone {
		why = "before the topic's configs allow that"
	}
	a := l.anomaly(judge.KindKeyLost, e.offset, fmt.Sprintf("%s %s, %s", verb, e, why), e.batch.op, e.witness, op)
	if e.batch.ack == nil || e.offset != e.batch.ack.Tagged.Payload.(*history.KeyedWriteOp).Offset+int64(e.index) {
		onlyRead := a // a lone leader may have served it from its own log
		onlyRead.Kind = judge.KindReadGone
		if g, found := l.c.FindErased(&onlyRead); found {
			a = a.Plead(l.grounds(judge.ExcuseDiskLoss, a, g.Why))
		}
	}
	l.report(a)
}

// judgeStart finds records below a log's start that nobody has asked to delete.
func (l *log) judgeStart(op *history.Operation, start int64) {
	for _, e := range l.from(l.deletable(op.Complete)) {
		if e.offset >= start {
			return
		}
		if !l.mayLack(e, moment{at: op.Complete}) {
			l.lost(e, op, fmt.Sprintf("starts at offset %d, without", start))
			return
		}
	}
}

// judgeNotBelowStart compares the lowest offset that a response shows with the deletions before it.
func (l *log) judgeNotBelowStart(op *history.Operation, epoch int32, final bool, first int64) {
	floor := l.start.binding(op, epoch, final)
	if floor.op == nil || first >= floor.value {
		return
	}
	a := l.anomaly(judge.KindDeletedBack, floor.value, fmt.Sprintf("has offset %d, though all below %d was deleted", first, floor.value), floor.op, op)
	if f := l.struck(op.Node, judge.Window{From: floor.op.Invoke, To: op.Complete}); f != nil && l.c.traits.MaySaveStartLate && l.mayBeUnsaved(first, op) {
		a = a.Plead(l.grounds(judge.ExcuseLazyStart, a, fmt.Sprintf("it may have lost or missed the deletion by fault %d, %s", f.ID, f.Plain())))
	}
	l.report(a)
}

// mayBeUnsaved reports whether any node had a fault before it must have saved the deletion of an
// offset. Kafka saves once a minute, and a replica may copy a log from one that has forgotten.
func (l *log) mayBeUnsaved(offset int64, op *history.Operation) bool {
	const saving = int64(2 * time.Minute)
	deleted := op.Complete
	for _, s := range l.start {
		if i := slices.IndexFunc(s.rising, func(m mark) bool { return m.value > offset }); i >= 0 {
			deleted = min(deleted, s.rising[i].at)
		}
	}
	unsaved := judge.Window{From: deleted - saving, To: min(deleted+saving, op.Complete)} // its request may have waited
	return slices.ContainsFunc(l.c.Faults(), func(f *history.Fault) bool { return judge.Overlapping(f, unsaved) && judge.Deposes(f) })
}

// struck is a fault that may have ended a node or cut it off within a time, nil if there is none.
func (l *log) struck(node int32, w judge.Window) *history.Fault {
	for _, f := range l.c.Faults() {
		if judge.Overlapping(f, w) && slices.Contains(f.Nodes, node) && judge.Deposes(f) {
			return f
		}
	}
	return nil
}

func (l *log) judgeEpoch(op *history.Operation, epoch int32) {
	if newer := l.served[op.Node].before(op.Invoke); epoch >= 0 && int64(epoch) < newer.value {
		l.accuse(kindOldEpoch, -1, fmt.Sprintf("answers for leader epoch %d, after it has answered for %d", epoch, newer.value), newer.op, op)
	}
}

// judgeWait is for the reference broker. Kafka also answers early when a segment has ended.
func (l *log) judgeWait(r read) {
	if r.Wait == 0 || l.c.traits.MayFetchNothing || !l.c.clocks {
		return
	}
	if took := time.Duration(r.op.Complete - r.op.Invoke); r.Empty && took < r.Wait/2 {
		l.accuse(kindNotHeld, -1, fmt.Sprintf("answers a fetch without a record after %s, though it was to wait %s", took.Round(time.Millisecond), r.Wait), r.op)
	}
	e := l.at[r.From]
	if e == nil || r.Committed || e.batch.ack == nil || e.batch.ack.Node != r.op.Node || !l.c.Traits().VirtualTime {
		return
	}
	during := judge.Window{From: r.op.Invoke - int64(calm), To: r.op.Complete}
	late := r.op.Complete - max(r.op.Invoke, e.batch.ack.Complete)
	if late > int64(wakeBound) && !slices.ContainsFunc(l.c.Faults(), func(f *history.Fault) bool { return judge.Overlapping(f, during) }) {
		a := l.anomaly(kindNotWoken, -1, fmt.Sprintf("lets a fetch wait on for %s after it has acknowledged offset %d", time.Duration(late).Round(time.Millisecond), r.From), e.batch.ack, r.op)
		a.Facts = a.Facts.Missed(wakeBound, late)
		l.report(a)
	}
}

// sighting is a record in a pass.
type sighting struct {
	*entry
	op *history.Operation
}

// committedIn lists the records of a pass that surely count.
func (l *log) committedIn(pass []read) (all []sighting) {
	for _, r := range pass {
		for _, s := range r.Records {
			if e := l.at[s.Offset]; e != nil && e.batch.Batch == s.Batch && l.committed(e.batch) {
				all = append(all, sighting{e, r.op})
			}
		}
	}
	return all
}

// judgeRevived finds a key whose last value on a replica was replaced by a record that had already
// left this replica in the pass before.
func (l *log) judgeRevived(before, pass []read) {
	last := map[int32]int64{} // by key, in either pass
	for _, r := range slices.Concat(before, pass) {
		for _, s := range r.Records {
			if e := l.at[s.Offset]; e == nil || l.mayCount(e.batch, judge.Never) {
				last[s.Key] = max(last[s.Key], s.Offset)
			}
		}
	}
	end := min(before[len(before)-1].Next, pass[len(pass)-1].Next)
	for _, s := range l.committedIn(pass) {
		if s.Tombstone || s.offset != last[s.Key] {
			continue
		}
		for _, later := range l.key(s.Key).placed {
			if later.offset > s.offset && later.offset < end && l.committed(later.batch) {
				l.accuse(judge.KindKeyRevived, s.offset, fmt.Sprintf("keeps %s as its last, and lacks %s", s.entry, later), s.batch.op, later.witness, s.op)
				break
			}
		}
	}
}

// judgeCompacted is for the reference broker, and for servers that promise to compact as soon.
func (l *log) judgeCompacted(first *history.Operation, pass []read) {
	waited := pass[0].op.Invoke - first.Invoke
	if l.c.traits.MayCompactLate && !l.c.topic.Prompt || !l.c.clocks || !l.c.topic.Compact || waited < int64(finalBound) {
		return
	}
	earlier := map[int32]sighting{}
	for _, s := range l.committedIn(pass) {
		old, replaces := earlier[s.Key]
		if replaces && s.offset < pass[0].Stable && s.witness.Complete < first.Invoke-int64(replacedLongAgo) {
			a := l.anomaly(judge.KindNeverCompacted, -1, fmt.Sprintf("still has %s, long after offset %d has replaced it", old.entry, s.offset), s.witness, old.op)
			a.Facts, a.During = a.Facts.Overdue(finalBound, waited), judge.Window{From: first.Invoke, To: s.op.Complete}
			l.report(a)
			return
		}
		earlier[s.Key] = s
	}
}
