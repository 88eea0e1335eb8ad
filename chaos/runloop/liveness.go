package runloop

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/kafka/state"
)

const (
	// coreClient sends the operations that show whether the core serves. Its producer id is none of
	// the load's, which count from 1.
	coreClient   = "core"
	coreProducer = uint32(1 << 20)
	ownerCore    = "core"

	// coreConfig is the topic configuration that the core is asked to change. Nobody reads it, and
	// every value is above the default, so that no broker refuses or deletes anything because of
	// it.
	coreConfig      = "max.message.bytes"
	firstCoreConfig = 1<<20 + 1
)

// core is the liveness phase: the others are broken, all else is healed, and then the core must serve.
type core struct {
	fault  int // id of what keeps the others broken
	result *history.Liveness
	ops    int
	writes []probe // by view.Partitions
	change probe   // of metadata
}

// probe repeats one operation until it succeeds.
type probe struct {
	underWay string // operation id
	next     int64  // when to ask again
	asked    int    // times
	done     bool
	lastErr  string
}

// endFaults goes on after the schedule: to the liveness phase if the scenario has one.
func (l *Loop) endFaults() {
	if !l.s.Liveness.On() {
		l.stopCounting(PhaseHeal)
		return
	}
	l.stopCounting(PhaseLiveness)
	rest := l.s.Rest()
	// It is over when the loop says so.
	plan := scenario.Fault{
		Kind: l.s.Liveness.Others, Target: scenario.NodesTarget(rest), Clients: chaos.KindOf(l.s.Liveness.Others).TakesClients(), Overlap: true, Brief: true,
		For: scenario.Fixed(24 * time.Hour),
	}
	id := len(l.faults.steps) + 1
	l.faults.steps = append(l.faults.steps, step{plan: plan, unscheduled: true, fault: history.Fault{
		ID: id, Kind: plan.Kind, Target: plan.Target, Clients: plan.Clients, Trigger: "liveness",
	}})
	l.faults.reached = len(l.faults.steps)
	l.core.fault = id
	l.core.writes = make([]probe, len(l.view.Partitions))
	l.core.result = &history.Liveness{Core: slices.Clone(l.s.Liveness.Core), Others: plan.Kind, Bound: l.coreBound()}
	l.inject(l.step(id), rest)
}

// coreBound is how long a core may take to serve: as long as a cluster may take to recover, plus a
// session that the broken nodes must lose, plus an interval for the elections that replace them.
func (l *Loop) coreBound() int64 {
	if b := l.s.Liveness.Bound; b > 0 {
		return int64(b)
	}
	return l.recoverBound() + int64(l.s.SessionTimeout) + int64(l.s.ElectionInterval)
}

// advanceLiveness breaks the others, heals whatever else is broken, and then waits until the core serves or its bound is over.
func (l *Loop) advanceLiveness() {
	st := l.step(l.core.fault)
	switch st.state {
	case active:
	case injecting:
		l.advanceActive()
		return
	default: // it could not be injected: its record says why
		l.run.Note("the core was not tried: the other nodes could not be broken")
		l.run.Enter(PhaseHeal, l.now)
		return
	}
	r := l.core.result
	if r.From == 0 {
		if !l.healAllBut(st) {
			return
		}
		r.From = l.now
	}
	limit := r.From + r.Bound
	switch {
	case len(l.coreLacks(1)) == 0:
		r.Served = l.now
	case l.now >= limit:
		r.Missing = l.coreLacks(math.MaxInt)
		l.run.Note("the core %s did not serve within %s: %s", scenario.NodesTarget(r.Core), time.Duration(r.Bound), r.Missing[0])
	default:
		l.run.WakeAt(limit)
		l.askCore()
		return
	}
	for i := range l.view.Partitions {
		if l.exempt(i) {
			r.Exempt = append(r.Exempt, l.whyExempt(i))
		}
	}
	l.run.Enter(PhaseHeal, l.now)
}

// healAllBut heals every fault but one, and reports whether that is over.
func (l *Loop) healAllBut(keep *step) bool {
	limit := l.run.Phase.Since + answerLimit + healLimit
	busy := false
	for i := range l.faults.steps {
		st := &l.faults.steps[i]
		if st == keep {
			continue
		}
		if st.state == active {
			st.deadline = l.now
		}
		if l.now >= limit && st.state != over {
			l.over(st, fmt.Sprintf("not healed within %s", time.Duration(limit-l.run.Phase.Since)))
		}
	}
	l.advanceActive()
	for i := range l.faults.steps {
		if st := &l.faults.steps[i]; st != keep && st.state != over {
			busy = true
		}
	}
	if busy {
		l.run.WakeAt(limit)
	}
	return !busy
}

// exempt reports whether the core alone need not serve a partition. It must if a member of the ISR
// is in the core, and the core has as many replicas as acks=all needs.
func (l *Loop) exempt(i int) bool {
	p := l.view.Partitions[i]
	c := l.view.Of(p)
	need, have := l.coreReplicas(p.Topic, c)
	return need > have || c != nil && !slices.ContainsFunc(c.ISR, func(id int32) bool { return l.inCore(c, id) })
}

func (l *Loop) whyExempt(i int) string {
	p := l.view.Partitions[i]
	c := l.view.Of(p)
	if need, have := l.coreReplicas(p.Topic, c); need > have {
		return fmt.Sprintf("%s needs %d replicas in the ISR, and the core has %d", p, need, have)
	}
	return fmt.Sprintf("%s has its ISR (%s) outside of the core", p, scenario.NodesTarget(c.ISR))
}

// coreReplicas is how many replicas of a partition acks=all needs, and how many the core has.
func (l *Loop) coreReplicas(topic string, c *state.Partition) (need, have int) {
	need = 1
	for i := range l.s.Topics {
		if t := &l.s.Topics[i]; t.Name == topic {
			need = int(t.MinInsyncReplicas)
		}
	}
	for _, id := range l.s.Liveness.Core {
		if l.inCore(c, id) {
			have++
		}
	}
	return need, have
}

// inCore reports whether a node is of the core and holds a replica of a partition. All of the core
// do, while that is not known.
func (l *Loop) inCore(c *state.Partition, id int32) bool {
	return slices.Contains(l.s.Liveness.Core, id) && (c == nil || slices.Contains(c.Replicas, id))
}

// coreLacks says in plain words what the core does not do yet; nothing if it serves. It stops
// looking at partitions when it has enough to say.
func (l *Loop) coreLacks(enough int) (lacks []string) {
	core, since := l.s.Liveness.Core, l.core.result.From-1
	add := func(format string, args ...any) { lacks = append(lacks, fmt.Sprintf(format, args...)) }
	if !slices.Contains(core, l.view.leader) {
		add("no active controller in the core")
	}
	for _, id := range core {
		if l.polls.answered[id] <= since {
			add("no answer from n%d", id)
		}
	}
	if c := &l.core.change; !c.done {
		add("no change of metadata was completed%s", c.why())
	}
	for i, p := range l.view.Partitions {
		if len(lacks) >= enough {
			break
		}
		if l.exempt(i) {
			continue
		}
		c, w := l.view.Of(p), &l.core.writes[i]
		switch {
		case c == nil || !slices.Contains(core, c.Leader):
			add("%s has no leader in the core", p)
		case slices.ContainsFunc(core, func(id int32) bool { return l.inCore(c, id) && !slices.Contains(c.ISR, id) }):
			add("not all of the core is in the ISR of %s (%s)", p, scenario.NodesTarget(c.ISR))
		case !w.done:
			add("no write to %s was acknowledged%s", p, w.why())
		}
	}
	return lacks
}

func (p *probe) why() string {
	if p.lastErr == "" {
		return ""
	}
	return ": " + p.lastErr
}

// askCore sends the operations that show whether the core serves, and repeats those that failed.
func (l *Loop) askCore() {
	core := l.s.Liveness.Core
	ops, wake := l.polls.ask(l.now, l.core.result.From-1, core)
	l.run.WakeAt(wake)
	ask := func(p *probe, fill func(op *history.Operation)) {
		switch {
		case p.done || p.underWay != "":
			return
		case l.now < p.next:
			l.run.WakeAt(p.next)
			return
		}
		op := &history.Operation{ID: "l" + strconv.Itoa(l.core.ops), Client: coreClient, Invoke: l.now}
		fill(op)
		l.core.ops++
		p.asked++
		p.underWay = op.ID
		ops = append(ops, op)
	}
	ask(&l.core.change, func(op *history.Operation) {
		n := l.core.change.asked
		op.Node = core[n%len(core)]
		op.Meta = &history.MetaOp{
			Kind: history.MetaWrite, Name: l.s.Topics[0].Name, Owner: ownerCore, Config: coreConfig, Value: strconv.Itoa(firstCoreConfig + n),
		}
	})
	for i, p := range l.view.Partitions {
		if l.exempt(i) {
			continue
		}
		w := &l.core.writes[i]
		ask(w, func(op *history.Operation) {
			op.Produce = &history.ProduceOp{
				Topic: p.Topic, Partition: p.Partition, Producer: coreProducer, Incarnation: 1, FirstSeq: uint64(w.asked), Count: 1, Acked: -1, Acks: -1,
			}
		})
	}
	for _, op := range ops {
		l.run.Emit(Invoke{Op: op})
	}
}

// done takes one of the core's operations back.
func (c *core) opDone(now int64, op *history.Operation) {
	settle := func(p *probe) {
		if p.underWay != op.ID {
			return
		}
		p.underWay, p.next = "", now+pollEvery
		p.done = op.Outcome == history.OK && (op.Meta == nil || op.Meta.Code == 0)
		if p.lastErr = op.Error; p.lastErr == "" && op.Meta != nil && op.Meta.Code != 0 {
			p.lastErr = fmt.Sprintf("error code %d", op.Meta.Code)
		}
	}
	settle(&c.change)
	for i := range c.writes {
		settle(&c.writes[i])
	}
}

// inFlight is how many of the core's operations are under way.
func (c *core) inFlight() int {
	n := 0
	if c.change.underWay != "" {
		n++
	}
	for i := range c.writes {
		if c.writes[i].underWay != "" {
			n++
		}
	}
	return n
}

// Liveness is the result of the liveness phase, nil if there was none.
func (l *Loop) Liveness() *history.Liveness {
	if l.core.result == nil {
		return nil
	}
	r := *l.core.result
	r.Core, r.Missing, r.Exempt = slices.Clone(r.Core), slices.Clone(r.Missing), slices.Clone(r.Exempt)
	return &r
}
