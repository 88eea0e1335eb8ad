package txn

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/history"
)

// commitsUnread commits to out-0 each second, and the reader gets nothing of it.
func (s *txnStory) commitsUnread(seconds int) (last *built) {
	for range seconds {
		last = s.begin().write(0).commit().show(0)
		s.watch(1, 0, 0)
	}
	return last
}

func (s *txnStory) readerFails(in history.TopicPartition, why string) *history.Operation {
	op := s.add("reader-1", &history.TxnReadOp{TopicPartition: in})
	op.Outcome, op.Error = history.Failed, why
	return op
}

func TestAReaderThatStopsForGood(t *testing.T) {
	// The fault lasts for the first 20 s.
	under := func(f history.Fault, seconds int) func(*txnStory) {
		return func(s *txnStory) {
			f.ID, f.Asked, f.Healed = 1, s.Now, s.Now+20e9
			s.Faults = append(s.Faults, &f)
			s.commitsUnread(seconds)
		}
	}
	throttled := func(before int) func(*txnStory) {
		return func(s *txnStory) {
			s.readerFails(history.TopicPartition{}, "throttled by a quota").Throttle = 25e8
			s.watch(before, 0, 0)
			s.commitsUnread(12)
		}
	}
	// The reader has passed aborted records, whose offsets are then given anew.
	refilled := func(commits int) func(*txnStory) {
		return func(s *txnStory) {
			for range 5 {
				s.begin().write(0).abort()
			}
			s.loses("out")
			s.high[0] = 3
			s.commitsUnread(commits)
			s.watch(20, 0, 0)
		}
	}
	judgeTxnCases(t, ReadCommittedID,
		txnHolds("it lags at the end", func(s *txnStory) { s.commitsUnread(10) }),
		txnBroken("it stops", judge.KindReaderStuck, "though records waited for 11 s; the final read got the next committed record, at offset 6", func(s *txnStory) { s.commitsUnread(11) }),
		txnBroken("one record waits", judge.KindReaderStuck, "reader-1 read nothing of out-0 after", func(s *txnStory) { s.commitsUnread(1).watch(11, 0, 0) }),
		txnBroken("it never reads one partition", judge.KindReaderStuck, "reader-1 read nothing of out-2, though", func(s *txnStory) {
			s.begin().write(2).commit().show(0).watch(12, 0, 0)
		}),
		txnCase{"it never reads anything", func(s *txnStory) {
			s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { return op.Client == "reader-1" })
			s.watch(12, 0, 0)
		}, judge.Violated, "consumers read nothing of out-0", []string{judge.KindReaderStuck, judge.KindReaderStuck}},
		txnBroken("it is refused", judge.KindReaderStuck, "12 s: OFFSET_NOT_AVAILABLE (78)", func(s *txnStory) {
			s.commitsUnread(12).readerFails(output(0), "OFFSET_NOT_AVAILABLE (78)")
		}),
		txnHolds("it catches up", func(s *txnStory) {
			x := s.commitsUnread(1)
			s.watch(28, 0, 0)
			x.read(0)
		}),
		txnBroken("it catches up too late", judge.KindReaderStuck, "it got offset 6 only at", func(s *txnStory) {
			x := s.commitsUnread(1)
			s.watch(40, 0, 0)
			x.read(0)
		}),
		txnHolds("it catches up late, after a fault", func(s *txnStory) {
			s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: chaos.Pause, Asked: s.Now, Healed: s.Now + 20e9})
			x := s.commitsUnread(1)
			s.watch(40, 0, 0)
			x.read(0)
		}),
		txnHolds("only aborted records follow", func(s *txnStory) { s.begin().write(0).abort().watch(30, 0, 0) }),
		txnHolds("it waits behind an open transaction", func(s *txnStory) {
			s.begin().write(0).record().stuck[0] = 6
			s.commitsUnread(1).watch(30, 0, 0)
			s.stuck[0] = 0
			s.watch(1, 0, 0)
		}),
		txnHolds("the partition has no leader", func(s *txnStory) {
			s.commitsUnread(1).wait(time.Minute)
			s.watch(1, 0, 0)
		}),
		txnOpen("a fault explains most of it", "free of faults", under(history.Fault{Kind: chaos.Pause}, 33)),
		txnBroken("it outlasts the fault", judge.KindReaderStuck, "", under(history.Fault{Kind: chaos.Pause}, 35)),
		txnHolds("its fetches are dropped", under(history.Fault{Kind: chaos.RequestDrop, Request: history.RequestFetch}, 22)),
		txnBroken("other requests are dropped", judge.KindReaderStuck, "", under(history.Fault{Kind: chaos.RequestDrop, Request: history.RequestEndTxn}, 22)),
		txnOpen("a quota holds it back", "quota", throttled(0)),
		txnBroken("a quota did so earlier", judge.KindReaderStuck, "", throttled(3)),
		txnOpen("it stands beyond the end of a lost log", "are exempt", refilled(2)),
		txnBroken("the new log has grown past it", judge.KindReaderStuck, "", refilled(8)),
	)
}
