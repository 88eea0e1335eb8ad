package invariants

import (
	"testing"

	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestRetentionGoesOn(t *testing.T) {
	// The node checks every 2 s. It is seen at these seconds, and has changed at the last.
	keeps := func(change func(*history.SegmentSeen), seconds ...int64) func(*judgetest.Story) {
		return func(s *judgetest.Story) {
			s.Run.RecordTopics = []history.TopicInfo{{Name: orders.Topic, Partitions: 1}}
			s.Event(1, &history.Work{Span: second})
			for i, at := range seconds {
				seen := &history.SegmentSeen{Of: 1, Boot: 1, TopicPartition: orders, Clock: at * second, Every: 2 * second, End: 10, Config: "retention.ms=1000"}
				if i == len(seconds)-1 && change != nil {
					change(seen)
				}
				s.Event(1, seen)
			}
		}
	}
	try(t, BoundedWork, []example{
		{"a check is missed", kindRetentionStopped, keeps(nil, 1, 2, 3, 4, 5)},
		{"the check is not due", "", keeps(nil, 1, 2, 3)},
		{"the first step after a pause", "", keeps(nil, 1, 60)},
		{"the second step after a pause", kindRetentionStopped, keeps(nil, 1, 60, 61)},
		{"another segment", "", keeps(func(s *history.SegmentSeen) { s.Base, s.End = 10, 20 }, 1, 4, 5)},
		{"another boot", "", keeps(func(s *history.SegmentSeen) { s.Boot++ }, 1, 4, 5)},
		{"another leader epoch", "", keeps(func(s *history.SegmentSeen) { s.LeaderEpoch++ }, 1, 4, 5)},
	})
}

func TestFollowersCopy(t *testing.T) {
	ignores := func(change func(*history.FetchSeen)) func(*judgetest.Story) {
		return func(s *judgetest.Story) {
			seen := history.FetchSeen{Of: 2, Boot: 1, TopicPartition: orders, Leader: 1, First: 4, Start: 5, End: 5}
			s.Event(2, new(seen))
			s.Event(2, new(seen))
			change(&seen)
			s.Event(2, &seen)
		}
	}
	try(t, Replication, []example{
		{"the same records again", kindFollowerStuck, ignores(func(*history.FetchSeen) {})},
		{"the log has grown", "", ignores(func(f *history.FetchSeen) { f.End++ })},
		{"another leader epoch", "", ignores(func(f *history.FetchSeen) { f.LeaderEpoch++ })},
	})
}
