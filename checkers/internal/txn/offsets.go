package txn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"soak/checkers/internal/judge"
	"soak/history"
	"soak/internal/kafka/state"
)

// noOffset is a group's offset before its first commit.
const noOffset = -1

// finalOffsets are the last final fetches of each group, and what earlier ones have shown. Only a
// fetch with require_stable counts: another may come before the markers of a committed transaction.
// If the server's versions lack that flag, a final fetch counts once all transactions have ended.
type finalOffsets struct {
	allEnded bool // each transactional id was initialised anew, which waits for its markers

	fetch  map[string]*history.Operation
	offset map[groupInput]int64
	shown  map[inputOffset]*shownOffset
}

// inputOffset is an offset that a group has had for a partition.
type inputOffset struct {
	groupInput
	offset int64
}

// shownOffset is the first fetch that had an offset, and the transactions that sent it.
type shownOffset struct {
	fetch     *history.Operation
	aborted   *txn // one whose commit was asked for, and has not happened
	hasSource bool // one may have committed
}

// groupInput is a partition that a pipeline's group reads.
type groupInput struct {
	group string
	history.TopicPartition
}

func (a groupInput) compare(b groupInput) int {
	return cmp.Or(cmp.Compare(a.group, b.group), state.ComparePartitions(a.TopicPartition, b.TopicPartition))
}

func (f *finalOffsets) add(op *history.Operation) {
	if look, is := op.Payload().(*history.StableOffsetsOp); is && look.Ended != 0 {
		f.allEnded = true
	}
	p, ok := op.Payload().(*history.OffsetFetchOp)
	if !ok || !f.isStable(p) || op.Outcome != history.OK {
		return
	}
	if f.fetch == nil {
		f.fetch, f.offset, f.shown = map[string]*history.Operation{}, map[groupInput]int64{}, map[inputOffset]*shownOffset{}
	}
	if p.Final {
		f.fetch[p.Group] = op
	}
	for _, o := range p.Offsets {
		in := groupInput{p.Group, o.TopicPartition}
		if p.Final {
			f.offset[in] = o.Offset
		} else if key := (inputOffset{in, o.Offset}); f.shown[key] == nil && o.Outcome == history.OK {
			f.shown[key] = &shownOffset{fetch: op}
		}
	}
}

func (f *finalOffsets) isStable(fetch *history.OffsetFetchOp) bool {
	const firstWithFlag = 7
	lacksFlag := 0 < fetch.Version && fetch.Version < firstWithFlag
	return fetch.Stable || lacksFlag && fetch.Final && f.allEnded
}

// of is noOffset for a partition that no answer names: a fetch of all offsets leaves those out.
func (f *finalOffsets) of(in groupInput) int64 {
	if offset, ok := f.offset[in]; ok {
		return offset
	}
	return noOffset
}

func unfetched(group string) string {
	return fmt.Sprintf("the final offsets of group %s could not be fetched", group)
}

// txnRegister is the transactions that speak for and against a final offset.
type txnRegister struct {
	source  *txn // the last that sent it, and may have committed
	aborted *txn // the last that sent it, and did not commit
	other   *txn // the last that committed another offset
	instead int64
}

type txnRegisters map[groupInput]*txnRegister

func (all txnRegisters) add(t *txn, effect history.TxnResult, final *finalOffsets) {
	if t.Group == "" {
		return
	}
	for _, o := range t.Offsets {
		in := groupInput{t.Group, o.TopicPartition}
		if all[in] == nil {
			all[in] = new(txnRegister)
		}
		if shown := final.shown[inputOffset{in, o.Offset}]; shown != nil && t.op.Invoke < shown.fetch.Complete {
			shown.hasSource = shown.hasSource || effect != history.TxnAborted
			if effect == history.TxnAborted && t.Result == history.TxnUnknown {
				shown.aborted = t
			}
		}
		switch r, same := all[in], o.Offset == final.of(in); {
		case same && effect == history.TxnAborted:
			r.aborted = t
		case same && (r.source == nil || t.op.Complete > r.source.op.Complete):
			r.source = t
		case !same && effect == history.TxnCommitted && (r.other == nil || t.op.Invoke > r.other.op.Invoke):
			r.other, r.instead = t, o.Offset
		}
	}
}

// judgeEarlierFetches finds offsets that were visible without their records, and that later commits
// have covered up. committed-offsets judges all else, but cannot settle an unknown outcome.
func (c *txnAtomic) judgeEarlierFetches() {
	byInput := func(a, b inputOffset) int { return cmp.Or(a.compare(b.groupInput), cmp.Compare(a.offset, b.offset)) }
	for _, key := range slices.SortedFunc(maps.Keys(c.offsets.shown), byInput) {
		shown := c.offsets.shown[key]
		if shown.aborted == nil || shown.hasSource || key.offset == c.offsets.of(key.groupInput) {
			continue
		}
		c.tell(shown.aborted.id, txnFinding{
			kind: judge.KindTxnOffsetAborted, facts: aboutPartition(key.TopicPartition).At(key.offset, key.offset),
			by: []*history.Operation{shown.fetch}, explained: byAbort,
			sentence: fmt.Sprintf("group %s had the offset %d for %s, from transaction %s, whose records are not committed",
				key.group, key.offset, key.TopicPartition, shown.aborted.id),
		})
	}
}

// judgeOffsets returns what it lacks. Offsets are a register: of transactions that overlap, either
// may be the last.
func (c *txnAtomic) judgeOffsets(all txnRegisters) (missing []string) {
	for _, in := range slices.SortedFunc(maps.Keys(all), groupInput.compare) {
		r, final, fetch := all[in], c.offsets.of(in), c.offsets.fetch[in.group]
		if fetch == nil {
			missing = append(missing, unfetched(in.group))
			continue
		}
		f := txnFinding{kind: judge.KindTxnOffsetAborted, facts: aboutPartition(in.TopicPartition).At(final, final), by: []*history.Operation{fetch}}
		has := fmt.Sprintf("group %s has the offset %d for %s", in.group, final, in.TopicPartition)
		if final == noOffset {
			has = fmt.Sprintf("group %s has no offset for %s", in.group, in.TopicPartition)
		}
		switch {
		case r.source == nil && r.aborted != nil:
			f.sentence, f.explained = fmt.Sprintf("%s, from transaction %s, which did not commit", has, r.aborted.id), byCommit
			if r.aborted.Result == history.TxnUnknown {
				f.sentence, f.explained = fmt.Sprintf("%s, from transaction %s, whose records are not committed", has, r.aborted.id), byAbort
			}
			c.tell(r.aborted.id, f)
		case r.source == nil && final != noOffset:
			c.Report(f.kind, nil, f.facts, has+", which no transaction sent", fetch)
		case r.other != nil && (r.source == nil || r.source.op.Complete < r.other.op.Invoke):
			f.kind, f.explained = judge.KindTxnOffsetLost, byEither
			f.sentence = fmt.Sprintf("%s, though transaction %s later committed its records with the offset %d", has, r.other.id, r.instead)
			c.tell(r.other.id, f)
		}
	}
	return slices.Compact(missing)
}
