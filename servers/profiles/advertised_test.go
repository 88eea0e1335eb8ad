package profiles

import (
	"archive/zip"
	"os"
	"path/filepath"
	"testing"

	"soak/servers"
	"soak/workloads/connect/properties"
)

// release is a folder with one jar of raft, which holds one class.
func release(t *testing.T, class string) string {
	t.Helper()
	home := t.TempDir()
	if err := os.Mkdir(filepath.Join(home, "libs"), 0o700); err != nil {
		t.Fatal(err)
	}
	f, err := os.Create(filepath.Join(home, "libs", "kafka-raft-7.8.0-ccs.jar"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	jar := zip.NewWriter(f)
	if _, err := jar.Create("org/apache/kafka/raft/" + class + ".class"); err != nil {
		t.Fatal(err)
	}
	if err := jar.Close(); err != nil {
		t.Fatal(err)
	}
	return home
}

// From 3.9 on, the raft leader tells the others its address. If that is where it listens, they get
// past a network partition of processes. Older releases refuse to start if it is advertised.
func TestControllersAdvertiseTheirProxyWhereKafkaAllowsIt(t *testing.T) {
	const broker = "CLIENT://h:1,BROKER://h:2"
	for name, c := range map[string]struct {
		class, listen      string
		broker, controller bool
		want               string
	}{
		"both roles":      {"Endpoints", "h:9", true, true, broker + ",CONTROLLER://h:3"},
		"a controller":    {"Endpoints", "h:9", false, true, "CONTROLLER://h:3"},
		"a broker":        {"Endpoints", "h:9", true, false, broker},
		"old, both roles": {"RaftClient", "h:9", true, true, broker},
		"old controller":  {"RaftClient", "h:9", false, true, ""},
		"no proxy":        {"Endpoints", "h:3", true, true, broker}, // the jars on this machine are not a container's
	} {
		p, err := BuiltIn("kafka").ForProcesses(map[string]string{"home": release(t, c.class)}, "--set")
		if err != nil {
			t.Fatal(err)
		}
		text, err := p.Fill(p.Files[p.Settings.File], servers.NodeView{
			ID: 1, Broker: c.broker, Controller: c.controller, Clients: "h:1", Listen: map[string]string{"client": "h:7", "peer": "h:8", "controller": c.listen},
			Nodes: []servers.PeerView{{ID: 1, Controller: true, Peer: map[string]string{"peer": "h:2", "controller": "h:3"}}},
		})
		if err != nil {
			t.Fatal(err)
		}
		if all, err := properties.Parse([]byte(text)); err != nil || all["advertised.listeners"] != c.want {
			t.Errorf("%s: %q, want %q (%v)", name, all["advertised.listeners"], c.want, err)
		}
	}
}
