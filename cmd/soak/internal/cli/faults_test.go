package cli

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/chaos/sim"
	"soak/drivers/docker"
	"soak/drivers/process"
)

// TestEveryKindIsListed: what a scenario can ask for, soak faults shows, and some driver can do it.
func TestEveryKindIsListed(t *testing.T) {
	var listed []string
	can := map[string]bool{}
	for _, driver := range []chaos.Capabilities{sim.Capabilities(), process.Capabilities(), docker.Capabilities()} {
		for kind, why := range driver {
			can[kind] = can[kind] || why == ""
		}
	}
	for _, k := range chaos.Kinds() {
		listed = append(listed, k.Name)
		if !can[k.Name] {
			t.Errorf("%s is listed, and no driver can do it", k.Name)
		}
	}
	for kind := range can {
		if !slices.Contains(listed, kind) {
			t.Errorf("%s is not listed", kind)
		}
	}
}
