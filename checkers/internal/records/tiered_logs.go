package records

import (
	"fmt"
	"maps"
	"slices"
	"sort"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// TieredLogs is a line of the table of checkers.
var TieredLogs = &judge.Entry{
	Info: judge.Info{
		ID: "tiered-logs", Family: familyRecords,
		Short: "tiered storage keeps its records",
		What:  "reads from tiered storage return the acknowledged records, and no record is deleted before its retention allows",
	},
	Needs: judge.OwnTopics(history.KindTierRange),
	Kinds: judge.Kinds{
		judge.KindRetainedTooShort: "at_fault partition offsets records",
		judge.KindReadChanged:      "partition offsets records producer",
		judge.KindReadSkipped:      "partition offsets",
		KindReadCorrupt:            "partition",
	},
	New: func(b judge.Base) judge.Checker { return &tieredLogs{Base: b, logs: map[judge.Partition]*tieredLog{}} },
}

// tieredLogs compares reads with acknowledgements, not with the final log. That comes from the same
// remote store, and retention may have shortened it.
type tieredLogs struct {
	judge.Base
	logs map[judge.Partition]*tieredLog

	looks, records   int64
	remote, inFaults int64 // records that their leader had only in the remote store
	lastRemote       int64 // when the last fetch was sent that got one
}

type tieredLog struct {
	start         int64
	starts, reads []*history.Operation // of the starts, only those that rose
}

func (c *tieredLogs) log(p history.TopicPartition) *tieredLog {
	if c.logs[p] == nil {
		c.logs[p] = new(tieredLog)
	}
	return c.logs[p]
}

// Operation implements Checker.
func (c *tieredLogs) Operation(op *history.Operation) {
	if op.Tagged == nil || op.Outcome != history.OK {
		return
	}
	switch p := op.Payload().(type) {
	case *history.TierRangeOp:
		c.looks++
		if l := c.log(p.TopicPartition); p.Start > l.start {
			l.start, l.starts = p.Start, append(l.starts, op)
		}
	case *history.TierReadOp:
		l := c.log(p.TopicPartition)
		l.reads = append(l.reads, op)
	}
}

// compare reports the first acknowledged record that a read should have, and has not.
func (c *tieredLogs) compare(p judge.Partition, op *history.Operation) {
	r := op.Payload().(*history.TierReadOp)
	fetched := fmt.Sprintf("%s fetched %s from %s at offset %d", op.Client, p, judge.NodeName(op.Node), r.From)
	if r.From < r.Local {
		fetched += ", in tiered storage"
	}
	if len(r.Bad) > 0 {
		c.Report(KindReadCorrupt, []int32{op.Node}, judge.About(p).By(op.Node),
			fmt.Sprintf("%s, and got an invalid record at offset %d (%s)", fetched, r.Bad[0].Offset, r.Bad[0].Why), op)
		return
	}
	inFault := slices.ContainsFunc(c.Faults(), func(f *history.Fault) bool { return judge.Touches(f, op.Complete) })
	for _, write := range c.Operations().Sends(p).In(judge.Offsets{From: r.From, To: r.To}) {
		if !judge.HasOffsets(write) {
			continue
		}
		for i, offset := range write.Produce.Offsets {
			if offset < r.From || offset >= r.To {
				continue
			}
			want := judge.RecordID{Sender: judge.ProducerOf(write.Produce), Seq: write.Produce.FirstSeq + uint64(i)}
			got, has := recordAt(r.Spans, offset)
			if has && got == want {
				remote := int64(judge.Btoi(offset < r.Local))
				c.records, c.remote, c.inFaults = c.records+1, c.remote+remote, c.inFaults+remote*int64(judge.Btoi(inFault))
				c.lastRemote = max(c.lastRemote, op.Invoke*remote)
				continue
			}
			kind, what := judge.KindReadSkipped, "no record"
			if has {
				kind, what = judge.KindReadChanged, judge.RecordName(got.Sender, got.Seq)
			}
			sentence := fmt.Sprintf("%s, and got %s at offset %d, where %s was acknowledged", fetched, what, offset, judge.RecordName(want.Sender, want.Seq))
			facts := judge.About(p).By(op.Node).Span(offset, 1).SentBy(want.Sender.Sequences(want.Seq, want.Seq))
			v := judge.ShownBy(kind, []int32{op.Node}, facts, sentence, write, op)
			c.Suspect(judge.Anomaly{Violation: v, Written: min(write.Invoke, op.Invoke)})
			return
		}
	}
}

func recordAt(spans []history.Span, offset int64) (id judge.RecordID, has bool) {
	i := sort.Search(len(spans), func(i int) bool { return spans[i].Offset+int64(spans[i].Count) > offset })
	if i == len(spans) || spans[i].Offset > offset {
		return id, false
	}
	s := spans[i]
	return judge.RecordID{Sender: judge.Sender{ID: s.Producer, Incarnation: s.Incarnation}, Seq: s.Seq + uint64(offset-s.Offset)}, true
}

// Finish implements Checker.
func (c *tieredLogs) Finish() judge.Verdict {
	var starts int64
	for _, p := range slices.SortedFunc(maps.Keys(c.logs), state.ComparePartitions) {
		if c.Topic(p.Topic) == nil { // a damaged file
			continue
		}
		l := c.logs[p]
		for _, op := range l.reads {
			c.compare(p, op)
		}
		for _, a := range c.Retention.Watched(p, l.starts) {
			c.Suspect(a)
		}
		starts += int64(len(l.starts))
	}
	c.Settle()
	c.EarliestFirst()
	var missing []string
	if c.remote == 0 {
		missing = append(missing, "no acknowledged record was read from tiered storage: segments must roll and leave the disks during the run (segment.ms, local.retention.ms)")
	}
	if c.looks == 0 {
		missing = append(missing, "no leader has told where a tiered log starts")
	}
	if missing == nil && !c.Traits().OtherClients {
		missing = c.unwatched()
	}
	holds := fmt.Sprintf("readers got %s from tiered storage as acknowledged, %d of them during faults; %s kept to the retention",
		judge.Plural(c.remote, "record"), c.inFaults, judge.Plural(starts, "new log start"))
	v := c.Verdict(c.records, "records read again", holds, missing)
	if v.Outcome == judge.Inconclusive && c.remote == 0 && c.Traits().OtherClients { // a Go test ends when it likes
		v.Outcome = judge.NotApplicable
	}
	return v
}

// unwatched names what the run has not shown. Tiered storage goes wrong when a new leader takes
// over, so what came before the first such fault is not enough.
func (c *tieredLogs) unwatched() (missing []string) {
	var first *history.Fault
	for _, f := range c.Faults() {
		if f.Proven() && judge.Deposes(f) && (first == nil || f.Effective < first.Effective) {
			first = f
		}
	}
	if first != nil && c.lastRemote < first.Effective {
		missing = append(missing, fmt.Sprintf("no acknowledged record was read from tiered storage since fault %d began: the load must go on for longer", first.ID))
	}
	for _, t := range c.Run.RecordTopics {
		if !t.Tiered || t.KeepsAll() {
			continue
		}
		switch risen, last := c.rises(t); {
		case 2*risen < t.Partitions:
			missing = append(missing, fmt.Sprintf("retention moved the log start in only %d of the %d partitions of %s: write more, or lower the retention", risen, t.Partitions, t.Name))
		case first != nil && last < first.Effective:
			missing = append(missing, fmt.Sprintf("retention moved no log start of %s since fault %d began: the load must go on for longer", t.Name, first.ID))
		}
	}
	return missing
}

// rises counts a topic's partitions whose start was seen to rise, and says when that was last.
func (c *tieredLogs) rises(t history.TopicInfo) (partitions int32, last int64) {
	for p, l := range c.logs {
		if p.Topic == t.Name && l.starts != nil {
			partitions, last = partitions+1, max(last, l.starts[len(l.starts)-1].Complete)
		}
	}
	return partitions, last
}
