package checkers

import (
	"strings"
	"testing"
	"time"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func quotaReport(s *judgetest.Story) (*Report, map[string]Verdict) {
	f := NewFeeder(&s.Run)
	for _, x := range s.Faults {
		f.Fault(x)
	}
	for _, op := range s.Ops {
		f.Operation(op)
	}
	for _, e := range s.Events {
		f.Event(e)
	}
	r, of := f.Report(), map[string]Verdict{}
	for _, v := range r.Verdicts {
		of[v.Checker] = v
	}
	return r, of
}

func TestAQuotaExcusesOnlyTheTimeOutsThatItCaused(t *testing.T) {
	for name, tc := range map[string]struct {
		err        string
		took, wait time.Duration
		want       Outcome
	}{
		"waited all the time":       {"not acknowledged in time", 4 * time.Second, 5 * time.Second, Holds},
		"short wait, long silence":  {"not acknowledged in time", 4 * time.Second, time.Second, Violated},
		"refused while throttled":   {"KAFKA_STORAGE_ERROR (56)", 4 * time.Second, 5 * time.Second, Violated},
		"hung up on after the wait": {"EOF", 50 * time.Millisecond, 40 * time.Millisecond, Violated},
	} {
		s := judgetest.CalmRun()
		s.Refuse(5, 0, 20*time.Second)
		s.ThrottleFailures(tc.took, tc.wait)
		for _, op := range s.Ops {
			if op.Outcome != history.OK {
				op.Error = tc.err
			}
		}
		if _, of := quotaReport(s); of[ErrorsQuiet].Outcome != tc.want {
			t.Errorf("%s: %s (%s), want %s", name, of[ErrorsQuiet].Outcome, of[ErrorsQuiet].Reason, tc.want)
		}
	}
}

func TestOnlyTheQuotasOwnRefusalOfATopicChangeIsExcused(t *testing.T) {
	for code, want := range map[int16]bool{judge.CodeThrottled: true, 41: false} {
		op := &history.Operation{Outcome: history.Failed, Throttle: 1e9, Meta: &history.MetaOp{Code: code}}
		if judge.FailedByQuota(op) != want {
			t.Errorf("code %d: excused is %v", code, !want)
		}
	}
}

// One write a second fails, from the fault's begin to the end of the run.
func TestTimeBoundsStopOnlyWhileAQuotaHoldsWritesBack(t *testing.T) {
	for wait, accused := range map[time.Duration]bool{2 * time.Second: false, time.Millisecond: true} {
		s := judgetest.LastingFault()
		s.Faults[0].HealAsked -= 10e9
		s.Faults[0].Healed -= 10e9
		s.Mute(10, 60, "not acknowledged in time")
		s.ThrottleFailures(time.Second, wait)
		_, of := quotaReport(s)
		late := false
		for _, v := range of[Recovery].Violations {
			late = late || v.Kind == judge.KindWriteLate
		}
		if (of["progress"].Outcome == Violated) != accused || late != accused {
			t.Errorf("waits of %s: progress: %s; recovery: %s", wait, of["progress"].Reason, of[Recovery].Reason)
		}
	}
}

func TestTheQuotaOfOnePartitionExcusesNoOther(t *testing.T) {
	s := judgetest.LastingFault()
	s.Mute(10, 60, "not acknowledged in time")
	for _, op := range s.Ops {
		if op.Produce.Partition == 0 {
			op.Throttle = 2e9
		}
	}
	if _, of := quotaReport(s); of["progress"].Outcome != Violated {
		t.Errorf("%s: %s", of["progress"].Outcome, of["progress"].Reason)
	}
}

func TestTheVerdictNamesTheQuota(t *testing.T) {
	for want, op := range map[string]*history.Operation{
		"(producer_byte_rate): try --rate 15":              {Produce: &history.ProduceOp{Count: 300}},
		"(consumer_byte_rate): lower --rate":               {Drain: &history.DrainOp{}},
		"(controller_mutation_rate): leave out --metadata": {Meta: &history.MetaOp{Code: judge.CodeThrottled}},
	} {
		op.Outcome, op.Invoke, op.Complete, op.Throttle = history.OK, 1e9, 11e9, 1e6
		f := NewFeeder(&history.Run{Attached: &history.Attached{}})
		f.Operation(op)
		if r := f.Report(); !strings.HasSuffix(r.Sentence, want) || !strings.HasPrefix(r.Notes[0], "a quota throttled 1 ") {
			t.Errorf("%q with notes %q, want %q", r.Sentence, r.Notes, want)
		}
	}
}
