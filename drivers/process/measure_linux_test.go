package process

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/internal/testkit/longtest"
)

func TestEachBootOfAProfilesNodeIsMeasured(t *testing.T) {
	longtest.Medium(t)
	f := startGuests(t)
	for boot := uint64(1); boot <= 2; boot++ {
		measured := func() bool {
			f.sink.mu.Lock()
			defer f.sink.mu.Unlock()
			return slices.ContainsFunc(f.sink.stats, func(m history.NodeMetric) bool {
				return m.Node == 2 && m.Boot == boot && m.Memory > 0 && m.Threads > 0 && m.Sockets >= 3 && m.Descriptors > m.Sockets
			})
		}
		for !measured() {
			if f.ctx.Err() != nil {
				t.Fatalf("boot %d of n2 was not measured", boot)
			}
			time.Sleep(10 * time.Millisecond)
		}
		if boot == 1 {
			f.inject(t, chaos.Spec{ID: 1, Kind: chaos.Kill, Nodes: []int32{2}})
			f.heal(t, 1)
		}
	}
}
