package measure

import (
	"cmp"
	"time"

	"soak/history"
	"soak/internal/kafka/state"
	"soak/results/internal/groupstats"
	"soak/results/internal/timing"
)

// Window is how long a sample's window is: long enough to hold a few hundred requests of a usual load, and several to a minute.
const Window = 5 * time.Second

// class of a produce request, by what went on while it ran.
type class int

const (
	anyTime class = iota
	inQuiet
	duringFault
	classes
)

// tally is what was counted in a window, or in the whole load.
type tally struct {
	length                 time.Duration
	acked, failed, unknown int64 // records
	meta, metaBad          int64 // metadata operations, answered and not
	transactions           groupstats.Transactions
	latency                [classes]timing.Histogram
	nodes                  [len(ofNodes)]int64 // the most of a node, as ofNodes names it; 0 where nothing was measured
	cores                  float64             // of all nodes and seconds, added up
	coresOf                int64               // how many these were
	runner                 [4]int64            // the most of the runner, as ofRunner names it
	metrics                int64               // lines of metrics
	stall, disk            int64               // ns; disk is 0 where it was not probed
}

func (t *tally) sent() int64 { return t.acked + t.failed + t.unknown }

// reading takes a folder's records. Faults come first, then operations, then metrics, as history.ReadFolder gives them.
type reading struct {
	run      *history.Run
	from, to int64 // the load; to is 0 until it is known
	seen     int64 // the last instant of a record
	lastOp   int64 // and of an operation

	total   tally
	per     map[int64]*tally // by the window's number
	busy    state.Windows    // the proven faults' times, merged and in order
	faults  []history.Fault
	back    *timing.RecoveryTracker // nil until all faults are known
	outages map[history.TopicPartition]*gaps
	stats   groupstats.Stats // of the whole run: a stall may outlast the load
}

func newReading(run *history.Run) *reading {
	r := &reading{run: run, per: map[int64]*tally{}, outages: map[history.TopicPartition]*gaps{}}
	for _, p := range run.Phases {
		switch p.Name {
		case "steady":
			r.from = p.Start
		case "drain":
			r.to = p.Start
		}
	}
	for _, t := range run.RecordTopics {
		if t.Idle > 0 {
			continue
		}
		for id := range t.Partitions {
			r.outages[history.TopicPartition{Topic: t.Name, Partition: id}] = r.outage()
		}
	}
	return r
}

func (r *reading) outage() *gaps {
	g := &gaps{}
	g.begin(r.from)
	return g
}

// inLoad reports whether an instant belongs to the load; one of a run that was cut short has no end.
func (r *reading) inLoad(at int64) bool {
	return r.from != 0 && at >= r.from && (r.to == 0 || at < r.to)
}

// closeLoad settles when the load of a run that was cut short ended: with its last record. A load that
// never began has no length, and so no windows.
func (r *reading) closeLoad() {
	r.freeze()
	r.to = cmp.Or(r.to, r.seen)
	r.from = cmp.Or(r.from, r.to)
	r.total.length = time.Duration(r.to - r.from)
}

func (r *reading) fault(f *history.Fault) error {
	if !f.Proven() {
		return nil
	}
	until := cmp.Or(f.Healed, 1<<63-1) // never seen healed
	r.busy = append(r.busy, state.Window{From: f.Asked, To: until})
	r.faults = append(r.faults, *f)
	return nil
}

// freeze sorts the faults once all of them are known.
func (r *reading) freeze() {
	if r.back != nil {
		return
	}
	r.back = timing.NewRecoveryTracker(r.run, r.faults)
	r.busy = state.Merge(r.busy)
}

func (r *reading) anyProven() bool { return len(r.busy) > 0 }

// at is the window of an instant of the load.
func (r *reading) at(t int64) *tally {
	n := (t - r.from) / int64(Window)
	w := r.per[n]
	if w == nil {
		w = &tally{length: Window}
		r.per[n] = w
	}
	return w
}

func (r *reading) operation(op *history.Operation) error {
	r.freeze()
	at := cmp.Or(op.Complete, op.Invoke)
	r.seen, r.lastOp = max(r.seen, at), max(r.lastOp, at)
	if op.HasWeakAcks() { // it would hide an outage of the writes with acks=all
		return nil
	}
	r.stats.Take(op)
	txn, _ := op.Payload().(*history.TransactionOp)
	if op.Produce != nil && op.Outcome == history.OK && !op.Sticky() {
		r.back.Acked(history.TopicPartition{Topic: op.Produce.Topic, Partition: op.Produce.Partition}, op.Invoke, at)
	}
	if !r.inLoad(at) || op.Sticky() {
		return nil
	}
	for _, t := range []*tally{&r.total, r.at(at)} {
		switch {
		case op.Produce != nil:
			r.sent(t, op)
		case txn != nil:
			t.transactions.Add(txn.Result)
		case op.Meta != nil && (op.Meta.Owner == "metadata" || op.Meta.Owner == ""):
			if op.Outcome == history.OK {
				t.meta++
			} else {
				t.metaBad++
			}
		}
	}
	if op.Produce != nil && op.Outcome == history.OK {
		r.acknowledged(history.TopicPartition{Topic: op.Produce.Topic, Partition: op.Produce.Partition}, at)
	}
	return nil
}

func (r *reading) sent(t *tally, op *history.Operation) {
	n := int64(op.Produce.Count)
	switch op.Outcome {
	case history.Failed:
		t.failed += n
	case history.Unknown:
		t.unknown += n
	case history.OK:
		t.acked += n
		took := max(0, op.Complete-op.Invoke)
		t.latency[anyTime].Add(took)
		if r.busy.Touch(op.Invoke, op.Complete) {
			t.latency[duringFault].Add(took)
		} else {
			t.latency[inQuiet].Add(took)
		}
	}
}

func (r *reading) acknowledged(p history.TopicPartition, at int64) {
	g := r.outages[p]
	if g == nil {
		if len(r.run.RecordTopics) > 0 {
			return // not one of those that the load writes to all the time
		}
		g = r.outage()
		r.outages[p] = g
	}
	g.see(at)
}

func (r *reading) metric(m *history.Metric) error {
	r.seen = max(r.seen, m.Time)
	of := []*tally{&r.total}
	if r.inLoad(m.Time) {
		of = append(of, r.at(m.Time))
	}
	for _, t := range of {
		t.metrics++
		t.stall, t.disk = max(t.stall, m.StallNanos), max(t.disk, m.DiskNanos)
		for _, n := range m.Nodes {
			if !n.Up {
				continue
			}
			for i, v := range []int64{n.Memory, n.HeapLive, n.Goroutines, n.Descriptors, n.Disk, n.Sockets, n.Threads} {
				t.nodes[i] = max(t.nodes[i], v)
			}
			if n.Cores > 0 {
				t.cores += n.Cores
				t.coresOf++
			}
		}
		if u := m.Runner; u != nil {
			for i, v := range []int64{u.Memory, u.HeapLive, u.Goroutines, u.Descriptors} {
				t.runner[i] = max(t.runner[i], v)
			}
		}
	}
	return nil
}
