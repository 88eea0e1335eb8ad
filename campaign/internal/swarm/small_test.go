package swarm

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/testkit/longtest"
)

func TestSmallClustersGetScenariosThatTheyCanRun(t *testing.T) {
	longtest.Medium(t)
	for nodes := 1; nodes <= 2; nodes++ {
		server := kafka(t)
		server.Profile.Nodes, server.Profile.Disk.Synced = nodes, true
		probe, err := Probe(scenario.Defaults{})
		if err == nil {
			probe, err = probe.Resolve(scenario.Flags{Nodes: nodes})
		}
		if err != nil {
			t.Fatal(err)
		}
		probe, _ = probe.ForProfile(server.Profile, chaos.Offering(^chaos.Need(0)))
		server.Kinds = probe.FaultKinds()
		var kinds []string
		for seed := range uint64(40) {
			s, err := scenario.Parse("drawn.yaml", Draw(seed, server).YAML())
			if err != nil {
				t.Fatal(err)
			}
			f, err := s.Fit(scenario.Offer{Server: &history.Server{MetadataLog: true}})
			if err != nil || f.Nodes != nodes {
				t.Fatalf("seed %d: %v\n%s", seed, err, s.YAML())
			}
			kinds = append(kinds, f.FaultKinds()...)
		}
		if !slices.Contains(kinds, chaos.PowerLoss) || slices.Contains(kinds, chaos.DiskLoss) != (nodes == 2) {
			t.Errorf("%d nodes get %v", nodes, kinds)
		}
	}
}
