package witness

import (
	"strings"
	"testing"
	"time"

	"soak/broker/meta"
	"soak/history"
)

func TestAHighWatermarkBehindTheISRIsDoubted(t *testing.T) {
	// n1 and n2 have offsets below 10, and n3 those below 5.
	for name, c := range map[string]struct {
		isr             []int32
		short, joining  bool
		seconds, doubts int
	}{
		"it waits for n3":     {isr: []int32{1, 2}, seconds: 2 * patience, doubts: 1},
		"not for long":        {isr: []int32{1, 2}, seconds: patience - 1},
		"n3 is in the ISR":    {isr: []int32{1, 2, 3}, seconds: 2 * patience},
		"n3 is about to join": {isr: []int32{1, 2}, joining: true, seconds: 2 * patience},
		"the ISR is short":    {isr: []int32{1, 2}, short: true, seconds: 2 * patience},
	} {
		t.Run(name, func(t *testing.T) {
			var doubts []string
			w := New(3, true, func(d history.Detail) { doubts = append(doubts, d.Words()) })
			w.TellSteps(func() int64 { return int64(time.Hour) }, time.Second)
			id := meta.PartitionID{Topic: meta.TopicID{1}}
			w.Node(1).replica(id).stored = 10
			k := &copyNotes{
				id: id, view: history.Partition{Role: string(history.RoleLeader)}, asked: &history.ISRRequest{Joins: c.joining},
				followers: []followerNotes{2: {offset: 10, at: 1}, 3: {offset: 5, at: 1}},
			}
			for range c.seconds {
				w.Node(1).watchHigh(k, 5, c.isr, !c.short)
			}
			if len(doubts) != c.doubts || c.doubts > 0 && !strings.Contains(doubts[0], "seems to wait for n3") {
				t.Errorf("got %q", doubts)
			}
		})
	}
}
