package runloop

import (
	"fmt"
	"testing"
	"time"

	"soak/chaos/scenario"
	"soak/history"
)

func TestAServerWhoseFollowersCannotBeRead(t *testing.T) {
	for _, c := range []struct {
		name             string
		outside, excused bool
		readable         int32 // nodes up to this one answer
	}{
		{"no follower answers", true, true, 1},
		{"one follower answers", true, false, 2},
		{"the reference broker", false, false, 1},
	} {
		f := newFake(t, resolved(t, "testdata/plain.yaml", scenario.Flags{Intervals: 10}), 1)
		f.done = func(op *history.Operation) {
			if op.Drain != nil && op.Node > c.readable {
				f.loop.c.Outside = c.outside
				f.loop.run.Final.FollowersMayRefuse = f.loop.newFinalRead().FollowersMayRefuse
				op.Outcome, op.Error = history.Failed, "NOT_LEADER_FOR_PARTITION (6)"
			}
		}
		f.run(5 * time.Minute)
		topic := f.loop.Topics()[0]
		if wanted := fmt.Sprint(topic.ReplicasOf(0)); topic.LeadersOnly != c.excused || (wanted == "[1]") != c.excused {
			t.Errorf("%s: leaders only %t, replicas to read %s", c.name, topic.LeadersOnly, wanted)
		}
	}
}
