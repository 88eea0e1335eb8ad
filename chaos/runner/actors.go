package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"soak/chaos/loop"
	"soak/chaos/runloop"
	"soak/history"
	"soak/internal/node/machine"
	lanes "soak/workloads/lane"
	"soak/workloads/lane/live"
	"soak/workloads/workload"
)

// Bounds of an actor's last steps.
const (
	actorFinish = loop.ActorFinish
	actorClose  = loop.ActorClose
)

// actorStart is how long faults wait for a workload's start. A cluster that keeps a workload from
// starting must still be tested.
const actorStart = 90 * time.Second

// acted is an operation that an actor has recorded.
type acted struct{ op *history.Operation }

// noted is a workload's note.
type noted string

// workloadFailed says that a workload itself is broken.
type workloadFailed struct{ err error }

// actors are the workloads' own clients.
type actors struct {
	load, life    context.Context // of Run, and of Finish
	stopLoad, end context.CancelFunc
	mayFinish     chan struct{}
	preparing     sync.WaitGroup // until the load has begun
	working       sync.WaitGroup // until Finish has returned
	open          sync.WaitGroup // until Close has returned

	// These two are set before mayFinish is closed.
	finishLimit  time.Duration
	hasTimeLimit bool
	isOutOfTime  atomic.Bool // the time limit has ended a Finish

	starts    []*workloadStart
	responses responseTimes
	hadFault  bool

	senders map[history.PayloadKind]func(context.Context, *history.Operation)
}

func newActors() *actors {
	a := &actors{mayFinish: make(chan struct{}), senders: map[history.PayloadKind]func(context.Context, *history.Operation){}}
	a.life, a.end = context.WithCancel(context.Background())
	a.load, a.stopLoad = context.WithCancel(a.life)
	return a
}

// startWorkloads is called once, when the load begins. It reports whether there are actors.
func (s *shell) startWorkloads() (acting bool) {
	w := s.o.Workloads
	if s.o.Fit != nil {
		w = s.o.Fit(w)
	}
	for _, c := range w.Active() {
		if s.o.Skips != nil && s.o.Skips(c.Name) {
			continue
		}
		env := s.env(c)
		if sending, ok := c.Settings.(workload.Sending); ok {
			for _, u := range c.Payloads() {
				s.actors.senders[u.Kind] = func(ctx context.Context, op *history.Operation) { sending.Send(ctx, env, op) }
			}
		}
		if c.Acts() {
			acting = true
			s.actors.preparing.Add(1)
			s.actors.working.Add(1)
			start := &workloadStart{
				name: c.Name, now: env.Now, note: env.Note, done: s.actors.preparing.Done,
				responses: &s.actors.responses, progressAt: env.Now(),
			}
			s.actors.starts = append(s.actors.starts, start)
			env.OnRetry = start.retrying
			s.actors.open.Go(func() { s.actors.run(c.Settings, env, start, func(err error) { s.workloadError(c.Name, err) }) })
		}
	}
	if acting {
		go s.awaitActors()
	}
	return acting
}

// awaitActors tells the loop when faults may begin.
func (s *shell) awaitActors() {
	limit := s.startLimit()
	if !waitFor(&s.actors.preparing, limit) {
		s.in.put(noted(fmt.Sprintf("a workload had not started after %v, and faults waited no longer for it", limit)))
	}
	s.in.put(runloop.ActorsReady{})
}

// startLimit is how long faults wait for the workloads.
func (s *shell) startLimit() time.Duration {
	const slowMachine = 4
	return actorStart + slowMachine*s.preparation()
}

// preparation is about how long the workloads need before the first fault, if that is long.
func (s *shell) preparation() time.Duration { return workload.PreparationOf(s.o.Workloads.Active()) }

func (s *shell) env(c workload.Configured) *workload.Env {
	env := &workload.Env{Seed: s.o.Run.Seed, Topics: s.o.Loop.Topics(), Prefix: "soak-" + s.o.Run.ID + "-", Clients: s.clients, Now: s.now}
	if a := s.o.Run.Attached; a != nil {
		env.Prefix = a.Prefix + env.Prefix
	}
	env.RunHash, env.LaggingReads = s.o.Run.RunHash, s.o.Run.Outside()
	env.Load = plannedLoad(s.o.Run)
	env.Security = s.o.Security
	env.Connector, _ = s.clients.(workload.Connector)
	env.Note = func(format string, args ...any) { s.in.put(noted(fmt.Sprintf(format, args...))) }
	env.LeaveOut = func(part, format string, args ...any) {
		s.in.put(history.Omission{Workload: c.Name, Part: part, Why: fmt.Sprintf(format, args...)})
	}
	var count atomic.Int64
	declared := c.Payloads()
	env.Record = func(op *history.Operation) {
		if op.ID == "" {
			op.ID = fmt.Sprintf("%s.%d", c.Name, count.Add(1))
		}
		if err := recordable(op, declared); err != nil {
			s.workloadError(c.Name, err)
			return
		}
		s.in.put(acted{op})
	}
	return env
}

// plannedLoad is a run's duration, or else the time of the intervals that it must count.
func plannedLoad(r *history.Run) time.Duration {
	return time.Duration(cmp.Or(r.Duration, int64(r.Minimums.Intervals)*r.ElectionInterval))
}

// recordable refuses an operation that would make the run unreadable, or that no checker would see.
func recordable(op *history.Operation, declared []history.PayloadUse) error {
	if err := op.Validate(); err != nil || op.Tagged == nil {
		return err
	}
	kind := op.Payload().PayloadKind()
	if !slices.ContainsFunc(declared, func(u history.PayloadUse) bool { return u.Kind == kind }) {
		return fmt.Errorf("its Payloads do not list the kind %q", kind)
	}
	return nil
}

// workloadError may be called from any goroutine. It ignores nil.
func (s *shell) workloadError(name string, err error) {
	if err != nil {
		s.in.put(workloadFailed{fmt.Errorf("the workload %s: %w", name, err)})
	}
}

// newActor makes a workload's own actor if it has one, or else one that runs its lanes.
func newActor(settings workload.Settings, env *workload.Env) (workload.Actor, error) {
	if own, ok := settings.(workload.Acting); ok {
		return own.Actor(env)
	}
	return live.Actor(env, settings.(lanes.Scripted))
}

// run takes one actor through all its steps.
func (a *actors) run(settings workload.Settings, env *workload.Env, start *workloadStart, report func(error)) {
	actor, err := newActor(settings, env)
	if err != nil {
		report(err)
		start.release()
		a.working.Done()
		return
	}
	go start.await(a.load, actor)
	report(a.work(actor, start))
	a.working.Done()
	<-a.life.Done() // cleaning up must not change what the final read finds
	report(bounded(actorClose, actor.Close))
}

func (a *actors) work(actor workload.Actor, start *workloadStart) error {
	err := actor.Run(a.load)
	start.release()
	if err != nil && !errors.Is(err, a.load.Err()) {
		return err
	}
	select {
	case <-a.mayFinish:
	case <-a.life.Done():
		return nil
	}
	ctx, cancel := context.WithTimeout(a.life, a.finishLimit)
	defer cancel()
	err = actor.Finish(ctx)
	if a.hasTimeLimit && ctx.Err() != nil {
		a.isOutOfTime.Store(true)
		return nil
	}
	if err != nil && a.life.Err() == nil {
		return fmt.Errorf("finishing: %w", err)
	}
	return nil
}

// finishActors answers runloop.FinishActors.
func (s *shell) finishActors() {
	s.actors.finishLimit = machine.Stretch(actorFinish)
	if limit := time.Duration(s.o.Run.TimeLimit); limit > 0 {
		s.actors.finishLimit, s.actors.hasTimeLimit = min(limit/2, actorFinish), true
	}
	close(s.actors.mayFinish)
	limit := s.actors.finishLimit + actorClose
	if s.stopped() != nil {
		limit = loop.ActorsAfterStop
	}
	untested := s.actors.untested()
	go func() {
		if !waitFor(&s.actors.working, limit) {
			s.in.put(workloadFailed{fmt.Errorf("the workloads had not finished after %v", limit)})
		}
		for _, omission := range untested { // a workload's own reason comes first, and is kept
			s.in.put(omission)
		}
		s.in.put(runloop.ActorsFinished{})
	}()
}

// send carries out a generated operation that has a payload of its workload's own.
func (s *shell) send(ctx context.Context, op *history.Operation) {
	kind := op.Payload().PayloadKind()
	if send := s.actors.senders[kind]; send != nil {
		send(ctx, op)
		return
	}
	s.in.put(workloadFailed{fmt.Errorf("no workload sends operations of the kind %q", kind)})
}
