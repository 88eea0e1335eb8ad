package records

import (
	"slices"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// agedStory has one record at offset 1, and looks at the log twice, 20 s apart.
func agedStory(fate history.Aging, start, high int64) *judgetest.Story {
	s, at := judgetest.NewStory(), history.TopicPartition{Topic: "aged"}
	s.Run.Server = &history.Server{Software: "mine"}
	s.Run.Phases = []history.Phase{{Name: "steady", Start: s.Now, End: s.Now + 60*judgetest.Second}, {Name: "drain", Start: s.Now + 60*judgetest.Second}}
	s.Op(history.Operation{Node: 1, Tagged: history.Tag(&history.AgedWriteOp{TopicPartition: at, Offset: 1, Fate: fate})})
	for range 2 {
		s.Now += 20 * judgetest.Second
		s.Op(history.Operation{Node: 1, Tagged: history.Tag(&history.LogRangeOp{TopicPartition: at, Start: start, High: high})})
	}
	return s
}

func TestRetentionTakesOnlyExpiredCommittedRecords(t *testing.T) {
	judgetest.Wants(t, agedStory(history.AgingExpired, 0, 2).Verdict(LogRetention), judge.NotApplicable, "deleted nothing")
	judgetest.Wants(t, agedStory(history.AgingExpired, 2, 2).Verdict(LogRetention), judge.Holds, "1 deletion")
	judgetest.Wants(t, agedStory(history.AgingYoung, 1, 2).Verdict(LogRetention), judge.Holds, "1 deletion")
	judgetest.Wants(t, agedStory(history.AgingYoung, 2, 2).Verdict(LogRetention), judge.Violated, "old, with a retention", judge.KindDeletedEarly)
	judgetest.Wants(t, agedStory(history.AgingCompacted, 2, 2).Verdict(LogRetention), judge.Violated, "policy=compact", judge.KindDeletedEarly)
	judgetest.Wants(t, agedStory(history.AgingExpired, 3, 2).Verdict(LogRetention), judge.Violated, "3 as the earliest", kindStartBeyondHigh)
}

func TestRetentionKeepsItsProfilesTime(t *testing.T) {
	s := agedStory(history.AgingExpired, 1, 2)
	judgetest.Wants(t, s.Verdict(LogRetention), judge.Holds, "not judged: how soon")
	s.Run.Server.Retention = 21 * judgetest.Second
	judgetest.Wants(t, s.Verdict(LogRetention), judge.Holds, "")
	s.Run.Server.Retention = 19 * judgetest.Second
	judgetest.Wants(t, s.Verdict(LogRetention), judge.Violated, "the bound is 19s", judge.KindExpiredKept)
	s.Ops[2].Node = 2 // a new leader has its own time
	judgetest.Wants(t, s.Verdict(LogRetention), judge.Holds, "")
}

func TestAnExactServerKeepsItsLimitOfSize(t *testing.T) {
	withLaterWrites := func(n int64, exact bool) judge.Verdict {
		s := agedStory(history.AgingSurplus, 1, 2+n)
		s.Run.Server.Retention, s.Run.Server.Exact = 19*judgetest.Second, exact
		for i := range n {
			later, write := *s.Ops[0], *aged(s.Ops[0])
			write.Offset += n - i
			later.Tagged = history.Tag(&write)
			s.Ops = slices.Insert(s.Ops, 1, &later)
		}
		return s.Verdict(LogRetention)
	}
	judgetest.Wants(t, withLaterWrites(2, true), judge.Violated, "kept the surplus record at offset 1", judge.KindExpiredKept)
	judgetest.Wants(t, withLaterWrites(0, true), judge.Holds, "")
	judgetest.Wants(t, withLaterWrites(2, false), judge.Holds, "")
}
