package scenario

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/workloads/gen"
)

func withOneFault(fault string) (*Scenario, error) {
	return Parse("late.yaml", []byte("topics: [{name: orders}]\nworkloads: {produce: {}}\nfaults: [{at: 9, "+fault+"}]"))
}

func TestAFaultOfRequestsFromNodesIsALateMessage(t *testing.T) {
	for fault, want := range map[string]chaos.Parameters{
		"kind: request-delay, request: AlterPartition, from: nodes, by: 3s, for: 30s": {Message: "AlterPartition", Fate: history.FateDelayed, By: 3 * time.Second},
		"kind: answer-delay, request: quorumfetch, from: n2, until: isr_shrunk":       {Message: "QuorumFetch", Fate: history.FateAnswerDelayed, From: 2},
		"kind: request-late, request: Key501, from: nodes, count: 1":                  {Message: "Key501", Fate: history.FateLate, Count: 1},
		"kind: message-delay, from: n3":                                               {From: 3},
	} {
		s, err := withOneFault(fault)
		if err != nil {
			t.Errorf("%s: %v", fault, err)
			continue
		}
		if f := s.Faults[0]; f.Kind != chaos.MessageDelay || f.Parameters != want || f.OfRequests() {
			t.Errorf("%s: %+v", fault, f)
		}
		if again, err := Parse("late.yaml", s.YAML()); err != nil || !reflect.DeepEqual(again.Faults, s.Faults) {
			t.Errorf("%s is written as\n%s\n%v", fault, s.YAML(), err)
		}
	}
}

func TestAWrongLateMessageIsRefused(t *testing.T) {
	for fault, want := range map[string]string{
		"kind: request-delay, request: AlterPartiton, from: nodes": `did you mean "AlterPartition"`,
		"kind: request-delay, request: Produce":                    "add from: nodes",
		"kind: request-drop, request: Fetch, from: nodes":          "hits only clients",
		"kind: message-delay, from: n7":                            "no node of this cluster",
		"kind: message-delay, clients: true":                       "clients belongs to",
		"kind: connection-delay, request: Fetch":                   "request does not belong",
		"kind: kill, target: n1, from: nodes":                      "from",
	} {
		_, err := withOneFault(fault)
		var refusal *Error
		if !errors.As(err, &refusal) || !strings.Contains(refusal.Msg+refusal.Hint, want) {
			t.Errorf("%s: %v", fault, err)
		}
	}
}

func TestDrawnLateMessagesCanBeWrittenAndKeepTheirChains(t *testing.T) {
	s, err := withOneFault("kind: kill, target: n1")
	if err != nil {
		t.Fatal(err)
	}
	kinds := []string{chaos.Kill, chaos.Stop, chaos.Pause, chaos.DiskLoss, chaos.MessageDelay, chaos.ConnectionDelay}
	for seed := range uint64(60) {
		server := &history.Server{MetadataLog: seed%2 == 0, Logged: []string{"leader"}}
		p := s.NewDrawer(gen.NewRand(seed), Policy{Kinds: kinds, Server: server})
		later := s.WithFaults(nil)
		later.NewDrawer(nil, Policy{}).Lay(time.Hour, p.LateChain())
		chain := later.Faults
		drawn := s.WithFaults(append(p.WithLateMessages(s.Faults), chain...))
		again, err := Parse("drawn.yaml", drawn.YAML())
		if err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, drawn.YAML())
		}
		if !reflect.DeepEqual(again.byTime()[len(again.Faults)-len(chain):], chain) {
			t.Errorf("seed %d: sorting by time tears the chain:\n%s", seed, drawn.YAML())
		}
	}
}
