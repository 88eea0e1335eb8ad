package swarm

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/longtest"
)

// A campaign hands a scenario to its run as a file, and the run writes what is left of it.
func TestDrawnScenariosStayValidWithoutWhatProvokesKnownBugs(t *testing.T) {
	longtest.Medium(t)
	server := servers(t)["older"]
	for seed := range uint64(60) {
		drawn, err := scenario.Parse("drawn.yaml", Draw(seed, server).YAML())
		if err != nil {
			t.Fatal(err)
		}
		s, _ := drawn.Avoid(&history.Server{MetadataLog: true, Version: []string{"3.3.1", "3.6.0", "3.7.0"}[seed%3]}, true)
		text := string(s.YAML())
		if _, err := scenario.Parse("left.yaml", s.YAML()); err != nil || len(s.Faults) == 0 || unfit(s, server) != "" {
			t.Fatalf("seed %d: %v %s\n%s", seed, err, unfit(s, server), text)
		}
		if strings.Contains(text, "keyed:") != strings.Contains(text, "no_max_timestamp") || strings.Contains(text, "reassign") {
			t.Fatalf("seed %d provokes a known bug:\n%s", seed, text)
		}
	}
}
