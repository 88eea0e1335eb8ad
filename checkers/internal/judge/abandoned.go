package judge

import "soak/history"

// Abandonments follows the transactions that the workload left open, each until consumers can read
// past it or a successor asks to take its transactional id. That would abort it as well.
type Abandonments struct {
	All     []*Abandonment
	pending map[string]*Abandonment // by transactional id
	started map[string]int64        // when a process last asked for it
}

// Abandonment is what the looks at the partition of its first write have shown of one.
type Abandonment struct {
	ID      history.TxnID
	In      history.TopicPartition
	left    int64  // when its producer died
	Timeout Window // from its beginning to the earliest time-out

	high   int64 // the first high watermark afterwards, so above its records; 0: not seen
	Stable int64 // the last stable offset at the last look that was below that
	Open   int64 // when that look was asked
	Passed int64 // when a look first showed a last stable offset at high or above; 0: never
}

func (a *Abandonments) Add(op *history.Operation) {
	if a.pending == nil {
		a.pending, a.started = map[string]*Abandonment{}, map[string]int64{}
	}
	switch p := op.Payload().(type) {
	case *history.TransactionOp:
		// One that failed may have sent an abort.
		if p.Abandoned && op.Outcome == history.OK && AckedIn(p) > 0 && a.started[p.TransactionalID] <= op.Invoke {
			x := &Abandonment{ID: p.Txn, In: p.Writes[0].TopicPartition, left: op.Complete, Timeout: Window{From: op.Invoke, To: op.Invoke + p.Timeout}}
			a.All, a.pending[p.TransactionalID] = append(a.All, x), x
		}
	case *history.TxnRequestOp:
		if p.Request != history.RequestInitProducerID {
			return
		}
		a.started[p.TransactionalID] = max(a.started[p.TransactionalID], op.Invoke)
		if x := a.pending[p.TransactionalID]; x != nil && x.Passed > op.Invoke {
			x.Passed = 0 // an attempt is recorded only when it has ended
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

func (x *Abandonment) look(op *history.Operation, o history.StableOffset) {
	switch {
	case o.TopicPartition != x.In, op.Invoke < x.left, x.Passed != 0:
	case x.high == 0 && o.Stable < o.High:
		x.high, x.Stable, x.Open = o.High, o.Stable, op.Invoke
	case x.high == 0: // a deposed leader has not got its records
	case o.Stable < x.high:
		x.Stable, x.Open = o.Stable, op.Invoke
	default:
		x.Passed = op.Complete
	}
}

// TimedOut counts those that ended by themselves, and not before their time.
func (a *Abandonments) TimedOut() (n int64) {
	for _, x := range a.All {
		n += int64(Btoi(x.Passed >= x.Timeout.To))
	}
	return n
}
