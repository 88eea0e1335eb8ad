package loop

import (
	"fmt"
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
	Quiet   int64              // see gen.DrainConfig

	// FollowersMayRefuse accepts a server that lets nobody read followers, as Redpanda does.
	FollowersMayRefuse bool
	QuietOfFollowers   int64 // see gen.DrainConfig

	Acting bool // actors have started, and have not finished

	finishActors func() // asks them to finish; the runner bounds how long they take
	note         func(format string, args ...any)

	settled bool
	drain   *gen.Drain
}

// next returns the reads that are due, and when to ask again. The load has stopped at since.
func (f *FinalRead) next(now, since int64, inFlight int) (ops []*history.Operation, wake int64) {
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
		f.drain = gen.NewDrain(gen.DrainConfig{
			Topics: f.Topics(), Replicas: f.Brokers, Start: now, Quiet: f.Quiet, QuietOfFollowers: f.QuietOfFollowers,
		})
	}
	ops, wake = f.drain.Next(now)
	if f.finished() && f.drain.GaveUp() && !f.leadersOnly() {
		f.note("the final read stopped with %d replicas not read to their end", f.drain.Left())
	}
	return ops, wake
}

func (f *FinalRead) settle(inFlight int) {
	f.settled = true
	if inFlight > 0 {
		f.note("%d operations had not ended %s after the load stopped", inFlight, time.Duration(f.Settle))
	}
	if f.Acting {
		f.finishActors()
	}
}

// done takes a completed read.
func (f *FinalRead) done(now int64, op *history.Operation) {
	if f.drain != nil {
		f.drain.Done(now, op)
	}
}

// finished reports whether every replica was read or given up.
func (f *FinalRead) finished() bool { return f.drain != nil && f.drain.Finished() }

// WaitsFor completes "waiting for …".
func (f *FinalRead) WaitsFor() string {
	switch {
	case !f.settled:
		return "the last operations to end"
	case f.drain == nil:
		return "the workloads' final reads"
	}
	return fmt.Sprintf("the final read of replicas, %d to go", f.drain.Left())
}

// Bounds of an actor's last steps. A consumer group may need a session time-out of 45 s and a
// rebalance before it catches up.
const (
	ActorFinish = 2 * time.Minute
	ActorClose  = 30 * time.Second
	// ActorsAfterStop bounds both in a cluster that has stopped serving.
	ActorsAfterStop = 15 * time.Second
)

// Limit is when the wait of WaitsFor ends at the latest. The load has stopped at since.
func (f *FinalRead) Limit(since int64, stopped bool) int64 {
	switch {
	case !f.settled:
		return since + f.Settle
	case f.drain == nil && stopped:
		return since + f.Settle + int64(ActorsAfterStop)
	case f.drain == nil:
		return since + f.Settle + int64(ActorFinish+ActorClose)
	}
	return f.drain.Deadline()
}

// Amend reduces a topic's replicas to its leaders, if the followers refused to be read.
func (f *FinalRead) Amend(t *history.TopicInfo) {
	if f.leadersOnly() {
		t.LeadersOnly, t.Assigned = true, f.drain.Completed(t.Name, t.Partitions)
	}
}

func (f *FinalRead) leadersOnly() bool {
	return f.FollowersMayRefuse && f.drain != nil && f.drain.GaveUp() && f.drain.LeadersOnly()
}
