package admin

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestAProxyMayLeaveDescribeClusterAlone(t *testing.T) {
	s := newStory(history.AdminCluster, true)
	s.sets(1, "p", "a")
	shows := func(address string) *history.AdminOp {
		return s.add(1, history.AdminOp{Saw: []history.AdminFact{{Property: "address of n1", Value: address}}}).Payload().(*history.AdminOp)
	}
	shows("proxy:1").Request = "Metadata"
	shows("broker:1").Request = "DescribeCluster"
	judgetest.Wants(t, s.Verdict(AdminState), judge.Holds, "other addresses than Metadata")
	s.Run.Server.Exact = true
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "broker:1", kindInvented)
	s.Run.Server.Exact = false
	shows("broker:1").Request = "Metadata"
	judgetest.Wants(t, s.Verdict(AdminState), judge.Violated, "broker:1", kindInvented)
}
