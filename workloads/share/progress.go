package share

import (
	"cmp"
	"maps"
	"time"

	"soak/history"
	"soak/workloads/lane"
)

// idleTime is long enough for a leader to find out where the group begins.
const idleTime = 10 * time.Second

// record also tells the other lanes what has happened. It leaves out fetches that were empty, or
// were not sent.
func (x *exchange) record() {
	for i, op := range x.ackOps {
		x.noteAck(x.acks[i], op.Outcome)
	}
	for _, op := range x.operations() {
		r := requestOf(op)
		p := x.parts[r.Partition]
		r.LeaderEpoch = p.epochs[x.node]
		if f, is := op.Payload().(*history.ShareFetchOp); !is || x.noteFetch(p, op, f) {
			lane.End(x, op)
		}
	}
}

func (x *exchange) probe(record uint32) bool { return x.firstProbe != 0 && record >= x.firstProbe }

func (x *exchange) noteAck(a ack, outcome history.Outcome) {
	for i, r := range a.offsets {
		if a.part.open[r.Record] {
			a.part.stirred = x.Now()
		}
		if a.verdicts[i] != release && a.verdicts[i] != renew && outcome != history.Failed {
			delete(a.part.open, r.Record)
		}
	}
	if outcome == history.OK {
		a.part.stored, x.confirmedFirst = true, x.confirmedFirst || a.part.Partition == 0
	}
}

// noteFetch reports whether the fetch is worth recording.
func (x *exchange) noteFetch(p *part, op *history.Operation, f *history.ShareFetchOp) bool {
	if op.Outcome == history.OK && f.Acquired == nil && f.Damage == "" {
		x.noteIdle(p)
		return false
	}
	if p.idleSince = 0; op.Outcome == history.Unknown {
		p.stirred = x.Now()
	}
	for _, r := range f.Acquired {
		untouched := !p.reached && !p.idled
		if untouched && x.config.Reset == resetLatest && p.Partition < x.config.Partitions { // the group begins here
			maps.DeleteFunc(p.open, func(record uint32, _ bool) bool { return record < r.Record })
		}
		if p.reached = true; x.probe(r.Record) {
			p.probed = max(p.probed, x.sent)
		} else if p.open[r.Record] {
			p.stirred = x.Now()
		}
		if int(r.Delivery) >= cmp.Or(x.attempts(), usualAttempts) {
			delete(p.open, r.Record)
		}
	}
	return op.Outcome != history.Failed || f.Code != 0
}

// noteIdle counts only from the first confirmed acknowledgement on: a leader that waits for a share
// coordinator responds without an error too.
func (x *exchange) noteIdle(p *part) {
	if !p.held || p.idled || !x.parts[0].stored {
		return
	}
	if p.idleSince = cmp.Or(p.idleSince, x.sent); x.sent-p.idleSince >= int64(idleTime) {
		op := lane.Begin(x, x.Name, x.node)
		op.Invoke, p.idled = p.idleSince, true
		x.Succeed(op, x.step(history.ShareIdle, p.Partition))
	}
}
