package responses

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
)

// underLoad is a story on another server, whose load goes on beyond all that it tells.
func underLoad() story {
	s := onServer(history.Server{})
	s.Run.Phases = append(s.Run.Phases, history.Phase{Name: "drain", Start: 1000 * second})
	return s
}

// repeats sends a request once in six seconds: more seldom than any streak needs.
func (s story) repeats(times int, key kmsg.Key, code *kerr.Error, x traffic.Exchange, items ...traffic.Item) {
	for range times {
		s.asks(key, code, x, slices.Clone(items)...)
		s.wait(6)
	}
}

var (
	silence = traffic.Exchange{Ending: traffic.Abandoned, Waited: 7 * second}
	hangUp  = traffic.Exchange{Ending: traffic.Broken, Waited: millisecond}
	ownOne  = traffic.Item{Topic: "own", Partition: -1}
)

func TestARequestThatNeverWorksIsAViolation(t *testing.T) {
	for _, c := range []struct {
		key   kmsg.Key
		code  *kerr.Error
		x     traffic.Exchange
		times int
		want  string
	}{
		{kmsg.DescribeGroups, nil, silence, 3, "got no response"},
		{kmsg.DeleteTopics, kerr.RequestTimedOut, traffic.Exchange{}, 3, "got REQUEST_TIMED_OUT"},
		{kmsg.DescribeProducers, nil, hangUp, 3, "ended its connection"},
		{kmsg.ListTransactions, nil, hangUp, 3, "ended its connection"},
		{kmsg.AddOffsetsToTxn, nil, hangUp, 3, "ended its connection"},
		{kmsg.IncrementalAlterConfigs, kerr.InvalidRequest, traffic.Exchange{}, 3, "got INVALID_REQUEST"},
		{kmsg.ListGroups, nil, traffic.Exchange{Ending: traffic.Abandoned, Waited: second}, 20, "got no response"},
		{kmsg.DeleteGroups, kerr.NotCoordinator, traffic.Exchange{}, 20, "got NOT_COORDINATOR"},
	} {
		t.Run(c.key.Name(), func(t *testing.T) {
			s := underLoad()
			s.repeats(c.times-1, c.key, c.code, c.x, ownOne)
			if v := s.Verdict(Responses); v.Outcome == judge.Violated {
				t.Errorf("after too few: %s", v.Reason)
			}
			s.repeats(1, c.key, c.code, c.x, ownOne)
			judgetest.Wants(t, s.Verdict(Responses), judge.Violated, c.want, judge.KindNeverWorks)
			s.asks(c.key, nil, traffic.Exchange{}, ownOne)
			if v := s.Verdict(Responses); v.Outcome == judge.Violated {
				t.Errorf("after a success: %s", v.Reason)
			}
		})
	}
}

func TestEachVersionMustWork(t *testing.T) {
	s := underLoad()
	s.asks(kmsg.Fetch, nil, traffic.Exchange{Version: 12})
	s.repeats(failuresOfVersion, kmsg.Fetch, nil, hangUp)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "Fetch v5 never succeeded", judge.KindNeverWorks)

	// An older run does not say which requests its tallies count.
	s.Traffic = append(s.Traffic, &traffic.Record{Tally: &traffic.Tally{Matched: 2}})
	if v := s.Verdict(Responses); v.Outcome != judge.Holds || len(v.Requests) > 0 {
		t.Errorf("%s: %+v", v.Reason, v.Requests)
	}
	fetch := traffic.Request(kmsg.Fetch)
	s.Traffic = append(s.Traffic, &traffic.Record{Count: &traffic.Count{Request: fetch, Version: 5, Sent: 2, Succeeded: 2}})
	want := traffic.Count{Request: fetch, Version: 5, Sent: 7, Succeeded: 2, Unanswered: 5}
	if v := s.Verdict(Responses); v.Outcome != judge.Holds || !slices.Contains(v.Requests, want) {
		t.Errorf("%s: %+v", v.Reason, v.Requests)
	}
}

func TestADeletionByIDSaysNothingOfOneByName(t *testing.T) {
	s := underLoad()
	s.asks(kmsg.DeleteTopics, nil, traffic.Exchange{}, traffic.Item{Topic: "other", Partition: -1, ByID: true})
	s.asks(kmsg.DeleteTopics, nil, traffic.Exchange{}) // of nothing
	s.repeats(failuresOfType, kmsg.DeleteTopics, kerr.RequestTimedOut, traffic.Exchange{}, ownOne)
	v := s.Verdict(Responses)
	judgetest.Wants(t, v, judge.Violated, "DeleteTopics by name never succeeded", judge.KindNeverWorks)
	if want := (traffic.Count{Request: traffic.Request(kmsg.DeleteTopics), Version: 5, Sent: 5, Succeeded: 2, Refused: 3}); !slices.Contains(v.Requests, want) {
		t.Errorf("%+v", v.Requests)
	}
}

func TestWhatNeedNotWork(t *testing.T) {
	s := underLoad()
	s.repeats(20, kmsg.ElectLeaders, kerr.ElectionNotNeeded, traffic.Exchange{}, orders)
	s.repeats(20, kmsg.ListGroups, nil, traffic.Exchange{Ending: traffic.Abandoned, Waited: millisecond})
	s.repeats(3, kmsg.DescribeGroups, kerr.GroupAuthorizationFailed, traffic.Exchange{})
	for range 20 { // one hiccup
		s.asks(kmsg.ListTransactions, nil, hangUp)
	}
	s.asks(kmsg.ListTransactions, nil, traffic.Exchange{Version: 1})
	for range 30 {
		s.asks(kmsg.CreateTopics, kerr.TopicAlreadyExists, traffic.Exchange{}, orders)
	}
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "never succeeded: DescribeGroups (unsupported or forbidden)")

	s.repeats(3, kmsg.DescribeTransactions, nil, hangUp)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "DescribeTransactions never", judge.KindNeverWorks)
	s.Run.NotOffered = []string{"transactions"}
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "matched")
}

func TestFailuresInFaultsAccuseNobodyAndProveNothing(t *testing.T) {
	s := underLoad()
	s.Faults = []*history.Fault{{ID: 1, Kind: chaos.Pause, Nodes: []int32{2}, Asked: s.Tick(), Healed: s.Now + 500*second}}
	s.repeats(manyFailures-1, kmsg.DescribeProducers, nil, hangUp)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "never succeeded: DescribeProducers (too few tries)")
	s.repeats(1, kmsg.DescribeProducers, nil, hangUp)
	judgetest.Wants(t, s.Verdict(Responses), judge.Inconclusive, "DescribeProducers failed 20 times and never succeeded")
}

func TestAChangeExcusesNeitherItselfNorWhatComesMuchLater(t *testing.T) {
	s := onKafka()
	s.asks(kmsg.AlterConfigs, kerr.UnknownServerError, traffic.Exchange{}, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "AlterConfigs v5 for orders-0 with UNKNOWN_SERVER_ERROR", judge.KindFatalError)

	s = onKafka()
	s.asks(kmsg.AlterConfigs, nil, traffic.Exchange{}, orders)
	s.asks(kmsg.Produce, kerr.UnknownServerError, write, orders)
	judgetest.WantsExcused(t, s.Verdict(Responses), judge.Holds, "fatal-error by changed-topic")
	s.Now += longestLag + second
	s.asks(kmsg.Produce, kerr.UnknownServerError, write, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "UNKNOWN_SERVER_ERROR", judge.KindFatalError)
}

func TestTheLossOfAnUnusedLogExcusesNoRequest(t *testing.T) {
	for topic, violated := range map[string]bool{"run-" + history.SingleReplicaTopic: true, "own": false} {
		s := onKafka()
		s.Run.Phases = append(s.Run.Phases, history.Phase{Name: "drain", Start: 1000 * second})
		s.ISR(s.Tick(), topic, "create_topic", 3, 3)
		s.Strikes(chaos.DiskLoss, []int32{3}, judgetest.Idly, judgetest.Idly)
		s.wait(60)
		s.repeats(failuresOfType, kmsg.DescribeProducers, nil, hangUp, ownOne)
		if v := s.Verdict(Responses); (v.Outcome == judge.Violated) != violated {
			t.Errorf("after the loss of %s: %s", topic, v.Reason)
		}
	}
}
