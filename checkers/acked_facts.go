package checkers

import (
	"cmp"
	"math"
	"slices"

	"soak/chaos"
	"soak/history"
)

// lostFacts are the facts of consecutive lost records of one producer.
func (a *audit) lostFacts(run []loss) Facts {
	first, last := run[0], run[len(run)-1]
	f := a.brokenAck(first.op, first.offset).at(first.offset, last.offset).sentBy(producerOf(first.op.Produce), first.seq, last.seq)
	f.Records = int64(len(run))
	if f.Takeover == nil && (first.class == "middle" || first.class == "prefix") {
		f.Cause = nil // a failover loses the end of a log
	}
	return f
}

// conflictFacts are the facts of n consecutive offsets with two records each. If neither record was
// acknowledged, nothing shows which replica is wrong.
func (a *audit) conflictFacts(c conflict, n int) Facts {
	first, _ := c.inOrder()
	f := about(a.partition)
	if first.from.acknowledged() {
		f = a.brokenAck(first.from.op(), c.offset)
		// Any replica may hold a wrong record although the acknowledgement was right.
		if a.sends.producers[first.producer].flags(first.seq)&flagRead != 0 {
			f.AtFault, f.Cause = nil, nil
		}
	}
	return f.span(c.offset, int64(n)).sentBy(first.producer, first.seq, first.seq)
}

// brokenAck says who acknowledged a record that is not at its offset, and what happened to it.
func (a *audit) brokenAck(op *history.Operation, offset int64) Facts {
	f, ack := about(a.partition), a.acknowledgement(op)
	f.Retried = op.Produce.Retried
	f.Takeover, f.Truncation = a.fate(ack, offset)
	if ack.known {
		f.LeaderEpoch = new(ack.epoch)
	}
	if ack.node < 0 {
		return f
	}
	// Where nodes report their takeovers and none lacked the record, no failover lost it.
	if change := cmp.Or(f.Takeover, f.Truncation); change != nil || !ack.known || offset < 0 {
		f.Cause = deposedBy(a.checker.Faults(), ack.node, op.Invoke, change)
	}
	return f.by(ack.node)
}

// fate finds who took over as leader with a log that ends below an acknowledged record, and who
// truncated the record. Each is nil if no node reported it.
func (a *audit) fate(ack acknowledgement, offset int64) (takeover, truncation *LogChange) {
	first := func(changes []LogChange) (found *LogChange) {
		for _, c := range changes {
			if offset >= 0 && ack.before(c.LeaderEpoch, c.Time) && c.LogEnd <= offset && (found == nil || c.Time < found.Time) {
				found = new(c)
			}
		}
		return found
	}
	return first(a.checker.tenures[a.partition]), first(a.sends.truncated)
}

// deposedBy is the id of the fault that took a leader away after a record was sent to it: the last
// that struck it before the log changed. If no change was reported, the first healing stands in.
func deposedBy(faults []*history.Fault, leader int32, sent int64, change *LogChange) *int {
	from, until := sent, int64(math.MaxInt64)
	if change != nil { // a deposed leader may acknowledge after the takeover
		from, until = min(sent, change.Time), change.Time
	}
	var struck []*history.Fault
	for _, f := range faults {
		end := cmp.Or(f.HealAsked, math.MaxInt64)
		if f.Asked != 0 && end >= from && slices.Contains(f.Nodes, leader) && deposes(f) {
			struck = append(struck, f)
			if change == nil {
				until = min(until, end)
			}
		}
	}
	struck = slices.DeleteFunc(struck, func(f *history.Fault) bool { return f.Asked > until })
	if len(struck) == 0 {
		return nil
	}
	return new(slices.MaxFunc(struck, func(x, y *history.Fault) int { return cmp.Compare(x.Asked, y.Asked) }).ID)
}

// deposes reports whether a fault can be expected to end the leadership of its nodes.
func deposes(f *history.Fault) bool {
	switch chaos.KindOf(f.Kind).Class {
	case chaos.Ending, chaos.Cycling, chaos.Freezing, chaos.Cutting, chaos.Failing, chaos.Rotting:
		return true
	}
	return f.Kind == history.BrokerAway
}

// sumLosses adds the partition's losses, sorted by producer and sequence, to the verdict's totals.
func (a *audit) sumLosses(losses []loss) {
	if len(losses) == 0 {
		return
	}
	sum := &a.checker.totals.Lost
	sum.Partitions = append(sum.Partitions, a.partition.String())
	var last recordID
	for i, l := range losses {
		// A record that was sent again may have two acknowledgements.
		if id := (recordID{producerOf(l.op.Produce), l.seq}); i == 0 || id != last {
			sum.Records, last = sum.Records+1, id
		}
		sum.From, sum.To = min(cmp.Or(sum.From, l.op.Complete), l.op.Complete), max(sum.To, l.op.Complete)
	}
}
