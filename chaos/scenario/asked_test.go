package scenario

import (
	"slices"
	"testing"

	"soak/history"
)

func TestWhichWorkloadsAreAskedFor(t *testing.T) {
	for name, want := range map[string][]string{
		"full":          nil,
		"clients":       {"clients"}, // although it adapts to the server
		"max-timestamp": {"produce", "keyed"},
	} {
		got := builtIn(t, name).AskedWorkloads()
		got = slices.DeleteFunc(got, func(workload string) bool { return workload == "consume" })
		if !slices.Equal(got, want) {
			t.Errorf("%s asks for %q", name, got)
		}
	}
}

func TestAnAttachedClusterStandsInOnlyForOutages(t *testing.T) {
	for name, want := range map[string]string{
		"groups": "", "transactions": "", "share-groups": "", "rolling": "", "kill": "", "quick": "", "full": "",
		"disk": "fault:power-loss", "max-timestamp": "workload:keyed",
	} {
		s, _, err := builtIn(t, name).Attached(AttachedFlags{})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		gaps := s.LeftOut.Gaps
		hasWanted := slices.ContainsFunc(gaps, func(g history.Gap) bool { return g.Name == want })
		if hasWanted != (len(gaps) > 0) || hasWanted != (want != "") {
			t.Errorf("%s has the gaps %+v", name, gaps)
		}
	}
}
