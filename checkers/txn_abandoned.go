package checkers

import "soak/history"

// abandonments follows the transactions that the workload left open, each until consumers can read
// past it or a successor asks to take its transactional id. That would abort it as well.
type abandonments struct {
	all     []*abandonment
	pending map[string]*abandonment // by transactional id
	started map[string]int64        // when a process last asked for it
}

// abandonment is what the looks at the partition of its first write have shown of one.
type abandonment struct {
	id      history.TxnID
	in      history.TopicPartition
	left    int64  // when its producer died
	timeout window // from its beginning to the earliest time-out

	high   int64 // the first high watermark afterwards, so above its records; 0: not seen
	stable int64 // the last stable offset at the last look that was below that
	open   int64 // when that look was asked
	passed int64 // when a look first showed a last stable offset at high or above; 0: never
}

func (a *abandonments) add(op *history.Operation) {
	if a.pending == nil {
		a.pending, a.started = map[string]*abandonment{}, map[string]int64{}
	}
	switch p := op.Payload().(type) {
	case *history.TransactionOp:
		// One that failed may have sent an abort.
		if p.Abandoned && op.Outcome == history.OK && ackedOf(p) > 0 && a.started[p.TransactionalID] <= op.Invoke {
			x := &abandonment{id: p.Txn, in: p.Writes[0].TopicPartition, left: op.Complete, timeout: window{op.Invoke, op.Invoke + p.Timeout}}
			a.all, a.pending[p.TransactionalID] = append(a.all, x), x
		}
	case *history.TxnRequestOp:
		if p.Request != history.RequestInitProducerID {
			return
		}
		a.started[p.TransactionalID] = max(a.started[p.TransactionalID], op.Invoke)
		if x := a.pending[p.TransactionalID]; x != nil && x.passed > op.Invoke {
			x.passed = 0 // an attempt is recorded only when it has ended
		}
		delete(a.pending, p.TransactionalID)
	case *history.StableOffsetsOp:
		for _, x := range a.pending {
			for _, o := range p.Partitions {
				x.look(op, o)
			}
		}
	}
}

func (x *abandonment) look(op *history.Operation, o history.StableOffset) {
	switch {
	case o.TopicPartition != x.in, op.Invoke < x.left, x.passed != 0:
	case x.high == 0 && o.Stable < o.High:
		x.high, x.stable, x.open = o.High, o.Stable, op.Invoke
	case x.high == 0: // a deposed leader has not got its records
	case o.Stable < x.high:
		x.stable, x.open = o.Stable, op.Invoke
	default:
		x.passed = op.Complete
	}
}

// timedOut counts those that ended by themselves, and not before their time.
func (a *abandonments) timedOut() (n int64) {
	for _, x := range a.all {
		n += int64(btoi(x.passed >= x.timeout.to))
	}
	return n
}
