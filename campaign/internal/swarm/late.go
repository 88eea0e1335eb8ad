package swarm

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/catalogue"
)

// loadForLateMessages decides whether a seed has them, which half do. Transactions make the nodes
// send several more types.
func (d *drawer) loadForLateMessages(r dice) {
	d.lateMessages = r.one(2) && len(d.usable(playing(holdsMessages))) > 0 && !d.s.Small()
	if !d.lateMessages {
		return
	}
	d.addIdleTopic()
	if d.Offers.Transactions && !d.s.Workloads.Sends(history.RequestEndTxn) && !r.one(3) {
		c := catalogue.LateTransactions(r.Rand)
		d.s.Workloads = d.s.Workloads.With(c.Name, c.Settings)
	}
	if d.s.Workloads.Sends(history.RequestEndTxn) && !d.tearable() && r.one(2) { // so that markers can be copied
		d.s.Workloads = d.s.Workloads.WithoutOlderTransactions()
	}
}

// late returns what becomes of each episode: it gets late messages, or gives way to some in a
// healthy cluster, or to a chain of faults that is built around one.
func (d *drawer) late(r dice, kinds []string) func(episode) episode {
	if !d.lateMessages {
		return func(e episode) episode { return e }
	}
	kinds = slices.Concat(kinds, d.usable(playing(holdsMessages)), d.usable([]string{chaos.Kill}))
	if d.bearsLosses() {
		kinds = append(kinds, d.usable([]string{chaos.DiskLoss})...)
	}
	provoker := d.s.AimAtTransitions(r.Rand, scenario.Aiming{Kinds: kinds, Server: d.observed(), Tearable: d.Offers.Tearable})
	return func(e episode) episode {
		switch n := r.Intn(5); {
		case n == 0:
			return provoker.LateMessagesAlone(0)
		case n < 3 && e != nil:
			return provoker.WithLateMessages(e)
		}
		chain, _ := provoker.LateChain(0)
		return chain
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

// observed says which transitions a run can see of the server.
func (d *drawer) observed() *history.Server {
	return &history.Server{Logged: d.Profile.Logged(), MetadataLog: d.Profile.MetadataLog}
}

func isHold(f scenario.Fault) bool { return chaos.Does(f.Kind, chaos.Holding) }
