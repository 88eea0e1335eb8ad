package scenario

import (
	"slices"
	"testing"

	"soak/chaos"
	"soak/history"
	"soak/servers"
)

func onNodes(t *testing.T, name string, nodes int, synced bool) (Fitted, error) {
	t.Helper()
	s, err := builtIn(t, name).Resolve(Flags{Nodes: nodes})
	if err == nil {
		s, err = Parse(name, s.YAML()) // as a gate or a campaign hands it over
	}
	if err != nil {
		t.Fatalf("%s on %d: %v", name, nodes, err)
	}
	s, _ = s.ForProfile(servers.Profile{Silent: true, Disk: &servers.Disk{Synced: synced}}, chaos.Offering(^chaos.Need(0)))
	return s.Drawn(1).Fit(Offer{Server: &history.Server{MetadataLog: true}})
}

func TestNoScenarioAsksASmallClusterToFailOver(t *testing.T) {
	for nodes, want := range map[int][]string{1: {"last-replica", "recreated", "reassign"}, 2: {"recreated"}} {
		var refused []string
		for _, name := range slices.DeleteFunc(All(), func(name string) bool { return name == "nightly" }) { // a long mixed
			f, err := onNodes(t, name, nodes, true)
			if err != nil {
				refused = append(refused, name)
				continue
			}
			again, err := Parse(name, f.YAML())
			if err != nil {
				t.Fatalf("%s on %d: %v", name, nodes, err)
			}
			m := f.Minimums
			needsOthers := slices.ContainsFunc(f.Faults, func(x Fault) bool {
				return x.Kind == chaos.DiskLoss || x.Target == TargetFollower || x.Target == "n1" && chaos.KindOf(x.Kind).TakesClients()
			})
			if slices.ContainsFunc(again.Situations, needsMajority) || m.LeaderChanges+m.GroupFailovers+m.TxnFailovers > 0 ||
				m.Faults > len(f.Faults) || nodes == 1 && needsOthers {
				t.Errorf("%s on %d:\n%s", name, nodes, f.YAML())
			}
		}
		if !slices.Equal(refused, want) {
			t.Errorf("%d nodes refuse %v, want %v", nodes, refused, want)
		}
	}
}

func TestOneNodeIsKilledAndLosesPowerIfItSyncs(t *testing.T) {
	for _, synced := range []bool{false, true} {
		f, err := onNodes(t, "full", 1, synced)
		if err != nil {
			t.Fatal(err)
		}
		if kinds := f.FaultKinds(); !slices.Contains(kinds, chaos.Kill) || slices.Contains(kinds, chaos.PowerLoss) != synced || f.Minimums.Faults != len(f.Faults) {
			t.Errorf("synced %v:\n%s", synced, f.YAML())
		}
	}
}
