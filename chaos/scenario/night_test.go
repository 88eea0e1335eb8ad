package scenario

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
)

// nightOf is nightly with all that a real cluster can have.
func nightOf(t *testing.T, length time.Duration, seed uint64) *Night {
	t.Helper()
	s, err := Load("nightly")
	if err != nil {
		t.Fatal(err)
	}
	s, rounds, err := s.InRounds(length, Flags{})
	if err == nil {
		s, err = s.WithAllWorkloads()
	}
	if err != nil {
		t.Fatal(err)
	}
	s = s.WithAllFaults(func(kind string) bool { return !chaos.KindOf(kind).Simulated() })
	s.Draw, s.Mix.Moves = Draw{}, true
	return &Night{From: s, Seed: seed, Rounds: min(rounds, 24), Varied: true}
}

func TestANightIncludesFullAndEveryKindOfFault(t *testing.T) {
	n, had := nightOf(t, 10*time.Minute, 1), map[string]bool{}
	for number := 1; number <= n.Rounds; number++ {
		s, _ := n.Next()
		had["search"] = had["search"] || s.Search.On()
		for _, c := range s.Workloads.Active() {
			had[c.Name] = true
		}
		for _, kind := range s.FaultKinds() {
			had[kind] = true
		}
		if number < n.Rounds && had[chaos.RestartAll] {
			t.Fatalf("round %d restarts the spared node", number)
		}
	}
	full, err := Load("full")
	if err != nil {
		t.Fatal(err)
	}
	wanted := slices.Concat(full.FaultKinds(), n.From.Mix.Kinds, []string{"search", "offsets", "share"})
	for _, c := range full.Workloads.Active() {
		wanted = append(wanted, c.Name)
	}
	for _, name := range wanted {
		if !had[name] && name != chaos.RestartAll { // which has its chance in the last round alone
			t.Errorf("no round has %s", name)
		}
	}
	if had["tiered"] {
		t.Error("a round reads a remote store that its topics do not have")
	}
}

func TestEachRoundIsAScenarioWithAFaultAndTopicsOfItsOwn(t *testing.T) {
	for _, length := range []time.Duration{shortestRound, time.Minute, 10 * time.Minute} {
		n, again, topics := nightOf(t, length, 7), nightOf(t, length, 7), map[string]bool{}
		for range 8 {
			s, seed := n.Next()
			if same, sameSeed := again.Next(); sameSeed != seed || !bytes.Equal(same.YAML(), s.YAML()) {
				t.Fatalf("the seed draws %s differently the second time", s.Name)
			}
			if _, err := Parse(s.Name, s.YAML()); err != nil {
				t.Fatalf("%v\n%s", err, s.YAML())
			}
			if s.certainFaults() == 0 || s.Minimums.Faults == 0 || s.Minimums.Intervals < fewestIntervals || topics[s.Topics[0].Name] {
				t.Errorf("a round of %s:\n%s", length, s.YAML())
			}
			if slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Target == TargetRaftLeader }) {
				t.Errorf("a fault waits for the controller, which has a node of its own:\n%s", s.YAML())
			}
			topics[s.Topics[0].Name] = true
		}
	}
}

func TestALostDiskComesAlone(t *testing.T) {
	n := nightOf(t, 10*time.Minute, 3)
	n.From.Mix.Kinds, n.From.Mix.Server = []string{chaos.DiskLoss, chaos.Pause, chaos.Reassign}, &history.Server{}
	for range 4 {
		s, _ := n.Next()
		if !slices.Contains(s.FaultKinds(), chaos.DiskLoss) || slices.ContainsFunc(s.Faults, func(f Fault) bool { return f.Overlap || moves(f.Kind) }) {
			t.Errorf("%s", s.YAML())
		}
	}
}

func TestRoundsThatCannotWorkAreRefused(t *testing.T) {
	for _, c := range []struct {
		name   string
		length time.Duration
		want   string
	}{{"full", time.Minute, "needs a mix"}, {"nightly", time.Second, "no time for a fault"}, {"nightly", 9 * time.Hour, "longer than the run"}} {
		s, err := Load(c.name)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := s.InRounds(c.length, Flags{}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s in rounds of %s: %v", c.name, c.length, err)
		}
	}
}
