package ends

import (
	"fmt"
	"slices"

	"example.org/ends/record"

	"soak/checkers"
	"soak/history"
)

// A Rule sees operations, and no faults. So this one is only for scenarios that destroy no data:
// after a disk-loss of the last copy, a correct broker ends earlier too.
var endOffsetsRule = checkers.RuleEntry{
	Info: checkers.Info{
		ID: "end-offsets", Family: "records", Short: "partitions end behind their records",
		What: "no new leader reports an earlier end, and each partition finally ends behind every acknowledged record",
	},
	Needs: record.KindEnd,
	New: func(_ *history.Run, accuse checkers.Accuse) checkers.Rule {
		return &endOffsets{accuse: accuse, writes: byPartition{}, answers: byPartition{}}
	},
}

type byPartition map[history.TopicPartition]*history.Operation

type endOffsets struct {
	accuse  checkers.Accuse
	writes  byPartition // the one with the highest offset
	answers byPartition // the one with the highest end
	checked int64
}

func highestOffset(write *history.Operation) int64 { return slices.Max(write.Produce.Offsets) }

// Operation implements checkers.Rule.
func (r *endOffsets) Operation(op *history.Operation) {
	if op.Outcome != history.OK {
		return
	}
	switch p := op.Payload().(type) {
	case *history.ProduceOp:
		at := history.TopicPartition{Topic: p.Topic, Partition: p.Partition}
		if old := r.writes[at]; len(p.Offsets) > 0 && (old == nil || highestOffset(op) > highestOffset(old)) {
			r.writes[at] = op
		}
	case *record.EndOp:
		at := history.TopicPartition{Topic: p.Topic, Partition: p.Partition}
		r.againstAnswers(at, op, p)
		r.againstWrites(at, op, p)
	}
}

// againstAnswers compares only with older leaders: one that was deposed may still answer.
func (r *endOffsets) againstAnswers(at history.TopicPartition, op *history.Operation, p *record.EndOp) {
	earlier := r.answers[at]
	if earlier == nil {
		r.answers[at] = op
		return
	}
	was := earlier.Payload().(*record.EndOp)
	if p.Epoch > was.Epoch {
		r.checked++
		if p.End < was.End {
			sentence := fmt.Sprintf("%s ended at offset %d, and under its new leader at %d", at, was.End, p.End)
			r.accuse(checkers.Violation{Kind: "end-went-back", Sentence: sentence}, earlier, op)
		}
	}
	if p.End >= was.End {
		r.answers[at] = op
	}
}

// againstWrites compares only final answers: during faults an old leader may answer.
func (r *endOffsets) againstWrites(at history.TopicPartition, op *history.Operation, p *record.EndOp) {
	write := r.writes[at]
	if !p.Final || write == nil || write.Complete > op.Invoke {
		return
	}
	r.checked++
	if acked := highestOffset(write); p.End <= acked {
		sentence := fmt.Sprintf("%s ends before offset %d, which was acknowledged", at, acked)
		r.accuse(checkers.Violation{Kind: "end-too-low", Sentence: sentence}, write, op)
	}
}

// Finish implements checkers.Rule.
func (r *endOffsets) Finish() int64 { return r.checked }
