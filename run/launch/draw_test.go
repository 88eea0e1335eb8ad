package launch

import (
	"maps"
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/internal/input/runspec"
	"soak/servers"
	"soak/servers/profiles"
)

func TestThresholdsOfAProfileGiveWayToScenarioAndUser(t *testing.T) {
	const users, scenarios, free = "log.roll.ms", "metadata.log.segment.ms", "metadata.log.max.record.bytes.between.snapshots"
	s, err := placed(t, Request{Spec: runspec.Spec{Profile: "kafka"}}, "{"+scenarios+": 77}\ndraw: [thresholds, flush]", users+"=99")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for seed := range uint64(12) {
		o := s.Options(seed)
		given, drawn := profiles.Given(*o.Server, o.Server.Session), o.Plan.ProfileThresholds
		if given[users] != "99" || given[scenarios] != "77" || drawn[users]+drawn[scenarios] != "" {
			t.Errorf("seed %d drew %v, and the nodes get %v", seed, drawn, given)
		}
		if given[free] == "" || given[free] != drawn[free] || !strings.Contains(strings.Join(o.Notes, "\n"), free+"="+given[free]) {
			t.Errorf("seed %d: the nodes get %s=%q; drawn %v, notes %q", seed, free, given[free], drawn, o.Notes)
		}
		if o.Plan.Flush != "" || o.Plan.Thresholds != (servers.Thresholds{}) {
			t.Errorf("seed %d drew settings of the reference broker:\n%s", seed, o.Plan.YAML())
		}
		again, err := scenario.Parse("schedule.yaml", o.Plan.YAML())
		if err != nil || !maps.Equal(again.DrawnFor(seed+1, o.Server.Settings.Thresholds).ProfileThresholds, drawn) {
			t.Errorf("seed %d: the schedule gives %+v, %v", seed, again, err)
		}
		seen[given[free]] = true
	}
	if len(seen) < 2 {
		t.Errorf("every seed has %s in %v", free, seen)
	}
}

func TestOnlyAScenarioThatAsksGetsThresholds(t *testing.T) {
	s, err := placed(t, Request{Spec: runspec.Spec{Profile: "kafka"}}, "{}\nprofile_thresholds: {log.dirs: /elsewhere}", "")
	if err != nil {
		t.Fatal(err)
	}
	o := s.Options(1)
	if !maps.Equal(o.Server.Files, s.server.Files) || !strings.Contains(strings.Join(o.Notes, "\n"), "no such thresholds: log.dirs") {
		t.Errorf("notes %q, and the nodes get\n%s", o.Notes, o.Server.Files[o.Server.Settings.File])
	}
}

func TestAFewExtremesAreDrawnAndNeverReplaceTheUsers(t *testing.T) {
	const users = "num.io.threads"
	s, err := placed(t, Request{Spec: runspec.Spec{Profile: "kafka"}}, "{}\ndraw: [extremes]", users+"=5")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for seed := range uint64(100) {
		o := s.Options(seed)
		given, drawn := profiles.Given(*o.Server, o.Server.Session), o.Plan.ProfileThresholds
		if len(drawn) != drawnExtremes || given[users] != "5" {
			t.Fatalf("seed %d drew %v, and the nodes get %s=%s", seed, drawn, users, given[users])
		}
		for key, value := range drawn {
			seen[key] = given[key] == value
		}
	}
	for _, c := range s.server.Settings.Extremes {
		if seen[c.Key] == (c.Key == users) {
			t.Errorf("the nodes have got %s: %v", c.Key, seen[c.Key])
		}
	}
}
