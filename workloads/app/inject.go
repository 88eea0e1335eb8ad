package app

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"soak/history"
	"soak/workloads/app/internal/traffic"
)

// attempt is a fault under way. The proxy's goroutines add evidence, too.
type attempt struct {
	mu    sync.Mutex
	fault history.Fault
	// missed is set by a fault that did something, but not what it is for.
	missed string
	rare   bool // as in its turn, or since it has found nothing to hit
	// ended is set by a fault that has waited for the output itself, to when that wait began.
	ended time.Time
}

// saw adds evidence. The first confirms the fault.
func (a *attempt) saw(count int, format string, args ...any) {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now().UnixNano()
	if a.fault.Effective == 0 {
		a.fault.Effective = now
	}
	a.fault.Evidence = append(a.fault.Evidence, history.Evidence{Time: now, Phase: "during", What: fmt.Sprintf(format, args...), Count: int64(count)})
}

func (a *attempt) hit() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.fault.Proven()
}

// step is a turn in the plan. One that does not apply has Missed set from the start.
type step struct {
	history.AppFault
	kind *kind
	turn turn
}

// plan lists the faults that apply, those that were asked for, and those that the promise needs.
func (r *trial) plan(f traffic.Facts) (all []step) {
	for i := range faults {
		k := &faults[i]
		chosen := slices.Contains(r.c.Faults, k.Name)
		if len(r.c.Faults) > 0 && !chosen {
			continue
		}
		chosen = chosen || (k.Name == faultErrors && len(r.errors) > 0)
		s := step{AppFault: history.AppFault{Name: k.Name, Missed: k.needs(r, f), Needed: k.miss == ""}, kind: k}
		listed := chosen
		switch k.Name {
		case faultZombie: // fencing is what keeps exactly-once
			s.Needed = chosen || (r.c.Expect == history.ExactlyOnce && isMember(f))
			listed = listed || isMember(f)
		case faultDependencyKill:
			// A sink with idle proxies may go around them, as a client does that learns its servers
			// from the first. An idle HTTP server is rather a registry, whose responses are cached.
			listed = listed || r.c.Read != "" && slices.ContainsFunc(r.links, func(l link) bool { return !l.Facts().HTTP })
		}
		if s.Missed != "" {
			if listed {
				s.Needed = s.Needed || chosen
				all = append(all, s)
			}
			continue
		}
		needed := s.Needed
		for _, s.turn = range k.turns(r, f) {
			s.Target, s.Missed = s.turn.target, s.turn.lack
			s.Needed = needed && !s.turn.rare && (s.Missed == "" || chosen)
			all = append(all, s)
		}
	}
	switch {
	case r.c.Count == "":
		return all
	case r.c.Expect == history.ExactlyOnce:
		// A store that caches writes only before a commit, so a kill there is the one to repeat counts.
		return withFirst(all, faultBeforeCommit)
	}
	// Each kill leaves a lawful surplus, which would hide what is dropped at an error.
	return withFirst(all, "dependency-outage", "dependency-errors", "reject")
}

func withFirst(all []step, names ...string) []step {
	var first, rest []step
	for _, s := range all {
		if slices.Contains(names, s.Name) {
			first = append(first, s)
		} else {
			rest = append(rest, s)
		}
	}
	return append(first, rest...)
}

// inject brings the faults about, one after the other, and lets the output flow after each.
func (r *trial) inject() (err error) {
	ids, broken, exhausted := 0, false, (*kind)(nil)
	for _, s := range r.plan(r.watch.Facts()) {
		if s.turn.rare && s.kind == exhausted {
			continue // a record without a sixth write has no seventh
		}
		if err == nil && !broken && s.Missed == "" && ids > 0 {
			broken, err = r.brokenSoFar()
		}
		switch {
		case s.Missed != "":
		case err != nil:
			s.Missed = "the test ended before"
		case broken: // if the checkers do not agree, the run must not hold without these
			s.Missed, s.Needed = "the promise was broken already", true
		default:
			ids++
			s.ID = ids
			if err = r.try(&s); s.Missed != "" && s.turn.rare {
				exhausted = s.kind
			}
		}
		r.app.Faults = append(r.app.Faults, s.AppFault)
	}
	r.requireChosen()
	if err != nil || broken || r.counts != nil {
		return err
	}
	// An application that delivers late may repeat a record as late.
	if err := r.conclude(); err != nil || !r.late || r.c.Expect == history.AtLeastOnce || r.broken() {
		return err
	}
	r.env.Say("waiting %s for late duplicates (--patience)", round(r.patience()))
	if err := r.pause(r.patience()); err != nil {
		return err
	}
	return r.conclude()
}

// requireChosen keeps the test from holding if a fault of --faults has never hit, even though none
// of its turns had to. The fault ahead is exempt: it hits only a faulty application.
func (r *trial) requireChosen() {
	for _, name := range r.c.Faults {
		isNamed := func(f history.AppFault) bool { return f.Name == name }
		hasHit := func(f history.AppFault) bool { return isNamed(f) && f.Missed == "" }
		first := slices.IndexFunc(r.app.Faults, isNamed)
		switch {
		case name == faultAhead || slices.ContainsFunc(r.app.Faults, hasHit):
		case first >= 0:
			r.app.Faults[first].Needed = true
		default:
			unaimed := history.AppFault{Name: name, Missed: "it has nothing to hit", Needed: true}
			r.app.Faults = append(r.app.Faults, unaimed)
		}
	}
}

// brokenSoFar settles a suspicion before the next fault. That might have the application read the
// lost records again, and so hide their loss.
func (r *trial) brokenSoFar() (bool, error) {
	if r.counts != nil {
		return r.broken(), nil // each fault has ended with an audit
	}
	if r.hung {
		return true, r.conclude()
	}
	mark := r.ledger.Last()
	if r.repeats() {
		r.env.Say("%s is broken, as records were repeated: no further fault follows", r.c.Expect)
	}
	// An application that has been late once would cost the whole wait after each fault.
	complete, err := r.await(r.grace(), func() bool { return r.late || !r.leftBehind(mark) || r.repeats() })
	if err != nil || complete && !r.surelyBroken() {
		return false, err
	}
	err = r.conclude()
	return err == nil && r.broken(), err
}

// try carries out one fault, and records it. It notes in the step why it did not hit.
func (r *trial) try(s *step) (err error) {
	name, what := s.Name, s.kind.What
	if s.Target != "" {
		name += " (" + s.Target + ")"
	}
	r.env.Say("fault %d, %s: %s", s.ID, name, what)
	r.log.Mark("fault %d, %s", s.ID, name)
	r.status.begins(fmt.Sprintf("in fault %d, %s", s.ID, name))
	a := &attempt{fault: history.Fault{ID: s.ID, Kind: s.Name, Target: s.Target, Trigger: "as: " + what, Asked: time.Now().UnixNano()}, rare: s.turn.rare}
	r.feeder.setMode(steady)
	err = s.turn.do(r, a)
	r.feeder.setMode(steady)
	a.mu.Lock()
	f, missed := a.fault, a.missed
	a.mu.Unlock()
	if f.HealAsked == 0 {
		f.HealAsked = time.Now().UnixNano()
	}
	if f.Healed = time.Now().UnixNano(); !f.Proven() {
		missed = cmp.Or(missed, s.kind.miss, "no such request came")
	}
	if stop, is := errors.AsType[*gaveUp](err); is {
		missed = stop.why
	}
	if f.Error = missed; missed != "" {
		r.env.Say("fault %d, %s, did not hit: %s", s.ID, name, missed)
	}
	s.Missed, s.Needed = missed, s.Needed && !a.rare
	if r.env.Fault(f); err != nil {
		return err
	}
	r.status.begins(fmt.Sprintf("waiting for the output after fault %d", s.ID))
	return r.orRestart(fmt.Sprintf("after fault %d (%s)", s.ID, s.Name), cmp.Or(a.ended, time.Now()), r.works)
}

// works waits until new input has come out, counting from a time.
func (r *trial) works(since time.Time) (bool, error) {
	if r.counts != nil {
		return r.audit()
	}
	return r.flowsSince(since, r.ledger.Last(), r.patience())
}
