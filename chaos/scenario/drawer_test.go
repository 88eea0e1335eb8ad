package scenario

import (
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/workloads/gen"
)

// Without syncs, no record would be guaranteed after several nodes have lost their data.
func TestADrawnLossOfDataHitsOneNode(t *testing.T) {
	s := mixedWith(t, "flush: none")
	d := s.NewDrawer(gen.NewRand(1), Policy{Targets: []string{SomePair}, Simulated: true})
	for kind, wantsOne := range map[string]bool{chaos.PowerLoss: true, chaos.SyncError: true, chaos.DiskLoss: true, chaos.DiskCrash: false} {
		for range 20 {
			target := d.Fault(kind, time.Second, true).Target
			if isOne := target != TargetAll && !strings.Contains(target, "+"); isOne != wantsOne {
				t.Fatalf("%s hits %s", kind, target)
			}
		}
	}
}
