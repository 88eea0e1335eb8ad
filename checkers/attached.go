package checkers

import (
	"fmt"
	"slices"

	"soak/chaos"
	"soak/history"
)

// fromOutside says why a checker cannot judge a cluster that Soak did not start. The checkers that are not listed live on what clients saw.
var fromOutside = map[string]string{
	SingleLeaderProposing: "the brokers do not report their proposals",
	ZeroProposalErrors:    "the brokers do not report their proposals",
	LinearizableMetadata:  "no topics were created and deleted under load (--metadata)",
	MetadataAgreement:     "the brokers do not report their metadata",
	Claims:                "the brokers do not report their metadata",
	Balance:               "which replica leads is the cluster's own choice",
	Recovery:              "how fast this cluster must recover is not known; the longest outages were measured",
	Progress:              "how fast this cluster must recover is not known; the longest outages were measured",
	LatencyQuiet:          "how fast this cluster must be is not known; its latency was measured",
	Resources:             "the brokers do not report what they use",
	NoCrash:               "brokers may be stopped by their owner",
}

// unjudged says why a checker cannot judge a cluster that is only seen from outside, "" if it can.
func unjudged(run *history.Run, id string) string {
	switch {
	case id == LinearizableMetadata && run.Attached != nil && run.Attached.Metadata:
		return ""
	case id == Progress && run.Attached != nil && run.Attached.BrokenBy != "" && run.SessionTimeout > 0:
		return ""
	case run.Attached != nil:
	case id == NoCrash, id == LinearizableMetadata: // Soak started the nodes, and sees how they end
		return ""
	case (id == Recovery || id == Progress) && run.LogRead() && run.Server.Failover > 0 && run.Server.InSync > 0:
		return ""
	case id == SingleLeaderProposing && run.Server != nil && slices.Contains(run.Server.Logged, "check"),
		id == ZeroProposalErrors && run.Server != nil && slices.Contains(run.Server.Logged, "cannot_propose"):
		return ""
	}
	return fromOutside[id]
}

// unseen stands for a checker that cannot judge an attached cluster.
type unseen struct {
	violations
	why string
}

func (c *unseen) Finish() Verdict {
	return Verdict{Checker: c.id, Outcome: NotApplicable, Reason: c.why}
}

// Rows of its coverage that others ask for.
const (
	RowDisturbances = "disturbances"
	RowAcked        = "acknowledged records"
)

// Needed of every run on an attached cluster.
const (
	fewestAcked        = 1000
	fewestDisturbances = 1
)

// attachedCoverage is the coverage of runs on attached clusters: the run must have seen the cluster disturbed, or it has shown nothing that a
// quiet look does not show.
type attachedCoverage struct {
	violations
}

func newAttachedCoverage(s *shared) *attachedCoverage {
	return &attachedCoverage{violations{shared: s, id: Coverage}}
}

// spared reports whether a run can do without a fault: it never began, as a slow server was still busy with
// the one before. An upgrade must be whole.
func spared(f *history.Fault) bool {
	return f.Asked == 0 && chaos.KindOf(f.Kind).Release == chaos.SameRelease
}

func (c *attachedCoverage) Finish() Verdict {
	acked := c.ops.records[history.OK]
	var missing []string
	switch {
	case c.run.HarnessError != "":
		missing = append(missing, "the harness failed: "+c.run.HarnessError)
	case c.run.Interrupted != "":
		missing = append(missing, "the run was interrupted before all records were read back: "+c.run.Interrupted)
	case unfinished(c.run):
		missing = append(missing, "the run did not come to its end")
	}
	disturbed := int64(0)
	for _, f := range c.faults {
		if f.Asked != 0 { // else it never began
			disturbed++
		}
	}
	if disturbed == 0 && len(missing) == 0 {
		missing = append(missing, "nothing was disturbed")
		if c.run.Attached != nil && c.run.Attached.BrokenBy == "" {
			missing[0] += ": restart a broker while Soak watches"
		}
	}
	if acked < fewestAcked {
		missing = append(missing, fmt.Sprintf("acknowledged records %d of %d", acked, fewestAcked))
	}
	// Those that somebody else caused are proven by their being seen.
	missing = append(missing, unproven(slices.DeleteFunc(slices.Clone(c.faults), func(f *history.Fault) bool { return f.Observed || spared(f) }))...)
	for _, f := range c.faults {
		// No other checker sees the topics of others, which may be what never got well.
		if c.run.Attached != nil && !f.Observed && f.Proven() && f.Healed == 0 && f.Error != "" {
			missing = append(missing, fmt.Sprintf("the cluster did not recover from fault %d, %s: %s", f.ID, f.Plain(), f.Error))
		}
	}
	missing = append(missing, c.drains.shortfalls()...)
	v := c.verdict(3, "minimums", "the run saw enough", missing)
	read, wanted := c.drains.counts()
	v.Measures = []Measure{
		{Name: RowDisturbances, Seen: disturbed, Needed: fewestDisturbances},
		{Name: RowAcked, Seen: acked, Needed: fewestAcked},
		{Name: "replicas read to their end", Seen: read, Needed: wanted},
	}
	return v
}

// judged counts the checkers that could judge the run.
func judged(verdicts []Verdict) int {
	return len(slices.DeleteFunc(slices.Clone(verdicts), func(v Verdict) bool { return v.Outcome == NotApplicable }))
}

// attachedSentence is the verdict on an attached cluster that holds: how much could be judged belongs to it.
func attachedSentence(run *history.Run, verdicts []Verdict) string {
	software := ""
	if run.Attached != nil {
		software = run.Attached.Software
	} else {
		software = run.Server.Words()
	}
	return fmt.Sprintf("%d of %d checkers could judge this cluster: %s, %s", judged(verdicts), len(verdicts), software, plural(int64(run.Nodes), "broker"))
}
