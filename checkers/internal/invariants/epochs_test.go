package invariants

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestAnEpochEndsWhereTheLogSays(t *testing.T) {
	// The log has epoch 2 from offset 5 on, and epoch 5 from 10 to 20. Its leader is in epoch 7.
	told := func(asked, epoch int32, offset int64, changes ...func(*history.EpochEndSeen)) func(*judgetest.Story) {
		return func(s *judgetest.Story) {
			seen := &history.EpochEndSeen{
				Of: 1, TopicPartition: orders, LeaderEpoch: 7, Asked: asked, Epoch: epoch, Offset: offset,
				Start: 5, EndBefore: 20, End: 20, Epochs: []history.EpochStart{{Epoch: 2, Start: 5}, {Epoch: 5, Start: 10}},
			}
			for _, change := range changes {
				change(seen)
			}
			s.Event(1, seen)
		}
	}
	grows := func(s *history.EpochEndSeen) {
		s.End, s.Epochs = 24, append(s.Epochs, history.EpochStart{Epoch: 7, Start: 20})
	}
	try(t, Replication, []example{
		{"an old epoch", "", told(2, 2, 10)},
		{"the log end for it", kindEpochEnd, told(2, 2, 20)},
		{"its last offset", kindEpochEnd, told(2, 2, 9)},
		{"an epoch without records", "", told(3, 2, 10)},
		{"as if it had some", kindEpochEnd, told(3, 3, 10)},
		{"before the leader's first record", "", told(6, 5, 20)},
		{"after it", "", told(6, 5, 20, grows)},
		{"its records for the epoch before", kindEpochEnd, told(5, 5, 24, grows)},
		{"older than the log", "", told(1, 1, 5)},
		{"no end for that", kindEpochEnd, told(1, -1, -1)},
		{"the leader's epoch", "", told(7, 7, 20)},
		{"while the log grows", "", told(7, 7, 22, grows)},
		{"below the log end", kindEpochEnd, told(7, 7, 19)},
		{"a future epoch", "", told(8, -1, -1)},
		{"an end for that", kindEpochEnd, told(8, 7, 20)},
	})
	s := judgetest.NewStory()
	told(2, 2, 10)(s)
	told(3, 3, 10, func(s *history.EpochEndSeen) { s.Changed = true })(s)
	judgetest.Wants(t, s.Verdict(Replication), judge.Holds, "not judged: 1 response")
}
