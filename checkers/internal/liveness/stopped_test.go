package liveness

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
	"soak/history/traffic"
)

// judgeStopped judges a server without times whose writes stop in second 30. The machine is busy
// throughout, and each node waits for a processor for so many percent of the time, before and after
// that.
func judgeStopped(waitBefore, waitLater int64) judge.Verdict {
	s := newBusy(80, during("writes", 30, 80, 0))
	s.Run.Server.Failover = 0
	s.Run.Stopped = &history.StoppedServing{
		Stopped: []history.Function{history.FunctionWrites}, Working: []history.Function{history.FunctionGroups},
		Ended: s.at(30), From: s.at(30), Confirmed: s.at(75), Bound: 45e9, Restart: 1,
	}
	s.Faults = []*history.Fault{{
		ID: 1, Kind: chaos.Kill, Nodes: []int32{1, 2, 3}, Asked: s.at(75), Effective: s.at(76), HealAsked: s.at(76), Healed: s.at(77),
		Evidence: []history.Evidence{{Phase: "before", What: chaos.ThreadsEvidence + "n1: 3 of 9 threads are blocked in log.Append"}},
	}}
	shared := judgetest.Alone(&s.Run)
	in := judgetest.IntakeOf(shared)
	for second, key := range map[float64]kmsg.Key{5: kmsg.CreatePartitions, 28: kmsg.DeleteTopics, 29: kmsg.Heartbeat, 40: kmsg.CreateTopics} {
		in.Traffic(&traffic.Record{Exchange: &traffic.Exchange{Request: traffic.Request(key), Sent: s.at(second), Ended: s.at(second)}})
	}
	for second := range 9 { // these go on all the time
		at := s.at(float64(3*second + 4))
		in.Traffic(&traffic.Record{Exchange: &traffic.Exchange{Request: traffic.Request(kmsg.DeleteRecords), Sent: at, Ended: at}})
	}
	s.starve(shared, waitBefore, waitLater)
	return judgetest.Feed(Progress.Make(shared), s.Story)
}

func TestAStopIsAViolationUnlessTheNodesWereStarved(t *testing.T) {
	v := judgeStopped(20, 20)
	at := slices.IndexFunc(v.Violations, func(x judge.Violation) bool { return x.Kind == judge.KindStopped })
	if at < 0 {
		t.Fatalf("%s: %s", v.Outcome, v.Reason)
	}
	stop := v.Violations[at]
	if !strings.Contains(stop.Sentence, "writes stopped at 30.000 s, after DeleteTopics;") {
		t.Errorf("the sentence is %q", stop.Sentence)
	}
	if f := stop.Facts.Stop; f.Works != "groups" || !strings.Contains(f.Restart, "does not help") || len(f.Threads) != 1 {
		t.Errorf("the facts are %+v", f)
	}
	for _, wait := range []int64{60, 150, 400} { // the rule for a stop is that for any delay
		if v := judgeStopped(wait, wait); v.Outcome != judge.Inconclusive {
			t.Errorf("with nodes that wait %d %% of the time: %s: %s", wait, v.Outcome, v.Reason)
		}
	}
}

func TestAStopNamesTheRequestThatIsRefused(t *testing.T) {
	s := refusingJoins(80, 30, 80)
	s.Run.Stopped = &history.StoppedServing{
		Stopped: []history.Function{history.FunctionGroups}, Working: []history.Function{history.FunctionWrites},
		Ended: s.at(30), From: s.at(30), Confirmed: s.at(75), Bound: 45e9,
	}
	shared := judgetest.Alone(&s.Run)
	s.starve(shared, 100, 400)
	v := judgetest.Feed(Progress.Make(shared), s.Story)
	at := slices.IndexFunc(v.Violations, func(x judge.Violation) bool { return x.Kind == judge.KindStopped })
	if at < 0 {
		t.Fatalf("%s: %s", v.Outcome, v.Reason)
	}
	const want = "rebalances stopped at 30.000 s; clients then failed for 45s without a fault: JoinGroup got REBALANCE_IN_PROGRESS at once, for group g"
	if x := v.Violations[at]; x.Sentence != want || x.Facts.Symptom != "JoinGroup REBALANCE_IN_PROGRESS" || x.Facts.Group != "g" {
		t.Errorf("%q, with %+v", x.Sentence, x.Facts)
	}
	if x := v.Violations[at]; x.Facts.FormerSymptom != "groups" || len(x.Evidence) != 1 {
		t.Errorf("it was named %q, and has the evidence %v", x.Facts.FormerSymptom, x.Evidence)
	}
}

func TestAWaitWithoutAnEndNeedsNoPromisedTimes(t *testing.T) {
	for until, want := range map[float64]judge.Outcome{90: judge.Inconclusive, 120: judge.Violated} {
		s := newBusy(120, during("commits", 30, until, 0))
		s.Run.Server.Failover = 0
		if v := s.Verdict(Progress); v.Outcome != want {
			t.Errorf("until second %v: %s: %s", until, v.Outcome, v.Reason)
		}
	}
}

// refusedWrites has all writes get an error from second 30 on. Another producer has been refused
// from the start, and a third one retries until it times out.
func refusedWrites(text string) *busy {
	s := newBusy(80, during("writes", 30, 81, 0))
	s.failures(func(op *history.Operation) bool {
		op.Error = text
		return true
	})
	fail := func(producer uint32, from, to float64, why string) {
		write := &history.ProduceOp{Topic: "orders", Producer: producer, Count: 1, Acks: -1}
		s.Op(history.Operation{Node: 2, Invoke: s.at(from), Complete: s.at(to), Outcome: history.Unknown, Error: why, Produce: write})
	}
	for second := 0.0; second < 80; second++ {
		fail(2, second, second+0.5, "TOPIC_AUTHORIZATION_FAILED (29)")
		if second >= 30 {
			fail(3, second, second+9, "i/o timeout")
		}
	}
	slices.SortStableFunc(s.Ops, func(a, b *history.Operation) int { return cmp.Compare(a.Complete, b.Complete) })
	return s
}

func TestAStopNamesTheErrorThatBeganWithIt(t *testing.T) {
	s := refusedWrites("NOT_ENOUGH_REPLICAS_AFTER_APPEND (20)")
	s.Run.Stopped = &history.StoppedServing{
		Stopped: []history.Function{history.FunctionWrites}, Ended: s.at(30), From: s.at(30), Confirmed: s.at(75), Bound: 45e9,
	}
	v := s.Verdict(Progress)
	at := slices.IndexFunc(v.Violations, func(x judge.Violation) bool { return x.Kind == judge.KindStopped })
	if at < 0 || !strings.Contains(v.Violations[at].Sentence, "Produce got NOT_ENOUGH_REPLICAS_AFTER_APPEND at once") {
		t.Errorf("%s: %+v", v.Outcome, v.Violations)
	}
}

func TestStarvationExplainsNoFinalError(t *testing.T) {
	for text, isExcused := range map[string]bool{
		"INVALID_RECORD (87)":                   false,
		"NOT_ENOUGH_REPLICAS_AFTER_APPEND (20)": true, // starved followers leave the ISR
		"NOT_LEADER_OR_FOLLOWER (6)":            true, // a new leader may be loading its log
		"i/o timeout":                           true, // the other producer's old error proves nothing
	} {
		s := refusedWrites(text)
		shared := judgetest.Alone(&s.Run)
		s.starve(shared, 100, 400)
		v := judgetest.Feed(Progress.Make(shared), s.Story)
		ofPartition := func(x judge.Violation) bool { return strings.HasPrefix(x.Sentence, "orders-0") }
		if slices.ContainsFunc(v.Violations, ofPartition) == isExcused {
			t.Errorf("%s: %s: %s", text, v.Outcome, v.Reason)
		}
	}
}

// Joins are refused from second 30 on, as some were all along. A few connections close meanwhile,
// and the commits of another group have never worked.
func TestAStopNamesNeitherAStrayErrorNorWorkThatNeverBegan(t *testing.T) {
	s := refusingJoins(80, 30, 81)
	fail := func(second float64, group string, request history.Request, code int16, text string) {
		attempt, member := history.Attempt{Request: request, Code: code}, history.Membership{Group: group}
		tagged := history.Tag(&history.GroupRequestOp{Attempt: attempt, Membership: member})
		if request == history.RequestOffsetCommit {
			tagged = history.Tag(&history.OffsetCommitOp{Attempt: attempt, Membership: member})
		}
		s.Op(history.Operation{Client: "other", Node: 2, Invoke: s.at(second), Complete: s.at(second + 0.01), Outcome: history.Failed, Error: text, Tagged: tagged})
	}
	for second := 0.1; second < 80; second++ {
		fail(second, "g", history.RequestJoinGroup, 27, "REBALANCE_IN_PROGRESS (27)")
		fail(second, "never", history.RequestOffsetCommit, 25, "UNKNOWN_MEMBER_ID (25)")
	}
	for _, second := range []float64{50, 60, 70} {
		fail(second, "g", history.RequestJoinGroup, 0, "the connection closed without an answer")
	}
	slices.SortStableFunc(s.Ops, func(a, b *history.Operation) int { return cmp.Compare(a.Complete, b.Complete) })
	s.Run.Stopped = &history.StoppedServing{
		Stopped: []history.Function{history.FunctionGroups}, Ended: s.at(30), From: s.at(30), Confirmed: s.at(75), Bound: 45e9,
	}
	v := s.Verdict(Progress)
	at := slices.IndexFunc(v.Violations, func(x judge.Violation) bool { return x.Kind == judge.KindStopped })
	if at < 0 {
		t.Fatalf("%s: %s", v.Outcome, v.Reason)
	}
	if got := v.Violations[at].Sentence; !strings.HasSuffix(got, "JoinGroup got REBALANCE_IN_PROGRESS at once, for group g") {
		t.Errorf("the sentence is %q", got)
	}
}
