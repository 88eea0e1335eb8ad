package process

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/chaos"
	"soak/chaos/faults"
	"soak/drivers/process/proxy"
	"soak/history"
	"soak/servers"
)

// gatedLink is the link from n1 to n2, which responds to each request.
type gatedLink struct {
	*testing.T
	cluster *cluster
	proxy   *proxy.Proxy
	arrived chan kmsg.Key
}

const headerOnly = 12

func newGatedLink(t *testing.T) *gatedLink {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &gatedLink{T: t, arrived: make(chan kmsg.Key, 100)}
	l.cluster = &cluster{cfg: servers.Config{Nodes: 2}, gates: newGates(time.Second)}
	if l.proxy, err = proxy.Listen(listener.Addr().String()); err != nil {
		t.Fatal(err)
	}
	l.proxy.Gates(l.cluster.gateOf(pair{1, 2}))
	t.Cleanup(func() { _ = errors.Join(l.proxy.Close(), listener.Close()) })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go l.serve(conn)
		}
	}()
	return l
}

func (l *gatedLink) serve(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	request := make([]byte, headerOnly)
	for {
		if _, err := io.ReadFull(conn, request); err != nil {
			return
		}
		l.arrived <- kmsg.Key(binary.BigEndian.Uint16(request[4:]))
		_, _ = conn.Write(append([]byte{0, 0, 0, 4}, request[8:]...)) // its sender may have left
	}
}

func (l *gatedLink) dial() net.Conn {
	conn, err := net.Dial("tcp4", l.proxy.Addr())
	if err != nil {
		l.Fatal(err)
	}
	l.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (l *gatedLink) send(conn net.Conn, key kmsg.Key) {
	if _, err := conn.Write([]byte{0, 0, 0, 8, 0, byte(key), 0, 0, 0, 0, 0, byte(key)}); err != nil {
		l.Fatal(err)
	}
}

func (l *gatedLink) wantNext(key kmsg.Key) {
	l.Helper()
	if got := <-l.arrived; got != key {
		l.Fatalf("%s has arrived, want %s", got.Name(), key.Name())
	}
}

// roundTrip also shows that nothing else has arrived before.
func (l *gatedLink) roundTrip(conn net.Conn, key kmsg.Key) {
	l.Helper()
	l.send(conn, key)
	l.wantNext(key)
	if _, err := io.ReadFull(conn, make([]byte, 8)); err != nil {
		l.Fatal(err)
	}
}

// hold returns once the fault has held what provoke sends.
func (l *gatedLink) hold(kind string, p chaos.Parameters, provoke func()) faults.Effect {
	effect, err := l.cluster.newHoldFault(chaos.Spec{Kind: kind, Nodes: []int32{1, 2}, Parameters: p})
	if err != nil {
		l.Fatal(err)
	}
	l.Cleanup(effect.Abandon)
	f := effect.(*holdFault)
	f.arm()
	provoke()
	<-f.firstHit
	return f
}

func (l *gatedLink) heal(f faults.Effect) *history.LateMessage {
	evidence, err := f.Heal(l.Context())
	if err != nil || len(evidence) == 0 {
		l.Fatalf("%v: %v", evidence, err)
	}
	return evidence[0].Message
}

func TestALateRequestArrivesInOrderAfterItsSenderHasLeft(t *testing.T) {
	l := newGatedLink(t)
	late, sibling := l.dial(), l.dial()
	l.roundTrip(late, kmsg.Fetch)
	p := chaos.Parameters{Message: "AlterPartition", Fate: history.FateDelayed, Count: 1}
	f := l.hold(chaos.MessageDelay, p, func() { l.send(late, kmsg.AlterPartition) })
	l.send(late, kmsg.Envelope)
	_ = late.Close()
	l.roundTrip(sibling, kmsg.AlterPartition) // the retry overtakes it
	l.roundTrip(sibling, kmsg.Fetch)
	if m := l.heal(f); m.Words() != "AlterPartition from n1 to n2" || m.Released <= m.Sent {
		t.Errorf("the record is %+v", m)
	}
	l.wantNext(kmsg.AlterPartition)
	l.wantNext(kmsg.Envelope)
}

func TestALateResponseFollowsARequestThatWasCarriedOut(t *testing.T) {
	l := newGatedLink(t)
	conn := l.dial()
	l.roundTrip(conn, kmsg.Fetch)
	p := chaos.Parameters{Message: "WriteTxnMarkers", Fate: history.FateAnswerDelayed}
	f := l.hold(chaos.MessageDelay, p, func() { l.send(conn, kmsg.WriteTxnMarkers) })
	l.wantNext(kmsg.WriteTxnMarkers)
	if m := l.heal(f); m.Words() != "WriteTxnMarkers response from n2 to n1" {
		t.Errorf("the record is %+v", m)
	}
	if _, err := io.ReadFull(conn, make([]byte, 8)); err != nil {
		t.Error(err)
	}
}

func TestTheSenderOfALateRequestSeesAReset(t *testing.T) {
	l := newGatedLink(t)
	conn := l.dial()
	l.roundTrip(conn, kmsg.Fetch)
	f := l.hold(chaos.MessageDelay, chaos.Parameters{Message: "Vote", Fate: history.FateLate}, func() { l.send(conn, kmsg.Vote) })
	if _, err := conn.Read(make([]byte, 1)); err == nil {
		t.Error("the connection lives on")
	}
	l.heal(f)
	l.wantNext(kmsg.Vote)
}

func TestOfAnUnknownProtocolOneConnectionIsHeld(t *testing.T) {
	l := newGatedLink(t)
	typed := chaos.Spec{Kind: chaos.MessageDelay, Parameters: chaos.Parameters{Message: "Fetch"}}
	if _, err := l.cluster.newHoldFault(typed); !errors.Is(err, chaos.ErrNotOffered) {
		t.Errorf("a type is promised before any response was seen: %v", err)
	}
	late := l.dial()
	l.roundTrip(late, kmsg.Fetch)
	time.Sleep(activeWithin) // it is not new any more
	f := l.hold(chaos.ConnectionDelay, chaos.Parameters{}, func() { l.send(late, kmsg.Vote) })
	l.roundTrip(l.dial(), kmsg.Fetch)
	if m := l.heal(f); m.Words() != "connection from n1 to n2" {
		t.Errorf("the record is %+v", m)
	}
	l.wantNext(kmsg.Vote)
}
