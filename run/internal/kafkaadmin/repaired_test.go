package kafkaadmin

import (
	"testing"

	"soak/chaos"
	"soak/workloads/connect"
)

func TestLeadersReturnWhileTheReleasesAreMixed(t *testing.T) {
	r := Repairs{Brokers: Brokers{All: make([]connect.Broker, 2)}}
	for id, c := range []struct {
		kind   string
		node   int32
		elects bool
	}{{chaos.Upgrade, 1, true}, {chaos.Upgrade, 2, false}, {chaos.Kill, 1, false}, {chaos.Downgrade, 1, true}, {chaos.Downgrade, 2, false}} {
		r.Injecting(chaos.Spec{ID: id, Kind: c.kind, Nodes: []int32{c.node}})
		if _, elects := r.damaged[id]; elects != c.elects {
			t.Errorf("%s of n%d: elections %t", c.kind, c.node, elects)
		}
	}
}
