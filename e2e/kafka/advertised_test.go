package kafka_test

import (
	"net"
	"strings"
	"testing"

	"soakkafka/cluster"
)

// A cluster in containers or behind a tunnel often tells clients an address that only its own network knows.
func TestAnAdvertisedAddressThatCannotBeReached(t *testing.T) {
	besideAnother(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	nobody := l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	c := start(t, cluster.Options{Brokers: 1, Advertised: map[int]string{1: nobody}})
	addr := c.Addrs()[0]
	for _, command := range []string{"inspect", "run"} {
		r := soakIn(t, t.TempDir(), command, "--bootstrap", addr)
		if code := r.end(t); code != 2 {
			t.Errorf("soak %s: exit code %d, want 2", command, code)
		}
		for _, want := range []string{"broker 1", nobody, "--map 1="} {
			if !strings.Contains(r.err.String(), want) {
				t.Errorf("soak %s does not say %q", command, want)
			}
		}
	}
	r := soakIn(t, t.TempDir(), "run", "--bootstrap", addr, "--map", "1="+addr, "--duration", "8s")
	if code := r.end(t); code != 3 { // nothing disturbed the cluster
		t.Errorf("with --map: exit code %d, want 3", code)
	}
	if _, of := r.verdict(t); of["acked-records"] != "holds" {
		t.Errorf("with --map: %v", of)
	}
}
