package e2e

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/checkers"
	"soak/internal/testkit/longtest"
)

var everyStop = flag.Bool("every-stop", false, "try each stand-in that stops serving, in the default run and in the search")

// standIn is the quirky profile without audit events, as a newcomer's server is.
func standIn(quirk string) string {
	profile := strings.Replace(quirkyProfile, "quirks: none, session: 1s", "quirks: "+quirk+", session: 3s", 1)
	profile = strings.Replace(profile, "--id,", "--black-box, --id,", 1)
	return strings.Replace(profile, `'"started"'`, "started version", 1)
}

func (r result) failures(t *testing.T) []checkers.Failure {
	t.Helper()
	var report checkers.Report
	text, err := os.ReadFile(filepath.Join(r.folder(t), "verdict.json"))
	if err == nil {
		err = json.Unmarshal(text, &report)
	}
	if err != nil {
		t.Fatal(err)
	}
	return report.Failures()
}

func wantStopFirst(t *testing.T, r result) checkers.Failure {
	t.Helper()
	failures := r.failures(t)
	if r.exit != 1 || len(failures) == 0 || failures[0].Root.Kind != "stopped-serving" {
		r.fail(t, "the stop is not the first failure")
	}
	t.Logf("%d failures; %s: %s", len(failures), failures[0].ID, failures[0].Root.Sentence)
	return failures[0]
}

// The kill of the schedule would free the nodes, and hide the stop.
func TestLongAClusterThatStopsEndsItsRun(t *testing.T) {
	longtest.Mark(t)
	t.Parallel()
	r := runOn(t, `
election_interval: 1s
intervals: 600
steady: 30
topics: [{name: orders, partitions: 3}]
workloads: {produce: {rate: 30, batch: 1}, metadata: {rate: 2}, consume: {}}
faults: [{kind: kill, target: all, at: 32, for: 1s, brief: true}]
`, standIn("stops-until-restart"))
	stop := wantStopFirst(t, r)
	if stop.ID != "stopped-serving:all" || len(r.failures(t)) > 1 || r.outcomeOf("acked-records") != "holds" {
		r.fail(t, "the stop is not the only failure, or the records were not read back")
	}
	for _, want := range []string{"restarting all nodes helps", "threads are blocked in foreign.", "only ApiVersions"} {
		if !strings.Contains(r.stdout, want) {
			t.Errorf("the verdict lacks %q", want)
		}
	}
}

func TestLongEveryStopIsTheFirstFailure(t *testing.T) {
	longtest.Mark(t)
	if !*everyStop {
		t.Skip("it is for make stops")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	commands := map[string][]string{"run": {"run"}, "search": {"run", "search", "--duration", "2m"}}
	for _, function := range []string{"all", "writes", "reads", "groups", "transactions", "administration"} {
		for name, command := range commands {
			t.Run(name+"/"+function, func(t *testing.T) {
				t.Parallel()
				profile := file(t, "profile.yaml", standIn(strings.TrimSuffix("stops-"+function, "-all")))
				r := soak(t, slices.Concat(command, []string{"--profile", profile, "--set", "binary=" + self, "--driver", "process"})...)
				stop := wantStopFirst(t, r)
				if name == "run" {
					t.Logf("%s: the run ended %s after the stop", stop.ID, time.Since(time.Unix(0, stop.Root.Time)).Round(time.Second))
				}
				if name == "run" && stop.ID != "stopped-serving:"+function {
					t.Errorf("the failure is %s", stop.ID)
				}
			})
		}
	}
}
