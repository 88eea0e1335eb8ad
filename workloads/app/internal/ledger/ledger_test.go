package ledger

import (
	"slices"
	"testing"

	"soak/history"
)

// A lost token must not fill the backlog for ever, and one that waits must not look left behind.
func TestOnlyALaterTokenOfItsLaneOvertakes(t *testing.T) {
	l := New([]history.TopicPartition{{Topic: "orders"}, {Topic: "orders", Partition: 1}})
	for i := range 5 { // 1, 3 and 5 in lane 0
		l.Written(l.Next(i%2, false), int64(i/2))
	}
	l.Refused(4)
	if !l.Out(3, 1) || l.Out(6, 1) {
		t.Error("it must know token 3, and not token 6")
	}
	var overtaken, waiting []int
	for _, m := range l.Missing(0, l.Last()) {
		if m.Overtaken {
			overtaken = append(overtaken, m.Number)
		} else {
			waiting = append(waiting, m.Number)
		}
	}
	behind, _ := l.Behind(2)
	if !slices.Equal(overtaken, []int{1}) || !slices.Equal(waiting, []int{2, 5}) || l.Backlog() != 2 || !slices.Equal(behind, []int{1}) {
		t.Errorf("overtaken %v, waiting %v, backlog %d, lanes behind %v", overtaken, waiting, l.Backlog(), behind)
	}
}

func TestTheCalmPhaseSaysHowManyCopiesAreNormal(t *testing.T) {
	l := New([]history.TopicPartition{{}})
	l.Out(l.Next(0, false), 2)
	l.Calibrate(1)
	n := l.Next(0, false)
	for copies, want := range []struct{ missing, repeated bool }{{true, false}, {false, false}, {false, true}} {
		if l.Out(n, 1); (len(l.Missing(0, n)) > 0) != want.missing || l.Repeated() != want.repeated {
			t.Errorf("with %d copies: missing %v, repeated %t", copies+1, l.Missing(0, n), l.Repeated())
		}
	}
}
