package gen

import (
	"testing"

	"soak/history"
)

func TestAThrottledPartitionGetsOneWriteAfterEachWait(t *testing.T) {
	p, err := NewProduce(ProduceConfig{Topics: []Topic{{Name: "t", Partitions: 2}}, Rate: 100, Producers: 1, Batch: 1})
	if err != nil {
		t.Fatal(err)
	}
	var writes [2][2]int // by half of the run, and partition
	for now := int64(0); now < 20e9; now += 10e6 {
		ops, _ := p.Next(now)
		for _, op := range ops {
			writes[now/10e9][op.Produce.Partition]++
			if op.Outcome = history.OK; op.Produce.Partition == 0 && now < 10e9 {
				op.Throttle = 1e9
			}
			p.Done(now, op)
		}
	}
	if want := [2][2]int{{10, 500}, {500, 500}}; writes != want {
		t.Errorf("%v writes, want %v", writes, want)
	}
}

func TestTheFinalReadWaitsForAQuotaButNotForEver(t *testing.T) {
	const wait = 9e9 // longer than drainQuiet
	for servedFrom, givesUp := range map[int64]bool{60e9: false, 300e9: true} {
		d := NewDrain(DrainConfig{Topics: []Topic{{Name: "t", Partitions: 1}}, Replicas: []int32{1}})
		for now := int64(0); !d.Finished(); now += 100e6 {
			ops, _ := d.Next(now)
			for _, op := range ops {
				if now%wait != 0 {
					t.Fatalf("asked at %d ns, during a wait", now)
				}
				if op.Outcome, op.Throttle = history.Failed, wait; now >= servedFrom {
					op.Outcome, op.Throttle, op.Drain.End = history.OK, 0, true
				}
				d.Done(now, op)
			}
		}
		if d.GaveUp() != givesUp {
			t.Errorf("served from %d ns: gave up is %v", servedFrom, d.GaveUp())
		}
	}
}
