package checkers

import (
	"path/filepath"
	"strings"
	"testing"

	"soak/history"
)

// underEveryExcuse judges a history as if a quota had throttled each operation, on a starved
// machine.
func (s *story) underEveryExcuse() *Report {
	f := NewFeeder(&s.run)
	for _, x := range s.faults {
		f.Fault(x)
	}
	for _, op := range s.ops {
		op.Throttle = 60 * second
		f.Operation(op)
	}
	for _, e := range s.events {
		f.Event(e)
	}
	begin, end := s.run.Phases[0].Start, s.run.Phases[len(s.run.Phases)-1].End
	f.Metric(&history.Metric{Time: end, Interval: end - begin, CPUPressure: 100})
	return f.Report()
}

// Quotas and starvation explain lateness. They explain no wrong answer, and no lost record.
func TestNoExcuseHidesAWrongAnswer(t *testing.T) {
	for _, checker := range []string{AckedRecords, NoDuplicates, RecordOrder, ReplicaAgreement, PhantomRead, HighWatermark, ErrorsQuiet} {
		for _, m := range mutations[checker] {
			if m.kind == "" || m.name == staleOnBrokerZero {
				continue
			}
			s := recorded(t, filepath.Join(recordedDir, "profile"))
			s.run.Version = ""
			m.change(s)
			got := verdictIn(s.underEveryExcuse(), checker)
			// Starvation may cause failures. Then the run proves nothing, so it must not hold.
			starved := m.kind == KindFailingInQuiet && got.Outcome == Inconclusive && strings.Contains(got.Reason, "starved")
			if !m.noticed(got) && !starved {
				t.Errorf("%s, %s: %s: %s", checker, m.name, got.Outcome, got.Reason)
			}
		}
	}
}

// A quota slows clients, not the controller. Starvation may, but then nothing was proven.
func TestNoExcuseLetsALateFailoverHold(t *testing.T) {
	for _, m := range mutations[Recovery] {
		if m.kind == KindWriteLate {
			continue
		}
		s := recorded(t, filepath.Join(recordedDir, "profile"))
		s.run.Version = ""
		m.change(s)
		if got := verdictIn(s.underEveryExcuse(), Recovery); got.Outcome != Inconclusive || !strings.Contains(got.Reason, "starved") {
			t.Errorf("%s: %s: %s", m.name, got.Outcome, got.Reason)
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
	if r := s.underEveryExcuse(); r.Outcome != Inconclusive || !strings.Contains(r.Sentence, "consumer_byte_rate") {
		t.Errorf("%s: %s", r.Outcome, r.Sentence)
	}
}
