package launch

import (
	"flag"
	"os"
	"strings"
	"testing"

	"soak/chaos"
)

var update = flag.Bool("update", false, "write the table of faults into docs/concepts.md")

// cells are what the page says of a kind, for each kind of cluster.
func (c clusters) cells(k chaos.Kind) string {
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
	return strings.Join([]string{
		first([]string{own, containers, "yes"}, k.ByHand, onlyContainers, c.process.Has(n)),
		first([]string{"yes"}, c.sim.Has(n)),
		first([]string{own, containers, "yes", "yes, if the profile has `disk`, as `kafka` does", "yes, with `--to`"},
			k.ByHand, onlyContainers && c.bare.Has(n), c.bare.Has(n), c.kafka.Has(n), c.upgraded.Has(n)),
		first([]string{"yes", "yes, if you let Soak break it", "yes, with `--attach` or `--kubernetes`"},
			c.attached.Has(n), c.commands.Has(n), c.compose.Has(n) && c.pods.Has(n)),
	}, " | ")
}

func TestConceptsPageSaysWhichClusterCanHaveEachFault(t *testing.T) {
	const (
		path = "../../docs/concepts.md"
		head = "| faults | reference broker | simulator | fresh cluster | attached cluster |\n|---|---|---|---|---|\n"
	)
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, found := strings.Cut(string(page), head)
	if !found {
		t.Fatalf("%s lacks the table\n%s", path, head)
	}
	has, after, _ := strings.Cut(rest, "\n\n")

	// Kinds with the same cells share a row.
	var rows []string
	kinds, c := map[string][]string{}, allClusters(t)
	for _, k := range chaos.Kinds() {
		cells := c.cells(k)
		if kinds[cells] == nil {
			rows = append(rows, cells)
		}
		kinds[cells] = append(kinds[cells], "`"+k.Name+"`")
	}
	for i, cells := range rows {
		rows[i] = "| " + strings.Join(kinds[cells], ", ") + " | " + cells + " |"
	}
	switch want := strings.Join(rows, "\n"); {
	case *update:
		if err := os.WriteFile(path, []byte(before+head+want+"\n\n"+after), 0o644); err != nil {
			t.Fatal(err)
		}
	case has != want:
		t.Errorf("the table of %s is out of date; -update writes\n%s", path, want)
	}
}
