package scenario

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/servers"
)

// An upgrade is one fault a node, in the order of their ids, and so is the way back.
func TestAnUpgradeOfAllNodesIsOneOfEach(t *testing.T) {
	s, err := Parse("x.yaml", []byte(`
topics: [{name: orders}]
faults: [{kind: kill, target: n1, at: 1}, {kind: upgrade, at: 3}, {kind: upgrade, target: n2, at: 9}]
`))
	if err != nil {
		t.Fatal(err)
	}
	told := func(s *Scenario) string {
		var all []string
		for _, f := range s.byTime() {
			all = append(all, fmt.Sprint(f.Kind, " ", f.Target))
		}
		return strings.Join(all, ", ")
	}
	const there = "kill n1, upgrade n1, upgrade n2, upgrade n3, upgrade n2"
	if got := told(s.OneByOne(false)); got != there {
		t.Errorf("it is %s", got)
	}
	back := s.OneByOne(true)
	if got := told(back); got != there+", downgrade n1, downgrade n2, downgrade n3, downgrade n2" {
		t.Errorf("with the way back it is %s", got)
	}
	again, err := Parse("again.yaml", back.YAML())
	if err != nil || told(again.OneByOne(false)) != told(back) {
		t.Errorf("its file reads as %s, error %v", told(again), err)
	}
}

func TestAShorterOrSmallerUpgradeStillHasEveryNode(t *testing.T) {
	for flags, want := range map[Flags]string{
		{}:                      "n1 13s, n2 13s, n3 1m28s",
		{Duration: time.Minute}: "n1 13s, n2 13s, n3 24s",
		{Intervals: 20}:         "n1 13s, n2 13s, n3 13s",
		{Nodes: 2}:              "n1 13s, n2 1m28s",
		{Nodes: 1}:              "n1 13s",
	} {
		s, err := builtIn(t, "upgrade").Resolve(flags)
		if err != nil {
			t.Fatal(err)
		}
		s, _ = s.OneByOne(false).ForProfile(servers.Profile{Session: 3 * time.Second}, chaos.Capabilities{chaos.Upgrade: ""})
		var got []string
		for _, f := range s.byTime() {
			got = append(got, fmt.Sprint(f.Target, " ", f.At.In(s.ElectionInterval).Round(time.Second)))
		}
		if strings.Join(got, ", ") != want || s.Minimums.Faults != s.Nodes {
			t.Errorf("%+v: %q, of which %d are needed; want %s", flags, got, s.Minimums.Faults, want)
		}
	}
}

func TestFeatureLevelsRiseBetweenFaultsAfterTheUpgrade(t *testing.T) {
	plain := builtIn(t, "upgrade").OneByOne(false)
	s, err := Parse("again.yaml", plain.Finalized().Finalized().YAML())
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	for _, f := range s.byTime() {
		kinds = append(kinds, f.Kind)
	}
	if got := strings.Join(kinds, " "); got != "upgrade upgrade upgrade kill raise-features kill restart-all" || s.Minimums.Faults != plain.Minimums.Faults+4 {
		t.Errorf("it has %s, and needs %d", got, s.Minimums.Faults)
	}
	if !s.Workloads.has("transactions") || !s.Workloads.has("groups") {
		t.Errorf("its load is\n%s", s.YAML())
	}
	if s.DowngradesRaised() || !s.OneByOne(true).DowngradesRaised() {
		t.Error("a downgrade after the rise goes unnoticed, or one is seen where none is")
	}
}
