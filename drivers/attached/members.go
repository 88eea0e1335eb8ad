package attached

import (
	"fmt"
	"slices"

	"soak/history"
)

// followMembers takes the news that a broker has joined the cluster, or was retired.
func (l *Loop) followMembers(b *history.BrokerSeen) {
	v := l.view
	switch member := slices.Contains(v.brokers, b.Of); {
	case b.Answers && !member:
		v.brokers = slices.Concat(v.brokers, []int32{b.Of})
		l.run.Note("broker %d joined the cluster", b.Of)
	case b.Retired && member && !slices.Contains(v.ours, b.Of):
		v.brokers = slices.DeleteFunc(slices.Clone(v.brokers), func(id int32) bool { return id == b.Of })
		// Its disturbance stays open: clients still try its address, and their errors have this cause.
		if d := v.of(history.BrokerAway, b.Of); d != nil {
			d.f.Retired = true
		}
		l.run.Note("broker %d counts as retired: it is not listed, and no topic that Soak can see has a replica on it; no time without it counts as fault-free", b.Of)
		if l.breaking != nil && l.breaking.over == "" {
			l.endBreaking(fmt.Sprintf("the faults were agreed for a cluster with broker %d", b.Of))
		}
	}
}

// holders are the brokers, and any other that has a replica of the run's topic.
func (v *view) holders() []int32 {
	ids := slices.Concat(append(v.assigned(nil), v.brokers)...)
	slices.Sort(ids)
	return slices.DeleteFunc(slices.Compact(ids), func(id int32) bool { return id < 0 })
}
