package checkers

import (
	"slices"

	"soak/history"
)

// evidence is something that a checker needs beyond the clients' writes and reads. The reference
// broker gives all of it.
type evidence struct {
	lack     string                  // why a run without it is not judged
	profile  func(*history.Run) bool // whether a run on a profile has it; nil: never
	attached func(*history.Run) bool // the same for an attached cluster
	// records are the kinds of operation that a workload must record. A run without that workload
	// gets no verdict of the checker at all.
	records []history.PayloadKind
}

// recordsOf is the evidence of a workload, which it gives on every kind of cluster.
func recordsOf(kinds ...history.PayloadKind) *evidence {
	return &evidence{profile: everyRun, attached: everyRun, records: kinds}
}

// recordedIn reports whether a run has the workloads.
func (e *evidence) recordedIn(run *history.Run) bool {
	return e == nil || !slices.ContainsFunc(e.records, func(k history.PayloadKind) bool { return !run.Records(k) })
}

const (
	noProposals = "the brokers do not report their proposals"
	noBounds    = "how fast this cluster must recover is not known; the longest outages were measured"
)

var (
	leaderChecks     = &evidence{lack: noProposals, profile: logsLine("check")}
	refusedProposals = &evidence{lack: noProposals, profile: logsLine("cannot_propose")}
	topicOperations  = &evidence{
		lack:    "no topics were created and deleted under load (--metadata)",
		profile: everyRun, attached: func(r *history.Run) bool { return r.Attached.Metadata },
	}
	auditEvents    = &evidence{lack: "the brokers do not report their metadata"}
	leaderPolicy   = &evidence{lack: "which replica leads is the cluster's own choice"}
	recoveryBounds = &evidence{lack: noBounds, profile: hasBounds}
	outageBounds   = &evidence{
		lack:    noBounds,
		profile: hasBounds, attached: func(r *history.Run) bool { return r.Attached.BrokenBy != "" && r.SessionTimeout > 0 },
	}
	latencyBound = &evidence{lack: "how fast this cluster must be is not known; its latency was measured"}
	nodeMetrics  = &evidence{lack: "the brokers do not report what they use", profile: everyRun}
	incarnations = &evidence{
		lack:    "topics are not recreated on a cluster that Soak did not start",
		profile: everyRun, records: []history.PayloadKind{history.KindIncarnation},
	}
	processExits = &evidence{lack: "brokers may be stopped by their owner", profile: everyRun}
)

func everyRun(*history.Run) bool { return true }

func logsLine(kind string) func(*history.Run) bool {
	return func(r *history.Run) bool { return slices.Contains(r.Server.Logged, kind) }
}

func hasBounds(r *history.Run) bool {
	return r.LogRead() && r.Server.Failover > 0 && r.Server.InSync > 0
}

// in reports whether a run has the evidence. Every run has nil.
func (e *evidence) in(run *history.Run) bool {
	switch {
	case !e.recordedIn(run):
		return false
	case e == nil || !run.Outside():
		return true
	case run.Attached != nil:
		return e.attached != nil && e.attached(run)
	}
	return e.profile != nil && e.profile(run)
}

// unseen stands for a checker whose evidence the run lacks.
type unseen struct {
	violations
	why string
}

func (c *unseen) Finish() Verdict {
	return Verdict{Checker: c.id, Outcome: NotApplicable, Reason: c.why}
}
