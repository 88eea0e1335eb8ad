package swarm

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
)

// late returns what becomes of each episode. In half of the seeds it gets late messages, or gives
// way to a chain of faults that is built around one. Seeds that move replicas have none.
func (d *drawer) late(r dice, kinds []string, moves bool) func(episode) episode {
	holds := d.usable(playing(holdsMessages))
	if r.one(2) || moves || len(holds) == 0 || d.s.Small() {
		return func(e episode) episode { return e }
	}
	kinds = slices.Concat(kinds, holds, d.usable([]string{chaos.Kill}))
	if d.bearsLosses() {
		kinds = append(kinds, d.usable([]string{chaos.DiskLoss})...)
	}
	d.addIdleTopic()
	provoker := d.s.AimAtTransitions(r.Rand, scenario.Aiming{Kinds: kinds, Server: d.observed()})
	return func(e episode) episode {
		if r.one(2) || e == nil {
			chain, _ := provoker.LateChain(0)
			return chain
		}
		return provoker.WithLateMessages(e)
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

func follows(f scenario.Fault) bool { return f.Follows }
