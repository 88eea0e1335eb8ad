package series

import (
	"errors"
	"time"
)

// Limits say how many runs Local makes at a time. One run may always begin.
type Limits struct {
	Jobs int   // the most at a time; with a Room, 0 means no limit
	Room *Room // must admit each further run; may be nil
	// Least is how many runs the Room admits without spare CPU time. It is for runs that tolerate a
	// busy machine.
	Least int
	// IsBusy reports whether other programs slow the machine down. No run begins beside another one
	// then. It may be nil.
	IsBusy func() bool
}

// admit reports whether a run may begin beside so many others.
func (l Limits) admit(others int) bool {
	if others == 0 {
		return true
	}
	if l.IsBusy != nil && l.IsBusy() {
		return false
	}
	if l.Room == nil {
		return others < l.Jobs
	}
	belowLimit := l.Jobs == 0 || others < l.Jobs
	if others < l.Least {
		return belowLimit && l.Room.hasMemory(others)
	}
	return belowLimit && l.Room.admits(others)
}

// Local makes a plan's runs on this machine. It calls do for each, in a goroutine of its own.
// After an error no further run begins, but those under way still end and are recorded. It returns
// the first error other than ErrStopped.
func Local[Run, Result any](plan Plan[Run, Result], limits Limits, do func(Run) (Result, error)) error {
	e := &localExecutor[Run, Result]{
		plan:     plan,
		limits:   limits,
		do:       do,
		underWay: map[*Crowd]bool{},
		ended:    make(chan endedRun[Run, Result]),
	}
	var everySecond <-chan time.Time
	if limits.Room != nil {
		ticker := time.NewTicker(time.Second)
		defer ticker.Stop()
		everySecond = ticker.C
		e.measureLoad()
	}
	for {
		e.beginDueRuns()
		if len(e.underWay) == 0 {
			return e.firstErr
		}
		select {
		case <-everySecond:
			e.measureLoad()
		case ended := <-e.ended:
			e.record(ended)
		}
	}
}

// localExecutor is the state of one call of Local.
type localExecutor[Run, Result any] struct {
	plan   Plan[Run, Result]
	limits Limits
	do     func(Run) (Result, error)

	underWay map[*Crowd]bool // one for each run
	ended    chan endedRun[Run, Result]
	halted   bool // no further run begins
	firstErr error
}

// endedRun is what a run's goroutine hands back.
type endedRun[Run, Result any] struct {
	run    Run
	result Result
	err    error
	crowd  *Crowd
}

// beginDueRuns begins the plan's next runs, as many as the limits admit.
func (e *localExecutor[Run, Result]) beginDueRuns() {
	for !e.halted && e.limits.admit(len(e.underWay)) {
		run, due, err := e.plan.Next()
		if err != nil || !due {
			e.haltOnError(err)
			return
		}
		e.begin(run)
	}
}

// begin starts a run's goroutine, and counts the run in the crowd of each run under way.
func (e *localExecutor[Run, Result]) begin(run Run) {
	crowd := &Crowd{}
	e.underWay[crowd] = true
	for each := range e.underWay {
		each.Peak = max(each.Peak, len(e.underWay))
	}
	if e.limits.Room != nil {
		e.limits.Room.began()
	}
	go func() {
		result, err := e.do(run)
		e.ended <- endedRun[Run, Result]{run, result, err, crowd}
	}()
}

// measureLoad reads the machine's load. If it is starved, so is each run under way.
func (e *localExecutor[Run, Result]) measureLoad() {
	if starved := e.limits.Room.look(len(e.underWay)); starved {
		for crowd := range e.underWay {
			crowd.Starved = true
		}
	}
}

// record gives the plan a run's result. A run that has ended with an error has none.
func (e *localExecutor[Run, Result]) record(ended endedRun[Run, Result]) {
	delete(e.underWay, ended.crowd)
	err := ended.err
	if err == nil {
		err = e.plan.Record(ended.run, ended.result, *ended.crowd)
	}
	e.haltOnError(err)
}

// haltOnError keeps further runs from beginning, unless err is nil. It does not keep ErrStopped,
// which would hide the failure of another run.
func (e *localExecutor[Run, Result]) haltOnError(err error) {
	if err == nil {
		return
	}
	e.halted = true
	if e.firstErr == nil && !errors.Is(err, ErrStopped) {
		e.firstErr = err
	}
}
