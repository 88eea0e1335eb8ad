package process

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"soak/chaos"
	"soak/internal/testkit/longtest"
)

// awaitLogged waits until a node's log has a text.
func (f fixture) awaitLogged(t *testing.T, id int32, text string) {
	t.Helper()
	for f.ctx.Err() == nil {
		if log, _ := os.ReadFile(f.node(id).log); strings.Contains(string(log), text) {
			return
		}
		time.Sleep(lookEvery)
	}
	t.Fatalf("n%d has not logged %q", id, text)
}

// n1 has one more connection to n2, to the port at which that listens. No fault of their links can
// be confirmed then, although the links carry the nodes' bytes.
func TestAFaultOfALinkThatIsBypassedIsNotConfirmed(t *testing.T) {
	longtest.Medium(t)
	f := buildGuests(t)
	f.profile.Env["BOOK"] = t.TempDir()
	if err := f.Start(f.ctx); err != nil {
		t.Fatal(err)
	}
	f.awaitLogged(t, 2, "heard x")
	for i, s := range []chaos.Spec{{Kind: chaos.Partition}, {Kind: chaos.Delay, Parameters: chaos.Parameters{By: time.Millisecond}}} {
		s.ID, s.Nodes = i+1, []int32{2}
		if _, err := f.Inject(f.ctx, s); err == nil || !strings.Contains(err.Error(), "n1 reaches n2 directly") || !strings.Contains(err.Error(), "{{.Peer.raft}}") {
			t.Errorf("%s: %v", s.Kind, err)
		}
		f.Heal(f.ctx, s.ID) // nothing was done
	}
	f.inject(t, chaos.Spec{ID: 3, Kind: chaos.Partition, Nodes: []int32{3}})
	f.heal(t, 3)
}

// The nodes have greeted each other over their links, and say no more there.
func TestTheDriversOwnBytesConfirmNoPartition(t *testing.T) {
	longtest.Medium(t)
	f := buildGuests(t)
	f.profile.Env["ONCE"] = "1"
	if err := f.Start(f.ctx); err != nil {
		t.Fatal(err)
	}
	for _, from := range []string{"1", "2"} {
		for _, port := range []string{"0", "1", "2"} {
			f.awaitLogged(t, 1, "heard "+from+" at "+port)
			f.awaitLogged(t, 2, "heard "+from+" at "+port)
			f.awaitLogged(t, 1, "greeted "+from+" at "+port) // no reply is on its way any more
			f.awaitLogged(t, 2, "greeted "+from+" at "+port)
		}
	}
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	go func() { // a question of the driver's, once the link is held
		defer cancel()
		l := f.between(f.node(1), f.node(2))
		for l.proxy.Counters().HeldUp == 0 && ctx.Err() == nil {
			ask(ctx, &l)()
			time.Sleep(10 * lookEvery)
		}
		time.Sleep(10 * lookEvery)
	}()
	if evidence, err := f.Inject(ctx, chaos.Spec{ID: 1, Kind: chaos.Bridge, Nodes: []int32{1, 2}}); !errors.Is(err, chaos.ErrIdle) {
		t.Errorf("%v, with the evidence %v", err, evidence)
	}
}

// Each node greets only itself, so no link between two nodes has ever carried anything.
func TestTheProfileIsBlamedIfNoLinkWasEverUsed(t *testing.T) {
	longtest.Medium(t)
	f := buildGuests(t)
	own := []string{"{{.Clients}}", "{{.Peer.peer}}", "{{.Peer.raft}}"}
	f.profile.Command = slices.Concat(f.profile.Command[:6], own, own)
	if err := f.Start(f.ctx); err != nil {
		t.Fatal(err)
	}
	f.awaitLogged(t, 1, "heard 1 at 1")
	if _, err := f.Inject(f.ctx, chaos.Spec{ID: 1, Kind: chaos.Partition, Nodes: []int32{1}}); !errors.Is(err, errUnused) {
		t.Error(err)
	}
}

// A server with one port for peers and clients may be told .Peer.client, as for any other port.
func TestNodesMayReachEachOtherAtThePortForClients(t *testing.T) {
	longtest.Medium(t)
	f := buildGuests(t)
	delete(f.profile.Env, "AT")
	for i, word := range f.profile.Command {
		f.profile.Command[i] = strings.Replace(word, ").Clients", ").Peer.client", 1)
	}
	if err := f.Start(f.ctx); err != nil {
		t.Fatal(err)
	}
	f.awaitLogged(t, 2, "heard 1 at 0")
	f.inject(t, chaos.Spec{ID: 1, Kind: chaos.Partition, Nodes: []int32{2}})
	f.heard(t, 2, "2 at 0", "2 at 1", "2 at 2")
	f.heal(t, 1)
}
