package sim

import (
	"fmt"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/runloop"
	"soak/history"
	"soak/internal/kafka/tap"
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
	holding   *holding
}

// offer is what a simulated cluster has.
const offer = chaos.KillSignal | chaos.StopSignal | chaos.Freezer | chaos.Isolation |
	chaos.OwnNodes | chaos.VirtualTime | chaos.CPUQuota | chaos.WallClock |
	chaos.LinkCuts | chaos.LinkResets | chaos.LinkDelays | chaos.PacketDrops | chaos.PeerLinks |
	chaos.FaultShim | chaos.DiskCalls | chaos.CrashPoints | chaos.DataFolder | chaos.PowerSwitch | chaos.LogFiles | chaos.Tap

// Capabilities says which kinds of fault the simulator can inject.
func Capabilities() chaos.Capabilities { return chaos.Offering(offer) }

// effect is what a kind of fault does. inject calls prove once something has met the fault, and
// heal calls over once its end was observed.
type effect struct{ inject, heal func(*fault) }

// effectOf chooses it. A kind that differs from its class comes before the classes.
func (s *sim) effectOf(k chaos.Kind) (e effect, known bool) {
	switch k.Name {
	case chaos.Stop:
		return s.keepDown(s.stopAll), true
	case chaos.PowerLoss:
		return s.keepDown(s.losePowerMidWrite), true
	case chaos.DiskLoss:
		return s.keepDown(s.loseDisks), true
	case chaos.DiskCrash:
		return s.keepDown(s.armCrash), true
	case chaos.Rolling:
		return effect{s.roll, s.overWhenRolled}, true
	}
	switch k.Class {
	case chaos.Ending:
		return s.keepDown(s.killAll), true
	case chaos.Cycling:
		return effect{s.crashLoop, s.endCrashLoop}, true
	case chaos.Freezing:
		return effect{s.pauseAll, s.resumeAll}, true
	case chaos.Cutting, chaos.Shaping, chaos.Losing:
		return effect{s.partition, s.mendLinks}, true
	case chaos.Resetting:
		return effect{s.resetEach, s.over}, true // connections are made anew
	case chaos.Failing, chaos.Straining:
		return effect{s.breakDisks, s.mendDisks}, true
	case chaos.Rotting:
		return effect{s.letRot, s.restoreFiles}, true
	case chaos.Shifting:
		return effect{s.changeClocks, s.restoreClocks}, true
	case chaos.Slowing:
		return effect{s.slowDown, s.speedUp}, true
	case chaos.Crashing:
		return effect{s.crashClients, s.restartClients}, true
	case chaos.Holding:
		return effect{s.armHold, s.releaseHold}, true
	case chaos.Intercepting:
		return effect{armTap, s.passRequests}, true
	}
	return effect{heal: s.over}, false
}

func armTap(f *fault) { f.requests = &intercepting{spared: map[tap.Sender]int64{}} }

// proofLimit is how long a fault waits for something that meets it. Then it is given up, as on real
// clusters.
const proofLimit = int64(5_000_000_000)

// patientLimit replaces it with scenario.Sim.Patient: other faults may keep the cluster from all
// work for long. The run loop waits 30 s for the answer.
const patientLimit = int64(25_000_000_000)

// inject injects a fault. The run loop gets its answer, as an input, once the effect was observed.
func (s *sim) inject(spec chaos.Spec, optional bool) {
	f := &fault{spec: spec, keepsDown: s.loop.Status().Phase == runloop.PhaseLiveness}
	s.faults[spec.ID] = f
	s.active = append(s.active, f)
	e, known := s.effectOf(chaos.KindOf(spec.Kind))
	if !known {
		s.tellInjected(f, fmt.Errorf("the simulator has no fault %q", spec.Kind))
		return
	}
	s.expose(f)
	e.inject(f)
	if f.proven || f.holding != nil { // the run loop knows how long a hold may wait
		return
	}
	if optional && f.requests != nil {
		s.at(s.now+proofLimit, func() {
			if f.requests.hit == 0 && !f.healed {
				s.missRequests(f)
			}
		})
	}
	limit := proofLimit
	switch {
	case s.mix.Patient:
		limit = patientLimit
	case f.requests != nil:
		limit = firstRequest
	}
	s.at(s.now+limit, func() {
		s.crashIdleClients(f)
		if !f.proven && !f.healed {
			s.tellInjected(f, fmt.Errorf("nothing met it within %s", time.Duration(limit)))
		}
	})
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
	e, _ := s.effectOf(chaos.KindOf(f.spec.Kind))
	e.heal(f)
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
	s.alternateClocks(f, -f.spec.By)
}

// alternateClocks has clocks jump back and forth, if the fault asks for that.
func (s *sim) alternateClocks(f *fault, by time.Duration) {
	if f.spec.Every == 0 {
		return
	}
	s.at(s.now+int64(f.spec.Every), func() {
		if f.healed {
			return
		}
		for _, n := range f.struck {
			n.clock.jump(s.now, int64(by))
			n.wakeUp()
		}
		s.alternateClocks(f, -by)
	})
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

func (s *sim) speedUp(f *fault) {
	for _, n := range f.struck {
		n.slowBy /= f.spec.Factor
		f.see("after", fmt.Sprintf("n%d: at its own speed", n.id), 1, s.now)
	}
	s.over(f)
}
