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

func TestWhatFaultsWaitForIsRequired(t *testing.T) {
	s, err := Parse("s.yaml", []byte(`
topics: [{name: orders}]
situations: [raft_failover]
faults:
  - {kind: kill, target: n2+n3, at: 4, until: last_replica_down}
  - {kind: kill, target: n1, when: last_replica, overlap: true}
`))
	if err != nil {
		t.Fatal(err)
	}
	want := []history.Situation{history.RaftFailover, history.LastReplica, history.LastReplicaDown}
	short, err := s.Resolve(Flags{Intervals: 10})
	if err != nil {
		t.Fatal(err)
	}
	again, err := Parse("s.yaml", short.YAML())
	if err != nil || len(again.Faults) != 1 || !slices.Equal(again.Situations, want) {
		t.Errorf("a shorter run is %+v, %v", again, err)
	}
	wide, err := s.Resolve(Flags{Nodes: 5})
	if err != nil || wide.Faults[0].Target != "n2+n3+n4+n5" || wide.Faults[1].Target != "n1" {
		t.Errorf("a larger cluster has %+v, %v", wide, err)
	}
}

func TestSituationsThatCannotBe(t *testing.T) {
	for text, want := range map[string]string{
		"situations: [fail_over]":                                            `unknown situation "fail_over"`,
		"faults: [{kind: kill, target: n1, when: failover}]":                 "it takes another fault",
		"faults: [{kind: kill, target: n1, at: 1, until: recreated_rejoin}]": "recreated_rejoin",
		"faults: [{kind: rolling-restart, at: 1, until: failover}]":          "at its own pace",
	} {
		if _, err := Parse("s.yaml", []byte("topics: [{name: orders}]\n"+text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestMinimumsOnAnotherServer(t *testing.T) {
	can := chaos.Capabilities{chaos.Kill: "", chaos.Pause: "", chaos.Stop: "", chaos.Partition: "", chaos.Upgrade: ""}
	for name, want := range map[string]history.Minimums{
		"takeover": {Intervals: 54, Faults: 5, AckedRecords: 5000},
		"upgrade":  {Intervals: 25, Faults: 3, AckedRecords: 10000}, // half an upgrade is none
		"story":    {Intervals: 10, Faults: 2, LongFaults: 2, LeaderFaults: 1, LeaderChanges: 1, AckedRecords: 5000, MetaOps: 20},
		"quick":    {Intervals: 30, Faults: 8, AckedRecords: 10000, MetaOps: 17}, // without its three slow links
		"mixed":    {Intervals: 70, Faults: 2, AckedRecords: 15000, MetaOps: 25},
	} {
		own, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		s, _ := own.OneByOne(false).ForProfile(servers.Profile{Session: 3 * time.Second}, can)
		again, notes := s.ForProfile(servers.Profile{Session: 3 * time.Second}, can)
		if s.Minimums != want || again.Minimums != want || notes != nil {
			t.Errorf("%s: %+v, then %+v and %q; want %+v", name, s.Minimums, again.Minimums, notes, want)
		}
	}
}

func TestAServersScenarioWithoutSituationsKeepsItsMinimumsWhenCut(t *testing.T) {
	s, err := Load("../../internal/released/testdata/0.2.0/takeover.yaml")
	if err == nil {
		s, err = s.Resolve(Flags{Intervals: 29})
	}
	if err != nil || len(s.Faults) != 3 || s.Minimums.Faults != 4 {
		t.Errorf("%+v, %v", s, err)
	}
}
