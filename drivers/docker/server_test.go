package docker

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"soak/chaos"
	"soak/drivers/ports"
	"soak/servers"
)

// mine is a cluster of two brokers and a controller that run somebody else's server.
func mine() *cluster {
	server := &servers.Profile{
		Name: "mine", Silent: true, Data: "/var/mine", Ports: map[string]int{servers.PortClient: 9092, "controller": 9094}, Ended: []int{0, 143}, Misused: -1,
		Command: []string{"{{.Set.home}}/server", "--listen", "{{.Listen.client}}", "--tell", "{{.Clients}}", "--data", "{{.Data}}", "--config", "{{.Files}}/a.conf"},
		Env:     map[string]string{"PEERS": "{{range .Controllers}}{{.ID}}@{{.Peer.controller}}{{end}}"}, Set: map[string]string{"home": "/opt"},
	}
	c := &cluster{cfg: servers.Config{RunID: "a", Nodes: 2, Controllers: 1, Server: server}, profile: *server, subnet: netip.MustParsePrefix("10.1.2.8/29")}
	for id := int32(1); id <= 3; id++ {
		c.nodes = append(c.nodes, &node{of: c, id: id, port: ports.Port{Number: 20000 + int(id)}})
	}
	return c
}

func TestTheServerOfAProfileReplacesTheImagesProgram(t *testing.T) {
	c := mine()
	program, arguments, env, err := c.command(c.nodes[1])
	want := "/opt/server --listen 10.1.2.13:9092 --tell 127.0.0.1:20002 --data /var/mine --config /etc/soak/a.conf"
	if got := strings.Join(program, " "); err != nil || got != want || arguments != nil || env["PEERS"] != "3@10.1.2.14:9094" {
		t.Errorf("got  %s, %s, %s, %v\nwant %s", got, arguments, env, err, want)
	}
}

func TestTheReferenceBrokerGetsItsThresholds(t *testing.T) {
	c := mine()
	c.cfg.Server, c.cfg.Thresholds = nil, servers.Thresholds{SnapshotEntries: 20}
	c.profile = c.cfg.Profile()
	if _, _, env, err := c.command(c.nodes[0]); err != nil || len(env) != 1 || env["SOAK_BROKER_SNAPSHOT_ENTRIES"] != "20" {
		t.Errorf("its variables are %v, %v", env, err)
	}
}

func TestTheOtherReleaseHasAnImageOfItsOwn(t *testing.T) {
	c := mine()
	next := c.profile
	next.Image, next.Set = "mine:2", map[string]string{"home": "/opt/new"}
	c.image, c.profile.Next = "mine:1", &next
	n := c.nodes[0]
	for _, want := range []struct {
		release        chaos.Release
		image, program string
	}{{chaos.SameRelease, "mine:1", "/opt/server"}, {chaos.NextRelease, "mine:2", "/opt/new/server"}, {chaos.SameRelease, "mine:1", "/opt/server"}} {
		n.Take(want.release)
		program, _, _, err := c.command(n)
		if err != nil || program[0] != want.program || c.imageOf(n) != want.image {
			t.Errorf("release %v: %s of %s, %v", want.release, program, c.imageOf(n), err)
		}
	}
}

func TestControllersOfTheirOwnAreLeftAlone(t *testing.T) {
	c := mine()
	if n := len(c.Members()); n != 2 {
		t.Errorf("faults may hit %d nodes, want the 2 brokers", n)
	}
	// A broker that is cut off does not reach them either.
	cuts := c.cutsOf(chaos.Spec{Kind: chaos.Partition, Nodes: []int32{1}}, c.nodes[:1])
	if len(cuts) != 1 || !slices.Equal(cuts[0].peers, c.nodes[1:]) {
		t.Errorf("cuts: %v", cuts)
	}
}

func TestAServerMayEndInOrderWithTheCodeOfASignal(t *testing.T) {
	for code, inOrder := range map[int]bool{0: true, 143: true, 137: false, 1: false} {
		c := mine()
		l := &life{of: c.nodes[0]}
		if l.read(code, c.profile.Ended); l.InOrder() != inOrder {
			t.Errorf("%s: in order is %v", l.Status(), l.InOrder())
		}
	}
}

func TestWhatAForeignServerCannotHave(t *testing.T) {
	can := mine().Capabilities()
	for kind, why := range can {
		k := chaos.KindOf(kind)
		undeclared := slices.Contains([]string{chaos.DiskLoss, chaos.BitRot, chaos.LogDirFailure, chaos.RaiseFeatures}, kind)
		if lacks := k.Needs.Any(chaos.FaultShim|chaos.PowerSwitch) || undeclared || k.Release != chaos.SameRelease; lacks != (why != "") {
			t.Errorf("%s: %q", kind, why)
		}
	}
	if why, known := can[chaos.Partition]; !known || why != "" {
		t.Errorf("no network partitions: %q", why)
	}
}
