package groups

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"soak/checkers/internal/coverage"
	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

const (
	bySync      = history.RequestSyncGroup
	byHeartbeat = history.RequestGroupHeartbeat
)

func assignmentIn(op *history.Operation) *history.AssignmentOp {
	return op.Payload().(*history.AssignmentOp)
}

func TestOneOwner(t *testing.T) {
	// a has both partitions, then b gets the second.
	rebalanced := func(request history.Request, more func(groupStory)) func(groupStory) {
		return func(s groupStory) {
			s.assigns(1, request, "a", 1, 0, 1)
			s.assigns(2, request, "b", 2, 1)
			more(s)
		}
	}
	static := func(first, second string) func(groupStory) {
		return rebalanced(bySync, func(s groupStory) {
			assignmentIn(s.assigns(3, bySync, "c", 2, 0)).Instance = first
			assignmentIn(s.assigns(4, bySync, "d", 2, 0)).Instance = second
		})
	}
	judgeGroupCases(t, OneOwner.Make, []groupCase{
		{"the old owner hears of it late", rebalanced(bySync, func(s groupStory) {
			s.assigns(3, bySync, "a", 1, 0, 1)
			s.assigns(9, bySync, "a", 2, 0)
		}), judge.Holds, "1 rebalance", ""},
		{"two in one generation", rebalanced(bySync, func(s groupStory) { s.assigns(3, bySync, "a", 2, 0, 1) }), judge.Violated, "orders-1 had two owners in generation 2", judge.KindTwoOwners},
		{"two at one member epoch", rebalanced(byHeartbeat, func(s groupStory) { s.assigns(3, byHeartbeat, "a", 2, 1) }), judge.Violated, "member epoch 2", judge.KindTwoOwners},
		{"two in a generation that has lasted an hour", rebalanced(bySync, func(s groupStory) {
			s.assigns(3600, bySync, "a", 3, 0, 1)
			s.assigns(3601, bySync, "c", 2, 1)
		}), judge.Violated, "generation 2", judge.KindTwoOwners},
		{"a static member's successor", static("i", "i"), judge.Holds, "", ""},
		{"two static members", static("i", "k"), judge.Violated, "as i", judge.KindTwoOwners},
		{"the second sync failed", rebalanced(bySync, func(s groupStory) {
			s.assigns(3, bySync, "a", 2, 0)
			s.assigns(4, bySync, "c", 2, 1).Outcome = history.Unknown
		}), judge.Holds, "", ""},
		{"no rebalance", func(s groupStory) { s.assigns(1, bySync, "a", 1, 0); s.assigns(1, bySync, "b", 1, 1) }, judge.Inconclusive, "no group rebalanced", ""},
		{"no rebalance in a small test", func(s groupStory) {
			s.Run.TimeLimit = judgetest.Second
			s.assigns(1, bySync, "a", 1, 0)
			s.assigns(1, bySync, "b", 1, 1)
		}, judge.Holds, "0 rebalances", ""},
		{"one member at a time", rebalanced(bySync, func(groupStory) {}), judge.NotApplicable, "two members", ""},
		{"a killed runner", func(s groupStory) { static("i", "i")(s); s.cut() }, judge.Inconclusive, endsEarly, ""},
	})
}

func TestMembersFenced(t *testing.T) {
	// Generation 2 is synced at 5 s, and a commits in generation 1.
	old := func(request history.Request, at float64, outcome history.Outcome, change func(*history.Operation, *history.OffsetCommitOp)) func(groupStory) {
		return func(s groupStory) {
			s.assigns(1, request, "a", 1, 0)
			s.assigns(5, request, "b", 2, 0)
			op := s.commits(at, 1, 10, outcome)
			c := commitIn(op)
			c.Member, c.Generation, c.Code = "a", 1, int16(22*judge.Btoi(outcome != history.OK))
			if change != nil {
				change(op, c)
			}
		}
	}
	asks := func(client string, request history.Request, generation int32, outcome history.Outcome) func(groupStory) {
		return func(s groupStory) {
			s.record(1, client, 1, outcome, &history.GroupRequestOp{
				Attempt: history.Attempt{Request: request}, Membership: history.Membership{Group: "g", Generation: generation},
			})
		}
	}
	judgeGroupCases(t, MembersFenced.Make, []groupCase{
		{"joins the first generation", asks("a", history.RequestJoinGroup, 0, history.OK), judge.NotApplicable, "", ""},
		{"a refused join has no generation", asks("a", history.RequestJoinGroup, -1, history.Failed), judge.NotApplicable, "", ""},
		{"joins no generation", asks("a", history.RequestJoinGroup, -1, history.OK), judge.Violated, "in generation -1", KindNoGeneration},
		{"a forgotten member is refused", asks(history.ForgottenClient, history.RequestHeartbeat, 1, history.Failed), judge.NotApplicable, "", ""},
		{"a forgotten member is accepted", asks(history.ForgottenClient, history.RequestHeartbeat, 1, history.OK), judge.Violated, "a group that does not exist", KindUnknownMember},
		{"refused", old(bySync, 6, history.Failed, nil), judge.Holds, "was refused", ""},
		{"accepted", old(bySync, 6, history.OK, nil), judge.Violated, "although generation 2 had been synced at 5.010 s", judge.KindStaleCommit},
		{"accepted in a transaction", old(bySync, 6, history.OK, func(_ *history.Operation, c *history.OffsetCommitOp) {
			c.Request = history.RequestTxnOffsetCommit
		}), judge.Violated, "accepted TxnOffsetCommit", judge.KindStaleCommit},
		{"delivered late, and accepted", old(bySync, 4, history.OK, func(op *history.Operation, c *history.OffsetCommitOp) {
			c.Fate, c.Delivered, op.Complete = history.FateLate, runSecond(6), runSecond(7)
		}), judge.Violated, "sent at 6.000 s", judge.KindStaleCommit},
		{"sent before the sync, and answered after it", old(bySync, 4, history.OK, func(op *history.Operation, _ *history.OffsetCommitOp) {
			op.Complete = runSecond(7)
		}), judge.NotApplicable, "no coordinator answered", ""},
		{"dropped on its way", old(bySync, 6, history.Failed, func(_ *history.Operation, c *history.OffsetCommitOp) {
			c.Fate, c.Code = history.FateDropped, 0
		}), judge.NotApplicable, "", ""},
		{"without an answer", old(bySync, 6, history.Unknown, nil), judge.NotApplicable, "", ""},
		{"by no member", old(bySync, 6, history.OK, func(_ *history.Operation, c *history.OffsetCommitOp) { c.Member, c.Generation = "", -1 }), judge.NotApplicable, "", ""},
		{"KIP-848 accepts an old epoch", old(byHeartbeat, 6, history.OK, nil), judge.NotApplicable, "", ""},
		{"accepted an hour later", func(s groupStory) {
			old(bySync, 3600, history.OK, nil)(s)
			s.assigns(3601, bySync, "b", 3, 0)
		}, judge.Violated, "generation 2", judge.KindStaleCommit},
	})
}

func TestCoverageCountsRebalancesAndFailovers(t *testing.T) {
	for name, s := range map[string]groupStory{"started": {judgetest.FullRun()}, "attached": {judgetest.AttachedRun()}} {
		s.Run.Minimums.Rebalances, s.Run.Minimums.GroupFailovers = 2, 2
		s.assigns(1, bySync, "a", 1, 0)
		s.assigns(2, bySync, "a", 3)
		s.assigns(2, bySync, "b", 3, 0)
		s.assigns(3, bySync, "a", 4).Outcome = history.Failed
		s.commits(1, 1, 1, history.OK)
		s.commits(5, 2, 2, history.OK)
		s.commits(2, 1, 3, history.OK).Complete = runSecond(6) // a slow answer of the old coordinator
		s.commits(7, 3, 4, history.Unknown)
		s.fetches(8, 1, 1)
		v := s.Verdict(coverage.Coverage)
		if d := cmp.Diff([]string{"rebalances 1 of 2", "group failovers 1 of 2"}, v.Missing); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}
