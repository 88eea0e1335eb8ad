package attached

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"soak/chaos"
	"soak/chaos/loop"
	"soak/chaos/runloop"
	"soak/history"
	"soak/workloads/gen"
)

// Breaks say what a run breaks in the cluster.
type Breaks struct {
	Can     map[int32][]string // kinds of fault by broker; one without any is left alone
	AtOnce  int                // brokers of one fault
	Session time.Duration      // after which the cluster does without a silent broker
	Seed    uint64

	Majority  bool    // the user accepts that the controllers lose their majority
	Unguarded []Guard // guards that the user accepts to be blind; they still act on what they see

	unseenCatchUp bool // the server does not show lagging replicas; set by Assess
}

// MostAtOnce is how many brokers can have the same fault.
func (b *Breaks) MostAtOnce() int {
	bear := map[string]int{}
	for _, kinds := range b.Can {
		for _, kind := range kinds {
			bear[kind]++
		}
	}
	return slices.Max(append(slices.Collect(maps.Values(bear)), 0))
}

// Times of a run's own faults, in ns.
const (
	loadAfter    = 3 * second  // the load goes on for so long after the last fault, or nobody would see it recover
	quietBefore  = 5 * second  // all replicas are in sync for so long before a fault begins
	answerLimit  = 90 * second // for the driver's answer: its own bound is a minute
	blindCatchUp = 30 * second // added to quietBefore after a fault, where lagging replicas do not show
	blindLimit   = 10 * second // a fault is healed once the topics could not be watched for so long
	healRetry    = 2 * second
	healTries    = 5 // after that the run ends, and goes on trying
	healLimit    = 600 * second
)

// How long a fault lasts, in tenths of a session: the cluster has to do without the broker, and
// then has time to show what comes of it.
const (
	shortest = 15
	longest  = 30
)

// One fault in so many lasts longer, of those that the checker progress judges: whether the other
// brokers serve shows after two sessions and what clients lose. It is no multiple of the number of
// kinds, so that each one has its turn.
const (
	patientEvery = 5
	patience     = 25 * second
)

// stage is how far a fault has come.
type stage int

const (
	resting   stage = iota // there is none
	injecting              // it was asked for
	broken                 // its effect was seen
	healing                // its end was asked for
	mending                // it is over, and replicas catch up
)

// breaking injects faults, one at a time, while the cluster is well.
type breaking struct {
	c          Breaks
	rand       *gen.Rand
	plan       []string // the kinds, each in its turn
	order      []int32  // the brokers, each in its turn
	aims       []aim
	turn       int
	judged     int  // faults that progress judges
	patient    bool // the present one lasts longer
	stage      stage
	fault      history.Fault
	until      int64 // of the stage
	tries      int
	answered   bool                // the driver has said what came of the injection
	ended      int64               // when the last fault was over
	ill        int64               // when the cluster was last not well
	topics     *history.TopicsSeen // of everybody
	spared     []int32             // brokers that hold a topic which suffers without them
	over       string              // why nothing more is broken
	proven     int
	sighted    int64  // when the topics could last be watched
	waitsFor   string // why no fault may begin now
	waitsSince int64
}

func newBreaking(c Breaks, now int64) *breaking {
	b := &breaking{c: c, rand: gen.NewRand(c.Seed), ill: now}
	for _, id := range slices.Sorted(maps.Keys(c.Can)) {
		if len(c.Can[id]) == 0 {
			continue
		}
		b.order = append(b.order, id)
		for _, kind := range c.Can[id] {
			if !slices.Contains(b.plan, kind) {
				b.plan = append(b.plan, kind)
			}
		}
	}
	shuffle(b.rand, b.plan)
	shuffle(b.rand, b.order)
	return b
}

func shuffle[T any](r *gen.Rand, list []T) {
	for i := len(list) - 1; i > 0; i-- {
		j := r.Intn(i + 1)
		list[i], list[j] = list[j], list[i]
	}
}

// next chooses the kind whose turn it is, and the brokers for it. Each broker gets each kind before
// one gets it again, but those in first come before the others.
func (b *breaking) next(first ...int32) (kind string, nodes []int32) {
	for range b.plan {
		nth, round := b.turn%len(b.plan), b.turn/len(b.plan)
		kind, nodes = b.plan[nth], nil
		candidates := slices.Clone(first)
		for i := range b.order {
			candidates = append(candidates, b.order[(nth+round+i)%len(b.order)])
		}
		for _, id := range candidates {
			if len(nodes) < b.c.AtOnce && !slices.Contains(nodes, id) && slices.Contains(b.c.Can[id], kind) && !slices.Contains(b.spared, id) {
				nodes = append(nodes, id)
			}
		}
		b.turn++
		if len(nodes) == b.c.AtOnce {
			return kind, nodes
		}
	}
	return "", nil
}

// length draws how long the present fault lasts.
func (b *breaking) length() int64 {
	if b.patient {
		return 2*int64(b.c.Session) + patience
	}
	return int64(b.c.Session) * int64(shortest+b.rand.Intn(longest-shortest+1)) / 10
}

// unwell says why nothing may be broken now, "" if nothing speaks against it.
func (l *Loop) unwell() string {
	seen := l.breaking.topics
	switch lacks := l.view.lacks(); {
	case lacks != "":
		return lacks
	case seen == nil || seen.Unknown:
		return "no broker lists the topics"
	case seen.Lagging > 0:
		return fmt.Sprintf("%s lacks a replica in sync, and so do %d partitions in all", seen.First, seen.Lagging)
	}
	return ""
}

// advanceBreaking begins and ends faults. Without more it ends the present one, and begins none.
func (l *Loop) advanceBreaking(more bool) {
	b := l.breaking
	if l.blind() == "" {
		b.sighted = l.now
	}
	switch b.stage {
	case resting:
		l.await(l.objection())
		if more && b.over == "" && l.now >= b.earliest() && !l.takingAim() {
			l.inject()
		}
	case injecting, broken:
		if b.patient && len(l.view.active()) > 0 {
			b.judged = 0 // progress cannot judge a disturbed fault, so the next one is long too
		}
		// A shutdown cannot be taken back, and after a kill the broker would take longer to return.
		stopping := b.stage == injecting && chaos.KindOf(b.fault.Kind).Asked
		switch {
		case b.topics != nil && b.topics.Endangered != "" && !stopping:
			l.spare(b.topics.Endangered)
			l.heal()
		case l.now >= b.sighted+blindLimit && !stopping:
			l.run.Note("fault %d was healed early: %s", b.fault.ID, l.blind())
			l.heal()
		case l.now >= b.until && b.stage == injecting:
			loop.AddError(&b.fault, "no answer to the injection")
			l.heal()
		case l.now >= b.until || !more && b.stage == broken:
			l.heal()
		}
	case healing:
		if l.now >= b.until { // after an error, or without an answer
			l.heal()
		}
	case mending:
		switch why := l.unwell(); {
		case why == "" && b.answered:
			b.fault.Healed = l.now
			b.fault.Evidence = append(b.fault.Evidence, history.Evidence{Time: l.now, Phase: "after", What: b.recovered()})
			l.settled()
		case b.answered && len(l.view.failed(l.now)) > 0:
			loop.AddError(&b.fault, "a disk has failed: "+why)
			l.endBreaking("a disk has failed")
			l.settled()
		case l.now >= b.until:
			loop.AddError(&b.fault, fmt.Sprintf("the cluster was not healthy %s after it: %s", time.Duration(recoverLimit), why))
			l.endBreaking("the cluster does not recover from fault " + fmt.Sprint(b.fault.ID))
			l.settled()
		}
	}
}

func (l *Loop) inject() {
	b := l.breaking
	kind, nodes := b.next(l.aimed()...)
	if kind == "" {
		l.endBreaking("a topic that nobody named would suffer whatever is broken")
		return
	}
	l.view.told++
	b.patient = false
	if slices.Contains(chaos.Simple(), kind) && 2*len(nodes) < len(l.view.brokers) {
		b.patient = b.judged%patientEvery == 0
		b.judged++
	}
	b.fault = history.Fault{ID: l.view.told, Kind: kind, Target: l.struck(nodes), Nodes: nodes, Trigger: "all replicas in sync", Asked: l.now}
	b.stage, b.until, b.tries, b.answered = injecting, l.now+answerLimit, 0, false
	if chaos.KindOf(kind).Asked { // healing would kill a broker within its grace period
		b.until += int64(chaos.LongestStop)
	}
	l.view.ours = nodes
	l.run.Emit(runloop.Inject{Spec: chaos.Spec{ID: b.fault.ID, Kind: kind, Nodes: slices.Clone(nodes)}})
}

func (l *Loop) injected(in runloop.FaultInjected) {
	b := l.breaking
	if b == nil || b.stage == resting || in.ID != b.fault.ID {
		return
	}
	b.fault.Evidence, b.answered = append(b.fault.Evidence, in.Evidence...), true
	if in.Forced {
		b.fault.Kind = chaos.Kill
		l.run.Note("fault %d was to be a stop, and counts as a kill: a broker still ran after its grace period. "+
			"Raise stop_grace_period, or check that the stop signal reaches the broker: a shell as process 1 needs exec", in.ID)
	}
	if b.stage != injecting { // it was healed meanwhile
		if in.Err == nil && b.fault.Effective == 0 {
			b.fault.Effective, b.proven = b.fault.HealAsked, b.proven+1
		}
		return
	}
	if in.Err != nil {
		loop.AddError(&b.fault, in.Err.Error())
		if errors.Is(in.Err, chaos.ErrElsewhere) {
			l.endBreaking(in.Err.Error())
		}
		l.heal() // a part of it may have taken effect
		return
	}
	b.fault.Effective, b.proven = l.now, b.proven+1
	b.stage, b.until = broken, l.now+b.length()
}

// spare heals a fault that harms a topic of which nobody was told, and keeps its brokers from being
// broken again.
func (l *Loop) spare(partition string) {
	b := l.breaking
	b.spared = append(b.spared, b.fault.Nodes...)
	l.run.Note("fault %d was healed at once: %s took no writes, and nobody was told that it might; no broker of that fault was broken again", b.fault.ID, partition)
	b.fault.Evidence = append(b.fault.Evidence, history.Evidence{Time: l.now, Phase: "during", What: partition + " takes no writes: healed at once"})
}

func (l *Loop) heal() {
	b := l.breaking
	if b.fault.HealAsked == 0 {
		b.fault.HealAsked = l.now
	}
	b.stage, b.until, b.tries = healing, l.now+answerLimit, b.tries+1 // the driver always answers, some time
	l.run.Emit(runloop.Heal{ID: b.fault.ID})
}

// returned ends a fault whose broker has come back by itself, as one on Kubernetes does.
func (l *Loop) returned(b *history.BrokerSeen) {
	if f := &l.breaking.fault; b.Answers && l.breaking.stage == broken && chaos.Does(f.Kind, chaos.Ending) && slices.Contains(f.Nodes, b.Of) {
		l.heal()
	}
}

func (l *Loop) healed(in runloop.FaultHealed) {
	b := l.breaking
	if b == nil || b.stage != healing || in.ID != b.fault.ID {
		return
	}
	b.fault.Evidence = append(b.fault.Evidence, in.Evidence...)
	switch {
	case in.Err == nil:
		b.stage, b.until = mending, l.now+recoverLimit
	case l.now >= b.fault.HealAsked+healLimit: // the end of the run tries again, and then the guard
		loop.AddError(&b.fault, in.Err.Error())
		l.settled()
	default:
		b.until = l.now + healRetry
		if b.tries == healTries {
			l.endBreaking(fmt.Sprintf("fault %d could not be healed at first: %v", b.fault.ID, in.Err))
			l.concluded = true
		}
	}
}

// settled records the fault.
func (l *Loop) settled() {
	b := l.breaking
	b.stage, b.ill, b.ended = resting, l.now, l.now
	l.view.ours = nil
	l.run.Emit(runloop.Record{Fault: b.fault})
}

// unbroken says why a run that was to break something has not.
func (l *Loop) unbroken() {
	switch b := l.breaking; {
	case b == nil || b.over != "":
	case b.fault.ID == 0: // coverage reports that gap
		b.over = cmp.Or(l.objection(), "the run was over too soon")
		l.run.Note("nothing was broken: %s", b.over)
	default:
		l.await("")
	}
}

func (l *Loop) endBreaking(why string) {
	l.breaking.over = why
	l.gaps = history.AddGaps(l.gaps, history.Gap{
		Name: "further-faults", What: "nothing else was broken: " + why, Advice: "remove that cause, and run again",
	})
}

// breaks reports whether a fault of the run's own is under way.
func (l *Loop) breaks() bool { return l.breaking != nil && l.breaking.stage != resting }
