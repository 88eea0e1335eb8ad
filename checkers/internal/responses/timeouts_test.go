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

func TestOffsetsArePendingOnlyForTheirOwnTransactionsTimeout(t *testing.T) {
	tell := func(after int64) judge.Verdict {
		s, commit := newStory(), producer
		s.asks(kmsg.InitProducerID, nil, traffic.Exchange{TransactionalID: "another", Timeout: 900_000})
		s.inits(1)
		commit.Group = "g"
		s.asks(kmsg.TxnOffsetCommit, nil, commit, orders)
		s.wait(after)
		s.asks(kmsg.OffsetFetch, kerr.UnstableOffsetCommit, traffic.Exchange{Version: 7, Group: "g", Stable: true}, orders)
		return s.Verdict(Responses)
	}
	judgetest.Wants(t, tell(14), judge.Holds, "1 error had a reason")
	judgetest.Wants(t, tell(16), judge.Violated, "had ended or timed out", judge.KindEndless)
}

func TestASilentMemberMustNotOutliveItsSession(t *testing.T) {
	tell := func(silent int64, meanwhile func(story)) judge.Verdict {
		s := newStory()
		s.joins()
		s.wait(silent / 2)
		meanwhile(s)
		s.wait(silent / 2)
		s.asks(kmsg.Heartbeat, nil, fromM)
		return s.Verdict(Responses)
	}
	idle := func(story) {}
	judgetest.Wants(t, tell(12, idle), judge.Violated, "its session lasts 6000 ms", judge.KindWrongResponse)
	judgetest.WantsExcused(t, tell(10, idle), judge.Holds)
	judgetest.WantsExcused(t, tell(12, func(s story) { s.asks(kmsg.OffsetCommit, nil, fromM, orders) }), judge.Holds)
	judgetest.WantsExcused(t, tell(12, func(s story) {
		lost := fromM
		lost.Ending = traffic.Abandoned
		s.asks(kmsg.Heartbeat, nil, lost)
	}), judge.Holds)
	judgetest.WantsExcused(t, tell(12, func(s story) { s.fault(chaos.Pause, 1) }), judge.Holds, "wrong-response by unsteady-cluster")
}

func TestAKIP848MemberMustNotOutliveItsTimeout(t *testing.T) {
	tell := func(silent int64, code *kerr.Error, meanwhile func(story)) judge.Verdict {
		s := newStory()
		s.asks(kmsg.ConsumerGroupHeartbeat, nil, fromM)
		s.Op(history.Operation{Node: 1, Tagged: history.Tag(&history.Pair{Overdue: &history.OverdueMember{Member: "m", TimeoutMillis: 6000}})})
		meanwhile(s)
		s.wait(silent)
		s.asks(kmsg.ConsumerGroupHeartbeat, code, fromM)
		return s.Verdict(Responses)
	}
	idle := func(story) {}
	judgetest.Wants(t, tell(12, nil, idle), judge.Violated, "its timeout is 6000 ms", judge.KindWrongResponse)
	judgetest.WantsExcused(t, tell(10, nil, idle), judge.Holds)
	judgetest.Wants(t, tell(12, kerr.UnknownMemberID, idle), judge.Holds, "1 error had a reason")
	judgetest.WantsExcused(t, tell(12, nil, func(s story) { s.fault(chaos.Pause, 1) }), judge.Holds, "wrong-response by unsteady-cluster")
}
