package swarm

import (
	"slices"
	"time"

	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/catalogue"
	"soak/workloads/gen"
)

// loadForLateMessages decides whether a seed has them, which half do. Transactions make the nodes
// send several more types.
func (d *drawer) loadForLateMessages(r *gen.Rand) {
	d.lateMessages = r.OneIn(2) && len(d.usable(holdsMessages)) > 0 && !d.s.Small()
	if !d.lateMessages {
		return
	}
	d.addIdleTopic()
	if d.Offers.Transactions && !d.s.Workloads.Sends(history.RequestEndTxn) && !r.OneIn(3) {
		c := catalogue.LateTransactions(r)
		d.s.Workloads = d.s.Workloads.With(c.Name, c.Settings)
	}
	if d.s.Workloads.Sends(history.RequestEndTxn) && !d.tears() && r.OneIn(2) { // so that markers can be copied
		d.s.Workloads = d.s.Workloads.WithoutOlderTransactions()
	}
}

// addIdleTopic gives outdated news a place where they last. In a busy partition, the next write
// corrects them.
func (d *drawer) addIdleTopic() {
	if slices.ContainsFunc(d.s.Topics, func(t scenario.Topic) bool { return t.Idle > 0 }) {
		return
	}
	first := d.s.Topics[0]
	d.s.Topics = append(d.s.Topics, scenario.Topic{
		Name: "archive", Partitions: 12, Idle: 12 * time.Second,
		Replication: first.Replication, MinInsyncReplicas: first.MinInsyncReplicas,
	})
}
