// Package runloop decides what a run does next. One state machine without a clock holds the phases,
// the schedule of faults, their targets, the load, and the final read of all replicas (the drain).
//
//	l, err := runloop.New(cfg)
//	l.Step(now, input)              // something that happened, or a Tick
//	for _, a := range l.Actions() { // what to do now: start the cluster, send an operation, inject a fault
//		...
//	}
//	t := l.Wake()                   // when to call Step with a Tick at the latest
//
// Package chaos/runner drives it with a real clock, cluster and clients, and chaos/sim with
// simulated ones.
//
// Phases: start → steady → faults → (liveness →) heal → recover → drain → done. The checkers judge
// the run afterwards, by its records.
//
// A run can be steered: then a test or a person injects and heals the faults (Config.Steered, Break,
// Mend, Conclude).
//
// A test refuses time.Now, time.Sleep, go statements, channels, global random numbers and unordered
// map ranges here.
package runloop

import (
	"time"

	"soak/chaos"
	"soak/history"
)

// Input is something that happened. Step takes the time (Unix ns) with each.
type Input interface{ isInput() }

// Tick is time passing. Wake says when one is wanted at the latest.
type Tick struct{}

// ClusterStarted answers StartCluster.
type ClusterStarted struct{ Err error }

// EventSeen is an audit event, or an observation of the runner.
type EventSeen struct{ Event history.Event }

// OpDone completes an Invoke: the same operation with Complete, Outcome and results filled in.
type OpDone struct{ Op *history.Operation }

// Acted is an operation that an actor has recorded. The loop learns of it who coordinates, so a
// caller need pass on only those that are Coordinated.
type Acted struct{ Op *history.Operation }

// FaultInjected answers Inject.
type FaultInjected struct {
	ID       int
	Evidence []history.Evidence
	Err      error
	Forced   bool // of a stop: a target had to be killed (chaos.Stopper)
}

// FaultHealed answers Heal.
type FaultHealed struct {
	ID       int
	Evidence []history.Evidence
	Err      error
}

// EndNow ends the run early: a violation with --fail-fast, or a signal. Faults are healed; the
// drain is left out.
type EndNow struct{ Reason string }

// MachineSlowed says how many times as long the loop's waits must be from now on, as other programs
// take processor time away. The factor is 1 or more.
type MachineSlowed struct{ Factor float64 }

// ActorsStarted says that workloads run clients of their own. The final read then waits for them.
type ActorsStarted struct {
	Preparing bool // no fault may begin before ActorsReady
	Lengthy   bool // that may take minutes, so the scenario's clock waits for it
	// Within is when ActorsReady comes at the latest.
	Within time.Duration
}

// ActorsReady says that the load of all workloads has begun.
type ActorsReady struct{}

// ActorsFinished answers FinishActors.
type ActorsFinished struct{}

func (ActorsStarted) isInput()  {}
func (ActorsReady) isInput()    {}
func (ActorsFinished) isInput() {}
func (MachineSlowed) isInput()  {}
func (Tick) isInput()           {}
func (ClusterStarted) isInput() {}
func (EventSeen) isInput()      {}
func (Acted) isInput()          {}
func (OpDone) isInput()         {}
func (FaultInjected) isInput()  {}
func (FaultHealed) isInput()    {}
func (EndNow) isInput()         {}

// Action is something to be done now.
type Action interface{ isAction() }

// StartCluster asks for Cluster.Start.
type StartCluster struct{}

// Invoke asks for a client operation to be carried out, without waiting for earlier ones (open loop). Invoke has been set.
type Invoke struct{ Op *history.Operation }

// Inject asks for a fault. The loop keeps the history.Fault and emits it by Record when it is over.
type Inject struct{ Spec chaos.Spec }

// Heal asks for a fault to be healed.
type Heal struct{ ID int }

// Record asks for a finished fault's line in faults.jsonl.
type Record struct{ Fault history.Fault }

// EnterPhase announces a phase.
type EnterPhase struct{ Name string }

// FinishActors asks the workloads' own clients for their last operations. It comes once, and only
// after ActorsStarted.
type FinishActors struct{}

// Finished ends the run. The shell closes the cluster.
type Finished struct{}

func (StartCluster) isAction() {}
func (Invoke) isAction()       {}
func (Inject) isAction()       {}
func (Heal) isAction()         {}
func (Record) isAction()       {}
func (EnterPhase) isAction()   {}
func (FinishActors) isAction() {}
func (Finished) isAction()     {}
