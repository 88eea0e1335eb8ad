package loop

import (
	"time"

	"soak/history"
	"soak/workloads/gen"
)

// FinalRead is the end of a run. Operations in flight come back, then actors finish, then every
// replica is read. In another order a record could be acknowledged after its partition was read.
type FinalRead struct {
	Brokers []int32
	Topics  func() []gen.Topic // with their replicas; asked when the reading begins
	Settle  int64              // how long operations in flight may take, ns

	// FollowersMayRefuse accepts a server that lets nobody read followers, as Redpanda does.
	FollowersMayRefuse bool
	// FinishActors asks the actors to finish. The runner bounds how long they take.
	FinishActors func()
	Note         func(format string, args ...any)

	Acting bool // actors have started, and have not finished

	settled bool
	drain   *gen.Drain
}

// Next returns the reads that are due, and when to ask again. The load has stopped at since.
func (f *FinalRead) Next(now, since int64, inFlight int) (ops []*history.Operation, wake int64) {
	if !f.settled {
		if inFlight > 0 && now < since+f.Settle {
			return nil, since + f.Settle
		}
		f.settle(inFlight)
	}
	if f.Acting {
		return nil, never
	}
	if f.drain == nil {
		f.drain = gen.NewDrain(gen.DrainConfig{Topics: f.Topics(), Replicas: f.Brokers, Start: now})
	}
	ops, wake = f.drain.Next(now)
	if f.Finished() && f.drain.GaveUp() && !f.leadersOnly() {
		f.Note("the drain stopped with %d replicas not read to their end", f.drain.Left())
	}
	return ops, wake
}

func (f *FinalRead) settle(inFlight int) {
	f.settled = true
	if inFlight > 0 {
		f.Note("%d operations had not ended %s after the load stopped", inFlight, time.Duration(f.Settle))
	}
	if f.Acting {
		f.FinishActors()
	}
}

// Done takes a completed read.
func (f *FinalRead) Done(now int64, op *history.Operation) {
	if f.drain != nil {
		f.drain.Done(now, op)
	}
}

// Finished reports whether every replica was read or given up.
func (f *FinalRead) Finished() bool { return f.drain != nil && f.drain.Finished() }

// Amend reduces a topic's replicas to its leaders, if the followers refused to be read.
func (f *FinalRead) Amend(t *history.TopicInfo) {
	if f.leadersOnly() {
		t.LeadersOnly, t.Assigned = true, f.drain.Completed(t.Name, t.Partitions)
	}
}

func (f *FinalRead) leadersOnly() bool {
	return f.FollowersMayRefuse && f.drain != nil && f.drain.GaveUp() && f.drain.LeadersOnly()
}
