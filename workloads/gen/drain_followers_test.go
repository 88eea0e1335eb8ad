package gen

import (
	"fmt"
	"testing"

	"soak/history"
)

func TestRefusalsAreExcusedOnlyIfNoFollowerCanBeRead(t *testing.T) {
	follower := func(d *history.DrainOp) bool { return d.Replica != d.Partition }
	for _, c := range []struct {
		name    string
		refuses func(*history.DrainOp) bool
		excused bool
	}{
		{"all followers", follower, true},
		{"one replica", func(d *history.DrainOp) bool { return d.Replica == 2 && d.Partition == 0 }, false},
		{"the followers of one partition", func(d *history.DrainOp) bool { return follower(d) && d.Partition == 0 }, false},
		{"followers that answered at first", func(d *history.DrainOp) bool { return follower(d) && d.From > 0 }, false},
		{"all followers and a leader", func(d *history.DrainOp) bool { return follower(d) || d.Partition == 0 }, false},
	} {
		d := NewDrain(DrainConfig{Topics: []Topic{{Name: "orders", Partitions: 2}}, Replicas: []int32{0, 1, 2}, Start: begin})
		for now := begin; !d.Finished(); now += drainRetry {
			ops, _ := d.Next(now)
			for _, op := range ops {
				if x := op.Drain; c.refuses(x) {
					op.Outcome, op.Error = history.Failed, "NOT_LEADER_FOR_PARTITION (6)"
				} else {
					op.Outcome, x.To, x.High, x.End = history.OK, x.From+10, 20, x.From == 10
				}
				d.Done(now, op)
			}
		}
		read := fmt.Sprint(d.Completed("orders", 2))
		if d.LeadersOnly() != c.excused || c.excused && read != "[[0] [1]]" {
			t.Errorf("%s: excused %t, read %s", c.name, d.LeadersOnly(), read)
		}
	}
}
