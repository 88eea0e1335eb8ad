package keyed

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// The operations of a partition, each with its payload.
type (
	write struct {
		op *history.Operation
		*history.KeyedWriteOp
	}
	read struct {
		op *history.Operation
		*history.KeyedReadOp
	}
	lookup struct {
		op *history.Operation
		*history.KeyedLookupOp
	}
)

// log is all that is known of a partition, whenever it became known.
type log struct {
	c *keyedLogs
	p judge.Partition

	writes  []write
	reads   []read
	lookups []lookup

	batches map[uint32]*batch
	at      map[int64]*entry
	entries []*entry // the same, ascending
	inTxns  []*entry // those of them that are in transactions
	byKey   map[int32]*key
	copies  []duplicate // they wait until the deletions are known

	asked                 rising // below which offset records may have been deleted
	highs, stables, start marks  // what a later leader must not fall behind
	epochs                map[int32][]mark
	served                map[int32]rising // by node: the leader epochs that it has answered for

	reported map[finding]bool
}

type batch struct {
	write                    // its first attempt
	ack   *history.Operation // its first acknowledgement
	base  int64              // -1: unknown
	epoch int32              // its leader epoch; -1: it was never read
	taken bool               // an attempt may have been appended
	loose bool               // it may be at an offset that nobody has seen
}

// entry is a record at a committed offset.
type entry struct {
	history.KeyedRecord
	offset  int64
	batch   *batch
	index   int32
	witness *history.Operation // an acknowledgement, or a read
	latest  int64              // the latest timestamp up to here
}

func (e *entry) String() string {
	what := "record"
	if e.Tombstone {
		what = "tombstone"
	}
	return fmt.Sprintf("the %s of key %d at offset %d", what, e.Key, e.offset)
}

// duplicate is a batch at a second offset.
type duplicate struct {
	judge.Anomaly
	batch     *batch
	first, at int64 // the lower offset; when both were known
}

// key has the records that may replace others.
type key struct{ placed, loose []*entry }

func (l *log) key(k int32) *key {
	if l.byKey[k] == nil {
		l.byKey[k] = new(key)
	}
	return l.byKey[k]
}

func (l *log) build() {
	for _, w := range l.writes {
		if l.batches[w.Batch] == nil {
			l.batches[w.Batch] = &batch{write: w, base: -1, epoch: -1}
		}
		b := l.batches[w.Batch]
		b.taken = b.taken || w.op.Outcome != history.Failed
		if w.op.Outcome != history.Failed {
			b.loose = w.op.Outcome == history.Unknown && w.Invalid == ""
		}
		if w.op.Outcome == history.OK && w.Offset >= 0 {
			b.ack = cmp.Or(b.ack, w.op)
			l.place(b, w.Offset, w.op)
		}
	}
	for _, r := range l.reads {
		for _, s := range r.Records {
			l.take(r, s)
		}
	}
	l.entries = slices.SortedFunc(maps.Values(l.at), func(a, b *entry) int { return cmp.Compare(a.offset, b.offset) })
	latest := int64(0)
	for _, e := range l.entries {
		latest = max(latest, e.Time)
		if e.latest = latest; e.batch.Txn != 0 {
			l.inTxns = append(l.inTxns, e)
		}
	}
	l.noteDeletions()
	for _, d := range l.copies {
		a := d.Anomaly
		if d.batch.Producer.ID >= 0 && d.first < l.deletable(d.at) {
			a = a.Plead(l.grounds(judge.ExcuseRetention, a, "DeleteRecords may have removed the first copy, and with it what the leader knew of the producer"))
		}
		l.report(a)
	}
	for _, w := range l.writes {
		if b := l.batches[w.Batch]; b.loose && b.op == w.op {
			for _, r := range w.Records {
				l.key(r.Key).loose = append(l.key(r.Key).loose, &entry{KeyedRecord: r, offset: -1, batch: b})
			}
		}
	}
	l.noteMarks()
}

// take learns from a record that was read.
func (l *log) take(r read, s history.KeyedSeen) {
	b := l.batches[s.Batch]
	switch {
	case s.Bad != "":
		text := fmt.Sprintf("gives a record at offset %d whose %s nobody wrote", s.Offset, s.Bad)
		if s.Detail != "" {
			text += ": " + s.Detail
		}
		l.accuse(kindCorrupt, s.Offset, text, r.op)
	case b == nil || !b.taken:
		l.accuse(judge.KindKeyPhantom, s.Offset, fmt.Sprintf("has batch %d at offset %d, which was not sent there, or was refused", s.Batch, s.Offset), r.op)
	case s.Index < 0 || int(s.Index) >= len(b.Records) || b.Records[s.Index] != s.KeyedRecord:
		l.accuse(kindCorrupt, s.Offset, fmt.Sprintf("gives the record at offset %d with another key, timestamp or value than was written", s.Offset), b.op, r.op)
	default:
		if e := l.at[s.Offset]; e == nil || e.batch != b || e.index != s.Index {
			l.place(b, s.Offset-int64(s.Index), r.op)
		}
		if s.Offset-int64(s.Index) == b.base && b.epoch >= 0 && b.epoch != s.LeaderEpoch {
			l.accuse(judge.KindKeyForked, s.Offset, fmt.Sprintf("has offset %d in leader epoch %d, and it was read in epoch %d", s.Offset, s.LeaderEpoch, b.epoch), b.op, r.op)
		}
		if s.Offset-int64(s.Index) == b.base {
			b.epoch = s.LeaderEpoch
		}
		b.loose = b.loose && b.ack != nil
		l.c.visible[b.Txn] = l.c.visible[b.Txn] || r.Committed
	}
}

// place notes that a batch is at an offset.
func (l *log) place(b *batch, base int64, by *history.Operation) {
	if b.base == base {
		return
	}
	if b.Invalid != "" {
		l.accuse(kindAccepted, base, fmt.Sprintf("has taken batch %d at offset %d, though %s", b.Batch, base, b.Invalid), b.op, by)
	}
	if b.base < 0 {
		b.base = base
	} else {
		a := l.anomaly(judge.KindKeyDuplicate, base, fmt.Sprintf("has batch %d at offset %d, and it is at offset %d too", b.Batch, base, b.base), b.op, b.ack, by)
		l.copies = append(l.copies, duplicate{a, b, min(b.base, base), max(by.Complete, cmp.Or(b.ack, by).Complete)})
	}
	for i, r := range b.Records {
		e := &entry{KeyedRecord: r, offset: base + int64(i), batch: b, index: int32(i), witness: by}
		switch old := l.at[e.offset]; {
		case old == nil:
			l.at[e.offset] = e
		case old.batch == b && old.index == e.index:
			continue
		default:
			what := fmt.Sprintf("has batch %d at offset %d, where batch %d was committed", b.Batch, e.offset, old.batch.Batch)
			if old.batch == b {
				what = fmt.Sprintf("says that batch %d begins at offset %d, but it was committed from offset %d on", b.Batch, base, old.offset-int64(old.index))
			}
			a := l.anomaly(judge.KindKeyForked, base, what, old.witness, by)
			a.Written = min(old.batch.op.Invoke, b.op.Invoke)
			l.report(a)
		}
		l.key(r.Key).placed = append(l.key(r.Key).placed, e)
	}
}

// from returns the entries from an offset on.
func (l *log) from(offset int64) []*entry {
	return l.entries[sort.Search(len(l.entries), func(i int) bool { return l.entries[i].offset >= offset }):]
}

// below returns the entries below an offset.
func (l *log) below(offset int64) []*entry { return l.entries[:len(l.entries)-len(l.from(offset))] }

// inTxnsBelow returns the entries of transactions below an offset.
func (l *log) inTxnsBelow(offset int64) []*entry {
	return l.inTxns[:sort.Search(len(l.inTxns), func(i int) bool { return l.inTxns[i].offset >= offset })]
}

// committed reports whether a batch surely counts: it is in no transaction, or in a committed one.
func (l *log) committed(b *batch) bool {
	end := l.c.ends[b.Txn]
	return b.Txn == 0 || l.mayCount(b, math.MaxInt64) && (end.Outcome == history.OK || l.c.visible[b.Txn])
}

// mayCount reports whether a batch may have counted by a time.
func (l *log) mayCount(b *batch, at int64) bool {
	if b.Txn == 0 {
		return b.op.Invoke <= at
	}
	end := l.c.ends[b.Txn]
	return end != nil && end.Payload().(*history.KeyedEndOp).Commit && end.Outcome != history.Failed && end.Invoke <= at
}

// skew is what the clocks of nodes and clients may differ by, without a fault.
const skew = 500 * time.Millisecond

// over reports whether a time may have passed since an instant. No fault moves a clock by an hour.
func (l *log) over(d time.Duration, since, now int64) bool {
	step := l.c.LargestStep(judge.Window{From: since, To: now})
	return now-since >= int64(d-skew-step.By.Abs()) || !l.c.clocks && d < time.Hour
}

// moment is when a response was given, and how the log was read.
type moment struct {
	at        int64
	committed bool // with read_committed
	final     bool // in a complete read after the last write: what nobody has seen is not in the log
}

// mayLack reports whether a response may leave a record out.
func (l *log) mayLack(e *entry, m moment) bool {
	t := l.c.topic
	switch {
	case e.offset < l.deletable(m.at), !l.committed(e.batch) && (t.Compact || m.committed):
		return true
	case !t.Compact || l.young(e, m):
		return false
	}
	expired := func(x *entry) bool { return x.Tombstone && l.over(t.Tombstones, x.batch.op.Invoke, m.at) }
	k := l.key(e.Key)
	return expired(e) || e.keyless() ||
		slices.ContainsFunc(k.placed, func(x *entry) bool { return x.offset > e.offset && l.mayCount(x.batch, m.at) }) ||
		slices.ContainsFunc(k.loose, func(x *entry) bool { return l.mayCount(x.batch, m.at) && (!m.final || expired(x)) })
}

// young reports whether min.compaction.lag.ms protects a record.
func (l *log) young(e *entry, m moment) bool {
	return !l.over(l.c.topic.Lag, e.Time*int64(time.Millisecond), m.at)
}
