package responses

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
)

// Violations that too wide an excuse would hide.

// lasts adds a fault of n1, and waits for its healing and for two seconds more.
func (s story) lasts(kind string, seconds int64) {
	s.fault(kind, 1)
	s.wait(seconds)
	s.Faults[len(s.Faults)-1].Healed = s.Tick()
	s.wait(2)
}

func TestOnlyWhatHoldsARequestUpProlongsItsExcuse(t *testing.T) {
	simulated := func() story {
		s := newStory()
		s.asks(kmsg.ApiVersions, nil, traffic.Exchange{})
		return s
	}
	for name, c := range map[string]struct {
		on          func() story
		first, then string
		excused     bool
	}{
		"pauses":                  {simulated, chaos.Pause, chaos.Pause, true},
		"a kill":                  {simulated, chaos.Kill, chaos.Pause, false},
		"resets":                  {simulated, chaos.Pause, chaos.Reset, false},
		"a kill of a real node":   {onKafka, chaos.Kill, chaos.Pause, false},
		"a proxy outlives a kill": {onKafka, chaos.ClientsCut, chaos.ClientsCut, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.on()
			s.asks(kmsg.InitProducerID, nil, traffic.Exchange{TransactionalID: "t", Timeout: 10_000, Producer: history.ProducerEpoch{ID: -1}, Ending: traffic.Abandoned})
			s.lasts(c.first, 3)
			if c.first == chaos.ClientsCut {
				s.lasts(chaos.Kill, 3)
			}
			for range 30 {
				s.lasts(c.then, 3)
			}
			s.inits(1)
			s.asks(kmsg.AddOffsetsToTxn, kerr.ProducerFenced, producer)
			if c.excused {
				judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "1 error had a reason")
			} else {
				judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "nobody had asked for a newer one", judge.KindFatalError)
			}
		})
	}
}

func TestAValidRequestIsNotInvalid(t *testing.T) {
	own := traffic.Item{Topic: "own", Partition: -1}
	for _, s := range []story{newStory(), onKafka()} {
		s.asks(kmsg.CreateTopics, kerr.InvalidRequest, traffic.Exchange{}, own, own)
		s.asks(kmsg.CreateTopics, kerr.InvalidConfig, traffic.Exchange{}, orders)
		s.asks(kmsg.DescribeConfigs, kerr.InvalidRequest, traffic.Exchange{}, traffic.Item{Key: "g", Partition: -1})
		judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "1 error had a reason; the evidence cannot tell for 2 more")
		s.asks(kmsg.IncrementalAlterConfigs, kerr.InvalidConfig, traffic.Exchange{}, own)
		s.asks(kmsg.DeleteRecords, kerr.PolicyViolation, traffic.Exchange{}, own)
		judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "built the request to be valid", judge.KindFatalError, judge.KindFatalError)
		s.Run.Steered = true
		judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "cannot tell for 4 more")
	}
}

func TestAFailedHarnessHidesOnlyTheEnd(t *testing.T) {
	s := newStory()
	s.Run.HarnessError = "disk full"
	s.asks(kmsg.Produce, kerr.NotLeaderForPartition, write, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Inconclusive, "broke off")
	s.wait(20)
	s.commit(1, 0, []int32{1, 2, 3}, 1, 2, 3)
	s.asks(kmsg.Produce, kerr.NotLeaderForPartition, write, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "it led orders-0 throughout", judge.KindGroundless)
}

func TestACutRecordMayLackALongFault(t *testing.T) {
	s := newStory()
	s.asks(kmsg.CreateTopics, kerr.NotController, traffic.Exchange{})
	s.asks(kmsg.Produce, kerr.NotLeaderForPartition, write, orders)
	s.wait(20)
	s.commit(1, 0, []int32{1, 2, 3}, 1, 2, 3)
	s.asks(kmsg.ApiVersions, nil, traffic.Exchange{})
	of := judgetest.Alone(&s.Run)
	judgetest.IntakeOf(of).Incomplete(history.Notes{Truncated: []string{history.HistoryFile}})
	judgetest.Wants(t, judgetest.Feed(Responses.Make(of), s.Story), judge.Violated, "it led orders-0 throughout", judge.KindGroundless)
}

func TestAFaultElsewhereIsNoReason(t *testing.T) {
	tell := func(kind string, node int32, onController bool) judge.Verdict {
		s := newStory()
		s.asks(kmsg.ApiVersions, nil, traffic.Exchange{})
		s.fault(kind, node)
		s.Faults[0].OnRaftLeader = onController
		s.asks(kmsg.CreateTopics, kerr.NotController, traffic.Exchange{})
		return s.Verdict(Responses)
	}
	judgetest.Wants(t, tell(chaos.Partition, 1, false), judge.Holds, "1 error had a reason")
	judgetest.Wants(t, tell(chaos.Kill, 3, true), judge.Holds, "1 error had a reason")
	judgetest.Wants(t, tell(chaos.Kill, 3, false), judge.Holds, oneUntold)
	judgetest.Wants(t, tell(chaos.ClientsCut, 1, true), judge.Violated, "only the links to clients", judge.KindGroundless)
}

func TestWhatIsNotJudgedIsCountedOnce(t *testing.T) {
	s := onKafka()
	s.mismatches(kmsg.Fetch, traffic.BeyondMarks)
	s.asks(kmsg.Heartbeat, nil, traffic.Exchange{Group: "g", Ending: traffic.Broken})
	s.Traffic = append(s.Traffic, &traffic.Record{Tally: &traffic.Tally{Unanswered: 2}})
	v := s.Verdict(Responses)
	judgetest.Wants(t, v, judge.Holds, oneUntold+"; 3 requests got no response")
	if v.Checked != 1 {
		t.Errorf("%d responses count as checked, want 1", v.Checked)
	}
}
