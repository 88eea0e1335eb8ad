package sim

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/history"
)

// fault is an injected fault. As on real clusters, it is confirmed only when a message, a call or a
// node meets it.
type fault struct {
	spec     chaos.Spec
	evidence []history.Evidence
	proven   bool
	healed   bool
	answered bool // the run loop knows whether it was confirmed

	struck    []*node // the nodes it struck
	cut       []*link // the links that it disturbs, one for each direction
	away      bool    // flapping: the links are open now
	disks     []diskFault
	rot       []rotten
	keepsDown bool // nodes that are down already are held down as well
	crash     bool // of clients: it waits for something to cut off
	rolled    bool // a rolling restart has come to its end
	kills     int  // of a crash loop
	requests  *intercepting
}

// Capabilities says which kinds of fault the simulator can inject: those that seeds draw from.
func Capabilities() chaos.Capabilities {
	can := chaos.Capabilities{}
	for _, kind := range append(swarmKinds(), requestKinds()...) {
		can[kind] = ""
	}
	can[chaos.DiskLoss] = "" // it has no Turn, and comes on top of a schedule
	return can
}

// proofLimit is how long a fault waits for something that meets it. Then it is given up, as on real
// clusters.
const proofLimit = int64(5_000_000_000)

// inject injects a fault. The run loop gets its answer, as an input, once the effect was observed.
func (s *sim) inject(spec chaos.Spec) {
	f := &fault{spec: spec, keepsDown: s.loop.Status().Phase == runloop.PhaseLiveness}
	s.faults[spec.ID] = f
	s.active = append(s.active, f)
	limit := proofLimit
	switch chaos.KindOf(spec.Kind).Class {
	case chaos.Ending:
		if !s.strikeClosing(f) {
			s.end(f)
		}
	case chaos.Cycling:
		s.cycle(f)
	case chaos.Freezing:
		s.pauseAll(f)
	case chaos.Cutting, chaos.Shaping, chaos.Losing:
		s.partition(f)
	case chaos.Resetting:
		s.resetEach(f)
	case chaos.Failing, chaos.Straining:
		s.breakDisks(f)
	case chaos.Rotting:
		s.letRot(f)
	case chaos.Shifting:
		s.changeClocks(f)
	case chaos.Slowing:
		s.slowDown(f)
	case chaos.Crashing:
		s.crashClients(f)
	case chaos.Intercepting:
		f.requests, limit = &intercepting{spared: map[string]int64{}}, firstRequest
	default:
		s.tellInjected(f, fmt.Errorf("the simulator has no fault %q", spec.Kind))
		return
	}
	if !f.proven {
		s.at(s.now+limit, func() {
			if !f.proven && !f.healed {
				s.tellInjected(f, fmt.Errorf("nothing met it within %s", time.Duration(limit)))
			}
		})
	}
}

// targets are the nodes that a fault is asked for.
func (s *sim) targets(f *fault) []*node {
	var ns []*node
	for _, id := range f.spec.Nodes {
		ns = append(ns, s.nodes[id])
	}
	return ns
}

func (f *fault) see(phase, what string, count, now int64) {
	f.evidence = append(f.evidence, history.Evidence{Time: now, Phase: phase, What: what, Count: count})
}

// prove confirms a fault by the first thing that met it, and informs the run loop. It may be called
// in the middle of anything.
func (s *sim) prove(f *fault, what string, count int64) {
	f.see("during", what, count, s.now)
	if f.proven {
		return
	}
	f.proven = true
	s.at(s.now, func() {
		if !f.healed {
			s.tellInjected(f, nil)
		}
	})
}

// tellInjected answers the run loop with what was observed so far.
func (s *sim) tellInjected(f *fault, err error) {
	if f.answered {
		return
	}
	f.answered = true
	ev := f.evidence
	f.evidence = nil
	s.step(runloop.FaultInjected{ID: f.spec.ID, Evidence: ev, Err: err})
}

// heal ends a fault. The run loop gets its answer once the end was observed.
func (s *sim) heal(id int) {
	f := s.faults[id]
	if f == nil || f.healed {
		s.step(runloop.FaultHealed{ID: id})
		return
	}
	f.healed = true
	s.active = slices.DeleteFunc(s.active, func(x *fault) bool { return x == f })
	switch chaos.KindOf(f.spec.Kind).Class {
	case chaos.Ending:
		s.release(f)
	case chaos.Cycling:
		s.endCycle(f)
	case chaos.Freezing:
		for _, n := range f.struck {
			n.resume()
			f.see("after", fmt.Sprintf("n%d: running", n.id), 1, s.now)
		}
		s.over(f)
	case chaos.Cutting, chaos.Shaping, chaos.Losing:
		s.mendLinks(f)
	case chaos.Failing, chaos.Straining:
		s.mendDisks(f)
	case chaos.Rotting:
		s.restoreFiles(f)
	case chaos.Shifting:
		s.restoreClocks(f)
	case chaos.Slowing:
		for _, n := range f.struck {
			n.slowBy /= f.spec.Factor
			f.see("after", fmt.Sprintf("n%d: at its own speed", n.id), 1, s.now)
		}
		s.over(f)
	case chaos.Crashing:
		s.restartClients(f)
	case chaos.Intercepting:
		s.passRequests(f)
	default: // connections are made anew
		s.over(f)
	}
}

func (s *sim) over(f *fault) {
	s.step(runloop.FaultHealed{ID: f.spec.ID, Evidence: f.evidence})
}

// healPoll is how often the end of a fault is looked for.
const healPoll = int64(5_000_000)

// when does something as soon as a condition holds, or limit has passed (0: the run loop gives up by itself).
func (s *sim) when(holds func() bool, limit int64, then func()) {
	if holds() || limit > 0 && s.now >= limit {
		then()
		return
	}
	s.at(s.now+healPoll, func() { s.when(holds, limit, then) })
}

// changeClocks displaces clocks, or changes their rates.
func (s *sim) changeClocks(f *fault) {
	for _, n := range s.targets(f) {
		before := n.clock.at(s.now)
		if f.spec.Kind == chaos.ClockJump {
			n.clock.jump(s.now, int64(f.spec.By))
			s.prove(f, fmt.Sprintf("n%d: its clock jumped by %s", n.id, f.spec.By), n.clock.at(s.now)-before)
		} else {
			n.clock.rate(s.now, n.ppm+f.spec.PPM)
			s.prove(f, fmt.Sprintf("n%d: its clock runs at %+d ppm", n.id, n.ppm+f.spec.PPM), f.spec.PPM)
		}
		f.struck = append(f.struck, n)
		n.wakeUp()
	}
}

// restoreClocks has the clocks run at their own rates again. One that has jumped stays where it is.
func (s *sim) restoreClocks(f *fault) {
	for _, n := range f.struck {
		if f.spec.Kind == chaos.ClockRate {
			n.clock.rate(s.now, n.ppm)
			n.wakeUp()
			f.see("after", fmt.Sprintf("n%d: %d ppm", n.id, n.ppm), n.ppm, s.now)
		}
	}
	s.over(f)
}

// slowDown makes processors slow. The next turn of a node confirms it.
func (s *sim) slowDown(f *fault) {
	for _, n := range s.targets(f) {
		n.slowBy *= f.spec.Factor
		f.struck = append(f.struck, n)
		n.onTurn = func(took int64) {
			if !f.healed {
				s.prove(f, fmt.Sprintf("n%d: a turn took %d µs", n.id, took/1000), took)
			}
		}
	}
}
