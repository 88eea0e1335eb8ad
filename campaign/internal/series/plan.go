package series

import "errors"

// Plan chooses the runs of a series, and keeps their results. An executor calls its methods from
// one goroutine, so a plan needs no lock.
type Plan[Run, Result any] interface {
	// Next returns a run, which the executor then begins. due is false if none may begin now.
	// The executor asks again after the next result. The series is over when no run is due, and none
	// is under way.
	Next() (run Run, due bool, err error)
	// Record takes the result of a run. It may make further runs due, such as a retry.
	Record(Run, Result, Crowd) error
}

// Crowd says how a run has shared its machine with other runs.
type Crowd struct {
	Peak    int  // the most runs at once in its time, including itself
	Starved bool // the machine lacked CPU at some time; known only with a Room
}

// ErrStopped is the error of a run that was interrupted. No further run begins, but the series has
// not failed.
var ErrStopped = errors.New("the run was interrupted")
