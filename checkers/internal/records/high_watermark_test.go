package records

import (
	"strings"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestHighWatermark(t *testing.T) {
	for _, c := range []struct {
		name    string
		tell    func(s *judgetest.Story)
		outcome judge.Outcome
		reason  string
		kinds   []string
	}{
		{"it rises", func(s *judgetest.Story) {
			s.View(1, "leader", 1, 0, 0, 0, 5)
			s.View(1, "leader", 1, 0, 0, 5, 9)
			s.View(2, "follower", 1, 0, 0, 4, 9)
		}, judge.Holds, "no high watermark went back in 3 replica states and 0 fetches", nil},
		{"it goes back", func(s *judgetest.Story) {
			s.View(2, "follower", 1, 0, 0, 5, 9)
			s.View(2, "follower", 1, 0, 0, 4, 9)
		}, judge.Violated, "on n2 went back from 5 to 4", []string{judge.KindHighBack}},
		{"by a truncation", func(s *judgetest.Story) {
			s.View(2, "follower", 1, 0, 0, 5, 9)
			s.View(2, "follower", 1, 0, 0, 4, 4).Cause = "truncation"
		}, judge.Violated, "(truncation)", []string{judge.KindHighBack}},
		{"by a truncation that the contract allows", func(s *judgetest.Story) {
			s.Run.Contract.Unclean = true
			s.View(2, "follower", 1, 0, 0, 5, 9)
			s.View(2, "follower", 1, 0, 0, 4, 4).Cause = "truncation"
		}, judge.Holds, "", nil},
		{"a truncation above it", func(s *judgetest.Story) {
			s.View(2, "follower", 1, 0, 0, 5, 9)
			s.View(2, "follower", 1, 0, 0, 5, 6).Cause = "truncation"
		}, judge.Holds, "", nil},
		{"across boots it may", func(s *judgetest.Story) {
			s.View(2, "follower", 1, 0, 0, 5, 9)
			s.Restart(2)
			s.Index--
			s.Created()
			s.View(2, "follower", 1, 0, 0, 0, 9)
		}, judge.Holds, "", nil},
		{"in the topic's next life it may", func(s *judgetest.Story) {
			s.View(2, "follower", 1, 0, 0, 5, 9)
			s.Deleted(1, 2, 3)
			s.Created()
			s.View(2, "follower", 1, 0, 0, 0, 0)
		}, judge.Holds, "", nil},
		{"the log start rises", func(s *judgetest.Story) {
			s.Starts(1, "leader", 0, 9, 9, history.CauseRetention)
			s.Starts(1, "leader", 7, 9, 12, history.CauseRetained)
			s.Starts(2, "follower", 5, 8, 9, history.CauseFollowed)
			s.Starts(3, "follower", 7, 7, 7, history.CauseRestart)
		}, judge.Holds, "", nil},
		{"a decision is missing between two log starts", func(s *judgetest.Story) {
			s.Starts(1, "leader", 0, 5, 9, history.CauseRetention)
			s.Starts(1, "leader", 4, 5, 9, history.CauseRetained)
			s.Starts(1, "leader", 4, 9, 9, history.CauseRetention)
			s.Events = s.Events[:len(s.Events)-1]
			s.Enter(1, 1, judgetest.TopicCommand("create_topic", "other"), 1)
			s.Starts(1, "leader", 7, 9, 9, history.CauseRetained)
		}, judge.Inconclusive, "1 event of n1", nil},
		{"the log start is above the high watermark", func(s *judgetest.Story) { s.Starts(2, "follower", 6, 5, 9, history.CauseFollowed) },
			judge.Violated, "n2 deleted the records of orders-0 up to offset 6, above its high watermark 5", []string{KindStartAbove}},
		{"it was when that was decided", func(s *judgetest.Story) {
			s.Starts(1, "leader", 0, 5, 9, history.CauseRetention)
			s.Starts(1, "leader", 7, 8, 12, history.CauseRetained)
		}, judge.Violated, "n1 deleted the records of orders-0 up to offset 7, above its high watermark 5", []string{KindStartAbove}},
		{"a follower's is not held to an earlier decision of its own", func(s *judgetest.Story) {
			s.Starts(1, "leader", 0, 5, 9, history.CauseRetention)
			s.Starts(1, "follower", 7, 8, 12, history.CauseFollowed)
		}, judge.Holds, "", nil},
		{"the log start goes back", func(s *judgetest.Story) {
			s.Starts(2, "follower", 7, 8, 9, history.CauseFollowed)
			s.Starts(2, "follower", 6, 8, 9, "periodic")
		}, judge.Violated, "the log start of orders-0 on n2 went back from 7 to 6 within one boot (periodic)", []string{judge.KindStartBack}},
		{"the log start goes back by a restart of the log", func(s *judgetest.Story) {
			s.Starts(2, "follower", 7, 8, 9, history.CauseFollowed)
			s.Starts(2, "follower", 6, 8, 8, history.CauseRestart)
		}, judge.Violated, "went back from 7 to 6", []string{judge.KindStartBack}},
		{"across boots the log start may go back", func(s *judgetest.Story) {
			s.Starts(2, "follower", 7, 8, 9, history.CauseFollowed)
			s.Restart(2)
			s.Index--
			s.Created()
			s.Starts(2, "follower", 0, 8, 9, "boot")
		}, judge.Holds, "", nil},
		{"above the log's end", func(s *judgetest.Story) { s.View(1, "leader", 1, 0, 0, 6, 5) }, judge.Violated, "above its log end 5", []string{KindHighBeyondEnd}},
		{"the next leader lacks some", func(s *judgetest.Story) {
			s.View(1, "leader", 1, 0, 0, 8, 9)
			s.View(2, "leader", 2, 1, 1, 3, 7)
			s.View(2, "leader", 2, 1, 1, 7, 20)
		}, judge.Violated, "n2 led orders-0 in epoch 1 with the log end 7, below the high watermark 8 that n1 had shown in epoch 0", []string{judge.KindLeaderShort}},
		{"the next leader has all", func(s *judgetest.Story) {
			s.View(1, "leader", 1, 0, 0, 8, 9)
			s.View(2, "leader", 2, 1, 1, 3, 8)
		}, judge.Holds, "", nil},
		{"an old leader speaks late", func(s *judgetest.Story) {
			s.View(2, "leader", 2, 1, 1, 3, 8)
			s.View(1, "leader", 1, 0, 0, 8, 12)
			s.View(2, "leader", 2, 1, 1, 30, 40)
		}, judge.Holds, "", nil},
		{"the next leader lacks some, and only processes were killed", func(s *judgetest.Story) {
			s.Run.Contract.Flush = "none"
			s.View(1, "leader", 1, 0, 0, 8, 9)
			s.View(2, "leader", 2, 1, 1, 3, 7)
		}, judge.Violated, "below the high watermark 8", []string{judge.KindLeaderShort}},
		{"the last in-sync replica lost what was never synced", func(s *judgetest.Story) {
			s.View(1, "leader", 1, 0, 0, 8, 9)
			s.LastLosesPower(2, "power-loss")
			s.View(2, "leader", 2, 2, 2, 3, 7)
			s.View(3, "follower", 2, 2, 2, 8, 9)
			s.View(3, "follower", 2, 2, 2, 7, 7).Cause = "truncation"
		}, judge.Holds, "excused: 1 × leader-below-high in orders-0 (unsynced-loss), 1 × high-watermark-back in orders-0 (unsynced-loss)", nil},
		{"a truncation is no other way back", func(s *judgetest.Story) {
			s.LastLosesPower(2, "power-loss")
			s.View(3, "follower", 2, 2, 2, 8, 9)
			s.View(3, "follower", 2, 2, 2, 7, 9)
		}, judge.Violated, "went back from 8 to 7", []string{judge.KindHighBack}},
		{"a stale read", func(s *judgetest.Story) {
			s.FetchedBy(1, 0, 8)
			s.FetchedBy(1, 0, 7)
		}, judge.Violated, "n1, asked as leader of orders-0 in epoch 0, showed a consumer the high watermark 7 after it had shown 8", []string{KindStaleRead}},
		{"reads that overlap", func(s *judgetest.Story) {
			s.FetchedBy(1, 0, 8)
			s.Ops[0].Complete += judgetest.Second
			s.FetchedBy(1, 0, 7)
		}, judge.NotApplicable, "twice", nil},
		{"reads of another leader, another epoch or none", func(s *judgetest.Story) {
			s.FetchedBy(1, 0, 8)
			s.FetchedBy(2, 1, 7)
			s.FetchedBy(1, 2, 6)
			s.FetchedBy(1, -1, 9)
			s.FetchedBy(1, -1, 5)
		}, judge.NotApplicable, "twice", nil},
		{"a server without leader epochs", func(s *judgetest.Story) {
			s.FetchedBy(1, -1, 5)
			s.FetchedBy(1, -1, 9)
		}, judge.NotApplicable, "no leader epochs", nil},
		{"a gap", func(s *judgetest.Story) {
			s.Seqs[judge.Boot{Node: 2, Number: 1}]++
			s.View(2, "follower", 1, 0, 0, 5, 9)
			s.View(1, "leader", 1, 0, 0, 5, 9)
		}, judge.Inconclusive, "1 event of n2", nil},
		{"a target without events", func(*judgetest.Story) {}, judge.NotApplicable, "do not report", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := judgetest.NewStory()
			s.Created()
			c.tell(s)
			judgetest.Wants(t, s.Verdict(HighWatermark), c.outcome, c.reason, c.kinds...)
		})
	}
}

// Only the first violations are kept. Which these are must not depend on a map's order.
func TestTheSameStaleReadsAreKept(t *testing.T) {
	s := judgetest.NewStory()
	for partition := range int32(4) {
		for epoch := range int32(4) {
			s.FetchedBy(1, epoch, 8).Consume.Partition = partition
			for range judge.MaxViolations {
				s.FetchedBy(1, epoch, 7).Consume.Partition = partition
			}
		}
	}
	for range 3 {
		if v := s.Verdict(HighWatermark); v.Outcome != judge.Violated || !strings.Contains(v.Reason, "orders-0 in epoch 0") {
			t.Errorf("%s: %s", v.Outcome, v.Reason)
		}
	}
}
