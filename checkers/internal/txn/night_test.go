package txn

import (
	"testing"
	"time"

	"soak/checkers/internal/index"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// judgeTransactions feeds so many transactions, 30 a second, and tears the one in the middle. It
// returns the most memory that the checkers held.
func judgeTransactions(t *testing.T, count int) (most int64) {
	s := newTxnStory()
	s.Run.Phases[0].End = s.Now + int64(24*time.Hour)
	b := index.NewBuilder(&s.Run, &index.Storage{Dirs: []string{t.TempDir()}})
	defer b.Close()
	in := judge.NewIntake(&s.Run, b)
	f := judge.NewPanel(in, judge.Checkers(in.Shared, ofTransactions))
	base, copied := judgetest.Heap(), int64(0)
	flush := func() { // the final read comes in pieces here, or the test itself would hold it all
		for p, log := range s.logs {
			s.add("final", &history.TxnReadOp{TopicPartition: output(int32(p)), Final: true, Spans: log})
			s.logs[p] = nil
		}
		for _, op := range s.Ops {
			f.Operation(op)
		}
		s.Ops = nil
	}
	for i := range count {
		switch {
		case i == count/2:
			s.begin().write(1, 2).commit().show(1).read(1)
		case i%300 == 0:
			refused(s)
		case i%3 == 0:
			s.begin().write(0, 1, 2).abort()
		default:
			s.copies(copied).write(1, 2).commit().show(0, 1, 2).read(0, 1, 2)
			copied += 2
		}
		if i%30 == 0 {
			s.watch(1, time.Second, 0)
			flush()
		}
	}
	s.watch(1, time.Second, s.Now)
	s.fetch(copied)
	s.finalRead()
	s.logs = [3][]history.TxnSpan{}
	flush()
	most = judgetest.Heap() - base
	for x := range transactionsOf(in.Shared) {
		if x.id.Number == uint32(count/2) { // a whole book is loaded now
			most = max(most, judgetest.Heap()-base)
			break
		}
	}
	for _, v := range f.Verdicts(history.Notes{}) {
		if v.Checker == TxnAtomicID {
			judgetest.Wants(t, v, judge.Violated, "is torn", judge.KindTorn)
		} else {
			judgetest.Wants(t, v, judge.Holds, "")
		}
	}
	return most
}

func TestTransactionsAreJudgedAcrossBooks(t *testing.T) { judgeTransactions(t, 8190) }

func TestLongANightOfTransactionsNeedsLittleMemory(t *testing.T) {
	longtest.Mark(t)
	const limit = 48 << 20
	most := judgeTransactions(t, 8*3600*30)
	t.Logf("%d MiB", most>>20)
	if most > limit {
		t.Errorf("judging holds more than %d MiB", limit>>20)
	}
}
