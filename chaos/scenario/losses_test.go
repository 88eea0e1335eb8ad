package scenario

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/servers"
)

func TestAServerThatDoesNotSyncLosesPowerOnlyWhereAScenarioAimsAtIt(t *testing.T) {
	can := chaos.Capabilities{}
	for _, kind := range chaos.KindNames() {
		can[kind] = ""
	}
	for name, want := range map[string]int{"mixed": 0, "nightly": 0, "disk": 1, "last-replica": 1} {
		own, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		s, notes := own.ForProfile(servers.Profile{Session: 3 * time.Second}, can)
		losses := slices.DeleteFunc(s.Drawn(1).Faults, func(f Fault) bool { return f.Kind != chaos.PowerLoss })
		if len(losses) != want || slices.Contains(notes, notePowerLosses) == (name == "last-replica") {
			t.Errorf("%s has the power losses %+v, and notes %q", name, losses, notes)
		}
	}
}

func TestAnAttachedClusterNeverLosesData(t *testing.T) {
	const load = "topics: [{name: orders}]\nworkloads: {produce: {}}\n"
	source, _ := Source("last-replica")
	for text, refused := range map[string]bool{
		string(source): true,
		load + "faults: [{kind: disk-loss, target: n1, at: 3}]":                                        true,
		load + "faults: [{kind: disk-loss, target: n1, at: 3}, {kind: power-loss, target: n1, at: 9}]": true,
		load + "faults: [{kind: disk-loss, target: n1, at: 3}, {kind: kill, target: n1, at: 9}]":       false,
	} {
		own, err := Parse("mine.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		s, _, err := own.Attached(AttachedFlags{Breaks: true})
		if refused && (err == nil || !strings.Contains(err.Error(), "never does that to an attached cluster")) || !refused && (err != nil || len(s.Faults) > 0) {
			t.Errorf("%s\ngives %+v, %v", text, s, err)
		}
	}
}
