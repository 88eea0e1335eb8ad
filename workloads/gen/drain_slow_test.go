package gen

import (
	"testing"

	"soak/history"
)

// Each piece takes 20 s, and brings one record.
func TestADrainThatProgressesGoesOn(t *testing.T) {
	const second = 1_000_000_000
	for _, c := range []struct {
		name   string
		quiet  int64
		grows  bool
		gaveUp bool
	}{{"for longer than ten minutes", 30 * second, false, false}, {"without patience", 0, false, true}, {"a log without an end", 30 * second, true, true}} {
		d := NewDrain(DrainConfig{Topics: []Topic{{Name: "orders", Partitions: 1}}, Replicas: []int32{1}, Start: begin, Quiet: c.quiet})
		for now, high := begin, int64(100); !d.Finished(); {
			ops, _ := d.Next(now)
			now += 20 * second
			d.Next(now)
			for _, op := range ops {
				if c.grows {
					high++
				}
				op.Outcome, op.Drain.To, op.Drain.High = history.OK, op.Drain.From+1, high
				op.Drain.End = op.Drain.To == high
				d.Done(now, op)
			}
		}
		if d.GaveUp() != c.gaveUp {
			t.Errorf("%s: it gave up: %t", c.name, d.GaveUp())
		}
	}
}
