package launch

import (
	"testing"

	"soak/chaos"
	"soak/internal/testkit/doctable"
)

// cells are what the page says of a kind, for each kind of cluster.
func (c clusters) cells(k chaos.Kind) [4]string {
	first := func(words []string, holds ...bool) string {
		for i, is := range holds {
			if is {
				return words[i]
			}
		}
		return "no"
	}
	const own, containers = "yes, for your own clients", "yes, in containers"
	n := k.Name
	onlyContainers := c.docker.Has(n) && !c.process.Has(n)
	return [4]string{
		first([]string{own, containers, "yes"}, k.ByHand(), onlyContainers, c.process.Has(n)),
		first([]string{"yes"}, c.sim.Has(n)),
		first([]string{own, containers, "yes", "yes, with the profile's [`extras`](profile-reference.md#extras), as `kafka` has", "yes, if the profile has `disk`, as `kafka` does", "yes, with `--to`"},
			k.ByHand(), onlyContainers && c.bare.Has(n), c.bare.Has(n), c.kafka.Has(n) && k.Needs.Any(chaos.SecondLogDir|chaos.FeatureLevels), c.kafka.Has(n), c.upgraded.Has(n)),
		first([]string{"yes", "yes, if you let Soak break it", "yes, with `--attach` or `--kubernetes`"},
			c.attached.Has(n), c.commands.Has(n), c.compose.Has(n) && c.pods.Has(n)),
	}
}

func TestManualSaysWhichClusterCanHaveEachFault(t *testing.T) {
	// Kinds with the same cells share a row.
	var rows [][4]string
	kinds, c := map[[4]string][]string{}, allClusters(t)
	for _, k := range chaos.Kinds() {
		cells := c.cells(k)
		if kinds[cells] == nil {
			rows = append(rows, cells)
		}
		kinds[cells] = append(kinds[cells], k.Name)
	}
	table := doctable.New("faults", "reference broker", "simulator", "fresh cluster", "attached cluster")
	for _, cells := range rows {
		table.Row(append([]string{doctable.Code(kinds[cells]...)}, cells[:]...)...)
	}
	doctable.Check(t, "docs/faults.md", "faults by kind of cluster", table.String())
}
