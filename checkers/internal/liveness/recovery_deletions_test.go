package liveness

import (
	"maps"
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

// n3 is paused from 5 s to 20 s. Deleted topics then keep n1 behind until 40 s. Clients last try to
// write at some second, in vain, and n3 is in sync again at 43 s.
func TestAllOfABacklogsStallHasOneRuling(t *testing.T) {
	for name, c := range map[string]struct {
		lastTry int64
		want    map[string]string // the known bug of each kind of violation
	}{
		"no write is acknowledged": {45, map[string]string{
			judge.KindWriteLate: "blocking-deletion", judge.KindISRLate: "blocking-deletion", judge.KindLeftOut: "blocking-deletion",
		}},
		"nor long after the backlog": {70, map[string]string{judge.KindWriteLate: ""}},
	} {
		s, at := judgetest.ForeignRun()
		s.Run.Server.Version = "4.2.0"
		commit := func(second int64, ch history.PartitionChange) {
			s.Index++
			s.Event(0, &history.Apply{Index: s.Index, Outcome: history.Applied, ExpectedEpoch: -1, Changes: []history.PartitionChange{ch}}).Time = at(second)
		}
		s.Place(at(1), judgetest.Placement{Leader: 1, Replicas: "123", ISR: "123"})
		s.Pause(3, at(5), at(20))
		s.Place(at(6), judgetest.Placement{Leader: 1, Replicas: "123", ISR: "12"})
		offsets := history.PartitionChange{Topic: judge.OffsetsLog, Leader: 1, Replicas: []int32{1, 2, 3}, ISR: []int32{1}}
		commit(6, offsets)
		for second := int64(15); second < 20; second++ {
			commit(second, history.PartitionChange{Topic: "other", Gone: true})
		}
		offsets.ISR = offsets.Replicas
		commit(24, offsets)
		s.Place(at(43), judgetest.Placement{Leader: 1, Replicas: "123", ISR: "123"})
		for second := int64(20); second < c.lastTry; second++ {
			s.SendTimes(1, uint64(second), 1, at(second), at(second+1), 0).Outcome = history.Unknown
		}
		got := map[string]string{}
		for _, v := range s.Verdict(Recovery).Violations {
			got[v.Kind] = v.Facts.KnownFlaw
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: %q", name, got)
		}
	}
}
