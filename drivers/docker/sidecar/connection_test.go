package sidecar

import (
	"testing"
	"time"
)

func TestOneConnectionWaitsAndItsSiblingsPass(t *testing.T) {
	tr, now := newTraffic(Shape{OneConnection: true}), time.Unix(1000, 0)
	tr.enter(true, now)
	const packets, siblings = 300, 3
	passed := map[uint32]int{} // by connection
	for id := range uint32(packets) {
		now = now.Add(10 * time.Millisecond)
		ports := connectionPorts{peerPort: uint16(40000 + id%siblings), ownPort: 9093}
		tr.arrive(packet{id: id, rule: "in n2", size: 200, connectionPorts: ports}, now)
		gone, _ := tr.depart(now)
		for _, id := range gone {
			passed[id%siblings]++
		}
	}
	whole := 0
	for _, n := range passed {
		if n == packets/siblings {
			whole++
		}
	}
	if held := tr.heldConnection(); whole != siblings-1 || held == nil || *held != (HeldConnection{Peer: "n2", Accepted: true}) {
		t.Fatalf("passed %v, held %+v", passed, held)
	}
	tr.enter(false, now)
	released, _ := tr.depart(now)
	for i, id := range released {
		if id != released[0]+uint32(i)*siblings {
			t.Fatalf("released out of order: %v", released)
		}
	}
	if len(released) == 0 || tr.keeps() {
		t.Errorf("%d packets were released, and some are left: %v", len(released), tr.keeps())
	}
}
