package txn

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/coverage"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/checkers/internal/liveness"
	"soak/checkers/internal/records"
	"soak/history"
)

func TestTxnAtomic(t *testing.T) {
	judgeTxnCases(t, TxnAtomicID,
		txnHolds("unknown, and all there", func(s *txnStory) { s.begin().write(0, 1).unknown().show(0, 1) }),
		txnHolds("unknown, and nothing there", func(s *txnStory) { s.begin().write(0, 1).unknown() }),
		txnHolds("a retry is fenced after the commit took effect", func(s *txnStory) {
			x := s.begin().write(0, 1)
			x.end(true, notCoordinator)
			s.start("txn-1.2")
			x.end(true, producerFenced)
			x.record().show(0, 1)
		}),
		txnHolds("an abort succeeds after an unknown commit that took effect", func(s *txnStory) {
			x := s.begin().write(0, 1)
			x.end(true, notCoordinator)
			x.abort().show(0, 1)
		}),
		txnHolds("a write is read in two pieces", func(s *txnStory) {
			x := s.begin().write(2).commit()
			x.spans[0].Count = 1
			x.show(0)
			x.spans[0].Offset, x.spans[0].Index = 1, 1
			x.show(0)
		}),
		txnBroken("committed, and a write is missing", judge.KindTorn, "T1.3 was committed, and is torn: the final read lacks 2 of its 4 acknowledged records, the first in out-0",
			func(s *txnStory) { s.begin().write(0, 1).commit().show(1) }),
		txnBroken("committed, and one record is missing", judge.KindTorn, "lacks 1 of its 2", func(s *txnStory) {
			x := s.begin().write(0).commit()
			x.spans[0].Count = 1
			x.show(0)
		}),
		txnBroken("unknown, and half there", judge.KindTorn, "unknown outcome", func(s *txnStory) { s.begin().write(0, 1).unknown().show(0) }),
		txnBroken("committed, and nothing there", judge.KindCommitLost, "none of its records", func(s *txnStory) { s.begin().write(0, 1).commit() }),
		txnBroken("aborted, and there", judge.KindAbortedVisible, "out-1 at offsets 6 to 7", func(s *txnStory) { s.begin().write(0, 1).abort().show(1) }),
		txnBroken("an unacknowledged write of an aborted one is there", judge.KindAbortedVisible, "", func(s *txnStory) {
			s.begin().write(0).abort().show(0).Writes[0].Outcome = history.Unknown
		}),
		txnBroken("a late write joins the next commit", judge.KindAbortedVisible, "its write (Produce v9) arrived 5ms late, after the transaction had ended", func(s *txnStory) {
			x := s.begin().write(0)
			deliver := s.holdLast(s.Ops[len(s.Ops)-1])
			x.abort().show(0)
			deliver()
		}),
		txnBroken("twice", judge.KindTxnDuplicate, "committed twice", func(s *txnStory) {
			x := s.begin().write(0).commit().show(0)
			x.spans[0].Offset += 2
			x.show(0)
		}),
		txnBroken("in another partition", KindTxnPhantom, "never wrote there", func(s *txnStory) {
			s.logs[2] = s.begin().write(0).commit().show(0).spans
		}),
		txnBroken("of no transaction", KindTxnPhantom, "T1.3 never wrote", func(s *txnStory) { s.begin().write(0).show(0) }),
		txnBroken("a bad record", KindTxnCorrupt, "offset 9 (corrupt)", func(s *txnStory) {
			s.add("final", &history.TxnReadOp{TopicPartition: output(0), Final: true, Bad: []history.BadRecord{{Offset: 9, Why: "corrupt"}}})
		}),
		txnOpen("a write lies behind a hanging transaction", "out-0 stopped at an open transaction", func(s *txnStory) {
			s.begin().write(0, 1).commit().show(1).stuck[0] = 3
		}),
		txnBroken("another partition hangs", judge.KindTorn, "", func(s *txnStory) { s.begin().write(0, 1, 2).commit().show(1).stuck[2] = 3 }),
		txnOpen("no final read", "did not end", func(s *txnStory) { s.open = true }),
		txnOpen("the history is cut", cutHistory, func(s *txnStory) {
			s.begin().write(0).show(0)
			s.begin().write(0, 1).commit().show(1)
			s.Run.HistoryCut = true
		}),
		txnOpen("no abort", "was aborted", func(s *txnStory) { s.Ops = s.Ops[:len(s.Ops)-1] }),
	)
}

func TestOnlyAnExemptPartitionMayLoseRecordsOfATransaction(t *testing.T) {
	losePower := func(s *txnStory, flush string) { // n3, the last in-sync replica of out-0
		s.Run.Contract.Flush = flush
		s.Enter(1, 1, judgetest.Changes("set_partition_isr", history.PartitionChange{Topic: "out", Leader: 3, ISR: []int32{3}}), 1, 2, 3)
		s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: "power-loss", Nodes: []int32{3}, Asked: s.Tick(), Effective: s.Tick()})
		s.Registers(3)
	}
	during := func(flush string, shown ...int) func(*txnStory) {
		return func(s *txnStory) {
			x := s.begin().write(0, 1)
			losePower(s, flush)
			x.commit().show(shown...)
		}
	}
	judgeTxnCases(t, TxnAtomicID,
		txnHolds("nothing is lost", during("none", 0, 1)),
		txnOpen("lost there", "records of out-0 are exempt", during("none", 1)),
		txnBroken("lost there, though synced", judge.KindTorn, "", during("sync", 1)),
		txnBroken("lost elsewhere too", judge.KindCommitLost, "out-1", during("none")),
		txnBroken("lost afterwards", judge.KindTorn, "", func(s *txnStory) { losePower(s, "none"); s.begin().write(0, 1).commit().show(1) }),
	)
	readThenLost := func(flush string) func(*txnStory) {
		return func(s *txnStory) { s.begin().write(0).unknown().read(0); losePower(s, flush) }
	}
	judgeTxnCases(t, ReadCommittedID,
		txnOpen("read, then lost there", "records of out-0 are exempt", readThenLost("none")),
		txnBroken("read, then lost though synced", judge.KindCommittedGone, "", readThenLost("sync")),
		txnBroken("read afterwards, and gone", judge.KindCommittedGone, "", func(s *txnStory) { losePower(s, "none"); s.begin().write(0).unknown().read(0) }),
		txnOpen("passed as aborted before the loss", "are exempt", func(s *txnStory) {
			s.begin().write(0).abort()
			losePower(s, "none")
			s.high[0] = 0
			s.begin().write(0).commit().show(0)
			s.begin().write(0).commit().show(0).read(0)
		}),
		txnBroken("skipped once it had read on", judge.KindCommitSkipped, "", func(s *txnStory) {
			for range 5 {
				s.begin().write(0).abort()
			}
			losePower(s, "none")
			s.high[0] = 0
			s.begin().write(0).commit().show(0).read(0)
			s.begin().write(0).commit().show(0)
			s.begin().write(0).commit().show(0).read(0)
		}),
		txnBroken("skipped afterwards", judge.KindCommitSkipped, "", func(s *txnStory) {
			losePower(s, "none")
			s.begin().write(0).commit().show(0)
			s.begin().write(0).commit().show(0).read(0)
		}),
	)
	uncopied := func(flush string) func(*txnStory) {
		return func(s *txnStory) {
			s.copies(0).commit()
			losePower(s, flush)
			s.copies(2).commit().show(0)
			s.fetch(4)
		}
	}
	judgeTxnCases(t, ExactlyOnceID,
		txnOpen("copies are lost there", "records of out-0 are exempt", uncopied("none")),
		txnBroken("copies are lost there, though synced", judge.KindNotCopied, "", uncopied("sync")),
		txnBroken("copies are lost there afterwards too", judge.KindNotCopied, "offsets 0 to 3", func(s *txnStory) {
			s.copies(0).commit()
			losePower(s, "none")
			s.copies(2).commit()
			s.copies(4).commit().show(0)
			s.fetch(6)
		}),
		txnBroken("copied twice there", judge.KindCopiedTwice, "", func(s *txnStory) {
			s.copies(0).commit().show(0)
			losePower(s, "none")
			s.copies(0).commit().show(0)
			s.fetch(2)
		}),
	)
}

func TestTransactionalOffsetsCountAsRecords(t *testing.T) {
	after := func(final int64, second func(*built)) func(*txnStory) {
		return func(s *txnStory) {
			s.copies(0).commit().show(0)
			second(s.copies(2))
			s.fetch(final)
		}
	}
	committed, aborted := func(x *built) { x.commit().show(0) }, func(x *built) { x.abort() }
	visible, absent := func(x *built) { x.unknown().show(0) }, func(x *built) { x.unknown() }
	seenBeforeLaterCommit := func(second func(*built)) func(*txnStory) {
		return func(s *txnStory) {
			after(4, second)(s)
			s.fetched.Final = false
			s.add("observer", s.fetched)
			s.copies(4).commit().show(0)
			s.fetch(6)
		}
	}
	judgeTxnCases(t, TxnAtomicID,
		txnHolds("committed", after(4, committed)),
		txnHolds("aborted", after(2, aborted)),
		txnHolds("unknown, with both", after(4, visible)),
		txnHolds("unknown, with neither", after(2, absent)),
		txnHolds("aborted, and committed again", after(4, func(x *built) { x.abort().copies(2).commit().show(0) })),
		txnBroken("committed without its offsets", judge.KindTxnOffsetLost, "T1.4", after(2, committed)),
		txnBroken("no offset at all", judge.KindTxnOffsetLost, "has no offset", after(noOffset, committed)),
		txnBroken("aborted with its offsets", judge.KindTxnOffsetAborted, "T1.4, which did not commit", after(4, aborted)),
		txnBroken("unknown, only records", judge.KindTxnOffsetLost, "", after(2, visible)),
		txnBroken("unknown, only offsets", judge.KindTxnOffsetAborted, "whose records are not committed", after(4, absent)),
		txnBroken("unknown, only offsets, and covered up", judge.KindTxnOffsetAborted, "had the offset 4", seenBeforeLaterCommit(absent)),
		txnHolds("unknown, with both, and a later commit", seenBeforeLaterCommit(visible)),
		txnBroken("nobody's offset", judge.KindTxnOffsetAborted, "no transaction sent", after(3, committed)),
		txnOpen("a fetch without require_stable may be stale", "could not be fetched", func(s *txnStory) {
			after(2, committed)(s)
			s.fetched.Stable = false
		}),
		txnOpen("an older fetch may be stale too", "could not be fetched", func(s *txnStory) {
			after(2, committed)(s)
			s.fetched.Stable, s.fetched.Version = false, 5
		}),
		txnBroken("an older fetch after all transactions have ended", judge.KindTxnOffsetLost, "", func(s *txnStory) {
			after(2, committed)(s)
			s.add("admin", &history.StableOffsetsOp{Ended: 1})
			s.fetched.Stable, s.fetched.Version = false, 5
		}),
	)
}

func TestReadCommitted(t *testing.T) {
	judgeTxnCases(t, ReadCommittedID,
		txnHolds("half visible, and the reader lags at the end", func(s *txnStory) { s.begin().write(0, 1).commit().show(0, 1).read(1) }),
		txnHolds("read before the commit is answered or recorded", func(s *txnStory) {
			x := s.begin().write(0)
			x.end(true, notCoordinator)
			x.read(0).commit().show(0)
		}),
		txnHolds("an unknown one is read", func(s *txnStory) { s.begin().write(0).unknown().read(0).show(0) }),
		txnBroken("aborted, live", judge.KindAbortedRead, "reader-1 got 2 records of transaction T1.3", func(s *txnStory) { s.begin().write(0).read(0).abort() }),
		txnBroken("aborted, final", judge.KindAbortedRead, "the final read got", func(s *txnStory) { s.begin().write(0).abort().show(0) }),
		txnBroken("early", judge.KindEarlyRead, "1ms before its commit was requested", func(s *txnStory) { s.begin().write(0).read(0).commit().show(0) }),
		txnBroken("read, and gone", judge.KindCommittedGone, "out-0 at offsets 6 to 7", func(s *txnStory) { s.begin().write(0).unknown().read(0) }),
		txnBroken("read, and gone with the log's end", judge.KindCommittedGone, "", func(s *txnStory) { s.begin().write(2).unknown().read(0).high[2] = 0 }),
		txnBroken("read, and moved", judge.KindCommittedGone, "", func(s *txnStory) {
			x := s.begin().write(0).commit().read(0)
			x.spans[0].Offset += 5
			x.show(0)
		}),
		txnBroken("skipped", judge.KindCommitSkipped, "never got the committed records of transaction T1.3", func(s *txnStory) {
			s.begin().write(0).commit().show(0)
			s.begin().write(0).commit().show(0).read(0)
		}),
		txnBroken("skipped by one of two readers", judge.KindCommitSkipped, "reader-2", func(s *txnStory) {
			x := s.begin().write(0).commit().show(0).read(0)
			s.add("reader-2", &history.TxnReadOp{TopicPartition: output(0), Spans: x.spans})
		}),
		txnBroken("a bad record", KindTxnReadCorrupt, "misrouted", func(s *txnStory) {
			s.add("reader-1", &history.TxnReadOp{TopicPartition: output(0), Bad: []history.BadRecord{{Why: "misrouted"}}})
		}),
		txnOpen("the final read stops before what was read", "open transaction", func(s *txnStory) { s.begin().write(0).commit().read(0).stuck[0] = 3 }),
		txnOpen("the runner is killed before it records the transaction", cutHistory, func(s *txnStory) {
			s.begin().write(0).read(0)
			s.open, s.Run.Phases[0].End = true, 0
		}),
		txnOpen("nobody read along", "no consumer read", func(s *txnStory) {
			s.Ops = slices.DeleteFunc(s.Ops, func(op *history.Operation) bool { return op.Client == "reader-1" })
		}),
	)
}

// overtaken has a successor start while a transaction is open.
func overtaken(s *txnStory) (*built, *history.TxnRequestOp) {
	x := s.begin().write(0)
	x.Fenced = true
	return x, s.start("txn-1.2")
}

func refused(s *txnStory) *built {
	x, _ := overtaken(s)
	x.end(true, producerFenced)
	return x.record()
}

func TestProducersFenced(t *testing.T) {
	judgeTxnCases(t, ProducersFencedID,
		txnHolds("refused", func(s *txnStory) { refused(s) }),
		txnHolds("the first attempt came before the successor, and is recorded last", func(s *txnStory) {
			refused(s)
			x := s.begin().write(0)
			deliver := x.hold(true)
			s.start("txn-1.3")
			x.commit().show(0)
			deliver()
		}),
		txnHolds("the old client initialises itself again", func(s *txnStory) {
			x := refused(s)
			s.start(x.by).Sent = x.sent
			s.begin().write(0).commit().show(0)
		}),
		txnHolds("epochs rise with each EndTxn v5, and a new producer id begins at 0", func(s *txnStory) {
			refused(s)
			s.version = 5
			s.begin().write(0).commit().show(0)
			s.begin().write(0).commit().show(0)
			s.epoch = history.ProducerEpoch{ID: 8}
			s.begin().write(0).commit().show(0)
		}),
		txnHolds("a late retry of its own start is granted the same epoch", func(s *txnStory) {
			refused(s)
			x := s.begin().write(0)
			s.epoch.Epoch--
			s.start(x.by).Sent = history.ProducerEpoch{ID: 7}
			x.commit().show(0)
		}),
		txnBroken("accepted", judge.KindFencedCommit, "txn-1.1 asked to commit transaction T1.3 after txn-1.2 had taken over txn-1, and the commit succeeded", func(s *txnStory) {
			x, _ := overtaken(s)
			x.commit()
		}),
		txnBroken("a forgotten producer is accepted", KindUnknownProducer, "accepted EndTxn v5 for a transactional id that does not exist", func(s *txnStory) {
			refused(s)
			s.add(history.ForgottenClient, &history.TxnRequestOp{Attempt: history.Attempt{Request: history.RequestEndTxn, Version: 5}, TransactionalID: "gone"})
		}),
		txnBroken("refused, but it took effect", judge.KindFencedCommit, "its records are committed", func(s *txnStory) { refused(s).show(0) }),
		txnBroken("the successor has a new producer id", judge.KindFencedCommit, "", func(s *txnStory) {
			x, start := overtaken(s)
			start.Granted = &history.ProducerEpoch{ID: 8}
			x.commit()
		}),
		txnBroken("the successor got the same epoch", judge.KindFencedCommit, "", func(s *txnStory) {
			x, start := overtaken(s)
			start.Granted = &x.sent
			x.commit()
		}),
		txnBroken("an epoch falls", judge.KindProducerEpochBack, "follow records of its epoch 1", func(s *txnStory) {
			old := s.begin().write(0).commit()
			s.start("txn-1.2")
			s.begin().write(0).commit().show(0)
			old.spans[0].Offset = 20
			old.show(0)
		}),
		txnOpen("no replaced producer got to its commit", "none asked to commit", func(s *txnStory) {
			x, _ := overtaken(s)
			x.record()
		}),
		txnCase{"no fencing", func(*txnStory) {}, judge.NotApplicable, "no producer asked", nil},
	)
}

// watch looks at the last stable offsets each second. All is stable, but for what is stuck.
func (s *txnStory) watch(seconds int, interval time.Duration, ended int64) {
	for range seconds {
		look := &history.StableOffsetsOp{AbortInterval: int64(interval), Ended: ended}
		for p, high := range s.high {
			look.Partitions = append(look.Partitions, history.StableOffset{TopicPartition: output(int32(p)), Stable: high - s.stuck[p], High: high})
		}
		s.add("admin", look)
		s.wait(time.Second)
	}
}

func TestTxnHanging(t *testing.T) {
	// The bound is 21 s: a timeout of 10 s, the interval, and the recovery.
	blocked := func(seconds int, interval time.Duration, more func(s *txnStory, from int64)) func(*txnStory) {
		return func(s *txnStory) {
			s.watch(1, interval, 0)
			s.begin().write(2).record().stuck[2] = 3
			more(s, s.Now)
			s.watch(seconds, interval, 0)
			s.stuck[2] = 0
			s.watch(1, interval, s.Now)
		}
	}
	calm := func(*txnStory, int64) {}
	erase := func(s *txnStory) {
		s.Enter(1, 1, judgetest.Changes("set_partition_isr", history.PartitionChange{Topic: "out", Partition: 2, Leader: 3, ISR: []int32{3}}), 1, 2, 3)
		s.Strikes(chaos.DiskLoss, []int32{3}, judgetest.Idly, func() { s.Registers(3) })
	}
	// The log is lost with its open transaction, and much later another is open at the same offset.
	refilled := func(seconds int) func(*txnStory) {
		return blocked(seconds, time.Second, func(s *txnStory, _ int64) {
			s.watch(1, time.Second, 0)
			erase(s)
			high := s.high[2]
			s.high[2], s.stuck[2] = 0, 0
			s.watch(40, time.Second, 0)
			s.high[2], s.stuck[2] = high, 3
		})
	}
	under := func(kind string) func(*txnStory, int64) {
		return func(s *txnStory, from int64) {
			s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: kind, Asked: from + 5e9, Healed: from + 30e9})
		}
	}
	atEnd := func(seconds int) func(*txnStory) {
		return func(s *txnStory) {
			s.watch(1, 0, 0)
			for _, fate := range []string{"retried", "read", "hangs"} {
				x := s.begin().write(2)
				deliver := s.holdLast(s.Ops[len(s.Ops)-1])
				switch fate {
				case "retried":
					x.write(2)
				case "read":
					x.show(0)
				}
				x.abort()
				deliver()
			}
			s.stuck[2] = 3
			s.watch(seconds, 0, s.Now)
		}
	}
	judgeTxnCases(t, TxnHangingID,
		txnHolds("it times out", blocked(21, time.Second, calm)),
		txnBroken("it times out late", judge.KindTxnOverdue, "for 23s; its timeout allows 21s without faults; probably T1.3", blocked(24, time.Second, calm)),
		txnHolds("its offset was given anew", refilled(3)),
		txnBroken("it is late at that offset", judge.KindTxnOverdue, "", refilled(24)),
		txnHolds("the interval is not known", blocked(60, 0, calm)),
		txnBroken("no interval is that long", judge.KindTxnOverdue, "", blocked(150, 0, calm)),
		txnHolds("a node is down meanwhile", blocked(50, time.Second, under(chaos.Kill))),
		txnBroken("it outlasts the node's return", judge.KindTxnOverdue, "", blocked(54, time.Second, under(chaos.Kill))),
		txnBroken("faults of requests are no excuse", judge.KindTxnOverdue, "", blocked(24, time.Second, under(chaos.RequestDrop))),
		txnHolds("the machine stalls", blocked(24, time.Second, func(s *txnStory, from int64) { s.Event(0, &history.Stall{Nanos: 8e9}).Time = from + 20e9 })),
		txnHolds("some transaction is always open", func(s *txnStory) {
			for range 40 {
				s.begin().write(2).commit().stuck[2] = 3
				s.watch(1, time.Second, 0)
			}
			s.stuck[2] = 0
			s.watch(1, time.Second, s.Now)
		}),
		txnBroken("a late write hangs", judge.KindHanging, "probably T1.5, whose write (Produce v9) arrived", atEnd(30)),
		txnOpen("the wait at the end was cut short", "too early", atEnd(5)),
		txnOpen("no write reached a broker", "no transaction wrote", func(s *txnStory) {
			s.high = [3]int64{}
			s.watch(1, 0, s.Now)
		}),
		txnOpen("the ids were not initialised", "not initialised", func(s *txnStory) { s.watch(30, time.Second, 0) }),
		txnOpen("a leader does not answer at the end", "out-0 could not be read at the end", func(s *txnStory) {
			s.watch(1, 0, 0)
			s.add("admin", &history.StableOffsetsOp{Ended: s.Now})
		}),
	)
}

func TestExactlyOnce(t *testing.T) {
	copied := func(final int64, from ...int64) func(*txnStory) {
		return func(s *txnStory) {
			for _, offset := range from {
				s.copies(offset).abort() // processed twice
				s.copies(offset).commit().show(0)
			}
			s.fetch(final)
		}
	}
	input := func(s *txnStory, logStart int64) {
		s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, Replicas: []int32{1}}}
		s.Op(history.Operation{Node: 1, Drain: &history.DrainOp{Topic: "orders", Replica: 1, End: true, LogStart: logStart}})
	}
	judgeTxnCases(t, ExactlyOnceID,
		txnHolds("processed twice, committed once", copied(6, 0, 2, 4)),
		txnBroken("twice", judge.KindCopiedTwice, "1 record of orders-0 (offset 1) twice, from the transactions T1.4 and T1.6", copied(3, 0, 1)),
		txnBroken("a gap", judge.KindNotCopied, "lacks 2 records of orders-0 (offsets 2 to 3)", copied(6, 0, 4)),
		txnBroken("the first are missing", judge.KindNotCopied, "offsets 0 to 1", copied(4, 2)),
		txnBroken("the last are missing", judge.KindNotCopied, "offsets 2 to 3", copied(4, 0)),
		txnBroken("output without offsets", judge.KindCopiedAhead, "would go on from offset 2", copied(2, 0, 2)),
		txnBroken("a partition without output", judge.KindNotCopied, "orders-1", func(s *txnStory) {
			copied(2, 0)(s)
			s.fetched.Offsets = append(s.fetched.Offsets, s.fetched.Offsets[0])
			s.fetched.Offsets[1].Partition = 1
		}),
		txnOpen("the output hangs", "open transaction", func(s *txnStory) { copied(4, 0)(s); s.stuck[0] = 1 }),
		txnOpen("no final fetch", "could not be fetched", func(s *txnStory) { s.copies(0).commit().show(0) }),
		txnOpen("the input lost records", "the input orders-0 lost records", func(s *txnStory) {
			copied(3, 0, 1)(s)
			s.Op(history.Operation{Node: 1, Produce: &history.ProduceOp{Topic: "orders", Producer: 1, Incarnation: 1, Count: 1, Acks: -1, Offsets: []int64{1}}})
			input(s, 0)
		}),
		txnOpen("retention passed the gap", "retention", func(s *txnStory) { copied(6, 0, 4)(s); input(s, 4) }),
		txnBroken("retention did not get there", judge.KindNotCopied, "", func(s *txnStory) { copied(6, 0, 4)(s); input(s, 3) }),
		txnOpen("the pipeline never started", "committed no record", func(*txnStory) {}),
		txnCase{"only other groups ran", func(s *txnStory) { s.add("m", &history.MemberOp{Group: "g"}) }, judge.NotApplicable, "no pipeline", nil},
	)
	s := newTxnStory()
	s.Run.Payloads = s.Run.Payloads[:len(s.Run.Payloads)-1]
	if v, judged := s.verdicts(nil)[ExactlyOnceID]; judged {
		t.Errorf("a run without groups has the verdict %+v", v)
	}
}

// The flaw is named only by evidence. Otherwise a new bug would pass for a known one.
func TestALateEndTxnIsNamedOnlyIfItExplainsTheViolation(t *testing.T) {
	unanswered := func(op *history.Operation) {
		op.Outcome, op.Complete, op.Attempt().Fate, op.Attempt().Delivered = history.Unknown, op.Invoke+1, "", 0
	}
	for _, c := range []struct {
		name    string
		commit  bool // the late request; the next transaction ends the other way
		visible int  // which of its two writes
		change  func(late *history.Operation)
		says    string // "": not known
	}{
		{"a late abort", false, 1, nil, "the abort of T1.3 (EndTxn v4) arrived 8ms late, and aborted this transaction instead"},
		{"a late commit", true, 0, nil, "and committed this transaction instead"},
		{"no answer", false, 1, unanswered, "had no answer"},
		{"no answer, and the damage is another", false, 0, unanswered, ""},
		{"version 5", false, 1, func(op *history.Operation) { op.Attempt().Version = 5 }, ""},
		{"another epoch", false, 1, func(op *history.Operation) { request(op).Sent.Epoch-- }, ""},
		{"it asked for the opposite", false, 1, func(op *history.Operation) { request(op).Commit = true }, ""},
		{"refused", false, 1, func(op *history.Operation) { op.Outcome, op.Attempt().Code = history.Unknown, invalidTxnState }, ""},
		{"delivered before", false, 1, func(op *history.Operation) { op.Attempt().Delivered, op.Complete = op.Invoke+1, op.Invoke+2 }, ""},
		{"delivered afterwards", false, 1, func(op *history.Operation) { op.Attempt().Delivered, op.Complete = op.Invoke+1e9, op.Invoke+2e9 }, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newTxnStory()
			first := s.begin().write(2)
			deliver := first.hold(c.commit)
			first.end(c.commit, 0)
			if first.record(); c.commit {
				first.show(0)
			}
			second := s.begin().write(0)
			late := deliver()
			second.write(1).end(!c.commit, 0)
			second.record().show(c.visible)
			if c.change != nil {
				c.change(late)
			}
			s.finalRead()
			v := s.verdicts(nil)[TxnAtomicID]
			if len(v.Violations) != 1 {
				t.Fatalf("%+v", v)
			}
			x := v.Violations[0]
			if known := x.Facts.KnownFlaw == "KAFKA-17754"; known != (c.says != "") || !strings.Contains(x.Sentence, c.says) {
				t.Errorf("known flaw %q: %s", x.Facts.KnownFlaw, x.Sentence)
			}
			if c.change != nil {
				return
			}
			at := slices.Index(x.Evidence, judge.OperationLine(late))
			if at < 1 || !strings.Contains(x.Evidence[at-1], `"Produce"`) || !strings.Contains(x.Evidence[at+1], `"Produce"`) || x.Facts.Cause == nil || x.Facts.Request != late.ID {
				t.Errorf("the late request has no cause, or does not stand between the writes:\n%s", strings.Join(x.Evidence, "\n"))
			}
		})
	}
}

func TestUnexpectedErrorsOfAttempts(t *testing.T) {
	const unexpectedError = "UNKNOWN_SERVER_ERROR (-1)"
	errs := func(kind history.Request, attached, disturbed bool) func(*txnStory) {
		return func(s *txnStory) {
			if s.Run.Server = (&history.Server{MetadataLog: true}); attached {
				s.Run.Server, s.Run.Attached = nil, &history.Attached{}
			}
			s.Run.Phases = append(s.Run.Phases, history.Phase{Name: "drain", Start: s.Now + 60e9, End: s.Now + 61e9})
			if disturbed {
				s.Faults = append(s.Faults, &history.Fault{ID: 1, Kind: chaos.Kill, Asked: s.Now, Healed: s.Now + 1e9})
			}
			x := s.begin()
			op := x.request(kind, 9)
			op.Outcome, op.Error, request(op).Code = history.Unknown, unexpectedError, -1
			x.record()
			whole := s.Ops[len(s.Ops)-1]
			whole.Outcome, whole.Error = history.Failed, unexpectedError
		}
	}
	excused := func(name string, build func(*txnStory)) txnCase {
		return txnCase{name, build, judge.NotApplicable, "not enough data", nil}
	}
	judgeTxnCases(t, liveness.ErrorsQuietID,
		txnBroken("a write in the first second", judge.KindUnexpected, "n1 met an error that it did not expect: it answered Produce v9 of transaction T1.3", errs(history.RequestProduce, false, false)),
		txnBroken("the same on an attached cluster", judge.KindUnexpected, "", errs(history.RequestProduce, true, false)),
		txnBroken("a write during a fault", judge.KindUnexpected, "", errs(history.RequestProduce, false, true)),
		excused("the same on a server that is not known", errs(history.RequestProduce, true, true)),
		excused("EndTxn during a fault", errs(history.RequestEndTxn, false, true)),
		txnBroken("EndTxn without one", judge.KindUnexpected, "EndTxn v9", errs(history.RequestEndTxn, false, false)),
	)
}

func TestCoverageCountsAbortsAndTxnFailovers(t *testing.T) {
	for _, attached := range []*history.Attached{nil, {}} {
		s := newTxnStory()
		s.Run.Attached, s.Run.Minimums = attached, history.Minimums{Aborts: 2, TxnFailovers: 2}
		s.begin().abort()
		s.begin().write(0).abort().Writes[0].Outcome = history.Unknown
		x := s.begin()
		x.request(history.RequestProduce, 9).Node = 3
		x.end(true, notCoordinator).Node = 3
		x.end(true, 0).Node = 2
		got := s.verdicts(nil)[coverage.CoverageID]
		for _, want := range []judge.Measure{{Name: "aborted transactions", Seen: 1, Needed: 2}, {Name: coverage.RowTxnFailovers, Seen: 1, Needed: 2}} {
			if !slices.Contains(got.Measures, want) {
				t.Errorf("%+v is not in %+v", want, got.Measures)
			}
		}
	}
}

// Markers and aborted records leave gaps in the topics of transactions, and only there.
func TestAHoleInARecordTopicIsFoundBesideTransactions(t *testing.T) {
	for _, hole := range []bool{false, true} {
		plain := judgetest.NewLedgerStory()
		plain.Send(1, 3)
		if hole {
			plain.Logs[3][1] = judgetest.Record{Bad: "hole"}
		}
		for n := int32(1); n <= 3; n++ {
			plain.Drain(n, 0, 3, 3, true)
		}
		s := newTxnStory()
		s.finalRead()
		s.Run.RecordTopics, s.Ops = plain.Run.RecordTopics, append(s.Ops, plain.Ops...)
		got := s.verdicts(nil)
		judgetest.Wants(t, got[TxnAtomicID], judge.Holds, "")
		if hole {
			judgetest.Wants(t, got[records.AckedRecordsID], judge.Violated, "no record at offset 1", records.KindHole)
		} else {
			judgetest.Wants(t, got[records.AckedRecordsID], judge.Holds, "")
		}
	}
}

// Under load, most late requests come while the coordinator still refuses the next transaction.
func TestAnEndTxnThatCameBeforeTheTransactionWasOpenIsNotBlamed(t *testing.T) {
	const concurrentTransactions = 51
	s := newTxnStory()
	first := s.begin().write(2)
	deliver := first.hold(false)
	first.abort()
	second := s.begin()
	refusal := second.request(history.RequestAddPartitions, 3)
	refusal.Outcome, refusal.Attempt().Code = history.Unknown, concurrentTransactions
	deliver()
	second.write(0, 1).commit().show(1)
	s.finalRead()
	v := s.verdicts(nil)[TxnAtomicID]
	if judgetest.Wants(t, v, judge.Violated, "is torn", judge.KindTorn); strings.Contains(v.Reason, "EndTxn") {
		t.Error(v.Reason)
	}
}
