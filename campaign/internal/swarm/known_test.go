package swarm

import (
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/testkit/longtest"
)

// A campaign hands a scenario to its run as a file, and the run writes what is left of it.
func TestDrawnScenariosStayValidWithoutWhatProvokesKnownBugs(t *testing.T) {
	longtest.Medium(t)
	server := testServers(t)["older"]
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

func TestDrawnMovesStayValidApartFromOtherFaults(t *testing.T) {
	longtest.Medium(t)
	moves := 0
	for seed := range uint64(40) {
		drawn, err := scenario.Parse("drawn.yaml", Draw(seed, testServers(t)["older"]).YAML())
		if err != nil {
			t.Fatal(err)
		}
		s, _ := drawn.Avoid(&history.Server{MetadataLog: true, Version: "4.2.1"}, false)
		if _, err := scenario.Parse("left.yaml", s.YAML()); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, s.YAML())
		}
		for i, f := range s.Faults {
			if f.Kind != "reassign" {
				continue
			}
			moves++
			if f.Overlap || i+1 < len(s.Faults) && s.Faults[i+1].Overlap {
				t.Fatalf("seed %d moves replicas during another fault:\n%s", seed, s.YAML())
			}
		}
	}
	if moves == 0 {
		t.Error("no reassignment is left")
	}
}
