package app

import (
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/history"
)

func inTxnOf(producer int64) func(*history.AppRequestOp) {
	return func(r *history.AppRequestOp) { r.Batches[0].Producer, r.Batches[0].Transactional = producer, true }
}

// transact sends an offset, and ends the transaction.
func (s *trial) transact(producer, offset int64, generation int32, abort bool) {
	s.add(&history.AppRequestOp{Request: history.RequestTxnOffsetCommit, Boot: s.boot, Producer: &producer, Generation: &generation, Offsets: at(offset)}, history.OK)
	s.add(&history.AppRequestOp{Request: history.RequestEndTxn, Boot: s.boot, Producer: &producer, Abort: abort}, history.OK)
}

// share has one thing happen to the record at offset 3.
func (s *trial) share(ack history.AppAck, delivery int16) {
	part := history.AppShared{TopicPartition: orders, First: 3, Last: 3, Ack: ack, Delivery: delivery}
	s.add(&history.AppRequestOp{Request: "ShareFetch", Boot: s.boot, Shared: []history.AppShared{part}}, history.OK)
}

func refused(r *history.AppRequestOp) { r.Code = 87 }

// advice is what a verdict must say. An empty remedy means that it has none.
type advice struct{ reason, remedy, never string }

func (a advice) check(t *testing.T, v judge.Verdict) {
	t.Helper()
	if v.Outcome != judge.Violated {
		t.Fatalf("%s: %s", v.Outcome, v.Reason)
	}
	got := v.Violations[0].Facts.App
	needless := a.never != "" && strings.Contains(got.Remedy, a.never)
	if !strings.Contains(got.Reason, a.reason) || !strings.Contains(got.Remedy, a.remedy) || needless || a.remedy == "" && got.Remedy != "" {
		t.Errorf("cause %q, remedy %q; want %+v", got.Reason, got.Remedy, a)
	}
}

func TestNoRemedyForADuplicateAsksForWhatTheTrafficShows(t *testing.T) {
	zombie := func(generation int32) func(*trial) {
		return func(s *trial) {
			s.start(3, 3)
			s.transact(7, 4, generation, false)
			s.event(history.AppEventOp{Change: history.AppKilled, Boot: 1})
		}
	}
	for name, c := range map[string]struct {
		write   func(*history.AppRequestOp)
		between func(*trial)
		advice
	}{
		"a zombie's commit moves back": {inTxnOf(7), func(s *trial) {
			s.transact(7, 4, 1, false)
			s.transact(9, 2, 3, false)
			s.crash(2, 2)
		}, advice{"moved the committed offset back", "abort the open transaction", "metadata"}},
		"a plain commit moves back": {inTxnOf(7), func(s *trial) {
			s.transact(7, 4, 1, false)
			s.commit(3)
			s.crash(3, 3)
		}, advice{"moved the committed offset back", "switch off", "sendOffsets"}},
		"an aborted commit moves nothing": {inTxnOf(7), func(s *trial) {
			s.transact(7, 4, 1, false)
			s.transact(9, 2, 3, true)
			s.crash(3, 3)
		}, advice{reason: "unknown"}},
		"a zombie with metadata":    {inTxnOf(7), zombie(3), advice{"two copies", "abort the open transaction", "metadata"}},
		"a zombie without metadata": {inTxnOf(7), zombie(-1), advice{"two copies", "group metadata", "in one transaction"}},
		"only offsets in transactions": {nil, func(s *trial) {
			s.transact(7, 3, 1, false)
			s.crash(3, 3)
		}, advice{"outside of them", "the producer that has the transaction", "sendOffsets"}},
		"older offsets in the transaction": {inTxnOf(7), func(s *trial) {
			s.transact(7, 2, 1, false)
			s.crash(2, 2)
		}, advice{"the record but not the offset", "all records", "switch"}},
		"it seeks back": {nil, func(s *trial) {
			s.commit(4)
			s.crash(4, 3)
		}, advice{"although its committed offset", "do not seek", "transaction"}},
		"a share group": {nil, func(s *trial) { s.share("", 2) }, advice{"delivered it again", "at least once", "offset"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTrial(history.ExactlyOnce, 1)
			s.fault("zombie", func() {
				n := s.write()
				s.send(n, history.OK, c.write)
				s.out(n)
				c.between(s)
				s.send(n, history.OK, func(r *history.AppRequestOp) {
					if c.write != nil {
						inTxnOf(8)(r)
					}
				})
				s.out(n)
			})
			s.end()
			c.check(t, s.Verdict(NoDuplicates))
		})
	}
}

func TestNoRemedyForALossAsksForWhatTheTrafficShows(t *testing.T) {
	for name, c := range map[string]struct {
		in func(s *trial, n int)
		advice
	}{
		"released until the limit": {func(s *trial, n int) {
			for delivery := range int16(5) {
				s.share("", delivery+1)
				s.send(n, history.Failed, refused)
				s.share(history.AppRelease, 0)
			}
		}, advice{"released the record, and the share group gave the record up after 5 deliveries", "dead letter", "check the result"}},
		"accepted after an error": {func(s *trial, n int) {
			s.send(n, history.Failed, refused)
			s.share(history.AppAccept, 0)
		}, advice{"accepted the record all the same", "check the result", "commit"}},
		"accepted early": {func(s *trial, n int) {
			s.send(n, history.Failed, held)
			s.share(history.AppAccept, 0)
		}, advice{"accepted the record before", "only after", "commit"}},
		"rejected": {func(s *trial, n int) {
			s.send(n, history.Failed, refused)
			s.share(history.AppReject, 0)
		}, advice{"rejected the record", "dead letter", "check the result"}},
		"it exits at the error": {func(s *trial, n int) {
			s.send(n, history.Failed, refused)
			s.commit(4)
			s.event(history.AppEventOp{Change: history.AppExited, Boot: 1})
			s.start(4, 4)
		}, advice{"it exited", "commit only what is written", "check the result"}},
		"an abort, with its offsets": {func(s *trial, n int) {
			s.send(n, history.OK, inTxnOf(7))
			s.transact(7, 4, 1, true)
		}, advice{"did not commit", "seek back", "send the offsets"}},
		"a commit without the failed write": {func(s *trial, n int) {
			s.send(n, history.Failed, func(r *history.AppRequestOp) { refused(r); inTxnOf(7)(r) })
			s.transact(7, 4, 1, false)
		}, advice{"committed the transaction without", "abort", "send the offsets"}},
		"offsets ahead of a plain write": {func(s *trial, n int) {
			s.send(n, history.Failed, held)
			s.transact(7, 4, 1, false)
			s.crash(4, 4)
		}, advice{"outside of them", "the producer that has the transaction", "automatically"}},
		"it has begun at the start before": {func(s *trial, _ int) { s.crash(3, 4) }, advice{"beyond its committed offset", "do not seek", "earliest"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTrial(history.AtLeastOnce, 1)
			s.fault(faultReject, func() { c.in(s, s.write()) })
			s.end()
			c.check(t, s.Verdict(NoLoss))
		})
	}
}
