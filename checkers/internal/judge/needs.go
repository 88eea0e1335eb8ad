package judge

import (
	"slices"
	"strings"

	"soak/history"
)

// Evidence is something that a checker needs beyond the clients' writes and reads. The reference
// broker gives all of it.
type Evidence struct {
	Lack     string                  // why a run without it is not judged
	Profile  func(*history.Run) bool // whether a run on a profile has it; nil: never
	Attached func(*history.Run) bool // the same for an attached cluster
	// Records are the kinds of operation that a workload must record. A run without that workload
	// gets no verdict of the checker at all.
	Records []history.PayloadKind
	// OrRecord is a kind that does instead of all these; "" if none does.
	OrRecord history.PayloadKind
}

// RecordsOf is the evidence of a workload, which it gives on every kind of cluster.
func RecordsOf(kinds ...history.PayloadKind) *Evidence {
	return &Evidence{Profile: everyRun, Attached: everyRun, Records: kinds}
}

// OwnTopics is the evidence of a workload that runs only on clusters that Soak starts.
func OwnTopics(kinds ...history.PayloadKind) *Evidence {
	return &Evidence{Lack: "its workload does not run on a cluster that Soak did not start", Profile: everyRun, Records: kinds}
}

// Or returns the evidence, for which a run with another kind of operation does too.
func (e Evidence) Or(kind history.PayloadKind) *Evidence {
	e.OrRecord = kind
	return &e
}

// RecordedIn reports whether a run has the workloads.
func (e *Evidence) RecordedIn(run *history.Run) bool {
	if e == OfSearch {
		return run.Search != nil
	}
	if e == OfSettings {
		return HasJudgedSettings(run) && run.Round == 0 // a night reports them once
	}
	if e == OfAvoidedBugs {
		return len(run.AvoidedBugs) > 0 && run.Round == 0
	}
	if run.App != nil && e != OfApp || run.OnlySearches() {
		return false
	}
	if e != nil && e.OrRecord != "" && run.Records(e.OrRecord) {
		return true
	}
	return e == nil || !slices.ContainsFunc(e.Records, func(k history.PayloadKind) bool { return !run.Records(k) })
}

const (
	noProposals = "the brokers do not report their proposals"
	noBounds    = "how fast this cluster must recover is not known; the longest outages were measured"
)

// What checkers may need.
var (
	LeaderChecks     = &Evidence{Lack: noProposals, Profile: logsLine("check")}
	RefusedProposals = &Evidence{Lack: noProposals, Profile: logsLine("cannot_propose")}
	TopicOperations  = &Evidence{
		Lack:    "no topics were created and deleted under load (--metadata)",
		Profile: everyRun, Attached: func(r *history.Run) bool { return r.Attached.Metadata },
	}
	AuditEvents    = &Evidence{Lack: "the brokers do not report their metadata"}
	LeaderPolicy   = &Evidence{Lack: "which replica leads is the cluster's own choice"}
	RecoveryBounds = &Evidence{Lack: noBounds, Profile: hasBounds}
	OutageBounds   = &Evidence{
		Lack:    noBounds,
		Profile: hasBounds, Attached: func(r *history.Run) bool { return r.Attached.BrokenBy != "" && r.SessionTimeout > 0 },
	}
	LatencyBound = &Evidence{Lack: "how fast this cluster must be is not known; its latency was measured"}
	NodeMetrics  = &Evidence{Lack: "the brokers do not report what they use", Profile: everyRun}
	Incarnations = &Evidence{
		Lack:    "topics are not recreated on a cluster that Soak did not start",
		Profile: everyRun, Records: []history.PayloadKind{history.KindIncarnation},
	}
	ProcessExits = &Evidence{Lack: "brokers may be stopped by their owner", Profile: everyRun}
)

// OfSettings is the evidence of a user's files that the rules of `soak inspect` were applied to.
var OfSettings = &Evidence{Profile: everyRun}

// OfAvoidedBugs is the evidence of a run that has left out faults which would harm data.
var OfAvoidedBugs = &Evidence{Profile: everyRun}

// HasJudgedSettings reports whether a run's server has such files.
func HasJudgedSettings(r *history.Run) bool {
	return r.Server != nil && len(r.Server.Rules)+len(r.Server.Unsafe) > 0
}

func everyRun(*history.Run) bool { return true }

func logsLine(kind string) func(*history.Run) bool {
	return func(r *history.Run) bool { return slices.Contains(r.Server.Logged, kind) }
}

// logsHeap reports whether the server has a heap of a fixed size, whose use it logs.
func logsHeap(r *history.Run) bool { return r.Server != nil && logsLine("heap")(r) }

// Upgrades reports whether the run's nodes change their release.
func Upgrades(r *history.Run) bool { return r.Server != nil && len(r.Server.To) > 0 }

func hasBounds(r *history.Run) bool {
	return r.LogRead() && r.Server.Failover > 0 && r.Server.InSync > 0 || r.Server.SeenByClients()
}

// In reports whether a run has the evidence. Every run has nil.
func (e *Evidence) In(run *history.Run) bool {
	switch {
	case !e.RecordedIn(run):
		return false
	case e == nil || !run.Outside():
		return true
	case run.Attached != nil:
		return e.Attached != nil && e.Attached(run)
	}
	return e.Profile != nil && e.Profile(run)
}

// unseen stands for a checker whose evidence the run lacks.
type unseen struct {
	Base
	why string
}

func (c *unseen) Finish() Verdict {
	return Verdict{Checker: c.ID(), Outcome: NotApplicable, Reason: c.why}
}

// TooLittle is the verdict of a checker whose workload has given it nothing to judge. It is
// inconclusive if the user has asked for that workload.
func (l *Base) TooLittle(v Verdict, workload, reason string) Verdict {
	v.Outcome, v.Reason = NotApplicable, reason
	if slices.Contains(l.Run.AskedWorkloads, workload) {
		v.Outcome, v.Reason = Inconclusive, "the workload "+workload+" has done too little: "+strings.TrimPrefix(reason, "not enough data: ")
	}
	return v
}
