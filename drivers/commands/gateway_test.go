package commands

import (
	"context"
	"net"
	"strings"
	"testing"
)

func TestNodesBehindAGatewayHaveAddresses(t *testing.T) {
	const all = "kill: kill {{.ID}}\nstart: start {{.ID}}\nbrokers:\n"
	for _, c := range []struct {
		brokers string
		shown   []int32
		want    string
	}{
		{"  1: {address: 'a:1'}\n  2: {address: 'b:1'}", []int32{0}, ""},
		{"  1: {address: 'a:1'}\n  2: {kill: x}", []int32{0}, "2 has no address"},
		{"  0: {address: 'a:1'}", []int32{0}, "the id of the gateway itself"},
		{"  7: {address: 'a:1'}", []int32{0, 1}, "the cluster has 0, 1"},
		{"  1: {address: a}", []int32{0}, "is not HOST:PORT"},
	} {
		f, err := Read(write(t, all+c.brokers))
		var found []Broker
		if err == nil {
			found, err = f.For(c.shown)
		}
		switch {
		case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
			t.Errorf("%s: %v, want %s", c.brokers, err, c.want)
		case c.want == "" && (len(found) != 2 || found[1] != Broker{ID: 2, Kill: "kill 2", Start: "start 2", Address: "b:1"}):
			t.Errorf("%s: %+v, %v", c.brokers, found, err)
		}
	}
}

// The gateway would respond for it.
func TestANodeBehindAGatewayIsAskedItself(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
	c := New(Config{Brokers: []Broker{{ID: 1, Address: l.Addr().String()}, {ID: 2}}, Answers: func(context.Context, int32) error { return nil }})
	if own, other := c.answers(t.Context(), 1), c.answers(t.Context(), 2); own == nil || other != nil {
		t.Errorf("the node that is down: %v; a broker without an address: %v", own, other)
	}
}
