package chaos

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

// What lists, reports and the simulator take from the table is there.
func TestEveryKindIsDescribed(t *testing.T) {
	for _, k := range Kinds() {
		if k.What == "" || k.Why == "" || k.Class == 0 || k.State == "" && k.Targets != Clients {
			t.Errorf("%s lacks words or a class: %+v", k.Name, k)
		}
		if KindOf(k.Name).What != k.What {
			t.Errorf("%s is in the table twice", k.Name)
		}
		if k.Needs == 0 || k.Simulated() && k.Needs.Any(RealNodes) {
			t.Errorf("%s needs nothing, or what no cluster has", k.Name)
		}
		if k.Links&(ToOthers|ToTargets) != 0 != k.Needs.Any(Isolation|PeerLinks) {
			t.Errorf("%s: the kinds that disturb links between nodes need PeerLinks, and no others", k.Name)
		}
	}
}

func TestAKindIsOfferedWhereAllItsNeedsAre(t *testing.T) {
	can := Offering(KillSignal|Freezer|DataFolder).Without(Freezer, "").Without(DataFolder, "first").Without(KillSignal, "second")
	for kind, want := range map[string]string{Pause: "", Kill: "second", DiskLoss: "first"} {
		if why, known := can[kind]; !known || why != want || can.Has(kind) != (want == "") {
			t.Errorf("%s: known %t, refused for %q, want %q", kind, known, why, want)
		}
	}
	if _, known := can[RestartAll]; known || can.Has(RestartAll) {
		t.Error("restart-all is offered with one of its two needs")
	}
}

// Which ways between three nodes and the clients (c) a fault of node 0, or of 0 and 1, disturbs.
func TestWhatAFaultOfLinksDisturbs(t *testing.T) {
	one, two := []int32{0}, []int32{0, 1}
	for _, c := range []struct {
		spec Spec
		want string
	}{
		{Spec{Kind: Partition, Nodes: one}, "01 02 10 20"},
		{Spec{Kind: Partition, Nodes: one, Clients: true}, "c0 0c 01 02 10 20"},
		{Spec{Kind: Partition, Nodes: two, Clients: true}, "c0 c1 0c 02 1c 12 20 21"},
		{Spec{Kind: OneWay, Nodes: one, Parameters: Parameters{Way: WayIn}}, "10 20"},
		{Spec{Kind: OneWay, Nodes: one, Clients: true, Parameters: Parameters{Way: WayOut}}, "0c 01 02"},
		{Spec{Kind: Bridge, Nodes: two}, "01 10"},
		{Spec{Kind: AllApart, Nodes: []int32{0, 1, 2}}, "01 02 10 12 20 21"},
		{Spec{Kind: ClientsCut, Nodes: one}, "c0 0c"},
		{Spec{Kind: Delay, Nodes: two}, "01 02 10 12 20 21"},
		{Spec{Kind: Loss, Nodes: one, Clients: true}, "c0 10 20"},
		{Spec{Kind: Kill, Nodes: one}, ""},
	} {
		var got []string
		ends := map[string]int32{"0": 0, "1": 1, "2": 2, "c": AnyClient}
		for _, from := range slices.Sorted(maps.Keys(ends)) {
			for _, to := range slices.Sorted(maps.Keys(ends)) {
				if c.spec.Disturbs(ends[from], ends[to]) {
					got = append(got, from+to)
				}
			}
		}
		slices.Sort(got)
		want := strings.Fields(c.want)
		if slices.Sort(want); !slices.Equal(got, want) {
			t.Errorf("%s of %v, clients %t, way %q: %s, want %s", c.spec.Kind, c.spec.Nodes, c.spec.Clients, c.spec.Way, got, c.want)
		}
	}
}
