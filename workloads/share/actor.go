package share

import (
	"sync"

	"soak/workloads/lane"
	"soak/workloads/lane/live"
	"soak/workloads/workload"
)

// Actor implements workload.Acting.
func (s *settings) Actor(env *workload.Env) (_ workload.Actor, err error) {
	a := &shareActor{config: *s, env: env, started: make(chan struct{})}
	a.Actor, err = live.Actor(env, a)
	return a, err
}

// shareActor keeps faults back until the group consumes.
type shareActor struct {
	workload.Actor
	config  settings
	env     *workload.Env
	started chan struct{}
}

// Lanes implements lane.Scripted.
func (a *shareActor) Lanes(site lane.Site) []lane.Lane {
	return newLanes(site, a.config, sync.OnceFunc(func() { close(a.started) }), a.env.Retrying)
}

// Started implements workload.Starting.
func (a *shareActor) Started() <-chan struct{} { return a.started }
