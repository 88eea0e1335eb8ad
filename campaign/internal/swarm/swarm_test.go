package swarm

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/testkit/longtest"
	"soak/servers"
	"soak/servers/profiles"
	"soak/workloads/coordinator"
	"soak/workloads/workload"
)

const seeds = 300

// kafka is its newest release, on a driver that can do all.
func kafka(t *testing.T) Server {
	t.Helper()
	p := profiles.BuiltIn("kafka").Profile
	return Server{Profile: p, Kinds: allKinds(), Offers: Offers{Groups: true, Transactions: true}, ReplicaLag: 5 * time.Second}
}

func testServers(t *testing.T) map[string]Server {
	older, configured := kafka(t), kafka(t)
	older.Offers.Tearable = true
	configured.Defaults = scenario.Defaults{MinISR: 1, Replication: 2}
	configured.Asked = scenario.Flags{Nodes: 5, SessionTimeout: 18 * time.Second, Duration: 20 * time.Second, ClientProtocol: "3.5"}
	return map[string]Server{
		"kafka": kafka(t), "older": older, "configured": configured,
		"plain": {Profile: servers.Profile{Name: "plain", Silent: true, Interval: 12 * time.Second}, Kinds: []string{chaos.Kill, chaos.Pause, chaos.Reset}},
	}
}

func TestEveryScenarioIsValidForItsServer(t *testing.T) {
	longtest.Medium(t)
	for name, server := range testServers(t) {
		can := chaos.Capabilities{}
		for _, kind := range server.Kinds {
			can[kind] = ""
		}
		for seed := range uint64(seeds) {
			s := Draw(seed, server)
			if name == "kafka" && seed < seeds/2 || seed < 20 { // parsing is slow
				if _, err := scenario.Parse("drawn.yaml", s.YAML()); err != nil {
					t.Fatalf("%s, seed %d: %v\n%s", name, seed, err, s.YAML())
				}
			}
			adapted, notes := s.ForProfile(servers.Profile{Session: server.Profile.Session}, can)
			if !reflect.DeepEqual(adapted.Faults, s.Faults) || len(notes) > 0 || len(s.Faults) == 0 {
				t.Fatalf("%s, seed %d does not run as it was drawn: %q\n%s", name, seed, notes, s.YAML())
			}
			if !reflect.DeepEqual(s, Draw(seed, server)) {
				t.Fatalf("%s, seed %d draws two scenarios", name, seed)
			}
			if why := unfit(s, server); why != "" {
				t.Fatalf("%s, seed %d: %s\n%s", name, seed, why, s.YAML())
			}
		}
	}
}

// unfit says why a correct server could fail the scenario, or why its run would have no verdict.
func unfit(s *scenario.Scenario, server Server) string {
	transacts := s.Workloads.Sends(history.RequestEndTxn)
	switch {
	case len(s.Workloads.Coordinators()) > 0 && server.Offers == Offers{}:
		return "the server has no coordinators"
	case s.Controllers > 0 && !server.Profile.HasRoles():
		return "the server has no controllers of their own"
	case server.Asked.Nodes > 0 && s.Nodes != server.Asked.Nodes, server.Asked.ClientProtocol != "" && s.ClientProtocol != server.Asked.ClientProtocol:
		return "it ignores a flag"
	case time.Duration(s.Intervals)*s.ElectionInterval < 10*server.Profile.Interval:
		return "it is shorter than ten intervals of the server"
	}
	for _, topic := range s.Topics {
		if d := server.Defaults; d.MinISR > 0 && (int(topic.MinInsyncReplicas) != d.MinISR || int(topic.Replication) != d.Replication) {
			return "a topic ignores the user's settings"
		}
	}
	for i, f := range s.Faults {
		loses := roleOf(chaos.KindOf(f.Kind)) == losesData
		justBack := f.Follows && i >= 2 && s.Faults[i-2].Target == f.Target // so it is in no ISR alone
		switch {
		case loses && (f.Target == scenario.TargetAll || strings.Contains(f.Target, "+") || f.Overlap && !justBack && !s.Faults[i-1].OfRequests()):
			return f.Kind + " may hit the last replica in sync"
		case loses && (server.Defaults.MinISR == 1 || slices.Contains(s.FaultKinds(), chaos.Reassign)):
			return f.Kind + " may hit the only copy of a record"
		case transacts && (server.Offers.Tearable || s.OlderTransactions()) && (f.Delays() || f.Clients || f.Kind == chaos.ClientsCut):
			return f.Kind + " can tear a transaction of the older protocol"
		case f.Target == scenario.TargetRaftLeader && !f.Optional && (s.Controllers == 1 || !server.Profile.MetadataLog):
			return "no fault can hit the active controller"
		}
	}
	return ""
}

// abilities names what a scenario has.
func abilities(s *scenario.Scenario) []string {
	has := []string{fmt.Sprintf("%d nodes", s.Nodes), fmt.Sprintf("%d controllers", s.Controllers), "client " + string(s.Client)}
	add := func(name string, is bool) {
		if is {
			has = append(has, name)
		}
	}
	add("thresholds", s.Draw.Thresholds)
	add("the server's thresholds", !s.Draw.Thresholds)
	add("idempotence", s.Workloads.Produce.Idempotent)
	add("last epochs", workload.PreparationOf(s.Workloads.Active()) > 0)
	add("older transactions", s.OlderTransactions())
	for _, w := range s.Workloads.Active() {
		has = append(has, w.Name)
	}
	for _, t := range s.Topics {
		add("fewer replicas", int(t.Replication) < s.Nodes)
		add("many partitions", t.Partitions > 100)
		add("a dot", strings.Contains(t.Name, "."))
		add("retention", t.Retention > 0)
	}
	for i, f := range s.Faults {
		has = append(has, f.Kind, f.Target, f.When, string(f.Until))
		add("an aimed fault", f.AimedAt() != "" && f.After.Low > 0)
		add("a long fault", f.For.Fixed > requestTimeout && chaos.KindOf(f.Kind).Away())
		add("a brief fault", f.Brief)
		if i > 0 && f.Overlap && f.When == "" && chaos.Lone(s.Faults[i-1].Kind) {
			before := s.Faults[i-1]
			add("an overlap", f.At.Fixed < before.At.Fixed+before.For.Fixed)
			add("a fault in a recovery", f.At.Fixed > before.At.Fixed+before.For.Fixed)
		}
	}
	slices.Sort(has)
	return slices.Compact(has)
}

func TestEveryAbilityOccursAndNoneAlways(t *testing.T) {
	longtest.Medium(t)
	server, seen := kafka(t), map[string]int{}
	for seed := range uint64(seeds) {
		s := Draw(seed, server)
		for _, name := range abilities(s) {
			seen[name]++
		}
		if length := s.Expected() - workload.PreparationOf(s.Workloads.Active()); length < time.Minute || length > 2*time.Minute {
			t.Errorf("seed %d takes %s, without the server's start and the ageing", seed, length)
		}
	}
	for _, name := range append(allKinds(),
		"3 nodes", "4 nodes", "0 controllers", "1 controllers", "thresholds", "the server's thresholds", "client kafka-go", "client franz-go",
		"idempotence", "metadata", "groups", "offsets", "transactions", "older transactions", "recreate", "sticky", "keyed", "admin",
		"last epochs", "retries", "fewer replicas", "many partitions", "a dot", "retention",
		"a long fault", "a brief fault", "an aimed fault", "an overlap", "a fault in a recovery",
		string(history.NodeStarting), string(history.ISRJoined), string(history.LeaderReturned), string(history.BecameLeader),
		scenario.TargetRaftLeader, scenario.TargetGroupCoordinator, scenario.TargetTransactionCoordinator,
	) {
		if seen[name] < seeds/100 || seen[name] > seeds*9/10 {
			t.Errorf("%s: in %d of %d seeds", name, seen[name], seeds)
		}
	}
}

func TestOffersAreReadFromTheSurvey(t *testing.T) {
	s, err := Survey(scenario.Defaults{})
	if err != nil {
		t.Fatal(err)
	}
	tearable := []string{"the optional workload transactions is left out: the server " + coordinator.Tearable}
	older := s.Workloads.Without("share")
	for want, run := range map[Offers]*history.Run{
		{Groups: true, Transactions: true, Shares: true}:   {Payloads: s.Workloads.Payloads()},
		{Groups: true, Transactions: true, Tearable: true}: {Payloads: older.Without("transactions").Payloads(), Notes: tearable},
		{Groups: true}:       {Payloads: older.Without("transactions").Payloads()},
		{Transactions: true}: {Payloads: older.Without("groups").Payloads()},
	} {
		if got := OffersOf(run); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
