package liveness

import (
	"slices"
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// n3 is paused from 5 s to 20 s, and has 15 s to be in sync again.
func TestABacklogOfDeletionsExcusesOnlyItsOwnTime(t *testing.T) {
	for name, c := range map[string]struct {
		offsetsISR []int32
		deleted    []int64
		inSync     int64
		want       judge.Outcome
	}{
		"10 s behind":                {[]int32{1}, []int64{15, 16, 17}, 43, judge.Holds},
		"later still":                {[]int32{1}, []int64{15, 16, 17}, 52, judge.Violated},
		"it had caught up":           {[]int32{1}, []int64{7, 8}, 43, judge.Violated},
		"deleted after the fault":    {[]int32{1}, []int64{21, 22, 23}, 43, judge.Violated},
		"its offsets could be saved": {[]int32{1, 2}, []int64{15, 16, 17}, 43, judge.Violated},
	} {
		s, at := judgetest.ForeignRun()
		commit := func(second int64, ch history.PartitionChange) {
			s.Index++
			s.Event(0, &history.Apply{Index: s.Index, Outcome: history.Applied, ExpectedEpoch: -1, Changes: []history.PartitionChange{ch}}).Time = at(second)
		}
		s.Place(at(1), judgetest.Placement{Leader: 1, Replicas: "123", ISR: "123"})
		s.Pause(3, at(5), at(20))
		s.Place(at(6), judgetest.Placement{Leader: 1, Replicas: "123", ISR: "12"})
		offsets := history.PartitionChange{Topic: judge.OffsetsLog, Leader: 1, Replicas: []int32{1, 2, 3}, ISR: c.offsetsISR}
		commit(6, offsets)
		for _, second := range c.deleted {
			commit(second, history.PartitionChange{Topic: "other", Gone: true})
		}
		offsets.ISR = offsets.Replicas
		commit(24, offsets)
		s.Place(at(c.inSync), judgetest.Placement{Leader: 1, Replicas: "123", ISR: "123"})
		v := s.Verdict(Recovery)
		excused := slices.ContainsFunc(v.Excused, func(x judge.Excused) bool { return x.Excuse == judge.ExcuseDeletion })
		if v.Outcome != c.want || excused != (c.want == judge.Holds) {
			t.Errorf("%s: %s, %s", name, v.Outcome, v.Reason)
		}
	}
}
