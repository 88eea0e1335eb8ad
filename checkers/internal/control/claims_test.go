package control

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestClaims(t *testing.T) {
	elected := history.Claim{What: "elected", Key: "orders-0", Index: 2, Leader: 2, LeaderEpoch: 1}
	shrunk := history.Claim{What: "isr_changed", Key: "orders-0", Index: 2, Leader: 2, LeaderEpoch: 1}
	elect := judgetest.Changes("set_partition_leader", judgetest.Change(2, 1, 1, 2, 3))
	told := func(kind string, index uint64) history.Operation {
		return history.Operation{Client: "meta-1", Meta: &history.MetaOp{Kind: kind, Name: "orders", Index: index}}
	}
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"all are borne out", func(s *judgetest.Story) {
			s.Event(1, &history.Claim{What: "created", Key: "orders", Index: 1})
			s.Enter(1, 1, elect, 1, 2, 3)
			s.Event(1, &elected)
			s.Event(2, &shrunk)
			s.Op(told(history.MetaCreate, 1))
			s.Deleted(1)
			s.Op(told(history.MetaDelete, 3))
		}, judge.Holds, "all of 5 claims", nil},
		{"before it is applied", func(s *judgetest.Story) {
			s.Event(1, &elected)
			s.Enter(1, 1, elect, 1, 2, 3)
		}, judge.Violated, "at raft index 2, when it had applied no more than 1", []string{KindClaimEarly}},
		{"before it is applied on the node that claims", func(s *judgetest.Story) {
			s.Enter(1, 1, elect, 2, 3)
			s.Event(1, &elected)
		}, judge.Violated, "n1 claimed", []string{KindClaimEarly}},
		{"without an index", func(s *judgetest.Story) {
			early := elected
			early.Index = 0
			s.Event(1, &early)
		}, judge.Violated, "named no committed entry", []string{KindClaimEarly}},
		{"of another epoch", func(s *judgetest.Story) {
			s.Enter(1, 1, judgetest.Changes("set_partition_leader", judgetest.Change(2, 2, 1, 2, 3)), 1, 2, 3)
			s.Event(1, &elected)
		}, judge.Violated, "says otherwise", []string{KindClaimUnborn}},
		{"of an entry that was refused", func(s *judgetest.Story) {
			refused := elect
			refused.Outcome, refused.Changes = history.Refused, nil
			s.Enter(1, 1, refused, 1, 2, 3)
			s.Event(1, &elected)
		}, judge.Violated, "says otherwise", []string{KindClaimUnborn}},
		{"of an index without an entry", func(s *judgetest.Story) {
			s.Index++ // raft's own entry
			s.Enter(1, 1, elect, 1, 2, 3)
			s.Event(1, &elected)
		}, judge.Violated, "where no entry was applied", []string{KindClaimUnborn}},
		{"of a creation that was none", func(s *judgetest.Story) {
			s.Event(1, &history.Claim{What: "created", Key: "payments", Index: 1})
		}, judge.Violated, `n1 claimed "created" of payments`, []string{KindClaimUnborn}},
		{"after a gap", func(s *judgetest.Story) {
			s.Seqs[judge.Boot{Node: 1, Number: 1}]++
			s.Event(1, &elected)
		}, judge.Inconclusive, "events are missing before it", nil},
		{"after a gap, with the entry on another node", func(s *judgetest.Story) {
			s.Enter(1, 1, elect, 2, 3)
			s.Seqs[judge.Boot{Node: 1, Number: 1}]++
			s.Event(1, &elected)
		}, judge.Inconclusive, "events are missing before it", nil},
		{"a success without its entry", func(s *judgetest.Story) {
			s.Op(told(history.MetaDelete, 1))
		}, judge.Violated, "meta-1 was told that its delete of orders succeeded at raft index 1", []string{KindAnswerUnfit}},
		{"a success of an entry that nobody told", func(s *judgetest.Story) {
			s.Op(told(history.MetaCreate, 9))
		}, judge.Inconclusive, "no event reports that entry", nil},
		{"answers that claim no success", func(s *judgetest.Story) {
			s.Event(1, &history.Claim{What: "created", Key: "orders", Index: 1})
			exists := told(history.MetaDelete, 1)
			exists.Outcome, exists.Meta.Code = history.Failed, 3
			s.Op(exists)
			s.Op(told(history.MetaCreate, 0))
			s.Op(told(history.MetaDescribe, 1))
		}, judge.Holds, "all of 1 claim ", nil},
		{"a target that claims nothing", func(*judgetest.Story) {}, judge.NotApplicable, "claim nothing", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewStory()
			s.Created()
			c.tell(s)
			judgetest.Wants(t, s.Verdict(Claims), c.outcome, c.reason, c.kinds...)
		})
	}
}
