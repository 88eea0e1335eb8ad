package roster

import (
	"context"
	"errors"
	"net"
	"testing"
)

// oneNode has its clients at port 1001. Its program also listens at 1003, and a stranger at 1004.
// No test opens these ports.
type oneNode struct{ killed bool }

func (*oneNode) Addr(int32) string  { return "127.0.0.1:1001" }
func (*oneNode) OwnAddrs() []string { return []string{"127.0.0.1:1002"} }
func (n *oneNode) ListenersAt(port uint16) (own, others bool) {
	return port == 1003 && !n.killed, port == 1004 || port == 1003 && n.killed
}

// outcome is the address that was dialled, "fails", or "ends the run".
func outcome(f *Fence, addr string) string {
	got := "fails"
	f.Refused = func(error) { got = "ends the run" }
	_, _ = f.Dial(func(_ context.Context, _, addr string) (net.Conn, error) {
		got = addr
		return nil, errors.ErrUnsupported
	})(context.Background(), "tcp", addr)
	return got
}

func TestAFenceLetsOnlyTheClustersAddressesThrough(t *testing.T) {
	for _, c := range []struct {
		addr, want string
		gateway    bool
	}{
		{addr: "127.0.0.1:1001", want: "127.0.0.1:1001"},
		{addr: "localhost:1002", want: "127.0.0.1:1002"},
		{addr: "127.0.0.1:1003", want: "127.0.0.1:1003"},
		{addr: "127.0.0.1:1004", want: "ends the run"},
		{addr: "127.0.0.1:1004", want: "ends the run", gateway: true},
		{addr: "127.0.0.1:1005", want: "ends the run"},
		{addr: "127.0.0.1:1005", want: "fails", gateway: true},
		{addr: "127.0.0.2:1001", want: "ends the run"},
		{addr: "broker.invalid:1003", want: "ends the run", gateway: true},
		{addr: ":-1", want: "fails"},
	} {
		if got := outcome(&Fence{Cluster: &oneNode{}, Nodes: 1, Gateway: c.gateway}, c.addr); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestAKilledProgramsPortIsNotDialledAndEndsNoRun(t *testing.T) {
	node := &oneNode{}
	f := &Fence{Cluster: node, Nodes: 1}
	outcome(f, "127.0.0.1:1003")
	node.killed = true
	if got := outcome(f, "127.0.0.1:1003"); got != "fails" {
		t.Errorf("got %q", got)
	}
}
