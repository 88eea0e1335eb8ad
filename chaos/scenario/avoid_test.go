package scenario

import (
	"slices"
	"strings"
	"testing"

	"soak/history"
)

const provoking = `
avoid_known_bugs: true
election_interval: 2s
intervals: 60
topics: [orders]
workloads: {produce: {}, metadata: {}, transactions: {fence_every: 9s}, keyed: {transactions: true}, recreate: {}}
faults:
  - {kind: pause, target: n1, at: 3}
  - {kind: partition, target: n2, at: 10, clients: true}
  - {kind: request-late, request: Produce, by: 2s, at: 20}
  - {kind: reassign, target: n1, at: 30, override: true}
  - {kind: stop, target: n3, at: 31, overlap: true}
  - {kind: kill, target: n1, at: 40, when: topic_created}
minimums: {faults: 6}
`

func TestARunAvoidsOnlyTheBugsOfItsRelease(t *testing.T) {
	own, err := Parse("provoking.yaml", []byte(provoking))
	if err != nil {
		t.Fatal(err)
	}
	before := string(own.YAML())
	for _, c := range []struct{ version, faults, has, lacks, says string }{
		{"4.4.0", "pause partition request-late reassign stop kill", "clients: true", "transactions: true", "(late-copy)"},
		{"3.9.2", "partition partition reassign stop kill", "transactions: true", "clients: true", "(KAFKA-17754)"},
		{"4.3.0", "pause partition request-late reassign stop kill", "overlap:", "no_max_timestamp", "(overridden-move)"},
		{"3.9.1", "partition partition reassign stop kill", "transactions: true", "fence_every: 9s", "(KAFKA-19690)"},
		{"3.8.0", "partition partition reassign stop kill", "for: 2s", "overlap:", "(KAFKA-19975)"},
		{"3.7.2", "partition partition stop kill", "no_max_timestamp: true", "overlap:", "maximum timestamp (KAFKA-16310)"},
		{"3.7.0", "partition partition stop", "metadata:", "topics: 0", "(KAFKA-16814)"},
		{"3.6.0", "partition partition stop", "[none]", "transactions: true", "(KAFKA-15653)"},
		{"3.3.1", "kill kill stop", "topics: 0", "metadata:", "(KAFKA-14337, KAFKA-14616)"},
	} {
		s, avoided := own.Avoid(&history.Server{MetadataLog: true, Version: c.version}, c.version < "4")
		var kinds []string
		for _, f := range s.Faults {
			kinds = append(kinds, f.Kind)
		}
		text := string(s.YAML())
		if strings.Join(kinds, " ") != c.faults || s.Minimums.Faults != len(kinds) || !strings.Contains(text, c.has) || strings.Contains(text, c.lacks) ||
			!strings.Contains(strings.Join(avoided, "\n"), c.says) {
			t.Errorf("%s avoids %q:\n%s", c.version, avoided, text)
		}
	}
	if string(own.YAML()) != before {
		t.Errorf("the original has changed:\n%s", own.YAML())
	}
	if _, avoided := own.Avoid(&history.Server{Software: "Other", Version: "3.6.0"}, false); avoided != nil {
		t.Errorf("another server avoids %q", avoided)
	}
}

func TestOfTheBuiltInScenariosOnlyThoseForAnyReleaseAvoidBugs(t *testing.T) {
	for _, name := range All() {
		s, avoided := builtIn(t, name).Avoid(&history.Server{MetadataLog: true, Version: "3.3.1"}, true)
		if (avoided != nil) != slices.Contains([]string{"full", "controllers", "upgrade"}, name) {
			t.Errorf("%s avoids %q", name, avoided)
		}
		if _, err := Parse("avoiding.yaml", s.YAML()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
