package txn

import (
	"testing"
	"time"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// loses takes the only in-sync copy of a partition.
func (s *txnStory) loses(topic string) {
	s.Enter(1, 1, judgetest.Changes("set_partition_isr", history.PartitionChange{Topic: topic, Leader: 3, ISR: []int32{3}}), 1, 2, 3)
	s.Strikes(chaos.DiskLoss, []int32{3}, judgetest.Idly, func() { s.Registers(3) })
}

func TestALostCoordinatorLogCoversNoLaterTransaction(t *testing.T) {
	const log, why = "__transaction_state", "a coordinator has lost its log"
	judgeTxnCases(t, TxnAtomicID,
		txnOpen("open at the loss", why, func(s *txnStory) {
			x := s.begin().write(0, 1)
			s.loses(log)
			x.commit().show(1)
		}),
		txnBroken("begun afterwards", judge.KindTorn, "", func(s *txnStory) { s.loses(log); s.begin().write(0, 1).commit().show(1) }),
	)
	hangs := func(before, after func(*txnStory)) func(*txnStory) {
		return func(s *txnStory) {
			before(s)
			s.watch(1, 0, 0)
			s.abandons(1, 0)
			after(s)
			s.watch(15, 0, s.Now)
		}
	}
	lose, rest := func(s *txnStory) { s.loses(log) }, func(*txnStory) {}
	judgeTxnCases(t, TxnHangingID,
		txnOpen("open at the loss", why, hangs(rest, lose)),
		txnBroken("begun afterwards", judge.KindHanging, "", hangs(lose, rest)),
	)
}

func TestALostInputCoversNoLaterCopy(t *testing.T) {
	judgeTxnCases(t, ExactlyOnceID,
		txnOpen("its offsets were given anew", "records of orders-0 are exempt", func(s *txnStory) {
			s.copies(0).commit().show(0).loses("orders")
			s.copies(0).commit().show(0).fetch(2)
		}),
		txnBroken("both copies came afterwards", judge.KindCopiedTwice, "", func(s *txnStory) {
			s.loses("orders")
			s.copies(0).commit().show(0).copies(0).commit().show(0).fetch(2)
		}),
	)
}

func TestOnlyAMachineThatWasStarvedMeanwhileExcusesAWait(t *testing.T) {
	for _, checker := range []string{TxnHangingID, ReadCommittedID} {
		for starved, want := range map[time.Duration]judge.Outcome{time.Minute: judge.Inconclusive, 5 * time.Second: judge.Violated} {
			s := newTxnStory()
			s.commitsUnread(1)
			s.metrics = []*history.Metric{{Time: s.Now + int64(starved), Interval: int64(starved), CPUPressure: 100}}
			s.abandons(30, time.Second)
			s.stuck[2] = 0
			s.watch(1, time.Second, s.Now)
			s.finalRead()
			if v := s.verdicts(nil)[checker]; v.Outcome != want || want == judge.Inconclusive && v.Excused[0].Excuse != judge.ExcuseStarvation {
				t.Errorf("%s, starved for %s: %s: %s", checker, starved, v.Outcome, v.Reason)
			}
		}
	}
}

func TestACutHistoryCoversOnlyWhatRestsOnAnAbsence(t *testing.T) {
	cut := func(build func(*txnStory)) func(*txnStory) {
		return func(s *txnStory) { build(s); s.Run.HistoryCut = true }
	}
	judgeTxnCases(t, ReadCommittedID,
		txnOpen("stuck", "; the history is cut", cut(func(s *txnStory) { s.commitsUnread(12) })),
		txnOpen("skipped", "; the history is cut", cut(func(s *txnStory) { s.commitsUnread(2).read(0) })),
		txnBroken("aborted", judge.KindAbortedRead, "", cut(func(s *txnStory) { s.begin().write(0).read(0).abort() })),
	)
}

// An abandoned transaction times out after 10 s. From 5 s on, a node is away for 10 s of each 18.
func TestATimeOutThatNeverComesDoesNotHold(t *testing.T) {
	amidFaults := func(seconds int, interval time.Duration, faults int, timesOut bool) func(*txnStory) {
		return func(s *txnStory) {
			s.watch(1, interval, 0)
			for i := range faults {
				from := s.Now + int64(5+18*i)*judge.NanosOfSecond
				s.Faults = append(s.Faults, &history.Fault{ID: i + 1, Kind: chaos.Pause, Asked: from, Healed: from + 10e9})
			}
			s.abandons(seconds, interval)
			if s.stuck[2] = 0; timesOut {
				s.watch(1, interval, 0)
			}
			s.start("txn-1.2")
			s.watch(1, interval, s.Now)
		}
	}
	judgeTxnCases(t, TxnHangingID,
		txnCase{"one pause between faults", amidFaults(30, time.Second, 2, false), judge.Holds, string(judge.ExcuseFaultTime), nil},
		txnOpen("three pauses", "never timed out", amidFaults(60, time.Second, 4, false)),
		txnHolds("it times out at last", amidFaults(60, time.Second, 4, true)),
		txnBroken("the faults end", judge.KindTxnOverdue, "", amidFaults(60, time.Second, 2, false)),
		txnCase{"the interval is not known", amidFaults(30, 0, 0, false), judge.Holds, string(judge.ExcuseAbortInterval), nil},
		txnOpen("it outlasts Kafka's default", "T1.3 was abandoned and never timed out", amidFaults(40, 0, 0, false)),
	)
}

func TestALoneLeaderCoversNoCommittedTransaction(t *testing.T) {
	handedOver := func(shown ...int) func(*txnStory) {
		return func(s *txnStory) {
			x := s.begin().write(0, 1).commit()
			enter := func(leader, epoch, member int32, end int64) {
				s.Enter(1, 1, judgetest.Changes("change_isr", history.PartitionChange{Topic: "out", Leader: leader, LeaderEpoch: epoch, ISR: []int32{member}}), 1, 2, 3)
				if leader > 0 {
					s.Event(leader, &history.Partition{Topic: "out", Role: judge.PartitionRoleLeader, LeaderEpoch: epoch, HighWatermark: end, LogEnd: end})
				}
			}
			enter(3, 1, 3, 8)
			s.Strikes(chaos.DiskLoss, []int32{3}, judgetest.Idly, func() { enter(-1, 2, 2, 0); s.Registers(3) })
			enter(2, 3, 2, 0)
			x.show(shown...)
		}
	}
	judgeTxnCases(t, TxnAtomicID,
		txnBroken("torn", judge.KindTorn, "out-0", handedOver(1)),
		txnBroken("lost", judge.KindCommitLost, "out-0", handedOver()),
	)
}
