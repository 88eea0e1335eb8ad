package scenario

import (
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/servers"
)

// Each built-in scenario asks a modest server for nothing that it lacks, or says why it cannot run.
func TestEveryScenarioFitsOrSaysWhy(t *testing.T) {
	for kind, server := range map[string]*history.Server{
		"one replica": {Replicas: 1},
		"a gateway":   {Replicas: 1, Gateway: true, Failover: 10e9, RequestTimeout: 3e9},
	} {
		var refused []string
		for _, name := range All() {
			s, err := builtIn(t, name).Accompanied([]string{"etcd"})
			if err != nil {
				t.Fatal(err)
			}
			s, _ = s.ForProfile(servers.Profile{}, chaos.Offering(^chaos.Need(0)))
			if _, err := s.Watching(server); err != nil {
				t.Fatal(err)
			}
			f, err := s.Drawn(1).Fit(Offer{Server: server, NoIdempotence: true})
			if err != nil {
				refused = append(refused, name)
				_, lacking, _ := strings.Cut(err.Error(), "does not offer ")
				if !slices.Contains(strings.Split(lacking, ", "), "several replicas") {
					t.Errorf("%s on %s: %v", name, kind, err)
				}
				continue
			}
			if _, err := Parse(name, f.YAML()); err != nil {
				t.Errorf("%s on %s: %v", name, kind, err)
			}
			replicated := slices.ContainsFunc(f.Topics, func(t Topic) bool { return t.Replication > 1 })
			unseen := slices.ContainsFunc(f.Faults, func(x Fault) bool { return x.Target == TargetRaftLeader || x.Until == history.Failover })
			if replicated || unseen || f.Workloads.Produce.Idempotent || f.Minimums.LeaderFaults > 0 {
				t.Errorf("%s on %s:\n%s", name, kind, f.YAML())
			}
		}
		if !slices.Contains(refused, "last-replica") || slices.Contains(refused, "takeover") {
			t.Errorf("%s refuses %v", kind, refused)
		}
	}
}

func TestAServerThatOffersAllChangesNoScenario(t *testing.T) {
	for _, name := range All() {
		s := builtIn(t, name)
		if s.Small() { // no server offers it a failover
			continue
		}
		f, err := s.Fit(Offer{Server: &history.Server{MetadataLog: true}})
		if err != nil || f.NotOffered != nil || f.Notes != nil || string(f.YAML()) != string(s.YAML()) {
			t.Errorf("%s: %v, notes %q", name, err, f.Notes)
		}
	}
}

func TestARefusedReplicationFactorIsReplaced(t *testing.T) {
	s, err := Parse("mine.yaml", []byte(`
nodes: 5
intervals: 10
topics: [{name: a, replication: 2}, {name: b, replication: 1}, {name: c, replication: 5}]
workloads: {produce: {}}
`))
	if err != nil {
		t.Fatal(err)
	}
	f, err := s.Fit(Offer{Server: &history.Server{}, OtherReplicas: map[int16]int16{2: 3}})
	if err != nil {
		t.Fatal(err)
	}
	got := []int16{f.Topics[0].Replication, f.Topics[1].Replication, f.Topics[2].Replication}
	if !slices.Equal(got, []int16{3, 1, 5}) || !slices.Contains(f.NotOffered, "replication: 2") {
		t.Errorf("replicas %v; not offered: %q", got, f.NotOffered)
	}
}

func TestTakeoverBehindAGateway(t *testing.T) {
	f, err := builtIn(t, "takeover").Fit(Offer{Server: &history.Server{Replicas: 1, Gateway: true}})
	if err != nil {
		t.Fatal(err)
	}
	last := f.Faults[len(f.Faults)-1]
	if len(f.Faults) != 4 || f.LeftOut.Faults != 1 || f.Minimums.Faults != 4 || last.For.Fixed < 15*time.Second ||
		!slices.Equal(f.Situations, []history.Situation{history.LongOutage}) {
		t.Errorf("%s", f.YAML())
	}
}

func TestFaultsOnCompanions(t *testing.T) {
	parse := func(fault string) (*Scenario, error) {
		return Parse("s.yaml", []byte("topics: [orders]\nfaults: [{at: 1, "+fault+"}]"))
	}
	if _, err := parse("kind: disk-full, target: 'companion:etcd'"); err == nil || !strings.Contains(err.Error(), "cannot hit a companion") {
		t.Error(err)
	}
	named, err := parse("kind: kill, target: 'companion:etcd'")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := named.Accompanied([]string{"s3"}); err == nil || named.Simulable() == nil {
		t.Error("a cluster without etcd takes the scenario")
	}
	each, err := builtIn(t, "companions").Accompanied([]string{"etcd", "s3"})
	if err != nil || len(each.Faults) != 7 || each.Faults[1].Target != "companion(s3)" {
		t.Errorf("%v, %+v", err, each)
	}
}
