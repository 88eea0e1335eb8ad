package coverage

import (
	"testing"
	"time"

	"soak/chaos"
	"soak/history"
)

func TestAnUpgradeSaysWhatItHasNotReached(t *testing.T) {
	const second = int64(time.Second)
	upgrade := func(node int32, at int64) *history.Fault {
		return &history.Fault{Kind: chaos.Upgrade, Nodes: []int32{node}, Asked: at * second, Effective: at * second, Healed: (at + 5) * second}
	}
	faults := []*history.Fault{upgrade(1, 10), upgrade(2, 50)}
	var r releases
	transact := func(at int64, leader, coordinator int32) {
		for _, x := range []struct {
			history.Request
			node int32
		}{{history.RequestProduce, leader}, {history.RequestEndTxn, coordinator}} {
			p := &history.TxnRequestOp{Attempt: history.Attempt{Request: x.Request}, TransactionalID: "t"}
			r.add(&history.Operation{Node: x.node, Invoke: at * second, Outcome: history.OK, Tagged: history.Tag(p)})
		}
	}
	caveat := func() string { return MixedCaveat(r.rows(faults, []int32{1, 2})) }

	for _, unmixed := range []int64{5, 12, 52, 60} {
		transact(unmixed, 2, 1)
	}
	transact(20, 1, 2)
	if got := caveat(); got != "not reached while both releases ran: new transaction coordinators, markers from new nodes to old ones" {
		t.Errorf("with only old coordinators: %q", got)
	}
	transact(30, 1, 1)
	if got := caveat(); got != "not reached while both releases ran: markers from new nodes to old ones" {
		t.Errorf("with markers among new nodes: %q", got)
	}
	transact(31, 2, 1)
	if got := caveat(); got != "" {
		t.Errorf("with markers both ways: %q", got)
	}
}
