package runloop

import (
	"testing"
	"time"

	"soak/chaos"
)

func TestANodeWithAPacketFilterIsNotRestarted(t *testing.T) {
	for _, filters := range []bool{false, true} {
		f := steered(t)
		f.loop.c.PacketFilters = filters
		reset, power := pauseOf("n3"), pauseOf("n3")
		reset.Fault.Kind, power.Fault.Kind = chaos.Reset, chaos.PowerLoss
		f.when(3*time.Second, func() { f.step(reset) })
		f.when(4*time.Second, func() { f.step(power) })
		f.when(6*time.Second, func() { f.step(Mend{1}) })
		f.when(9*time.Second, func() { f.step(Conclude{}) })
		f.run(2 * time.Minute)
		if len(f.faults) != 2 || !f.faults[1].Proven() || (f.faults[1].Asked >= f.faults[0].Healed) != filters {
			t.Errorf("packet filters %t: %+v", filters, f.faults)
		}
	}
}
