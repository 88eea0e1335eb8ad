package checkers

import (
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
)

// loses takes the only in-sync copy of a partition.
func (s *txnStory) loses(topic string) {
	s.enter(1, 1, changes("set_partition_isr", history.PartitionChange{Topic: topic, Leader: 3, ISR: []int32{3}}), 1, 2, 3)
	s.strikes(chaos.DiskLoss, []int32{3}, idly, func() { s.registers(3) })
}

func TestALostCoordinatorLogCoversNoLaterTransaction(t *testing.T) {
	const log, why = "__transaction_state", "a coordinator has lost its log"
	judgeTxnCases(t, TxnAtomic,
		txnOpen("open at the loss", why, func(s *txnStory) {
			x := s.begin().write(0, 1)
			s.loses(log)
			x.commit().show(1)
		}),
		txnBroken("begun afterwards", KindTorn, "", func(s *txnStory) { s.loses(log); s.begin().write(0, 1).commit().show(1) }),
	)
	hangs := func(before, after func(*txnStory)) func(*txnStory) {
		return func(s *txnStory) {
			before(s)
			s.watch(1, 0, 0)
			s.abandons(1, 0)
			after(s)
			s.watch(15, 0, s.now)
		}
	}
	lose, rest := func(s *txnStory) { s.loses(log) }, func(*txnStory) {}
	judgeTxnCases(t, TxnHanging,
		txnOpen("open at the loss", why, hangs(rest, lose)),
		txnBroken("begun afterwards", KindHanging, "", hangs(lose, rest)),
	)
}

func TestALostInputCoversNoLaterCopy(t *testing.T) {
	judgeTxnCases(t, ExactlyOnce,
		txnOpen("its offsets were given anew", "records of orders-0 are exempt", func(s *txnStory) {
			s.copies(0).commit().show(0).loses("orders")
			s.copies(0).commit().show(0).fetch(2)
		}),
		txnBroken("both copies came afterwards", KindCopiedTwice, "", func(s *txnStory) {
			s.loses("orders")
			s.copies(0).commit().show(0).copies(0).commit().show(0).fetch(2)
		}),
	)
}

func TestOnlyAMachineThatWasStarvedMeanwhileExcusesAWait(t *testing.T) {
	for _, checker := range []string{TxnHanging, ReadCommitted} {
		for starved, want := range map[time.Duration]Outcome{time.Minute: Inconclusive, 5 * time.Second: Violated} {
			s := newTxnStory()
			s.commitsUnread(1)
			s.metrics = []*history.Metric{{Time: s.now + int64(starved), Interval: int64(starved), CPUPressure: 100}}
			s.abandons(30, time.Second)
			s.stuck[2] = 0
			s.watch(1, time.Second, s.now)
			s.finalRead()
			if v := s.verdicts(nil)[checker]; v.Outcome != want || want == Inconclusive && v.Excused[0].Excuse != excuseStarvation {
				t.Errorf("%s, starved for %s: %s: %s", checker, starved, v.Outcome, v.Reason)
			}
		}
	}
}

func TestACutHistoryCoversOnlyWhatRestsOnAnAbsence(t *testing.T) {
	cut := func(build func(*txnStory)) func(*txnStory) {
		return func(s *txnStory) { build(s); s.run.HistoryCut = true }
	}
	judgeTxnCases(t, ReadCommitted,
		txnOpen("stuck", "; the history is cut", cut(func(s *txnStory) { s.commitsUnread(12) })),
		txnOpen("skipped", "; the history is cut", cut(func(s *txnStory) { s.commitsUnread(2).read(0) })),
		txnBroken("aborted", KindAbortedRead, "", cut(func(s *txnStory) { s.begin().write(0).read(0).abort() })),
	)
}

// An abandoned transaction times out after 10 s. From 5 s on, a node is away for 10 s of each 18.
func TestATimeOutThatNeverComesDoesNotHold(t *testing.T) {
	amidFaults := func(seconds int, interval time.Duration, faults int, timesOut bool) func(*txnStory) {
		return func(s *txnStory) {
			s.watch(1, interval, 0)
			for i := range faults {
				from := s.now + int64(5+18*i)*nanosOfSecond
				s.faults = append(s.faults, &history.Fault{ID: i + 1, Kind: chaos.Pause, Asked: from, Healed: from + 10e9})
			}
			s.abandons(seconds, interval)
			if s.stuck[2] = 0; timesOut {
				s.watch(1, interval, 0)
			}
			s.start("txn-1.2")
			s.watch(1, interval, s.now)
		}
	}
	judgeTxnCases(t, TxnHanging,
		txnCase{"one pause between faults", amidFaults(30, time.Second, 2, false), Holds, string(excuseFaultTime), nil},
		txnOpen("three pauses", "never timed out", amidFaults(60, time.Second, 4, false)),
		txnHolds("it times out at last", amidFaults(60, time.Second, 4, true)),
		txnBroken("the faults end", KindTxnOverdue, "", amidFaults(60, time.Second, 2, false)),
		txnCase{"the interval is not known", amidFaults(30, 0, 0, false), Holds, string(excuseAbortInterval), nil},
		txnOpen("it outlasts Kafka's default", "T1.3 was abandoned and never timed out", amidFaults(40, 0, 0, false)),
	)
}
