package groups

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

func TestOnlyAGroupWithoutOffsetsMayBeginAnew(t *testing.T) {
	accused := func(committed bool, seconds ...float64) bool {
		s := newGroupStory()
		if s.Run.Server = (&history.Server{MetadataLog: true}); committed {
			s.commits(1, 1, 10, history.OK)
		}
		for i, at := range seconds {
			a := &history.AssignmentOp{Partitions: []history.TopicPartition{{Topic: "orders"}}}
			a.Group, a.Member, a.Generation = "g", string(rune('a'+i)), 1
			op := s.Op(history.Operation{Node: 1, Tagged: history.Tag(a)})
			op.Invoke, op.Complete = runSecond(at), runSecond(at)+judgetest.Second/100
		}
		return s.judgedBy(OneOwner.Make).Outcome == judge.Violated
	}
	if accused(false, 2, 17) {
		t.Error("a new group is accused")
	}
	if !accused(true, 2, 17) || !accused(false, 2, 2.1) || !accused(false, 2, 17, 17.1) {
		t.Error("two owners are missed")
	}
}
