package script

import (
	"time"

	"soak/history"
	"soak/workloads/internal/actor"
	"soak/workloads/internal/client"
	"soak/workloads/workload"
)

// retryAfter is the pause between two tries of the observer. It is shorter than a member's turn, so
// that the observer often asks a new coordinator before a commit can hide a lost one.
const retryAfter = 100 * time.Millisecond

type groups struct {
	env *actor.Env
	all []*group
}

// Simulate makes the simulated clients. They speak only the classic protocol.
func Simulate(env *actor.Env, scripts []Group) actor.Actor {
	a := &groups{env: env}
	for _, s := range scripts {
		a.all = append(a.all, &group{
			Group: s, env: env, name: actor.Prefix + s.Flavour, partitions: workload.Partitions(s.Topics...),
			seats: make([]*process, s.Members), highest: client.Offsets{},
		})
	}
	return a
}

// Run implements actor.Actor.
func (a *groups) Run() {
	a.env.Each(len(a.all), func(i int) {
		g := a.all[i]
		g.observe()
		g.begin()
		if g.ChangeEvery > 0 {
			g.churn(g.Schedule(a.env.Seed))
		}
	})
	a.env.Wait(a.env.LoadOver)
}

// Finish implements actor.Actor.
func (a *groups) Finish() {
	if len(a.all) == 0 {
		return
	}
	waitsEnd := a.env.Now() + int64(FinishWithin-FinalWithin)
	ends := a.readEnds(a.all[0].partitions) // all groups read the same topics
	a.env.Each(len(a.all), func(i int) {
		g := a.all[i]
		g.drain(ends, waitsEnd)
		g.empty()
		g.fetchFinal()
	})
}

// readEnds returns the high watermarks, nil if some partition does not tell its own.
func (a *groups) readEnds(partitions []history.TopicPartition) (ends []history.PartitionOffset) {
	c := a.env.Client("groups-admin")
	defer c.Cut()
	a.env.Within(EndsWithin, func() {
		for {
			if told := c.Ends(partitions, actor.ReadUncommitted); len(told) == len(partitions) {
				ends = told
				return
			}
			a.env.Sleep(retryAfter)
		}
	})
	return ends
}
