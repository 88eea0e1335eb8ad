package judge

import "soak/history"

// Rebalances counts the generations in which a group handed out partitions, after its first.
type Rebalances struct {
	of    map[string]history.Generations
	Count int64
}

func (r *Rebalances) Add(op *history.Operation) {
	a, ok := op.Payload().(*history.AssignmentOp)
	if !ok || op.Outcome != history.OK {
		return
	}
	if r.of == nil {
		r.of = map[string]history.Generations{}
	}
	g := r.of[a.Group]
	r.Count += int64(Btoi(g.Rebalanced(a.Generation)))
	r.of[a.Group] = g
}

// OfMetadataWorkload reports whether an operation is of the metadata workload. Others set the run
// up.
func OfMetadataWorkload(op *history.Operation) bool {
	return op.Meta != nil && (op.Meta.Owner == "metadata" || op.Meta.Owner == "")
}

// IDIsGone reports whether a deletion got UNKNOWN_TOPIC_ID, which means "no such topic". Kafka
// looks the name up and then deletes the id, and another deletion may come in between.
func IDIsGone(m *history.MetaOp) bool {
	const unknownTopicID = 100
	return m.Kind == history.MetaDelete && m.Code == unknownTopicID
}

// withKnownOutcome corrects such a deletion in histories up to 0.5.0, which call its outcome
// unknown.
func withKnownOutcome(op *history.Operation) *history.Operation {
	if op.Meta == nil || op.Outcome != history.Unknown || !IDIsGone(op.Meta) {
		return op
	}
	known := *op
	known.Outcome, known.Error = history.OK, ""
	return &known
}

// AckedIn counts the records of a transaction's acknowledged writes.
func AckedIn(t *history.TransactionOp) (records int64) {
	for _, w := range t.Writes {
		if w.Outcome == history.OK {
			records += int64(w.Count)
		}
	}
	return records
}
