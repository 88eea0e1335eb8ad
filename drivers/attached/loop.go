package attached

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"soak/chaos/loop"
	"soak/chaos/runloop"
	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/gen"
	"soak/workloads/workload"
)

// Config configures NewLoop.
type Config struct {
	Topic      string
	Partitions int32
	Configs    map[string]string // of the topic
	Brokers    []int32           // ids, ascending
	Duration   time.Duration     // of the load; 0: until runloop.Conclude, LongestRun at most
	Metadata   string            // prefix of topics to create and delete all the time; "": none
	Start      int64             // Unix ns
	Breaks     *Breaks           // nil: nothing

	Workloads scenario.Workloads
	Seed      uint64 // of their choices; 0: Start

	// Plan has the faults of requests and the minimums, as Scenario.Attached leaves them. May be nil.
	Plan *scenario.Scenario
}

// LongestRun is how long a run goes on at most. The topic keeps its records for a day, and all must be there when they are read back.
const LongestRun = 23 * time.Hour

// LongestLoad is for how long a run writes at most: until the cluster is healthy again after its
// end.
func LongestLoad(duration time.Duration) time.Duration {
	return cmp.Or(duration, LongestRun) + time.Duration(recoverLimit)
}

// Bounds of what the loop waits for, in ns.
const (
	second = int64(time.Second)

	startLimit   = 60 * second // for a leader and all replicas of each partition of the new topic
	recoverLimit = 5 * 60 * second
	readyFor     = 2 * second  // of a new topic: a leader may be named before it takes records
	settleLimit  = 35 * second // for operations under way when the load stops; an idempotent producer tries for 30 s
)

// Loop is one run on an attached cluster: start → steady → recover → drain. The load goes on until
// the cluster is healthy again, so that what the last disturbance did is seen. It is not safe for
// concurrent use.
type Loop struct {
	c         Config
	now       int64
	run       *loop.Run[runloop.Action]
	loadFrom  int64
	concluded bool
	ended     string
	gaps      []history.Gap

	launched bool
	lacked   int64 // when the cluster was last seen not to be ready
	view     *view
	breaking *breaking // nil: nothing is broken

	coordinators loop.Coordinators
	requests     []*requestFault
	preparing    bool // a workload has not started yet

	// As it was when the final read began.
	finalRead bool
	unread    map[replica]history.ObstacleKind
	failed    map[replica]bool
	away      map[int32]bool
}

var vocabulary = loop.Vocabulary[runloop.Action]{
	StartCluster: runloop.StartCluster{}, FinishActors: runloop.FinishActors{}, Finished: runloop.Finished{},
	Invoke:     func(op *history.Operation) runloop.Action { return runloop.Invoke{Op: op} },
	EnterPhase: func(name string) runloop.Action { return runloop.EnterPhase{Name: name} },
}

// NewLoop begins a run: its first actions are there at once.
func NewLoop(c Config) (*Loop, error) {
	l := &Loop{c: c, now: c.Start, view: newView(c)}
	if _, err := l.newLoad(); err != nil {
		return nil, err
	}
	if c.Breaks != nil {
		l.breaking = newBreaking(*c.Breaks, l.now)
		l.breaking.aims = aimsOf(c)
	}
	l.requests = requestFaults(c.Plan)
	l.run = loop.Start(l.now, vocabulary, loop.FinalRead{Brokers: c.Brokers, Topics: l.topics, Settle: settleLimit, FollowersMayRefuse: true})
	return l, nil
}

func (l *Loop) topics() []gen.Topic {
	return []gen.Topic{{Name: l.c.Topic, Partitions: l.c.Partitions, Assigned: l.view.assigned(l.unread)}}
}

// newLoad makes a load that begins now.
func (l *Loop) newLoad() (loop.Load, error) {
	w := l.c.Workloads
	if w.Produce.Rate < 1 {
		return loop.Load{}, fmt.Errorf("%d records a second: want at least 1", w.Produce.Rate)
	}
	if w.Metadata.Rate > 0 && l.c.Metadata == "" {
		return loop.Load{}, errors.New("the workload metadata needs a prefix for its topics")
	}
	if err := w.Attachable(); err != nil {
		return loop.Load{}, err
	}
	return loop.NewLoad(w.Active(), workload.Site{
		Seed: cmp.Or(l.c.Seed, uint64(l.c.Start)), Start: l.now, Brokers: l.c.Brokers, Topics: l.topics(),
		ScratchPrefix: l.c.Metadata, ScratchReplicas: -1, LaggingReads: true,
	})
}

// Step takes one input and its time.
func (l *Loop) Step(now int64, in runloop.Input) {
	l.now = max(l.now, now)
	if l.run.Phase.Name == runloop.PhaseDone {
		return
	}
	switch in := in.(type) {
	case runloop.ClusterStarted:
		l.launched = in.Err == nil
		if in.Err != nil {
			l.run.GiveUp(l.now, "the run's topic was not created")
		}
	case runloop.EventSeen:
		l.view.event(&in.Event)
		if b, is := in.Event.Body.(*history.BrokerSeen); is {
			l.followMembers(b)
		}
		if l.breaking != nil {
			switch b := in.Event.Body.(type) {
			case *history.TopicsSeen:
				l.breaking.topics = b
			case *history.BrokerSeen:
				l.returned(b)
			}
		}
	case runloop.FaultInjected:
		l.injected(in)
		l.requestInjected(in)
	case runloop.FaultHealed:
		l.healed(in)
		l.requestHealed(in)
	case runloop.Acted:
		l.coordinators.See(in.Op)
	case runloop.ActorsStarted:
		l.run.Final.Acting, l.preparing = true, in.Preparing
	case runloop.ActorsReady:
		l.preparing = false
	case runloop.ActorsFinished:
		l.run.Final.Acting = false
	case runloop.OpDone:
		l.run.Completed(l.now, in.Op)
	case runloop.Conclude:
		l.concluded = true
	case runloop.EndNow:
		l.ended = in.Reason
		l.record(l.view.closeAll(l.now))
		l.run.Finish(l.now) // the runner heals and records the run's own fault
	}
	l.advance()
}

func (l *Loop) advance() {
	for l.run.Phase.Name != runloop.PhaseDone {
		phase := l.run.Phase.Name
		l.run.Wake = l.now + second/4
		switch phase {
		case runloop.PhaseStart:
			l.advanceStart()
		case runloop.PhaseSteady:
			l.run.SendLoad(l.now)
			if l.concluded || l.now >= l.loadFrom+int64(cmp.Or(l.c.Duration, LongestRun)) {
				l.run.Enter(runloop.PhaseRecover, l.now)
			}
		case runloop.PhaseRecover:
			l.run.SendLoad(l.now)
			l.advanceRecover()
		case runloop.PhaseDrain:
			if l.run.ReadBack(l.now, 0) {
				l.record(l.view.closeAll(l.now))
				l.run.Finish(l.now)
			}
		}
		if l.breaking != nil && (phase == runloop.PhaseSteady || phase == runloop.PhaseRecover) {
			l.advanceBreaking(phase == runloop.PhaseSteady && l.run.Phase.Name == phase)
		}
		if phase == runloop.PhaseSteady {
			l.advanceRequests()
		}
		if phase != runloop.PhaseStart {
			l.record(l.view.disturbances(l.now))
		}
		if l.run.Phase.Name == phase {
			return
		}
	}
}

func (l *Loop) advanceStart() {
	if !l.launched || !l.view.ready() {
		l.lacked = l.now
	}
	switch {
	case l.concluded:
		l.run.GiveUp(l.now, "the run was ended before the cluster was ready")
	case l.now >= l.lacked+readyFor:
		l.run.Enter(runloop.PhaseSteady, l.now)
		l.loadFrom = l.now
		l.view.watching = true
		if l.view.unreplicated() {
			l.run.Note("the run's topic has one replica, and stops with its broker; --like TOPIC makes it like one of yours")
		}
		l.run.Load, _ = l.newLoad() // the configuration has been checked
		l.run.SendLoad(l.now)
	case l.launched && l.now >= l.run.Phase.Since+startLimit:
		l.run.GiveUp(l.now, fmt.Sprintf("%s was not ready within %s: %s", l.c.Topic, time.Duration(startLimit), l.view.lacks()))
	}
}

// advanceRecover goes on with the load until the cluster is healthy: every acknowledged record can
// then be read from every replica.
func (l *Loop) advanceRecover() {
	if l.breaks() || l.requestsUnderWay() != nil { // whose end has a bound of its own
		l.run.Phase.Since = l.now
		return
	}
	if l.breaking != nil && l.now < l.breaking.ended+loadAfter || l.now < l.requestsHealed()+loadAfter {
		return
	}
	failed := l.view.failed(l.now)
	if why := l.view.lacksBut(failed); why != "" {
		if l.now < l.run.Phase.Since+recoverLimit {
			return
		}
		what := fmt.Sprintf("the cluster was not healthy %s after the load was to end: %s", time.Duration(recoverLimit), why)
		l.gaps = history.AddGaps(l.gaps, history.Gap{Name: "recovery", What: what, Advice: "soak inspect shows what is wrong with it"})
	}
	l.unbroken()
	l.finalRead, l.unread, l.failed, l.away = true, l.view.unreadable(l.now), failed, map[int32]bool{}
	for _, id := range l.view.Silent {
		l.away[id] = true
	}
	l.run.Final.Brokers = l.view.holders()
	l.run.BeginFinalRead(l.now)
}

func (l *Loop) record(faults []history.Fault) {
	for _, f := range faults {
		l.run.Emit(runloop.Record{Fault: f})
	}
}

// Actions is what is to be done since the last call.
func (l *Loop) Actions() []runloop.Action { return l.run.Actions() }

// Wake is when a tick is wanted at the latest.
func (l *Loop) Wake() int64 { return l.run.Wake }

// Problem says why the run never began, "" if it did.
func (l *Loop) Problem() string { return l.run.Problem }

// Notes says what the run could not do.
func (l *Loop) Notes() []string { return l.run.Notes() }

// Gaps say why the faults ended early, the cluster did not recover, or producers fell back. It is
// for after the run.
func (l *Loop) Gaps() []history.Gap { return slices.Concat(l.gaps, l.run.Load.Gaps()) }

// Phases is the phases so far.
func (l *Loop) Phases() []history.Phase { return l.run.Phase.All() }

// Topics is the run's topic, with the replicas that the cluster chose, or the leaders if nobody may read followers.
func (l *Loop) Topics() []history.TopicInfo {
	t := history.TopicInfo{Name: l.c.Topic, Partitions: l.c.Partitions, Replicas: l.c.Brokers, Assigned: l.view.assigned(l.unread)}
	t.Configs = l.c.Configs
	l.run.Final.Amend(&t)
	t.LeadersOnly = t.LeadersOnly || l.view.unlisted()
	return []history.TopicInfo{t}
}

// Status is the state of the run, for display.
func (l *Loop) Status() runloop.Status {
	var s runloop.Status
	s.Acked, s.Failed, s.Unknown, s.MetaOps = l.run.Load.Acked, l.run.Load.Failed, l.run.Load.Unknown, l.run.Load.MetaOps
	s.Phase, s.Now, s.Since = l.run.Phase.Name, l.now, time.Duration(l.now-l.c.Start)
	s.Active = l.view.active()
	if l.breaks() {
		s.Active = append(s.Active, loop.Snapshot(l.breaking.fault))
	}
	if l.breaking != nil {
		s.FaultsProven = l.breaking.proven
	}
	s.Active = append(s.Active, l.requestsUnderWay()...)
	s.FaultsProven += l.requestsProven()
	s.FaultsAsked, s.CutShort = l.view.told, l.ended
	if l.run.Phase.Name == runloop.PhaseSteady && l.c.Duration > 0 {
		s.Left = max(0, l.c.Duration-time.Duration(l.now-l.loadFrom))
	}
	return s
}
