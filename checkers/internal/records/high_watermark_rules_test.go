package records

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestATruncationBelowAHighWatermarkThatNoStateShowed(t *testing.T) {
	s := judgetest.NewStory()
	s.Created()
	s.View(2, "follower", 1, 0, 0, 5, 5)
	cut := &history.Truncation{TopicPartition: history.TopicPartition{Topic: "orders"}, To: 7, HighWatermark: 7, LogEnd: 12}
	s.Event(2, cut)
	s.View(2, "follower", 1, 0, 0, 7, 7).Cause = "truncation"
	judgetest.Wants(t, s.Verdict(HighWatermark), judge.Holds, "")
	cut.HighWatermark = 9
	judgetest.Wants(t, s.Verdict(HighWatermark), judge.Violated, "below its high watermark 9", judge.KindHighBack)
}

func TestTheHighWatermarkStandsUnderTheMinimum(t *testing.T) {
	s := judgetest.NewStory()
	s.Run.RecordTopics = []history.TopicInfo{{Name: "orders", Partitions: 1, MinISR: 2}}
	s.Created()
	s.Event(1, &history.Work{})
	s.View(1, "leader", 1, 0, 1, 0, 5).ISR = []int32{1}
	s.View(1, "leader", 1, 0, 1, 5, 9).ISR = []int32{1} // what it had at its start
	judgetest.Wants(t, s.Verdict(HighWatermark), judge.Holds, "")
	s.View(1, "leader", 1, 0, 1, 9, 9).ISR = []int32{1}
	judgetest.Wants(t, s.Verdict(HighWatermark), judge.Violated, "min.insync.replicas is 2", kindHighUnderMin)
}
