package connect

import (
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestOpenLearnsTheBrokers(t *testing.T) {
	fake := newFakeCluster(t, 0, 7, 3)
	var shown []Broker
	c, err := Open(t.Context(), Options{Bootstrap: []string{fake.brokers[7].addr()}, Found: func(b []Broker) { shown = b }})
	if err != nil {
		t.Fatal(err)
	}
	var ids []int32
	for _, b := range c.Brokers() {
		ids = append(ids, b.ID)
		if want := fake.brokers[b.ID].addr(); b.Advertised != want || b.Address != want {
			t.Errorf("broker %d: advertised %s, dialled %s, want %s", b.ID, b.Advertised, b.Address, want)
		}
		if max, ok := c.Version(b.ID, kmsg.Metadata); !ok || max != 12 {
			t.Errorf("broker %d speaks Metadata up to %d (%v), want 12", b.ID, max, ok)
		}
		if _, ok := c.Version(b.ID, kmsg.Produce); ok {
			t.Errorf("broker %d does not list Produce, and is said to speak it", b.ID)
		}
	}
	if len(ids) != 3 || ids[0] != 0 || ids[1] != 3 || ids[2] != 7 {
		t.Errorf("brokers %v, want 0, 3, 7", ids)
	}
	if len(shown) != 3 {
		t.Errorf("shown before they were dialled: %v", shown)
	}
	if c.ID() != fake.id {
		t.Errorf("cluster id %q, want %q", c.ID(), fake.id)
	}
}

// Clients learn from the cluster of brokers that join or move while Soak watches.
func TestBrokersThatJoinLater(t *testing.T) {
	fake := newFakeCluster(t, 1)
	var shown [][]Broker
	c, err := Open(t.Context(), Options{Bootstrap: []string{fake.brokers[1].addr()}, Found: func(b []Broker) { shown = append(shown, b) }})
	if err != nil {
		t.Fatal(err)
	}
	joined := fake.add(2)
	for range 2 {
		nc, err := c.dial(t.Context(), "tcp", joined.addr())
		if err != nil {
			t.Fatal(err)
		}
		nc.Close()
	}
	if len(shown) != 2 || len(shown[1]) != 1 || shown[1][0].ID != 2 {
		t.Errorf("shown: %v; want broker 1, then broker 2, once each", shown)
	}
	if _, err := c.dial(t.Context(), "tcp", closedPort(t)); err == nil || !strings.Contains(err.Error(), "no broker of the cluster advertises") {
		t.Errorf("an address that the cluster did not name: %v", err)
	}
}

// An upgrade may give a broker another machine. Whoever knows its old address reaches it there.
func TestABrokerThatMoves(t *testing.T) {
	fake := newFakeCluster(t, 1, 2)
	c, err := Open(t.Context(), Options{Bootstrap: []string{fake.brokers[1].addr()}})
	if err != nil {
		t.Fatal(err)
	}
	old := fake.brokers[2]
	old.ln.Close()
	moved := fake.add(2)
	for _, addr := range []string{moved.addr(), old.addr()} { // clients learn the new one from the cluster
		nc, err := c.dial(t.Context(), "tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		if nc.RemoteAddr().String() != moved.addr() {
			t.Errorf("%s leads to %s, want %s", addr, nc.RemoteAddr(), moved.addr())
		}
		nc.Close()
	}
}

func TestOneBootstrapAddressIsEnough(t *testing.T) {
	fake := newFakeCluster(t, 1)
	if _, err := Open(t.Context(), Options{Bootstrap: []string{closedPort(t), fake.brokers[1].addr()}}); err != nil {
		t.Fatal(err)
	}
}

func TestUnreachableBrokerIsNamedWithAWayOut(t *testing.T) {
	fake := newFakeCluster(t, 1, 2)
	advertised := closedPort(t)
	fake.brokers[2].set(func(b *fakeBroker) { b.advertised = advertised })
	begun := time.Now()
	_, err := Open(t.Context(), Options{Bootstrap: []string{fake.brokers[1].addr()}})
	if time.Since(begun) > 5*time.Second {
		t.Errorf("the error took %v", time.Since(begun))
	}
	wantProblem(t, err, "broker 2 advertises "+advertised, "--map 2=")
	part, err := Open(t.Context(), Options{Bootstrap: []string{fake.brokers[1].addr()}, Partial: true})
	if err != nil || len(part.Unreached()) != 1 || part.Unreached()[2] == nil {
		t.Errorf("with the other broker alone: %v", err)
	}
	fake.brokers[1].set(func(b *fakeBroker) { b.advertised = advertised })
	_, err = Open(t.Context(), Options{Bootstrap: []string{fake.brokers[1].addr()}, Partial: true})
	wantProblem(t, err, "broker 1 advertises "+advertised, "--map 1=")
	fake.brokers[1].set(func(b *fakeBroker) { b.advertised = "" })

	c, err := Open(t.Context(), Options{Bootstrap: []string{fake.brokers[1].addr()}, Map: map[int32]string{2: fake.brokers[2].addr()}})
	if err != nil {
		t.Fatal(err)
	}
	client, err := c.Client()
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	// The client asks by the address that it learned from the cluster.
	if _, err := client.Broker(2).Request(t.Context(), kmsg.NewPtrMetadataRequest()); err != nil {
		t.Errorf("through the mapped address: %v", err)
	}
}

func TestWrongAddressesAreRefused(t *testing.T) {
	for _, addr := range []string{"kafka-1", "kafka-1:", ":9092", "kafka-1:0", "kafka-1:99999", "PLAINTEXT://kafka-1", "kafka-1:9092:1"} {
		_, err := Open(t.Context(), Options{Bootstrap: []string{addr}})
		wantProblem(t, err, "is not HOST:PORT", "kafka-1:9092")
	}
	_, err := Open(t.Context(), Options{Bootstrap: []string{closedPort(t)}})
	wantProblem(t, err, "cannot be reached", "check the address")
}

// closedPort is an address on loopback at which nothing listens.
func closedPort(t *testing.T) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	return ln.Addr().String()
}

func wantProblem(t *testing.T, err error, msg, hint string) {
	t.Helper()
	var p *Problem
	if !errors.As(err, &p) {
		t.Fatalf("%v is no *Problem", err)
	}
	if !strings.Contains(p.Error(), msg) || !strings.Contains(p.Hint, hint) {
		t.Errorf("error %q with hint %q, want %q and %q", p.Error(), p.Hint, msg, hint)
	}
}
