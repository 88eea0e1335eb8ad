package docker

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/drivers/docker/sidecar"
)

// A kernel without one kind of rules keeps nobody from the faults that need others.
func TestWhatAKernelRefusesIsThatFaultAlone(t *testing.T) {
	for _, c := range []struct {
		tried  sidecar.Tried
		kinds  []string
		others []string
	}{
		{sidecar.Tried{Loss: "no"}, []string{chaos.Loss}, []string{chaos.Partition, chaos.Delay, chaos.Reset, chaos.Kill}},
		{sidecar.Tried{Shape: "no"}, []string{chaos.Delay, chaos.Bandwidth}, []string{chaos.Partition, chaos.Loss}},
		{sidecar.Tried{Drop: "no", Reset: "no"}, []string{chaos.Partition, chaos.Flapping, chaos.Reset}, []string{chaos.Pause, chaos.DiskFull}},
	} {
		for _, kind := range slices.Concat(c.kinds, c.others) {
			if refused := whyNot(c.tried, kind) != ""; refused != slices.Contains(c.kinds, kind) {
				t.Errorf("%+v: %s refused: %v", c.tried, kind, refused)
			}
		}
	}
	if NeedsKernel(chaos.Kill) || !NeedsKernel(chaos.Loss) {
		t.Error("a kill needs packet filters, or packet loss none")
	}
}

func TestFaultsThatAnEngineCannotConfirmAreNotOffered(t *testing.T) {
	busy := sidecar.Tried{Watch: "device or resource busy"}
	if can := (&engine{}).capabilities(busy, true); can.Has(chaos.WriteError) || can.Has(chaos.PowerLoss) || !can.Has(chaos.DiskLoss) {
		t.Errorf("a profile without a watch: %v", can.Kinds())
	}
	if can := (&engine{}).capabilities(busy, false); !can.Has(chaos.WriteError) || !can.Has(chaos.SlowNode) {
		t.Errorf("the reference broker: %v", can.Kinds())
	}
	if can := (&engine{podman: true}).capabilities(sidecar.Tried{}, false); can.Has(chaos.SlowNode) || !NeedsKernel(chaos.SlowNode) {
		t.Errorf("Podman: %v", can.Kinds())
	}
}
