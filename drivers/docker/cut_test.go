package docker

import (
	"errors"
	"testing"
	"time"

	"github.com/moby/moby/client"

	"soak/chaos"
	"soak/drivers/docker/sidecar"
)

// A loss of power or a disk error ends a node while it has a packet filter.
func TestAPacketFilterLapsesWhenItsNodeRestarts(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		first := &life{ended: make(chan struct{})}
		close(first.ended)
		k := &cut{
			node: &node{id: 1, current: first}, life: first, conn: &client.ContainerAttachResult{},
			last: sidecar.Report{State: sidecar.Dropping, Packets: map[string]int64{"in n2": 7}}, heard: time.Now().Add(time.Hour),
		}
		if restarted {
			k.node.current = &life{}
		}
		f := &linkFault{spec: chaos.Spec{Kind: chaos.Loss}, cuts: []*cut{k}}
		if evidence, err := f.Probe(t.Context()); errors.Is(err, chaos.ErrLapsed) != restarted || restarted && len(evidence) > 0 {
			t.Errorf("restarted %t: %v, %v", restarted, evidence, err)
		}
	}
}
