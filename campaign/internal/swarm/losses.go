package swarm

import (
	"fmt"

	"soak/chaos/scenario"
)

// losing is the shape of a node that loses data, or nil if the seed's topics would not bear that.
// Only one node does so, as the first fault in a healthy cluster. Another node may then fail while
// it catches up, but keeps its data. A single node has such kinds only if it promises to sync.
func (d *drawer) losing(r dice) shape {
	losses := some(r, r.in(1, 2), d.usable(lossKinds))
	if len(losses) == 0 || !d.bearsLosses() {
		return nil
	}
	return func(d *drawer, r dice, kinds []string) episode {
		e := d.inRecovery(r, kinds)
		loss := d.fault(r, pick(r, losses...))
		// It must have something to lose, which a node without a busy replica has not.
		if first := d.s.Topics[0]; int(first.Replication) < d.s.Nodes {
			loss.Target = fmt.Sprintf("leader(%s-%d)", first.Name, r.Intn(int(first.Partitions)))
		}
		if e == nil || r.one(2) || !d.seesRaft() {
			return episode{loss}
		}
		e[0], e[1].Target = loss, scenario.TargetFollower
		e[1].At = scenario.Fixed(loss.For.Fixed + r.whileStarting())
		return e
	}
}

// bearsLosses reports whether each acknowledged record has two copies, or the only node syncs it.
func (d *drawer) bearsLosses() bool {
	return d.keepsTwoCopies() || (d.s.Nodes == 1 && d.Profile.Syncs())
}
