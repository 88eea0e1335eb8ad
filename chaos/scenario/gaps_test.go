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

func gapNames(s *Scenario) string {
	var names []string
	for _, gap := range s.LeftOut.Gaps {
		names = append(names, gap.Name)
	}
	return strings.Join(names, " ")
}

func loadBuiltIn(t *testing.T, name string) *Scenario {
	t.Helper()
	s, err := Load(name)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAFaultThatAServerCannotHaveIsAGap(t *testing.T) {
	can := chaos.Offering(^chaos.Need(0))
	for name, want := range map[string]string{"disk": "fault:power-loss-of-all-nodes", "kill": "", "mixed": "", "full": ""} {
		adapted, _ := loadBuiltIn(t, name).ForProfile(servers.Profile{}, can)
		handedOn := parsed(t, string(adapted.YAML())).Drawn(1)
		if got := gapNames(handedOn); got != want {
			t.Errorf("%s has the gaps %q, want %q", name, got, want)
		}
	}
}

func TestACopyOfAGeneralScenarioAsksForAllItsParts(t *testing.T) {
	src, _ := Source("mixed")
	adapted, _ := parsed(t, string(src)).ForProfile(servers.Profile{}, chaos.Offering(^chaos.Need(0)))
	if got := gapNames(adapted); !strings.Contains(got, "fault:power-loss") {
		t.Errorf("it has the gaps %q", got)
	}
}

func TestEachPartOfAUsersScenarioLeavesAGap(t *testing.T) {
	asked := parsed(t, `
client: kafka-go
settings: {a: b}
topics: [{name: orders}]
workloads: {produce: {idempotent: true}, metadata: {}, keyed: {}, autocreate: {}, groups: {optional: true}}
search: {for: 10s}
faults: [{kind: kill, target: any, at: 3}, {kind: answer-drop, request: Produce, at: 8}]
situations: [failover]`)
	left := parsed(t, "topics: [{name: orders}]\nworkloads: {produce: {}}")
	left.AddGaps(asked, Cause{})
	want := "fault:kill fault:answer-drop-of-Produce workload:metadata workload:keyed situation:failover search settings idempotence client:kafka-go"
	if got := gapNames(left); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if left.MakeOptional(); gapNames(left) != "client:kafka-go" {
		t.Errorf("an optional scenario has the gaps %s", gapNames(left))
	}
}

func TestAShorterRunKeepsEachKindOfFault(t *testing.T) {
	short, err := loadBuiltIn(t, "disk").Resolve(Flags{Intervals: 12})
	if err != nil {
		t.Fatal(err)
	}
	if len(short.Faults) != 6 || gapNames(short) != "" {
		t.Errorf("it has %d faults, and the gaps %q", len(short.Faults), gapNames(short))
	}
	late := parsed(t, "intervals: 100\ntopics: [{name: orders}]\nworkloads: {produce: {}}\nmix: {period: 5 intervals, kinds: [kill]}\nfaults: [{kind: pause, target: any, at: 90}]")
	if short, err = late.Resolve(Flags{Duration: 5 * time.Minute}); err != nil || gapNames(short) != "fault:pause" {
		t.Errorf("a fault after the end gives the gaps %q: %v", gapNames(short), err)
	}
}

func TestAScenarioOfReassignmentsIsRefusedWithoutThem(t *testing.T) {
	_, err := loadBuiltIn(t, "reassign").Fit(Offer{Server: &history.Server{MetadataLog: true}, NoMoves: true})
	if err == nil || !strings.Contains(err.Error(), "AlterPartitionReassignments") {
		t.Errorf("got %v", err)
	}
}

func TestFaultsThatWouldHarmDataAreNotAvoidedSilently(t *testing.T) {
	for release, want := range map[string][]string{"3.9.2": {"KAFKA-17754"}, "4.4.0": nil} {
		server := &history.Server{Software: "Kafka", Version: release, MetadataLog: true}
		s, _ := loadBuiltIn(t, "full").Avoid(server, release < "4")
		if !slices.Equal(s.LeftOut.DataBugs, want) {
			t.Errorf("on %s, full avoids harm by %q, want %q", release, s.LeftOut.DataBugs, want)
		}
	}
}

func TestRollingRestartsNeedNoSlowLink(t *testing.T) {
	asked := loadBuiltIn(t, "rolling")
	for kind, want := range map[string]string{chaos.Delay: "", chaos.Stop: "fault:stop"} {
		left := asked.WithoutFaults(kind)
		left.AddGaps(asked, Cause{})
		if got := gapNames(left); got != want {
			t.Errorf("without %s, it has the gaps %q, want %q", kind, got, want)
		}
	}
}
