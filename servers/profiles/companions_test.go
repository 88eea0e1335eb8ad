package profiles

import (
	"slices"
	"strings"
	"testing"

	"soak/chaos"
)

const least = "name: x\ncommand: [a]\nlog: [{is: started, match: up}]\n"

func TestWhatIsWrongWithCompanionsAndAbilities(t *testing.T) {
	for text, want := range map[string]string{
		"companions: [{name: etcd, command: [e]}]":                                                 "command and started are needed",
		"companions: [{name: n1, command: [e], started: up}]":                                      "cannot be the name",
		"companions: [{name: ../e, command: [e], started: up}]":                                    "cannot be the name",
		"companions: [{name: e, command: [e], started: up}, {name: e, command: [e], started: up}]": "two companions",
		"companions: [{name: e, command: [e], started: '('}]":                                      "missing closing",
		"gateway: {command: [g], started: up}\nobserve: metadata-log":                              "behind a gateway",
		"gateway: {command: [g, '{{.Companions.etc.client}}'], started: up}":                       "gateway: the template has the unknown name .Companions.etc.client",
		"shared: shared":                   "cannot be the shared folder",
		"replication: 0":                   "replication",
		"timeouts: {request: 10ms}":        "request",
		"older: {than: '2', interval: 1s}": "says which release",
	} {
		if _, err := read("mine.yaml", []byte(least+text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

// Nodes that meet only in their store can be cut off from it, and have no links of their own.
func TestNodesWithSharedStorageLackLinks(t *testing.T) {
	p, err := read("mine.yaml", []byte(least+"companions: [{name: etcd, ports: {client: 2379}, command: [e], started: up}]"))
	if err != nil {
		t.Fatal(err)
	}
	if can := chaos.Offering(^chaos.Need(0)).OnServer(p); !can.Has(chaos.Partition) || can.Has(chaos.Bridge) {
		t.Errorf("it bears %v", can.Kinds())
	}
}

func TestOnlyOldReleasesOfChronikLogChecks(t *testing.T) {
	p, err := Read("chronik")
	if err != nil || p.Interval != 0 || p.Older.Interval == 0 || !slices.Equal(p.Older.Logged, []string{"check"}) {
		t.Errorf("%v: interval %v, older %+v", err, p.Interval, p.Older)
	}
}
