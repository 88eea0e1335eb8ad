package cli

import (
	"os"
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/chaos/docker"
	"soak/chaos/kubernetes"
	"soak/chaos/profiles"
	"soak/chaos/sim"
)

func TestConceptsPageSaysWhichClusterCanHaveEachFault(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/concepts.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(page), "\n## Faults by kind of cluster\n")
	table, _, _ = strings.Cut(table, "\n## ")
	rows := map[string][]string{}
	for line := range strings.Lines(table) {
		if cells := strings.Split(strings.Trim(line, "| \n"), " | "); strings.HasPrefix(line, "| `") {
			for kind := range strings.SplitSeq(cells[0], ", ") {
				rows[strings.Trim(kind, "`")] = cells[1:]
			}
		}
	}
	kafka, err := profiles.ForImage("kafka", nil)
	if err != nil {
		t.Fatal(err)
	}
	kafka.Next = &chaos.Profile{} // as with --to
	for _, k := range chaos.Kinds() {
		in := func(can chaos.Capabilities) bool {
			why, known := can[k.Name]
			return known && why == ""
		}
		want := []bool{
			in(chaos.Config{}.Profile().Bears(docker.Capabilities())) && k.Name != chaos.Reassign,
			in(sim.Capabilities()),
			in(kafka.Bears(docker.Capabilities())),
			slices.Contains(kubernetes.Kinds(), k.Name) || chaos.Does(k.Name, chaos.Intercepting) && !k.ByHand,
		}
		var said []bool
		for _, cell := range rows[k.Name] {
			said = append(said, strings.HasPrefix(cell, "yes"))
		}
		if !slices.Equal(said, want) {
			t.Errorf("%s: the page says %q, the code %v", k.Name, rows[k.Name], want)
		}
		delete(rows, k.Name)
	}
	for kind := range rows {
		t.Errorf("the page names %s, which is no fault", kind)
	}
}
