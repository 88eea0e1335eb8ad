package runner

import (
	"slices"
	"time"

	"soak/chaos"
	"soak/history"
	"soak/servers"
)

// restartWatch keeps what decides whose failure it is if a node does not start again at the end.
type restartWatch struct {
	unhealed []chaos.Spec
	exits    []history.Event // that nobody has asked for
}

func (r *restartWatch) healed(id int) {
	r.unhealed = slices.DeleteFunc(r.unhealed, func(spec chaos.Spec) bool { return spec.ID == id })
}

func (r *restartWatch) seen(e history.Event) {
	if exit, is := e.Body.(*history.Exit); is && !exit.Asked {
		r.exits = append(r.exits, e)
	}
}

// stateAtHealing is what was known when the last healing began.
type stateAtHealing struct {
	interrupted bool
	hindered    []int32 // a fault may keep them from starting
	crashed     []int32 // early enough for no-crash, which excuses exits after the last phase
}

func (r *restartWatch) blame(phases []history.Phase, interrupted bool) stateAtHealing {
	b := stateAtHealing{interrupted: interrupted}
	for _, spec := range r.unhealed {
		if hindersStart(spec.Kind) {
			b.hindered = append(b.hindered, spec.Nodes...)
		}
	}
	var judgedUntil int64
	for _, phase := range phases {
		judgedUntil = max(phase.Start, phase.End)
	}
	for _, e := range r.exits {
		if e.Time <= judgedUntil {
			b.crashed = append(b.crashed, e.Body.(*history.Exit).Of)
		}
	}
	return b
}

// hindersStart reports whether a fault does more to a node than to end it.
func hindersStart(kind string) bool {
	k := chaos.KindOf(kind)
	return !chaos.Does(kind, chaos.Ending, chaos.Cycling) || k.ErasesDisk() || k.Release != chaos.SameRelease
}

// onServer reports whether no-crash can be left to report a failed restart.
func (b stateAtHealing) onServer(r *servers.RestartError) bool {
	switch {
	case slices.Contains(b.hindered, r.Node):
		return false
	case r.Hang == "":
		return slices.Contains(b.crashed, r.Node)
	}
	return !b.interrupted // else a fault may have held the node until now
}

// healAll leaves a node that does not start again to the checker no-crash, if that will report it.
func (s *shell) healAll(budget time.Duration, b stateAtHealing) error {
	err := bounded(budget, s.cluster.HealAll)
	failed := servers.FailedRestarts(err)
	if failed == nil || slices.ContainsFunc(failed, func(r *servers.RestartError) bool { return !b.onServer(r) }) {
		return err
	}
	if slices.ContainsFunc(failed, func(r *servers.RestartError) bool { return r.Hang == "" }) {
		return nil // those that hang may wait for the one that has exited
	}
	for _, r := range failed {
		sink{s}.Event(history.Event{Time: s.now(), Body: &history.LogLine{Of: r.Node, What: "no_start", Line: servers.Quote([]byte(r.Hang))}})
	}
	return nil
}
