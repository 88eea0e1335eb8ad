package scenario

import (
	"slices"
	"testing"
	"time"

	"soak/chaos"
	"soak/servers"
)

func TestAnAdaptedScenarioKnowsWhatItLacks(t *testing.T) {
	resolved := func(name string, f Flags) *Scenario {
		s, err := Load(name)
		if err == nil {
			s, err = s.Resolve(f)
		}
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	onlyKills := func(s *Scenario) *Scenario {
		s, _ = s.ForProfile(servers.Profile{}, chaos.Capabilities{chaos.Kill: ""})
		return s
	}
	attached, _, err := resolved("kill", Flags{}).Attached(AttachedFlags{})
	if err != nil {
		t.Fatal(err)
	}
	short := Flags{Duration: 25 * time.Second}
	for name, c := range map[string]struct {
		s             *Scenario
		faults, lacks int
	}{
		"as written":   {resolved("kill", Flags{}), 10, 0},
		"shortened":    {resolved("kill", short), 2, 8},
		"on a server":  {onlyKills(resolved("kill", Flags{})), 7, 3},
		"both of them": {onlyKills(resolved("kill", short)), 1, 9},
		"attached":     {attached, 0, 10},
	} {
		// Gates and campaigns pass it on as a file.
		if got := parsed(t, string(c.s.YAML())).Drawn(1).Schedule(); got.Faults != c.faults || got.LeftOut != c.lacks {
			t.Errorf("%s: %+v, want %d faults and %d left out", name, got, c.faults, c.lacks)
		}
	}

	mixed := resolved("mixed", Flags{})
	whole, cut := mixed.Drawn(1), parsed(t, string(resolved("mixed", short).YAML())).Drawn(1)
	if lacks := cut.LeftOut.Faults; whole.LeftOut.any() || lacks == 0 || cut.certainFaults()+lacks != whole.certainFaults() {
		t.Errorf("a shortened mix has %d faults and lacks %d; the whole one has %d", cut.certainFaults(), lacks, whole.certainFaults())
	}
	if kinds := onlyKills(mixed).Drawn(1).Schedule().LeftOutKinds; !slices.Contains(kinds, chaos.Pause) || slices.Contains(kinds, chaos.Kill) {
		t.Errorf("a server that can only be killed lacks %q", kinds)
	}
}
