package liveness

import (
	"testing"

	"soak/checkers/internal/judge"
	"soak/checkers/internal/judgetest"
	"soak/history"
)

// With fewer replicas than nodes, the death of one node may leave a partition too few of them.
func TestProgressNeedsEnoughReplicasOnHealthyNodes(t *testing.T) {
	for name, c := range map[string]struct {
		replicas []int32
		minISR   int
		want     judge.Outcome
	}{
		"the only replica is dead":     {[]int32{1}, 1, judge.Holds},
		"one is left, and needs two":   {[]int32{1, 2}, 2, judge.Holds},
		"one is left, and is enough":   {[]int32{1, 2}, 1, judge.Violated},
		"the dead node has no replica": {[]int32{2, 3}, 2, judge.Violated},
	} {
		t.Run(name, func(t *testing.T) {
			s := judgetest.LastingFault()
			s.Run.RecordTopics[0].MinISR, s.Run.RecordTopics[0].Assigned = c.minISR, [][]int32{{1, 2, 3}, c.replicas}
			for _, e := range s.Events {
				if a, is := e.Body.(*history.Apply); is && len(a.Changes) > 0 && a.Changes[0].Partition == 1 {
					a.Changes[0].Leader, a.Changes[0].ISR, a.Changes[0].Replicas = c.replicas[0], c.replicas, c.replicas
				}
			}
			s.Mute(10, 60, "i/o timeout")
			if v := s.Verdict(Progress); v.Outcome != c.want {
				t.Errorf("%s: %s, want %s", v.Outcome, v.Reason, c.want)
			}
		})
	}
}
