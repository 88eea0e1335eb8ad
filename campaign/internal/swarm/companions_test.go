package swarm

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"soak/chaos/scenario"
	"soak/servers"
)

func withCompanions(server Server, names ...string) Server {
	for _, name := range names {
		server.Profile.Companions = append(server.Profile.Companions, servers.Companion{Profile: servers.Profile{Name: name}})
	}
	return server
}

// outagesIn lists the faults on companions, as a run reads them. None may meet another fault.
func outagesIn(t *testing.T, s *scenario.Scenario) (outages []string) {
	t.Helper()
	parsed, err := scenario.Parse("drawn.yaml", s.YAML())
	if err != nil {
		t.Fatalf("%v\n%s", err, s.YAML())
	}
	for i, f := range parsed.Faults {
		if !strings.HasPrefix(f.Target, "companion") {
			continue
		}
		outages = append(outages, f.Kind+" "+f.Target)
		if slices.ContainsFunc(parsed.Faults[i:min(i+2, len(parsed.Faults))], func(f scenario.Fault) bool { return f.Overlap }) {
			t.Errorf("an outage overlaps another fault:\n%s", s.YAML())
		}
	}
	return outages
}

func TestStoresArePausedAndCutOffButNeverKilled(t *testing.T) {
	server := withCompanions(kafka(t), "etcd", "minio", servers.GatewayName)
	want := []string{"partition companion(etcd)", "partition companion(minio)", "pause companion(etcd)", "pause companion(minio)"}
	var got []string
	for seed := range uint64(30) {
		got = append(got, outagesIn(t, Draw(seed, server))...)
	}
	slices.Sort(got)
	if got = slices.Compact(got); !slices.Equal(got, want) {
		t.Errorf("random scenarios have %q", got)
	}
	full, err := scenario.LoadBy("full", scenario.Defaults{})
	if err != nil {
		t.Fatal(err)
	}
	if got = outagesIn(t, WithCompanionPauses(full, server.Profile)); !slices.Equal(got, want[2:]) {
		t.Errorf("the default run has %q", got)
	}
}

func TestAGatewayAloneChangesNoSeed(t *testing.T) {
	for seed := range uint64(30) {
		if !reflect.DeepEqual(Draw(seed, kafka(t)), Draw(seed, withCompanions(kafka(t), servers.GatewayName))) {
			t.Errorf("seed %d differs", seed)
		}
	}
}

func TestNoOutageTearsATransaction(t *testing.T) {
	server := withCompanions(testServers(t)["older"], "etcd")
	for seed := range uint64(30) {
		s := Draw(seed, server)
		if (&drawer{Server: server, s: s}).tears() && len(outagesIn(t, s)) > 0 {
			t.Errorf("seed %d:\n%s", seed, s.YAML())
		}
	}
}
