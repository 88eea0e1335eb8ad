package shares

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

const lock = 4 * time.Second

var where = history.TopicPartition{Topic: "t"}

// story has one partition, in which offset n has the record n+1. Member n has session n.
type story struct {
	*judgetest.Story
	setup       *history.ShareSetup
	next        int64
	node, epoch int32
}

func newStory() *story {
	s := &story{Story: judgetest.NewStory(), setup: &history.ShareSetup{Members: 2, Attempts: 3}, node: 1}
	s.step(history.ShareStart).Payload().(*history.ShareStepOp).Setup = s.setup
	return s
}

func (s *story) does(p history.Payload) *history.Operation {
	return s.Op(history.Operation{Client: "c", Node: s.node, Tagged: history.Tag(p)})
}

func (s *story) step(step history.ShareStep) *history.Operation {
	return s.does(&history.ShareStepOp{Step: step, Group: "g", TopicPartition: where, Txn: 1})
}

func (s *story) wait(d time.Duration) { s.Now += int64(d) }

func (s *story) write(n int32) *history.ShareWriteOp {
	w := &history.ShareWriteOp{TopicPartition: where, First: uint32(s.next) + 1, Count: n, Offset: s.next}
	s.next += int64(n)
	s.does(w)
	return w
}

func (s *story) request(member int32) history.ShareRequest {
	return history.ShareRequest{TopicPartition: where, Member: member, Session: member, LeaderEpoch: s.epoch, InSession: true}
}

func (s *story) fetch(member int32, delivery int16, offsets ...int64) *history.Operation {
	f := &history.ShareFetchOp{ShareRequest: s.request(member), Lock: lock}
	for _, o := range offsets {
		f.Acquired = append(f.Acquired, history.ShareAcquired{Offset: o, Record: uint32(o) + 1, Delivery: delivery})
	}
	return s.does(f)
}

func fetched(op *history.Operation) *history.ShareFetchOp {
	return op.Payload().(*history.ShareFetchOp)
}

func (s *story) loseFetches(n int) {
	for range n {
		op := s.fetch(9, 0)
		op.Outcome, fetched(op).InSession = history.Unknown, false
	}
}

func (s *story) accept(member int32, offsets ...int64) *history.Operation {
	return s.does(&history.ShareAckOp{ShareRequest: s.request(member), Accepted: offsets})
}

func (s *story) release(member int32, offsets ...int64) *history.Operation {
	return s.does(&history.ShareAckOp{ShareRequest: s.request(member), Released: offsets})
}

// tries delivers offset 0 so often, and it is released each time.
func (s *story) tries(n int16) {
	for attempt := range n {
		s.fetch(1, attempt+1, 0)
		s.release(1, 0)
	}
}

// consume writes a record that is delivered and accepted.
func (s *story) consume() {
	at := s.write(1).Offset
	s.fetch(1, 1, at)
	s.accept(1, at)
}

// end writes a probe, and has it delivered so much later. With 0 it never is.
func (s *story) end(after time.Duration) {
	began, probe := s.Tick(), s.write(1)
	if probe.Probe = true; after == 0 {
		s.wait(90 * time.Second)
	} else {
		s.wait(after)
		s.fetch(1, 1, probe.Offset)
	}
	s.step(history.ShareEnd).Invoke = began
}

type trial struct {
	name    string
	tell    func(*story)
	outcome judge.Outcome
	reason  string
	kind    string
}

func try(t *testing.T, e *judge.Entry, trials []trial) {
	for _, c := range trials {
		t.Run(c.name, func(t *testing.T) {
			s := newStory()
			c.tell(s)
			kinds := slices.DeleteFunc([]string{c.kind}, func(k string) bool { return k == "" })
			judgetest.Wants(t, s.Verdict(e), c.outcome, c.reason, kinds...)
		})
	}
}

func TestDelivery(t *testing.T) {
	const enough = lock + history.ShareGrace + time.Second
	const skipped, dropped = judge.KindShareSkipped, judge.KindShareDropped
	// then goes on with a record that is consumed, and ends the run.
	then := func(tell func(*story)) func(*story) {
		return func(s *story) { tell(s); s.consume(); s.end(enough) }
	}
	latest := func(tell func(*story)) func(*story) {
		return then(func(s *story) { s.setup.Latest = true; tell(s) })
	}
	hidden := func(attempts int16) func(*story) {
		return then(func(s *story) { s.setup.Attempts = 0; s.write(1); s.tries(attempts) })
	}
	acceptance := func(o history.Outcome) func(*story) {
		return then(func(s *story) { s.write(1); s.fetch(1, 1, 0); s.accept(1, 0).Outcome = o })
	}
	transaction := func(end history.ShareStep, o history.Outcome) func(*story) {
		return then(func(s *story) { s.write(1).Txn = 1; s.step(end).Outcome = o })
	}
	try(t, Delivery, []trial{
		{"all is consumed", then(func(*story) {}), judge.Holds, "got all of 1 record", ""},
		{"no start", func(s *story) { s.Ops = nil }, judge.Inconclusive, "has not started", ""},
		{"no record", func(*story) {}, judge.Inconclusive, "no record was due", ""},
		{"records are skipped", then(func(s *story) { s.write(2); s.write(3) }), judge.Violated, "never got 5 acknowledged records of t-0 (offsets 0 to 4)", skipped},
		{"a write without a response", then(func(s *story) { s.write(1); s.Ops[1].Outcome = history.Unknown }), judge.Holds, "", ""},
		{"a lock may still be held", func(s *story) { s.write(1); s.consume(); s.end(lock) }, judge.Inconclusive, "waited for 1 record", ""},
		{"the run is cut short", func(s *story) { s.write(1); s.wait(time.Minute); s.consume() }, judge.Inconclusive, "waited for 1 record", ""},

		{"released with attempts left", then(func(s *story) { s.write(1); s.tries(2) }), judge.Violated, "after attempt 2 of 3", dropped},
		{"never acknowledged", then(func(s *story) { s.write(1); s.fetch(1, 1, 0) }), judge.Violated, "after attempt 1 of 3", dropped},
		{"attempts are used up", then(func(s *story) { s.write(1); s.tries(3) }), judge.Holds, "1 used up", ""},
		{"the count is too high", then(func(s *story) { s.write(1); s.fetch(1, 3, 0) }), judge.Violated, "the broker counted 3 attempts", dropped},
		{"lost fetches account for the count", then(func(s *story) { s.write(1); s.loseFetches(2); s.fetch(1, 3, 0) }), judge.Holds, "1 used up", ""},
		{"one is too few for it", then(func(s *story) { s.write(1); s.loseFetches(1); s.wait(enough); s.fetch(1, 3, 0) }), judge.Violated, "after attempt 2 of 3", dropped},
		{"older ones do not account for it", then(func(s *story) { s.loseFetches(2); s.wait(enough); s.write(1); s.fetch(1, 3, 0) }), judge.Violated, "after attempt 1 of 3", dropped},
		{"a failed fetch accounts for it", then(func(s *story) { s.write(1); s.tries(1); s.fetch(1, 0).Outcome = history.Failed; s.fetch(1, 3, 0) }), judge.Holds, "1 used up", ""},
		{"one attempt of an unknown limit", hidden(1), judge.Violated, "after attempt 1", dropped},
		{"two of them", hidden(2), judge.Inconclusive, "limit is unknown", ""},
		{"five of them", hidden(5), judge.Inconclusive, "limit is unknown", ""},
		{"an accept timed out", acceptance(history.Unknown), judge.Holds, "", ""},
		{"an accept was refused", acceptance(history.Failed), judge.Violated, "", dropped},

		{"lost fetches took all attempts", then(func(s *story) { s.write(1); s.loseFetches(3) }), judge.Holds, "(lost-fetch)", ""},
		{"lost fetches took the last attempt", then(func(s *story) { s.write(1); s.tries(2); s.loseFetches(1) }), judge.Holds, "(lost-fetch)", ""},
		{"too few were lost", then(func(s *story) { s.write(1); s.loseFetches(2) }), judge.Violated, "", skipped},
		{"they were lost long before", then(func(s *story) { s.loseFetches(3); s.wait(enough); s.write(1) }), judge.Violated, "", skipped},
		{"they were lost after the group had passed", then(func(s *story) { s.write(1); s.wait(enough); s.consume(); s.loseFetches(3) }), judge.Violated, "", skipped},

		{"aborted", transaction(history.ShareAbort, history.OK), judge.Holds, "", ""},
		{"perhaps committed", transaction(history.ShareCommit, history.Unknown), judge.Holds, "", ""},
		{"committed", transaction(history.ShareCommit, history.OK), judge.Violated, "", skipped},

		{"latest begins anywhere", latest(func(s *story) { s.write(3) }), judge.Holds, "", ""},
		{"latest has begun", latest(func(s *story) { s.consume(); s.write(3) }), judge.Violated, "", skipped},
		{"latest in an added partition", latest(func(s *story) { s.step(history.ShareAdded); s.write(3) }), judge.Violated, "", skipped},
		{"no partition was added", latest(func(s *story) { s.setup.Grows = true }), judge.Inconclusive, "no partition was added", ""},
		{"none was idle", latest(func(s *story) { s.setup.Idle = true }), judge.Inconclusive, "no empty partition", ""},
		{"one was both", latest(func(s *story) {
			s.setup.Grows, s.setup.Idle = true, true
			s.step(history.ShareAdded)
			s.step(history.ShareIdle)
		}), judge.Holds, "", ""},
		{"latest after polling", latest(func(s *story) { s.step(history.ShareIdle); s.write(3) }), judge.Violated, "", skipped},
		{"latest after polling a paused node", latest(func(s *story) {
			idle := s.step(history.ShareIdle)
			s.Pause(1, idle.Invoke, idle.Complete)
			s.write(3)
		}), judge.Holds, "", ""},

		{"another record", then(func(s *story) { s.consume(); fetched(s.Ops[2]).Acquired[0].Record = 7 }), judge.Violated, "another record", judge.KindShareWrong},
		{"no record in the response", then(func(s *story) { s.consume(); fetched(s.Ops[2]).Acquired[0].Record = 0 }), judge.Violated, "without its record", judge.KindShareWrong},
		{"damage", then(func(s *story) { fetched(s.fetch(1, 1)).Damage = "torn" }), judge.Violated, "torn", judge.KindShareWrong},

		{"nothing comes any more", func(s *story) { s.consume(); s.write(1); s.end(0) }, judge.Violated, "nothing for 1m30s", judge.KindShareStuck},
		{"nothing comes during a fault", func(s *story) { s.consume(); s.write(1); s.Pause(1, s.Now, s.Now+judgetest.Second*80); s.end(0) }, judge.Inconclusive, "not healed", ""},
	})
}

func TestAcknowledgements(t *testing.T) {
	const returned = judge.KindShareReturned
	after := func(delivery int16, held time.Duration, tell func(s *story, accept *history.Operation)) func(*story) {
		return func(s *story) {
			s.epoch = 5
			s.consume()
			s.write(1)
			s.fetch(1, delivery, 1)
			s.wait(held)
			tell(s, s.accept(1, 1))
		}
	}
	again := func(node, epoch int32) func(*story, *history.Operation) {
		return func(s *story, _ *history.Operation) { s.node, s.epoch = node, epoch; s.fetch(2, 1, 1) }
	}
	try(t, Acknowledgements, []trial{
		{"nothing was confirmed", func(s *story) { s.write(1); s.fetch(1, 1, 0); s.release(1, 0) }, judge.Inconclusive, "no accept or reject", ""},
		{"two accepts succeed", after(1, 0, func(s *story, _ *history.Operation) { s.accept(2, 1) }), judge.Holds, "none of 2 records", ""},
		{"it returns", after(1, 0, again(1, 5)), judge.Violated, "confirmed that it was accepted", returned},
		{"a rejected one returns", after(1, 0, func(s *story, op *history.Operation) {
			a := op.Payload().(*history.ShareAckOp)
			a.Accepted, a.Rejected = nil, a.Accepted
			s.fetch(2, 2, 1)
		}), judge.Violated, "was rejected", returned},
		{"the fetch was under way", after(1, 0, func(s *story, op *history.Operation) { s.fetch(2, 2, 1).Invoke = op.Invoke }), judge.Holds, "", ""},
		{"the accept timed out", after(1, 0, func(s *story, op *history.Operation) { op.Outcome = history.Unknown; s.fetch(2, 2, 1) }), judge.Holds, "", ""},
		{"from a deposed leader", after(1, 0, again(2, 4)), judge.Holds, "(other-leader)", ""},
		{"from the next leader", after(1, 0, again(2, 6)), judge.Violated, "", returned},
		{"the last lock had expired", after(3, lock, again(2, 6)), judge.Holds, "(late-acknowledgement)", ""},
		{"the last lock was valid", after(3, lock/2, again(2, 6)), judge.Violated, "", returned},
		{"it may have been the last", func(s *story) { s.setup.Attempts = 0; after(2, lock, again(2, 6))(s) }, judge.Inconclusive, "limit is unknown", ""},
		{"an earlier lock had expired", after(2, lock, again(2, 6)), judge.Violated, "", returned},
	})
}

func TestLocks(t *testing.T) {
	// Member 1 holds offset 0, and member 2 gets offset 1. Then something happens, and member 2 gets
	// offset 0 too.
	taken := func(meanwhile func(*story)) func(*story) {
		return func(s *story) {
			s.write(2)
			s.fetch(1, 1, 0)
			s.fetch(2, 1, 1)
			meanwhile(s)
			s.fetch(2, 2, 0)
			s.accept(1, 0).Outcome = history.Failed
		}
	}
	refusal := func(e *kerr.Error) func(*story) {
		return func(s *story) {
			op := s.fetch(2, 0)
			op.Outcome, op.Error, fetched(op).Code = history.Failed, e.Message, e.Code
		}
	}
	renews := func(outcome history.Outcome, then time.Duration) func(*story) {
		return func(s *story) {
			s.wait(lock * 3 / 4)
			s.does(&history.ShareAckOp{ShareRequest: s.request(1), Renewed: []int64{0}}).Outcome = outcome
			s.wait(then)
		}
	}
	try(t, Locks, []trial{
		{"one member", func(s *story) { s.setup.Members = 1 }, judge.NotApplicable, "one member", ""},
		{"nobody competes", func(s *story) { s.consume() }, judge.Inconclusive, "no member got records", ""},
		{"the lock is valid", taken(func(s *story) { s.wait(lock - time.Second) }), judge.Violated, "while member 1 had it locked", judge.KindLockBroken},
		{"the lock was renewed", taken(renews(history.OK, lock/2)), judge.Violated, "had it locked", judge.KindLockBroken},
		{"it may have been renewed", taken(renews(history.Unknown, lock/2)), judge.Holds, "", ""},
		{"the renewed lock has expired", taken(renews(history.OK, lock)), judge.Holds, "", ""},
		{"the lock has expired", taken(func(s *story) { s.wait(lock) }), judge.Holds, "1 lock kept", ""},
		{"it may have been released", taken(func(s *story) { s.release(1, 0).Outcome = history.Unknown }), judge.Holds, "", ""},
		{"another member has released it", taken(func(s *story) { s.release(2, 0).Outcome = history.Failed }), judge.Violated, "", judge.KindLockBroken},
		{"the session may have ended", func(s *story) {
			taken(func(s *story) { s.accept(1) })(s)
			s.Ops[len(s.Ops)-1].Payload().(*history.ShareAckOp).InSession = false
		}, judge.Holds, "", ""},
		{"another leader", taken(func(s *story) { s.node = 2 }), judge.Holds, "(other-leader)", ""},
		{"another epoch", taken(func(s *story) { s.epoch++ }), judge.Holds, "(other-leader)", ""},
		{"another epoch much later", func(s *story) { taken(func(*story) {})(s); s.wait(time.Minute); s.epoch++; s.consume() }, judge.Violated, "", judge.KindLockBroken},
		{"the leader has dropped its state", taken(refusal(kerr.FencedStateEpoch)), judge.Holds, "(other-leader)", ""},
		{"another error", taken(refusal(kerr.RequestTimedOut)), judge.Violated, "", judge.KindLockBroken},
		{"overlapping fetches, and the second session has ended", func(s *story) {
			taken(func(*story) {})(s)
			s.Ops[4].Invoke = s.Ops[2].Invoke - 1
		}, judge.Holds, "", ""},
		{"overlapping fetches of living sessions", func(s *story) {
			taken(func(*story) {})(s)
			s.Ops[4].Invoke = s.Ops[2].Invoke - 1
			s.accept(2, 0)
		}, judge.Violated, "", judge.KindLockBroken},
	})
}

func TestIsolation(t *testing.T) {
	written := func(tell func(*story)) func(*story) {
		return func(s *story) { s.setup.Transactions = true; s.write(2).Txn = 1; tell(s) }
	}
	try(t, Isolation, []trial{
		{"no transactions", func(s *story) { s.consume() }, judge.NotApplicable, "no transactions", ""},
		{"none aborts", written(func(s *story) { s.step(history.ShareCommit); s.fetch(1, 1, 0, 1) }), judge.Inconclusive, "no aborted record", ""},
		{"it is passed", written(func(s *story) { s.step(history.ShareAbort); s.consume() }), judge.Holds, "passed 2 aborted records", ""},
		{"it is delivered", written(func(s *story) { s.step(history.ShareAbort); s.fetch(1, 1, 1) }), judge.Violated, "was aborted", judge.KindShareAborted},
		{"its write had no response", written(func(s *story) {
			s.Ops[1].Outcome, s.Ops[1].Payload().(*history.ShareWriteOp).Offset = history.Unknown, -1
			s.step(history.ShareAbort).Outcome = history.Unknown
			s.fetch(1, 1, 1)
		}), judge.Violated, "was aborted", judge.KindShareAborted},
		{"before its commit", written(func(s *story) { s.fetch(1, 1, 0); s.step(history.ShareCommit) }), judge.Violated, "was still open", judge.KindShareAborted},
	})
}

// Unclean elections let offsets be used again. They do not make a leader forget a lock.
func TestALostLogLeavesOnlyLocksToJudge(t *testing.T) {
	s := newStory()
	s.Run.Contract.Unclean = true
	s.write(1)
	s.fetch(1, 1, 0)
	s.fetch(2, 1, 0)
	s.accept(1, 0)
	s.fetch(2, 2, 0)
	judgetest.Wants(t, s.Verdict(Acknowledgements), judge.Inconclusive, "unclean elections")
	judgetest.Wants(t, s.Verdict(Locks), judge.Violated, "", judge.KindLockBroken)
}

func TestPastItsBudgetNoCheckerHolds(t *testing.T) {
	within := func(operations int, e *judge.Entry) *judge.Entry {
		small := *e
		small.New = func(b judge.Base) judge.Checker {
			judge.Own[ledger](b.Shared).kept = mostKept - operations*(operationSize+offsetSize)
			return e.New(b)
		}
		return &small
	}
	s := newStory()
	s.setup.Transactions = true
	for range 5 {
		s.consume()
	}
	s.end(time.Minute)
	judgetest.Wants(t, s.Verdict(within(20, Delivery)), judge.Holds, "")
	for _, e := range []*judge.Entry{Delivery, Acknowledgements, Locks, Isolation} {
		judgetest.Wants(t, s.Verdict(within(6, e)), judge.Inconclusive, "exceeds the budget of 256 MiB")
	}
	fetched(s.Ops[2]).Acquired[0].Record = 7
	judgetest.Wants(t, s.Verdict(within(6, Delivery)), judge.Violated, "another record", judge.KindShareWrong)
}

func TestOnlyARemovedRecordMayBeSkipped(t *testing.T) {
	// The group gets the offsets 0 and 1 of four records, and then a later one.
	skipsTwo := func(tell func(*story)) func(*story) {
		return func(s *story) {
			s.write(4)
			s.fetch(1, 1, 0, 1)
			s.accept(1, 0, 1)
			tell(s)
			s.consume()
			s.end(lock + history.ShareGrace + time.Second)
		}
	}
	trims := func(offset int64) func(*story) {
		return func(s *story) { s.step(history.ShareTrim).Payload().(*history.ShareStepOp).Offset = offset }
	}
	finishesFourth := func(s *story) { s.setup.Compacted = true; s.fetch(1, 1, 3); s.accept(1, 3) }
	onlyRenews := func(s *story) {
		s.fetch(1, 1, 2, 3)
		s.does(&history.ShareAckOp{ShareRequest: s.request(1), Renewed: []int64{2, 3}})
	}
	try(t, Delivery, []trial{
		{"both are deleted", skipsTwo(trims(4)), judge.Holds, "4 more may have been deleted", ""},
		{"one is deleted", skipsTwo(trims(3)), judge.Violated, "(offset 3)", judge.KindShareSkipped},
		{"the third is overwritten", skipsTwo(finishesFourth), judge.Holds, "1 more may have been", ""},
		{"the fourth is not", skipsTwo(func(s *story) { s.setup.Compacted = true }), judge.Violated, "(offset 3)", judge.KindShareSkipped},
		{"a renewal finishes nothing", skipsTwo(onlyRenews), judge.Violated, "", judge.KindShareDropped},
	})
}
