package responses

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
)

func TestAnUnlistedCodeIsJudgedByWhatClientsDo(t *testing.T) {
	for _, c := range []struct {
		request kmsg.Key
		code    *kerr.Error
		harm    string // "" if there is none
	}{
		{kmsg.OffsetCommit, kerr.CorruptMessage, "; a Java consumer's commitSync throws"},
		{kmsg.OffsetCommit, kerr.NotEnoughReplicas, "; a Java consumer's commitSync throws"},
		{kmsg.Fetch, kerr.LeaderNotAvailable, "; a Java consumer's poll throws"},
		{kmsg.EndTxn, kerr.NotEnoughReplicas, "; a transactional librdkafka producer fails"},
		{kmsg.Produce, kerr.LeaderNotAvailable, ""},
		{kmsg.Heartbeat, kerr.NotEnoughReplicas, ""},
	} {
		difference := c.request.Name() + " gets " + c.code.Message
		t.Run(difference, func(t *testing.T) {
			s := blackBox()
			s.asks(c.request, c.code, write, orders)
			if c.harm != "" {
				judgetest.Wants(t, s.Verdict(Responses), judge.Violated, c.harm, judge.KindUnlisted)
				return
			}
			judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "differs from Kafka: "+difference)
			s.Run.Server.Exact = true
			judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "Kafka never gives that", judge.KindUnlisted)
		})
	}
}

func TestConsumersFetchAgainAfterAnErrorOfTheWholeResponse(t *testing.T) {
	s := blackBox()
	s.asks(kmsg.Fetch, kerr.LeaderNotAvailable, write)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "Fetch gets LEADER_NOT_AVAILABLE")
}

func TestOnlyADiskFaultExplainsACorruptCommit(t *testing.T) {
	commitsDuring := func(fault string) judge.Verdict {
		s := blackBox()
		s.fault(fault, 1)
		s.asks(kmsg.OffsetCommit, kerr.CorruptMessage, fromM, orders)
		return s.Verdict(Responses)
	}
	judgetest.Wants(t, commitsDuring(chaos.Pause), judge.Violated, "commitSync throws", judge.KindUnlisted)
	judgetest.Wants(t, commitsDuring(chaos.DiskLoss), judge.Holds, oneUntold)
}

func TestAServerMayLackOnlyWhatItHasNotServed(t *testing.T) {
	s := blackBox()
	s.asks(kmsg.DescribeProducers, kerr.UnsupportedVersion, write, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, oneUntold)
	s.asks(kmsg.Produce, kerr.UnsupportedVersion, write, orders)
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "send fails for good", judge.KindUnlisted)
}

func TestClientsDoNotGetOverACodeThatStays(t *testing.T) {
	s := blackBox()
	s.asks(kmsg.LeaveGroup, kerr.InvalidTxnState, fromM)
	judgetest.Wants(t, s.Verdict(Responses), judge.Holds, "LeaveGroup gets INVALID_TXN_STATE")
	for range longestLag / second {
		s.wait(1)
		s.asks(kmsg.LeaveGroup, kerr.InvalidTxnState, fromM)
	}
	judgetest.Wants(t, s.Verdict(Responses), judge.Violated, "it had responded like that for 25", judge.KindUnlisted)
}
