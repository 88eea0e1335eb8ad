package situation

import (
	"testing"

	"soak/history"
)

// orders-0 gains n4 at 10 s, which is in sync from 20 s to 40 s.
func TestAMoveIsDisturbed(t *testing.T) {
	for _, c := range []struct {
		from, to int64
		node     int32
		want     string
	}{
		{15, 30, 1, "orders-0 was moving to n4 while n1 was unavailable"},
		{5, 12, 4, "orders-0 was moving to n4 while n4 was unavailable"},
		{15, 30, 5, ""},
		{2, 9, 1, ""},
		{21, 30, 1, ""},
		{39, 50, 4, ""},
	} {
		s := newScript()
		for _, seen := range []struct {
			at  int64
			isr []int32
		}{{10, []int32{1, 2, 3}}, {20, []int32{1, 2, 3, 4}}, {40, []int32{1, 2, 3}}} {
			s.Event(&history.Event{Time: at(seen.at), Body: &history.PartitionSeen{Topic: "orders", Leader: 1, Replicas: []int32{1, 2, 3, 4}, ISR: seen.isr}})
		}
		if got, _ := s.moveDisturbed(s.kill(c.from, c.to, c.node)); got != c.want {
			t.Errorf("n%d away from %d to %d s: %q, want %q", c.node, c.from, c.to, got, c.want)
		}
	}
}
