package kafka_test

import (
	"flag"
	"strings"
	"testing"
)

var features = flag.Bool("features", false, "find the bugs of Kafka's newer features, each with its control, -runs times")

// featureBugs are found by a built-in scenario in one release, and are fixed in the control.
// There the checker must hold.
var featureBugs = []struct{ id, scenario, checker, release, control string }{
	{"KAFKA-20732", "tiered", "tiered-logs", "4.3.1", "4.4.0"},
	{"KAFKA-17801", "tiered-aborts", "read-committed", "3.9.0", "3.9.1"},
	{"KAFKA-20742", "share-added", "share-delivery", "4.3.1", "4.4.0"},
	{"unstored-start", "share-idle", "share-delivery", "4.4.0", ""}, // no release has a fix
	{"KAFKA-16234", "log-dirs", "no-crash", "3.7.0", "3.7.1"},
}

// The verdict names each bug, and its control holds.
func TestBugsOfNewerFeatures(t *testing.T) {
	if !*features {
		t.Skip("it is for -features")
	}
	on := func(t *testing.T, release, scenario string) *soakRun {
		return soakUnlessStarved(t, folder(t), "run", scenario, "--release", release, "--driver", "process")
	}
	for _, bug := range featureBugs {
		inSeries(t, bug.id, *runs, true, func(t *testing.T) {
			run := on(t, bug.release, bug.scenario)
			run.end(t)
			if outcome, of := run.verdict(t); outcome != "violated" || !strings.Contains(run.read("verdict.json"), `"known_flaw": "`+bug.id+`"`) {
				t.Errorf("%s: %s, want a violation that names the bug: %v", bug.release, outcome, of)
			}
		})
		if bug.control == "" {
			continue
		}
		inSeries(t, bug.id+"-control", *runs, true, func(t *testing.T) {
			on(t, bug.control, bug.scenario).heldBy(t, bug.checker)
		})
	}
}
