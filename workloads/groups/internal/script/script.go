// Package script is the part of the workload groups that needs no clock and no connection, and must
// have none. It says which topics a group reads, its pace, and when its members come and go.
//
// Package groups plays that with real clients. The files sim_*.go play it in the simulator, and
// make the same records. They must not judge.
package script

import (
	"fmt"
	"slices"
	"time"

	"soak/history"
)

// The pace of members and observers.
const (
	CommitEvery  = 400 * time.Millisecond
	ObserveEvery = 500 * time.Millisecond
	// LeaveWithin bounds a last commit and the goodbye.
	LeaveWithin = 2 * time.Second
	// LongestSession still ends within the wait for a group at the end of a run.
	LongestSession = time.Minute
)

// Bounds of the end of a run.
const (
	FinishWithin = 115 * time.Second // the runner gives two minutes
	EndsWithin   = 15 * time.Second  // for reading the high watermarks
	FinalWithin  = 15 * time.Second  // kept for the final fetch, however long the waits take
)

// Group is one consumer group of the workload.
type Group struct {
	Flavour  string // ends its name, and begins those of its clients
	Protocol history.GroupProtocol
	Static   bool
	KafkaGo  bool

	Topics      []history.TopicInfo
	Members     int
	ChangeEvery time.Duration // 0: members stay
	Session     time.Duration
}

// Instance is the instance id of the members on a seat, "" unless they are static.
func (g *Group) Instance(seat int) string {
	if !g.Static {
		return ""
	}
	return fmt.Sprintf("instance-%d", seat+1)
}

// Heartbeat is at most the usual 3 s. Members learn of a rebalance by it.
func (g *Group) Heartbeat() time.Duration { return min(g.Session/6, 3*time.Second) }

// RebalanceTimeout leaves a member time for a commit that times out, which takes 5 s.
func (g *Group) RebalanceTimeout() time.Duration { return g.Session + 5*time.Second }

// CatchUp is the group's time to commit everything. A member that has just crashed may use up one
// session of it.
func (g *Group) CatchUp() time.Duration { return min(g.Session, LongestSession) + 25*time.Second }

// Topics chooses what groups read: at most so many of the record topics, all if most is 0.
//
// Retention hides the records that a group has skipped, and hundreds of idle partitions only make
// each commit large. So such topics are read only if there is no better one.
func Topics(all []history.TopicInfo, most int) []history.TopicInfo {
	chosen := all
	for _, poor := range []func(history.TopicInfo) bool{
		func(t history.TopicInfo) bool { return t.Idle > 0 },
		func(t history.TopicInfo) bool { return !t.KeepsAll() },
	} {
		if better := slices.DeleteFunc(slices.Clone(chosen), poor); len(better) > 0 {
			chosen = better
		}
	}
	if most > 0 {
		return chosen[:min(most, len(chosen))]
	}
	return chosen
}

// Settle gives a wait for a group its outcome.
func Settle(op *history.Operation, wait *history.GroupEndOp) {
	switch {
	case wait.Ends == nil:
		op.Outcome, op.Error = history.Unknown, "the high watermarks could not be read"
	case len(wait.Behind) == 0:
		op.Outcome = history.OK
	default:
		op.Outcome, op.Error = history.Failed, fmt.Sprintf("the group is behind in %d of %d partitions", len(wait.Behind), len(wait.Ends))
	}
}
