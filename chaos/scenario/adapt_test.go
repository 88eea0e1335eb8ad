package scenario

import (
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/history"
	"soak/servers"
)

func TestFullAdaptsToAServerThatOffersLittle(t *testing.T) {
	fitted, err := builtIn(t, "full").Fit(Offer{Server: &history.Server{Replicas: 1}, NoIdempotence: true, NoDeletion: true})
	if err != nil {
		t.Fatal(err)
	}
	s := fitted.WithoutWorkloads("groups", "offsets", "share")
	var names []string
	for _, c := range s.Workloads.Active() {
		names = append(names, c.Name)
	}
	if got := strings.Join(names, " "); got != "produce consume retention census rounds operator inflight replicas bursts" {
		t.Errorf("the workloads are %s", got)
	}
	if slices.Contains(s.FaultKinds(), chaos.DiskLoss) || s.Minimums.Faults != len(s.Faults) || s.LeftOut.Faults+len(s.Faults) != len(builtIn(t, "full").Faults) {
		t.Errorf("the faults do not fit:\n%s", s.YAML())
	}
	if want := "without: [topic, producer, group]"; !strings.Contains(string(s.YAML()), want) {
		t.Errorf("the rounds lack %q:\n%s", want, s.YAML())
	}
	// The parser refuses each fault and minimum whose workload is missing.
	if _, err := Parse("schedule.yaml", s.YAML()); err != nil {
		t.Error(err)
	}
}

func TestOnlyAServerThatSyncsLosesAllItsPower(t *testing.T) {
	can := chaos.Capabilities{}
	for _, kind := range chaos.KindNames() {
		can[kind] = ""
	}
	for _, synced := range []bool{false, true} {
		s, _ := builtIn(t, "full").ForProfile(servers.Profile{Disk: &servers.Disk{Synced: synced}}, can)
		if slices.Contains(s.FaultKinds(), chaos.PowerLoss) != synced {
			t.Errorf("synced: %v gives %v", synced, s.FaultKinds())
		}
	}
}

func TestAKillWaitsForAHealthyClusterIfItsDelayIsLeftOut(t *testing.T) {
	s, _ := builtIn(t, "full").ForProfile(servers.Profile{}, chaos.Capabilities{chaos.Kill: ""})
	kills := slices.DeleteFunc(s.Faults, func(f Fault) bool { return f.Target != "n2" })
	if len(kills) != 2 || kills[0].Overlap || kills[1].Overlap {
		t.Errorf("the kills of n2 are %+v", kills)
	}
}

func TestAMomentThatIsNotAwaitedIsNamed(t *testing.T) {
	s := builtIn(t, "quick")
	s.Faults[0].When = WhenLeaderCheck
	outside, notes := s.ForProfile(servers.Profile{}, chaos.Offering(^chaos.Need(0)))
	if outside.Faults[0].When != "" || len(notes) == 0 || !strings.Contains(notes[0], "do not wait for leader_check") {
		t.Errorf("the fault waits for %q, and the notes are %q", outside.Faults[0].When, notes)
	}
}
