package ledger

import (
	"slices"
	"testing"

	"soak/history"
)

// A lost token must not fill the backlog for ever, and one that waits must not look left behind.
func TestOnlyALaterTokenOfItsLaneOvertakes(t *testing.T) {
	l := New([]history.TopicPartition{{Topic: "orders"}, {Topic: "orders", Partition: 1}}, []string{"a"})
	for i := range 5 { // 1, 3 and 5 in lane 0
		l.Written(l.Next(i%2, 0, false), int64(i/2))
	}
	l.Refused(4)
	if !l.Out(3, "a", 1) || l.Out(6, "a", 1) {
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
	l := New([]history.TopicPartition{{}}, []string{"a"})
	l.Out(l.Next(0, 0, false), "a", 2)
	l.Calibrate(1)
	n := l.Next(0, 0, false)
	for copies, want := range []struct{ missing, repeated bool }{{true, false}, {false, false}, {false, true}} {
		if l.Out(n, "a", 1); (len(l.Missing(0, n)) > 0) != want.missing || (l.Repeated() != nil) != want.repeated {
			t.Errorf("with %d copies: missing %v, repeated %v", copies+1, l.Missing(0, n), l.Repeated())
		}
	}
}

func TestEachOutputCountsByItself(t *testing.T) {
	l := New([]history.TopicPartition{{}}, []string{"quick", "slow"})
	n := l.Next(0, 0, false)
	for i, output := range []string{"quick", "slow"} {
		l.Out(n, output, 1)
		if even, copies := l.Even(n); even != (output == "slow") || copies != i+1 {
			t.Errorf("with the output %s: even %t, %d copies", output, even, copies)
		}
	}
	l.Calibrate(n)
	n = l.Next(0, 0, false)
	if l.Out(n, "quick", 2); len(l.Missing(0, n)) != 1 || l.Repeated() == nil {
		t.Errorf("twice in one output, and not in the other: missing %v, repeated %v", l.Missing(0, n), l.Repeated())
	}
}

// One sample goes to both outputs, the other to the dead letters.
func TestEachSampleTakesItsOwnWay(t *testing.T) {
	l := New([]history.TopicPartition{{}}, []string{"a", "b", "dead"})
	l.DeadLetters = "dead"
	valid, invalid := l.Next(0, 0, false), l.Next(0, 1, false)
	l.Out(valid, "a", 1)
	l.Out(valid, "b", 1)
	l.Out(invalid, "dead", 1)
	if even, _ := l.Even(invalid); !even || l.Samples(1) != 2 || l.Samples(2) != 0 {
		t.Errorf("even %t, %d samples with a token, %d with two", even, l.Samples(1), l.Samples(2))
	}
	l.Calibrate(invalid)
	valid, invalid = l.Next(0, 0, false), l.Next(0, 1, false)
	l.Out(valid, "a", 1)
	l.Out(invalid, "dead", 2)
	if missing := l.Missing(0, invalid); len(missing) != 1 || missing[0].Number != valid || l.Repeated() != nil || len(l.In("dead")) != 2 {
		t.Errorf("missing %v, repeated %v, dead letters %v", missing, l.Repeated(), l.In("dead"))
	}
}
