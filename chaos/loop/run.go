// Package loop is what all runs share: phases, load, final read, and the queue of actions.
// chaos/runloop adds a scenario's schedule of faults, and drivers/attached a policy that never
// breaks an unhealthy cluster. Each keeps a Run.
//
// The simulator runs it too, so it has no clock and no goroutine. Times are Unix ns.
package loop

import (
	"fmt"
	"slices"

	"soak/history"
)

// The phases that a Run enters by itself.
const (
	PhaseStart = "start"
	PhaseDrain = "drain"
	PhaseDone  = "done" // a name only: it is never entered
)

// Vocabulary has the actions that a Run asks for. Their type A is runloop.Action, which this
// package cannot import.
type Vocabulary[A any] struct {
	StartCluster, FinishActors, Finished A

	Invoke     func(*history.Operation) A
	EnterPhase func(name string) A
}

// Run is the part of a run loop that knows no fault.
type Run[A any] struct {
	Phase Phases
	Load  Load // sends nothing until the loop sets it
	Final FinalRead

	Wake    int64  // when a tick is wanted at the latest; the loop sets it anew with each input
	Problem string // why the run never began

	say     Vocabulary[A]
	actions []A
	notes   []string
}

// Start begins a run, and asks for its cluster.
func Start[A any](now int64, say Vocabulary[A], final FinalRead) *Run[A] {
	r := &Run[A]{say: say, Final: final, Wake: now}
	r.Final.finishActors = func() { r.Emit(say.FinishActors) }
	r.Final.note = r.Note
	r.Enter(PhaseStart, now)
	r.Emit(say.StartCluster)
	return r
}

// Emit asks for an action.
func (r *Run[A]) Emit(a A) { r.actions = append(r.actions, a) }

// Actions takes those that were asked for since the last call.
func (r *Run[A]) Actions() []A {
	out := r.actions
	r.actions = nil
	return out
}

// Note adds a line to the run's notes.
func (r *Run[A]) Note(format string, args ...any) {
	r.notes = append(r.notes, fmt.Sprintf(format, args...))
}

// Notes lists them.
func (r *Run[A]) Notes() []string { return slices.Concat(r.notes, r.Load.notes()) }

// WakeAt asks for a tick at t, or earlier.
func (r *Run[A]) WakeAt(t int64) { r.Wake = min(r.Wake, t) }

// Invoke has operations sent, and asks for a tick at wake.
func (r *Run[A]) Invoke(ops []*history.Operation, wake int64) {
	for _, op := range ops {
		r.Emit(r.say.Invoke(op))
	}
	r.WakeAt(wake)
}

// SendLoad invokes the load's operations that are due.
func (r *Run[A]) SendLoad(now int64) { r.Invoke(r.Load.next(now)) }

// Completed takes an operation of the load or of the final read. It ignores nil.
func (r *Run[A]) Completed(now int64, op *history.Operation) {
	switch {
	case op == nil:
	case op.Drain != nil:
		r.Final.done(now, op)
	default:
		r.Load.done(now, op)
	}
}

// Enter begins a phase, and announces it.
func (r *Run[A]) Enter(phase string, now int64) {
	r.Phase.enter(phase, now)
	r.Emit(r.say.EnterPhase(phase))
}

// BeginFinalRead stops the load, and enters PhaseDrain.
func (r *Run[A]) BeginFinalRead(now int64) {
	r.Load.Stop()
	r.Enter(PhaseDrain, now)
}

// ReadBack advances the final read, and reports whether every replica was read or given up. others
// counts the operations in flight that are not the load's.
func (r *Run[A]) ReadBack(now int64, others int) (finished bool) {
	r.Invoke(r.Final.next(now, r.Phase.Since, r.Load.inFlight()+others))
	return r.Final.finished()
}

// Finish ends the run. No action may follow.
func (r *Run[A]) Finish(now int64) {
	r.Phase.End(now)
	r.Phase.Name = PhaseDone
	r.Emit(r.say.Finished)
}

// GiveUp ends a run whose cluster never became ready.
func (r *Run[A]) GiveUp(now int64, problem string) {
	r.Problem = problem
	r.Finish(now)
}
