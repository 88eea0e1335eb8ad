package checkers

import (
	"fmt"
	"slices"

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
