package groups

import (
	"maps"
	"slices"
	"time"

	"soak/checkers/internal/judge"
	"soak/history"
)

// askedEvery is the longest pause of members that keep asking.
const askedEvery = int64(20 * time.Second)

// Error codes that a coordinator gives for its own state, whatever a member has done.
const (
	codeServerError      = -1
	codeTimedOut         = 7
	codeCoordinatorLoads = 14
	codeNoCoordinator    = 15
	codeNotCoordinator   = 16
)

// codeRebalancing asks a member to join. A member that does join can do no more.
const codeRebalancing = 27

// failureRun is a time in which requests of members kept failing, and none succeeded.
type failureRun struct {
	judge.Window
	first, last *history.Operation
	count       int64
	over        bool
}

// failureRuns keeps the long runs, and the last one.
type failureRuns struct {
	runs      []failureRun
	succeeded int64
}

// fail takes an attempt when it ends. The member has waited for it since it was sent.
func (f *failureRuns) fail(op *history.Operation) {
	if n := len(f.runs); n > 0 {
		switch r := &f.runs[n-1]; {
		case !r.over && op.Invoke-r.To <= askedEvery:
			r.Window = r.Span(judge.Window{From: max(op.Invoke, f.succeeded), To: op.Complete})
			r.last, r.count = op, r.count+1
			return
		case r.Length() < notableStall/2:
			f.runs = f.runs[:n-1]
		}
	}
	f.runs = append(f.runs, failureRun{Window: judge.Window{From: max(op.Invoke, f.succeeded), To: op.Complete}, first: op, last: op, count: 1})
}

func (f *failureRuns) succeed(op *history.Operation) {
	if f.succeeded = op.Complete; len(f.runs) > 0 {
		f.runs[len(f.runs)-1].over = true
	}
}

// anyRequest stands for all requests together. An assignment or a commit ends their run.
const anyRequest history.Request = ""

// requestRuns are the runs of each request whose successes are recorded, and those of anyRequest.
type requestRuns map[history.Request]*failureRuns

func newRequestRuns() requestRuns {
	return requestRuns{
		anyRequest: {}, history.RequestJoinGroup: {}, history.RequestSyncGroup: {},
		history.RequestOffsetFetch: {}, history.RequestOffsetCommit: {}, history.RequestTxnOffsetCommit: {},
	}
}

func (r requestRuns) fail(op *history.Operation) {
	r[anyRequest].fail(op)
	if own := r[op.Attempt().Request]; own != nil {
		own.fail(op)
	}
}

func (r requestRuns) succeed(op *history.Operation) {
	if kind := op.Payload().PayloadKind(); kind == history.KindOffsetCommit || kind == history.KindAssignment {
		r[anyRequest].succeed(op)
	}
	if own := r[op.Attempt().Request]; own != nil {
		own.succeed(op)
	}
}

// find returns a run that fits, nil if none does.
func (r requestRuns) find(fits func(history.Request, failureRun) bool) *failureRun {
	for _, request := range slices.Sorted(maps.Keys(r)) {
		for i, run := range r[request].runs {
			if fits(request, run) {
				return &r[request].runs[i]
			}
		}
	}
	return nil
}

// asked takes an attempt of any client.
func (g *groupCourse) asked(op *history.Operation) {
	a := op.Attempt()
	if a.Request == history.RequestOffsetFetch && op.Outcome == history.OK {
		g.answered = op
	}
	if g.members[op.Client] == nil {
		return
	}
	g.noteLimit(op, a)
	if op.Library != "" && g.first == nil {
		g.libraries[op.Library] = true
	}
	if op.Outcome == history.OK {
		if op.Payload().PayloadKind() == history.KindOffsetCommit {
			g.committed = op.Complete
		}
		g.failures.succeed(op)
		g.refusals.succeed(op)
		return
	}
	if g.failures.fail(op); g.refused(op, a) {
		g.refusals.fail(op)
		g.pace.Add(op)
	}
}

// refused reports whether an attempt failed for the cluster's own state, or got no answer. That is
// not known of a member that asks one node while another answers for the group.
func (g *groupCourse) refused(op *history.Operation, a *history.Attempt) bool {
	switch a.Code {
	case 0:
		return a.Fate == ""
	case codeServerError, codeTimedOut, codeCoordinatorLoads, codeNoCoordinator:
		return true
	case codeRebalancing:
		return a.Request == history.RequestJoinGroup
	case codeNotCoordinator:
		return g.answered == nil || g.answered.Node == op.Node || g.answered.Complete < op.Invoke-askedEvery
	}
	return false
}

// hindered reports whether requests of members kept failing in a time, for whatever reason. Every
// rebalance makes some fail for a moment.
func (g *groupCourse) hindered(w judge.Window) bool {
	return g.failures.find(func(_ history.Request, r failureRun) bool { return r.Within(w).Length() >= notableStall/2 }) != nil
}
