package scenario

import (
	"strings"
	"testing"

	"soak/history"
	"soak/servers"
)

func TestTheLayoutDecidesWhatARackAndAControllerAre(t *testing.T) {
	const text = `controllers: 3
topics: [{name: orders}]
workloads: {produce: {}, operator: {optional: true}}
faults: [{kind: kill, target: controller, at: 4}, {kind: kill, target: rack, at: 8, until: long_outage}]
minimums: {faults: 2}`
	s, err := Parse("layout", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if other := s.InLayout(servers.Profile{}); len(other.Faults)+other.Minimums.Faults != 0 || other.Administers() {
		t.Errorf("another server gets\n%s", other.YAML())
	}
	kafka := servers.Profile{MetadataLog: true, Command: []string{"{{.Broker}}"}, Log: []servers.LogPattern{{Is: "leader"}}}
	for racks, want := range map[string]string{
		"a b c a b c": "raft-leader n1+n4 " + string(history.LongOutage),
		"a b b a b c": "raft-leader n2+n3+n5",
		"a b c a a b": "raft-leader n1+n4+n5",
		"a a a a b c": "raft-leader",
	} {
		kafka.Racks = strings.Fields(racks)
		placed, err := Parse("again", s.InLayout(kafka).YAML())
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range placed.Faults {
			got = append(got, strings.TrimSpace(f.Target+" "+string(f.Until)))
		}
		if strings.Join(got, " ") != want || !placed.Administers() {
			t.Errorf("the racks %s give %q, want %s", racks, got, want)
		}
	}
}

func TestOnlySomeFaultsHitADedicatedController(t *testing.T) {
	parse := func(fault string) (*Scenario, error) {
		return Parse("x", []byte("controllers: 3\ntopics: [{name: orders}]\nfaults: [{at: 4, "+fault+"}]"))
	}
	for fault, why := range map[string]string{"kind: kill, target: n7": "has 6 nodes", "kind: disk-loss, target: n4": "cannot hit a dedicated controller"} {
		if _, err := parse(fault); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%s: %v", fault, err)
		}
	}
	s, err := parse("kind: pause, target: n4")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Resolve(Flags{Nodes: 5}); err == nil {
		t.Error("--nodes makes a broker of the fault's controller")
	}
}
