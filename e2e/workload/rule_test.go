package workload_test

import (
	"fmt"
	"slices"

	"soak/checkers"
	"soak/history"
)

var endOffsetsRule = checkers.RuleEntry{
	Info: checkers.Info{
		ID: "end-offsets", Family: "records", Short: "partitions end behind their records",
		What: "after the last write, each partition ends behind every acknowledged record",
	},
	Needs: KindEnd,
	New: func(_ *history.Run, accuse checkers.Accuse) checkers.Rule {
		return &endOffsets{accuse: accuse, highest: map[topicPartition]*history.Operation{}}
	},
}

type topicPartition struct {
	topic  string
	number int32
}

type endOffsets struct {
	accuse  checkers.Accuse
	highest map[topicPartition]*history.Operation // the write with the highest offset
	checked int64
}

func highestOffset(write *history.Operation) int64 { return slices.Max(write.Produce.Offsets) }

func (r *endOffsets) Operation(op *history.Operation) {
	if op.Outcome != history.OK {
		return
	}
	switch p := op.Payload().(type) {
	case *history.ProduceOp:
		at := topicPartition{p.Topic, p.Partition}
		if old := r.highest[at]; len(p.Offsets) > 0 && (old == nil || highestOffset(op) > highestOffset(old)) {
			r.highest[at] = op
		}
	case *EndOp:
		write := r.highest[topicPartition{p.Topic, p.Partition}]
		if !p.Final || write == nil || write.Complete > op.Invoke { // during faults an old leader may answer
			return
		}
		r.checked++
		if acked := highestOffset(write); p.End <= acked {
			sentence := fmt.Sprintf("%s-%d ends before offset %d, which was acknowledged", p.Topic, p.Partition, acked)
			r.accuse(checkers.Violation{Kind: "end-too-low", Sentence: sentence}, write, op)
		}
	}
}

func (r *endOffsets) Finish() int64 { return r.checked }
