package scenario

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"soak/chaos"
	"soak/history"
	"soak/servers"
)

const withCoordinators = "produce: {}, groups: {}, transactions: {}"

func parseLoaded(workloads, more string) (*Scenario, error) {
	return Parse("s.yaml", []byte("election_interval: 1s\nintervals: 60\ntopics: [{name: orders, partitions: 6}]\nworkloads: {"+workloads+"}\n"+more))
}

// loaded also wants the scenario to read the same once it is written.
func loaded(t *testing.T, workloads, more string) *Scenario {
	t.Helper()
	s, err := parseLoaded(workloads, more)
	if err != nil {
		t.Fatal(err)
	}
	again, err := Parse("again.yaml", s.YAML())
	if err != nil || again.Minimums != s.Minimums || again.ClientProtocol != s.ClientProtocol || !cmp.Equal(again.Faults, s.Faults) {
		t.Fatalf("it reads differently: %v\n%s", err, s.YAML())
	}
	return s
}

func TestWrongFaultsOfRequestsAndCoordinators(t *testing.T) {
	fault := func(fields string) string { return "faults: [{at: 3, " + fields + "}]" }
	for _, c := range []struct{ workloads, more, want string }{
		{"produce: {}", fault("kind: request-drop"), "request-drop needs request"},
		{"produce: {}", fault("kind: request-drop, request: Prodcue"), `did you mean "Produce"?`},
		{"produce: {}", fault("kind: kill, target: n1, request: Produce"), "request does not belong to kill"},
		{"produce: {}", fault("kind: answer-drop, request: Produce, by: 1s"), "by does not belong to answer-drop"},
		{"produce: {}", fault("kind: request-late, request: Produce"), "request-late needs by"},
		{"produce: {}", fault("kind: request-late, request: Produce, by: 11s"), "at most 10s"},
		{"produce: {}", fault("kind: request-late, request: Produce, by: -1s"), "nothing would be late"},
		{"produce: {}", fault("kind: request-late, request: Produce, by: 1s, jitter: 1m"), "jitter: want at most"},
		{"produce: {}", fault("kind: request-drop, request: Produce, clients: true"), "clients belongs to a fault of links"},
		{"produce: {}", fault("kind: request-drop, request: Fetch"), "no workload of the scenario sends Fetch"},
		{"produce: {}", fault("kind: request-drop, request: InitProducerId"), "sends InitProducerId"},
		{"groups: {}, produce: {}", fault("kind: request-drop, request: EndTxn"), "add transactions: {}"},
		{"offsets: {}", fault("kind: request-drop, request: JoinGroup"), "add groups: {}"},
		{"groups: {}, produce: {}, transactions: {pipeline: 0}", fault("kind: request-drop, request: TxnOffsetCommit"), "a pipeline"},
		{"produce: {}", fault("kind: kill, target: group-coordinator"), "no workload uses consumer groups"},
		{"groups: {}, produce: {}", fault("kind: pause, target: transaction-coordinator"), "no workload uses transactions"},
		{withCoordinators, fault("kind: kill, target: group-cordinator"), `did you mean "group-coordinator"?`},
		{"produce: {}", "minimums: {rebalances: 1}", "rebalances: no workload uses consumer groups"},
		{"groups: {}, produce: {}", "minimums: {aborts: 1}", "aborts: no workload uses transactions"},
		{"metadata: {}", "mix: {period: 20, kinds: [request-drop]}", "the load has no requests for it to hit"},
		{"groups: {optional: true}", fault("kind: request-drop, request: OffsetCommit"), "remove optional from the workload groups"},
		{"groups: {optional: true}", fault("kind: kill, target: group-coordinator"), "only an optional workload uses consumer groups"},
		{"transactions: {optional: true}", "minimums: {aborts: 1}", "remove optional from the workload transactions"},
		{"produce: {optional: true}", "", `unknown field "optional"`},
		{"produce: {}", "mix: {period: 20, kinds: [request-delay]}", "cannot be drawn"},
		{"produce: {}", "faults: [{kind: answer-delay, request: Produce, at: 1}]", "answer-delay is for your own clients"},
		{"produce: {}", "faults: [{kind: answer-drop, request: Produce, count: 1, at: 1}]", "count"},
		{"groups: {}", "faults: [{kind: kill, target: 'group-coordinator:billing', at: 1}]", "unknown target"},
		{"produce: {}", "client_protocol: 3.99", `"3.99" is no release of Kafka`},
	} {
		_, err := parseLoaded(c.workloads, c.more)
		if e, is := err.(*Error); !is || !strings.Contains(e.Msg+" "+e.Hint, c.want) {
			t.Errorf("%s: %v, want %q", c.more, err, c.want)
		}
	}
}

func TestEachRequestCanBeHit(t *testing.T) {
	for _, r := range history.Requests() {
		s := loaded(t, "produce: {}, groups: {}, transactions: {pipeline: 1}", "faults: [{kind: answer-drop, at: 3, request: "+string(r)+"}]")
		if f := s.Faults[0]; f.Request != r || f.Target != TargetAll || f.Every != 0 {
			t.Errorf("%s: %+v", r, f)
		}
		if err := s.Simulable(); (err != nil) != (r == history.RequestGroupHeartbeat) {
			t.Errorf("%s in the simulator: %v", r, err)
		}
	}
}

func TestMinimumsOfCoordinators(t *testing.T) {
	const kill = "faults: [{kind: kill, target: group-coordinator, at: 3}]\n"
	for more, want := range map[string]history.Minimums{
		kill: {GroupFailovers: 1},
		"faults: [{kind: pause, target: transaction-coordinator, at: 3}]":                      {TxnFailovers: 1},
		"faults: [{kind: kill, target: group-coordinator, at: 3, for: 50ms, brief: true}]":     {},
		"faults: [{kind: request-drop, request: Heartbeat, target: group-coordinator, at: 3}]": {},
		kill + "minimums: {faults: 1}": {Faults: 1},
		kill + "minimums: {rebalances: 5, group_failovers: 2, aborts: 20, txn_failovers: 3}": {Rebalances: 5, GroupFailovers: 2, Aborts: 20, TxnFailovers: 3},
	} {
		if want.Intervals = 60; loaded(t, withCoordinators, more).Minimums != want {
			t.Errorf("%s: %+v, want %+v", more, loaded(t, withCoordinators, more).Minimums, want)
		}
	}
}

const busyCoordinators = `client_protocol: "3.9"
faults:
  - {kind: kill, target: follower, at: 3}
  - {kind: request-late, request: EndTxn, by: 10ms, every: 1s, at: 10, for: 20s}
  - {kind: kill, target: group-coordinator, at: 20}
  - {kind: partition, target: transaction-coordinator, at: 30}
  - {kind: partition, target: group-coordinator, at: 40}
  - {kind: answer-drop, request: Produce, target: raft-leader, when: leader_check, at: 50, for: 30s}
minimums: {faults: 6, rebalances: 6, group_failovers: 2, aborts: 60, txn_failovers: 1}
`

func TestCoordinatorsAndRequestsInWords(t *testing.T) {
	text := strings.Join(loaded(t, withCoordinators, busyCoordinators).Explain(), "\n")
	for _, want := range []string{
		"at 10s: request-late of EndTxn to all, every: 1s, by: 10ms, for 20s", "another node must coordinate the groups",
		"client protocol: no newer than that of Kafka 3.9", "changes of a group's coordinator: 2", "aborted transactions: 60",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	f := history.Fault{Kind: chaos.RequestDrop, Request: history.RequestOffsetCommit, Target: TargetGroupCoordinator, Nodes: []int32{2}}
	if got, want := f.Plain(), "request-drop of OffsetCommit to n2 (the group coordinator)"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// Without the late EndTxn, a shorter run would hold where the whole one does not.
func TestAShorterRunKeepsWhatNothingStandsInFor(t *testing.T) {
	s, err := loaded(t, withCoordinators, busyCoordinators).Resolve(Flags{Intervals: 20, ClientProtocol: "3.5"})
	if err != nil {
		t.Fatal(err)
	}
	var kept []string
	for _, f := range s.Faults {
		kept = append(kept, f.Kind+" "+f.Target)
	}
	want := []string{"kill follower", "request-late all", "kill group-coordinator", "partition transaction-coordinator", "answer-drop raft-leader"}
	if !slices.Equal(kept, want) {
		t.Errorf("kept %q, want %q", kept, want)
	}
	if m := s.Minimums; m.Rebalances != 2 || m.Aborts != 20 || m.GroupFailovers != 1 || m.TxnFailovers != 1 || s.ClientProtocol != "3.5" {
		t.Errorf("%+v with the protocol %s", m, s.ClientProtocol)
	}
}

func TestFailoversFallWithTheirFaultsButNotToNone(t *testing.T) {
	s, notes := loaded(t, withCoordinators, busyCoordinators).ForProfile(servers.Profile{Session: time.Second}, chaos.Capabilities{chaos.Kill: "", chaos.RequestLate: "", chaos.AnswerDrop: ""})
	if m := s.Minimums; m.GroupFailovers != 1 || m.TxnFailovers != 1 || !strings.Contains(strings.Join(notes, " "), "group_failovers 1") {
		t.Errorf("%+v, %q", m, notes)
	}
}

func TestAnAttachedRunKeepsFaultsOfRequests(t *testing.T) {
	attach := func(text string, f AttachedFlags) (*Scenario, string) {
		t.Helper()
		s, notes, err := loaded(t, withCoordinators, text).Attached(f)
		if err != nil {
			t.Fatal(err)
		}
		return s, strings.Join(notes, "\n")
	}
	s, notes := attach(busyCoordinators, AttachedFlags{})
	if len(s.Faults) != 2 || s.Faults[1].Target != TargetAll || s.Faults[1].When != "" || !strings.Contains(notes, "faults of nodes and links") {
		t.Errorf("%+v\n%s", s.Faults, notes)
	}
	if want := (history.Minimums{Faults: 2, Rebalances: 6, GroupFailovers: 1, Aborts: 60, TxnFailovers: 1}); s.Minimums != want || s.ClientProtocol != "3.9" {
		t.Errorf("%+v, want %+v", s.Minimums, want)
	}
	if s.Duration != 0 {
		t.Errorf("it ends after %s, though it needs somebody to restart a broker", s.Duration)
	}
	requests, _, _ := strings.Cut(busyCoordinators, "minimums")
	requests += "minimums: {faults: 6}"
	if s, _ := attach(requests, AttachedFlags{}); s.Duration <= 80*time.Second {
		t.Errorf("it lasts %s, and its last fault until 80 s", s.Duration)
	}
	if s, _ := attach(requests, AttachedFlags{Breaks: true}); s.Duration != 0 {
		t.Errorf("a run that breaks brokers lasts %s, and not its usual time", s.Duration)
	}
	s, notes = attach(requests, AttachedFlags{Duration: 30 * time.Second})
	if len(s.Faults) != 1 || s.Minimums.Faults != 1 || !strings.Contains(notes, "the run is over by then: at 50s: answer-drop") {
		t.Errorf("%+v\n%s", s.Faults, notes)
	}
}

func TestAnAttachedRunIsRefusedIfItEndsBeforeAllItsFaults(t *testing.T) {
	s := loaded(t, withCoordinators, "faults: [{kind: request-late, request: EndTxn, by: 1s, at: 20s, for: 20s}]")
	if _, _, err := s.Attached(AttachedFlags{Duration: 15 * time.Second}); err == nil || !strings.Contains(err.Error(), "before the first fault") {
		t.Errorf("15 s: %v", err)
	}
	if _, _, err := s.Attached(AttachedFlags{Duration: time.Minute}); err != nil {
		t.Errorf("a minute: %v", err)
	}
}

func TestTransactionsMayNotFloodAnAttachedCluster(t *testing.T) {
	for settings, refused := range map[string]bool{
		"": false, "producers: 0, pipeline: 2, pause: 0s": false, "pause: 0s": true, "batch: 1000": true, "value_bytes: 65536": true,
	} {
		s, err := Parse("s.yaml", []byte("topics: [{name: orders, partitions: 3}]\nworkloads: {produce: {}, transactions: {"+settings+"}}"))
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err = s.Attached(AttachedFlags{}); (err != nil) != refused {
			t.Errorf("{%s}: %v", settings, err)
		}
	}
	for _, name := range []string{"groups", "transactions", "late-requests", "late-writes"} {
		s, err := Load(name)
		if err == nil {
			_, _, err = s.Attached(AttachedFlags{})
		}
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAMixDrawsRequestsThatTheLoadSends(t *testing.T) {
	for _, c := range []struct {
		workloads, more string
		want            []history.Request
	}{
		{withCoordinators, "", []history.Request{history.RequestEndTxn, history.RequestOffsetCommit, history.RequestProduce}},
		{withCoordinators, "client_protocol: \"3.9\"\n", []history.Request{history.RequestOffsetCommit, history.RequestProduce}},
		{"produce: {}, consume: {}, groups: {optional: true}", "", []history.Request{history.RequestFetch, history.RequestProduce}},
	} {
		s := loaded(t, c.workloads, c.more+"mix: {period: 6, quiet: 0, kinds: [request-late]}")
		var hit []history.Request
		for seed := range uint64(10) {
			drawn, err := Parse("drawn.yaml", s.Drawn(seed).YAML())
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range drawn.Faults {
				hit = append(hit, f.Request)
			}
		}
		if slices.Sort(hit); !slices.Equal(slices.Compact(hit), c.want) {
			t.Errorf("%s %s: %v", c.workloads, c.more, slices.Compact(hit))
		}
	}
}

func TestAnAttachedClusterGetsNoOptionalWorkload(t *testing.T) {
	own := loaded(t, "produce: {}, groups: {optional: true}, transactions: {}", "")
	s, notes, err := own.Attached(AttachedFlags{})
	if err != nil {
		t.Fatal(err)
	}
	if roles := s.Workloads.Coordinators(); !slices.Equal(roles, []history.Coordinator{history.TransactionCoordinator}) {
		t.Errorf("its load has %v", roles)
	}
	if !strings.Contains(strings.Join(notes, "\n"), "the optional workload groups") {
		t.Errorf("%q", notes)
	}
	if again, err := Parse("again.yaml", own.YAML()); err != nil || len(again.Workloads.Optional()) != 1 {
		t.Errorf("the scenario itself has changed: %v\n%s", err, own.YAML())
	}
}
