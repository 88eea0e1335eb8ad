package transactions

import (
	"cmp"
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/history"
	"soak/workloads/internal/client"
	"soak/workloads/transactions/internal/script"
	"soak/workloads/workload"
)

// agedRole names the transactional ids that are driven to their last epoch.
const agedRole = "txn-aged"

const (
	// failoverWait is how long an id at its limit waits for a fault of its coordinator.
	failoverWait = 20 * time.Second
	// agedPause lies between the transactions of an id that has passed its limit.
	agedPause = 2 * time.Second
)

// ending is a way in which a transaction uses up its producer's epoch.
type ending string

const (
	byCommit    ending = "a commit"
	byAbort     ending = "an abort"
	byTimeout   ending = "a timeout and a late abort"
	bySuccessor ending = "a successor"
	byNewEpoch  ending = "its own InitProducerId"
)

// agedPlan is what one id does at its limit.
type agedPlan struct {
	ending ending
	older  bool  // in the protocol before KIP-890
	early  int16 // epochs before the last: a coordinator may count one too many
}

// In the older protocol, commits and aborts keep the epoch. So each such id makes them as well.
var agedPlans = []agedPlan{
	{ending: byTimeout},
	{ending: byCommit},
	{ending: bySuccessor, older: true},
	{ending: byNewEpoch},
	{ending: byTimeout, older: true},
	{ending: bySuccessor},
	{ending: byAbort},
	{ending: byNewEpoch, older: true},
}

// planOf is the plan of one of so many ids. The second eight act one epoch early. With fewer ids
// than plans, the seed chooses.
func planOf(index, ids int, seed uint64) agedPlan {
	if ids < len(agedPlans) {
		index += int(seed % uint64(2*len(agedPlans)))
	}
	plan := agedPlans[index%len(agedPlans)]
	plan.early = int16(index / len(agedPlans) % 2)
	return plan
}

// agedProducer takes a transactional id to its last epoch, through it, and beyond.
type agedProducer struct {
	*identity
	agedPlan
	current *agedProcess // nil or spent: the next transaction needs another
}

// run calls ready at the limit, and then waits until all ids are there and faults may begin.
func (a *agedProducer) run(load context.Context, ready func()) {
	reached := a.approach(load)
	ready()
	select {
	case <-a.started:
	case <-load.Done():
	}
	if reached && load.Err() == nil {
		a.passLimit(load)
	}
	for commit := true; a.transact(load, commit) && workload.Sleep(load, agedPause); {
		commit = a.rand.IntN(100) >= a.Aborts
	}
	if a.current != nil {
		a.current.kill()
	}
}

// approach reaches the plan's epoch, with transactions in the epochs before it. So the partitions
// know the producer. It reports whether the load has lasted.
func (a *agedProducer) approach(load context.Context) bool {
	wanted := history.LastEpoch - a.early
	if !a.ageTo(load, wanted-3) {
		return false
	}
	for commit := true; a.replaceIfSpent(load); commit = !commit {
		p := a.current
		if p.epoch.Epoch >= wanted || p.epoch.Epoch < wanted-3 {
			return p.epoch.Epoch == wanted
		}
		a.transact(load, commit)
		p.spent = p.spent || p.older // there only a successor gets the next epoch
	}
	return false
}

// replaceIfSpent reports whether there is a process that may begin a transaction.
func (a *agedProducer) replaceIfSpent(load context.Context) bool {
	if a.current != nil && a.current.spent {
		a.current.kill()
		a.current = nil
	}
	if a.current == nil {
		a.current = a.startAged(load, a.older)
	}
	return a.current != nil && load.Err() == nil
}

// transact makes an ordinary transaction, and reports whether the load goes on.
func (a *agedProducer) transact(load context.Context, commit bool) bool {
	if !a.replaceIfSpent(load) {
		return false
	}
	t := a.current.begin()
	err := t.writeAll()
	if err == nil {
		err = t.end(commit)
	}
	t.record(err)
	return true
}

// passLimit makes the last transaction of the producer id. A fault of the coordinator finds that
// transaction open, or comes just before it.
func (a *agedProducer) passLimit(load context.Context) {
	p := a.current
	openInFault := a.rand.IntN(3) == 0
	if !openInFault {
		p.awaitFailover(failoverWait)
	}
	if p.older {
		p.endInSameEpoch()
	}
	if p.spent { // its successor passes the limit
		return
	}
	t := p.begin()
	err := t.writeAll()
	if err == nil && openInFault {
		p.awaitFailover(a.Timeout / 2)
	}
	if err != nil || load.Err() != nil {
		t.record(cmp.Or(err, load.Err()))
		return
	}
	a.record(p.line.Name(), t.invoke, &history.LastEpochOp{
		TransactionalID: a.transactionalID(),
		Producer:        t.begunIn,
		Ending:          string(a.ending),
		Older:           p.older,
	})
	t.record(a.end(load, t))
}

// endInSameEpoch commits one transaction and aborts one, each with a retry.
func (p *agedProcess) endInSameEpoch() {
	for _, commit := range []bool{true, false} {
		if p.spent {
			return
		}
		t := p.begin()
		err := t.writeAll()
		for try := 0; try < 2 && err == nil; try++ {
			err = t.end(commit)
		}
		t.record(err)
	}
}

// end carries out the plan's ending.
func (a *agedProducer) end(load context.Context, t *agedTransaction) error {
	raiseEpoch := func() error { return t.raiseEpoch(t.begunIn) }
	switch a.ending {
	case byCommit:
		return t.withRetries(func() error { return t.end(true) })
	case byAbort: // the next transaction meets the markers of this one
		return t.end(false)
	case byNewEpoch:
		return t.withRetries(raiseEpoch)
	case bySuccessor:
		t.op.Fenced = true
		a.current = a.startAged(load, a.older)
		defer t.kill()
		return t.end(true)
	}
	t.op.Abandoned = true
	for a.stable.of(t.written.TopicPartition) <= t.written.Offset {
		if !workload.Sleep(load, script.RetryPause) {
			return load.Err()
		}
	}
	err := t.withRetries(func() error { return t.end(false) })
	if client.Is(err, kerr.ProducerFenced, kerr.InvalidProducerEpoch) { // KIP-588
		return t.withRetries(raiseEpoch)
	}
	return err
}

// withRetries sends a request that has succeeded again, as if its response had been lost: at once,
// and after the coordinator's next faults. So what follows mostly comes in a time without faults,
// which excuses no error.
func (p *agedProcess) withRetries(send func() error) error {
	const atOnce, afterFaults = 2, 2
	for n := range atOnce + afterFaults {
		if n >= atOnce && !p.awaitFailover(failoverWait) {
			break
		}
		if err := send(); err != nil {
			return err
		}
	}
	return nil
}

// awaitFailover reports whether the coordinator has failed or moved within a time.
func (p *agedProcess) awaitFailover(within time.Duration) bool {
	ctx, cancel := context.WithTimeout(p.link.life, within)
	defer cancel()
	for workload.Sleep(ctx, script.RetryPause) {
		if !p.coordinatorStays() {
			return true
		}
	}
	return false
}
