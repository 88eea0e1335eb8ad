package profiles

import (
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/servers"
)

func TestAProfileNamesOnlyPathsInsideTheDataFolder(t *testing.T) {
	const mine = "name: mine\ncommand: [x]\nlog: [{is: started, match: up}]\n"
	for text, want := range map[string]string{
		"disk: {logs: ['../*.log']}":                       "want a path inside the node's data folder",
		"disk: {votes: [/etc]}":                            "want a path inside the node's data folder",
		"disk: {votes: [raft/]}":                           "want a path inside the node's data folder",
		"disk: {logs: ['[a']}":                             "is no pattern",
		"observe: metadata-log\ndisk: {logs: ['*/*.log']}": "votes is missing",
	} {
		if _, err := read("mine.yaml", []byte(mine+text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
	for text, want := range map[string][2]bool{"": {}, "disk: {}": {true, false}, "disk: {logs: ['*/*.log']}": {true, true}} {
		p, err := read("mine.yaml", []byte(mine+text))
		can := chaos.Capabilities{chaos.DiskLoss: "", chaos.PowerLoss: ""}.OnServer(p)
		if got := [2]bool{can[chaos.DiskLoss] == "", can[chaos.PowerLoss] == ""}; err != nil || got != want {
			t.Errorf("%q: %q, %v", text, can, err)
		}
	}
}

func TestOnlyAVoterOfKafkaKeepsItsMetadataLog(t *testing.T) {
	p := BuiltIn("kafka").Profile
	if kept := (servers.Config{Nodes: 3, Server: &p}).Kept(1); !slices.Contains(kept, "log/__cluster_metadata-0") {
		t.Errorf("a node that is a controller too keeps %q", kept)
	}
	if kept := (servers.Config{Nodes: 3, Controllers: 1, Server: &p}).Kept(1); len(kept) > 0 {
		t.Errorf("a broker keeps %q", kept)
	}
}
