package e2e

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"soak/internal/testkit/foreign"
	"soak/internal/testkit/longtest"
)

func TestNodesBehindAnAttachedGatewayAreBroken(t *testing.T) {
	longtest.Medium(t)
	if !*whole {
		t.Skip("make companions runs it")
	}
	b := newByHand(t)
	nodes := b.up("process").Bootstrap
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go foreign.Gateway(l, l.Addr().String(), nodes)
	client, err := kgo.NewClient(kgo.SeedBrokers(nodes...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	cluster, err := kadm.NewClient(client).BrokerMetadata(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	steer := fmt.Sprintf("env XDG_STATE_HOME=%s %s cluster", b.state, binary)
	commands := fmt.Sprintf("kill: %s fault kill n{{.ID}}\nstart: %[1]s heal\nbrokers:\n", steer)
	for i, address := range nodes {
		commands += fmt.Sprintf("  %d: {address: %q}\n", i+1, address)
	}
	r := soakUnlessStalled(t, "run", "--bootstrap", l.Addr().String(), "--commands", file(t, "nodes.yaml", commands), "--yes", cluster.Cluster,
		"--unguarded", "catch-up,quorum,topics", "--session-timeout", "1s", "--duration", "40s")
	if r.exit != 0 || r.outcomeOf("acked-records") != "holds" || !regexp.MustCompile(`not offered: [^;"]*a view behind the gateway`).MatchString(r.stdout) {
		r.fail(t, "the run does not hold")
	}
	if faults, err := os.ReadFile(filepath.Join(r.folder(t), "faults.jsonl")); !strings.Contains(string(faults), "does not answer") {
		t.Errorf("no kill is confirmed: %s, %v", faults, err)
	}
}
