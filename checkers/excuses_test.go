package checkers

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// underEveryExcuse judges a history as if a quota had throttled each operation, on a starved
// machine.
func underEveryExcuse(s *judgetest.Story) *Report {
	f := NewFeeder(&s.Run)
	for _, x := range s.Faults {
		f.Fault(x)
	}
	for _, op := range s.Ops {
		op.Throttle = 60 * judgetest.Second
		f.Operation(op)
	}
	for _, e := range s.Events {
		f.Event(e)
	}
	begin, end := s.Run.Phases[0].Start, s.Run.Phases[len(s.Run.Phases)-1].End
	f.Metric(&history.Metric{Time: end, Interval: end - begin, CPUPressure: 100})
	return f.Report()
}

// Quotas and starvation explain lateness. They explain no wrong answer, and no lost record.
func TestNoExcuseHidesAWrongAnswer(t *testing.T) {
	longtest.Medium(t)
	for _, checker := range []string{AckedRecords, NoDuplicates, RecordOrder, "replica-agreement", "phantom-read", "high-watermark", ErrorsQuiet} {
		for _, m := range mutations[checker] {
			if m.Kind == "" || m.Name == staleOnBrokerZero {
				continue
			}
			s := recorded(t, filepath.Join(recordedDir, "profile"))
			s.Run.Version = ""
			m.Change(s)
			got := verdictIn(underEveryExcuse(s), checker)
			// Starvation may cause failures. Then the run proves nothing, so it must not hold.
			starved := m.Kind == judge.KindFailingInQuiet && got.Outcome == Inconclusive && strings.Contains(got.Reason, "short of CPU")
			if !m.Noticed(got) && !starved {
				t.Errorf("%s, %s: %s: %s", checker, m.Name, got.Outcome, got.Reason)
			}
		}
	}
}

// A quota slows clients, not the controller. Starvation may, but then nothing was proven.
func TestNoExcuseLetsALateFailoverHold(t *testing.T) {
	for _, m := range mutations[Recovery] {
		if m.Kind == judge.KindWriteLate {
			continue
		}
		s := recorded(t, filepath.Join(recordedDir, "profile"))
		s.Run.Version = ""
		m.Change(s)
		if got := verdictIn(underEveryExcuse(s), Recovery); got.Outcome != Inconclusive || !strings.Contains(got.Reason, "short of CPU") {
			t.Errorf("%s: %s: %s", m.Name, got.Outcome, got.Reason)
		}
	}
}

// Kafka discards a throttled fetch, so a tight quota can keep every record from the consumers.
func TestConsumersThatAQuotaKeptFromAllRecordsDoNotHold(t *testing.T) {
	s := recorded(t, filepath.Join(recordedDir, "profile"))
	eachOp(isFetch, func(op *history.Operation) {
		op.Outcome, op.Error = history.OK, ""
		op.Consume = &history.ConsumeOp{Topic: op.Consume.Topic, Partition: op.Consume.Partition, LeaderEpoch: -1, High: -1}
	})(s)
	if r := underEveryExcuse(s); r.Outcome != Inconclusive || !strings.Contains(r.Sentence, "consumer_byte_rate") {
		t.Errorf("%s: %s", r.Outcome, r.Sentence)
	}
}

func TestTheReportSaysWhatWasExcused(t *testing.T) {
	s := judgetest.NewLedgerStory()
	s.Run.Phases = []history.Phase{{Name: "start", Start: 1, End: 2}}
	s.Created()
	s.Send(1, 2)
	s.Store(judgetest.Record{Producer: 1})
	s.LastLosesPower(2, chaos.PowerLoss)
	back := s.Events[len(s.Events)-3].Time
	s.Send(1, 1)
	s.Idempotent(1)
	s.DrainAll()
	r := reportOf(s.Story)
	want := []Excused{{
		Kind: judge.KindDuplicate, Excuse: judge.ExcuseUnsynced, Ruling: RulingTolerated, Count: 1, Place: "orders-0", From: 1, To: back,
		Why:     "records of orders-0 are exempt, because they were not synced: n2 was the last in-sync replica of orders-0 when it came back after fault 1, power-loss of n2",
		Example: "orders-0 holds sequence 0 of the idempotent producer 1.1 twice: at 0, and again at 2 on n1",
	}}
	if d := cmp.Diff(want, verdictIn(r, NoDuplicates).Excused); d != "" || !strings.HasSuffix(r.Sentence, "; excused: 1 by unsynced-loss") {
		t.Errorf("%s\n%s", r.Sentence, d)
	}
}
