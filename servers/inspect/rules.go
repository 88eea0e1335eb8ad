package inspect

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"soak/history"
)

// This file gives each rule an outcome, so that a rule that lacks its input never passes for safe.

// ruleInput is something that rules go by.
type ruleInput struct {
	name       string
	whyMissing string // "" if it is known
	kinds      string // of the rules that need it, with spaces between them
}

// outcomeOf is that of one rule. found is why it is unsafe, "" if it has found nothing. The rules
// that no input lists need the last one.
func outcomeOf(kind, found string, inputs []ruleInput) history.RuleOutcome {
	if found != "" {
		return history.RuleOutcome{Kind: kind, Outcome: history.RuleUnsafe, Reason: found}
	}
	needed := slices.DeleteFunc(slices.Clone(inputs), func(in ruleInput) bool { return !slices.Contains(strings.Fields(in.kinds), kind) })
	if len(needed) == 0 {
		needed = inputs[len(inputs)-1:]
	}
	var names []string
	for _, in := range needed {
		if in.whyMissing != "" {
			return history.RuleOutcome{
				Kind:    kind,
				Outcome: history.RuleNotJudged,
				Missing: in.name,
				Reason:  in.whyMissing,
			}
		}
		names = append(names, in.name)
	}
	return history.RuleOutcome{Kind: kind, Outcome: history.RuleSafe, Reason: "judged by " + strings.Join(names, ", and ")}
}

// rules are the outcomes for a running cluster.
func (l *looker) rules(findings []Finding) (all history.RuleOutcomes) {
	inputs := l.inputs()
	for _, check := range checks() {
		found := ""
		if i := slices.IndexFunc(findings, func(f Finding) bool { return f.Kind == check.kind }); i >= 0 {
			found = findings[i].Title
		}
		all = append(all, outcomeOf(check.kind, found, inputs))
	}
	return all
}

// inputs have the names of the gaps that they may be in.
func (l *looker) inputs() []ruleInput {
	const (
		ofTopics   = " unclean-topics min-isr-topics offsets-deleted writes-refused none-to-spare two-replicas rack-stops cleaner-off throttled state-deleted offsets-expire future-timestamp"
		ofReplicas = " no-leader under-replicated one-replica one-rack"
		unlisted   = "the server does not report that"
	)
	c := &l.c
	// input is missing if it has a gap, or else if the server has left it out.
	input := func(name string, lacking bool, why, kinds string) ruleInput {
		if i := slices.IndexFunc(l.gaps, func(g Gap) bool { return strings.HasPrefix(g.What, name) }); i >= 0 {
			return ruleInput{l.gaps[i].What, l.gaps[i].Why, kinds}
		}
		if !lacking {
			why = ""
		}
		return ruleInput{name, why, kinds}
	}
	setting := func(name, kinds string) ruleInput {
		return input("the brokers' "+name, len(c.brokerValues(name)) == 0 && !c.redpanda, unlisted, kinds)
	}
	unsized := slices.ContainsFunc(c.disks, func(d disk) bool { return !d.failed && d.total <= 0 })
	mayNotDescribe := slices.ContainsFunc(l.gaps, func(g Gap) bool { return g.Needs == seeCluster })
	withoutRetention := c.where(func(t *topic) bool {
		return t.settings != nil && (t.settings[retentionTime] == "" || t.settings[cleanup] == "")
	})
	leaderless, _ := c.partitionsWhere(func(_ *topic, p *partition) bool { return p.leader < 0 })
	return []ruleInput{
		input(hiddenTopics, false, "", ofTopics+ofReplicas+" offset-below-start"),
		input("the replicas of", false, "", ofTopics+ofReplicas),
		input("lagging replicas", false, "", "no-leader under-replicated writes-refused"),
		input(topicSettings, false, "", ofTopics),
		input("the settings of the brokers", c.defaults == nil, unlisted, "unclean-default min-isr-default new-topics brokers-differ limits-differ few-brokers cleaner-off abrupt-stops offsets-expire "+wrongAddress),
		input(sharedAddressGap, false, "", wrongAddress),
		input(controllerFiles, false, "", "unclean-default new-topics"),
		setting(unclean, "unclean-default"),
		setting(minISR, "min-isr-default"),
		setting(newReplicas, "new-topics few-brokers"),
		input("the controllers", c.quorum == nil && c.kraft, "the brokers reach none", "no-controller controller-away few-controllers rack-quorum"),
		input("the racks", false, "", "one-rack rack-stops rack-quorum"),
		input("the disks", !l.known(kmsg.DescribeLogDirs), unlisted, "disk-failed temporary-folder disk-full"),
		input("the free space", unsized, unlisted, "disk-full"),
		input(hangingGap, false, "", "hanging-transactions"),
		input("the retention of offsets", len(c.brokerValues(offsetsRetention)) == 0, unlisted, "offsets-expire"),
		input("the retention of topics", withoutRetention != nil, unlisted, "state-deleted offsets-expire future-timestamp"),
		input(offsetsGap, !l.known(kmsg.ListGroups) || !l.known(kmsg.OffsetFetch), unlisted, "offset-below-start offsets-expire"),
		input("groups that you may not see", mayNotDescribe, "brokers list all of them only with "+seeCluster, "offset-below-start offsets-expire"),
		input(timestampsGap, !l.known(kmsg.ListOffsets), unlisted, "future-timestamp offset-below-start"),
		input("the partitions without a leader that responds", len(c.silent) > 0 || leaderless != nil, "nobody knows their logs", "future-timestamp offset-below-start"),
		input("the feature levels", false, "", "old-features"),
		input("reassignments", c.moving == nil, unlisted, "throttled"),
		input("left-over throttles", len(c.moving) > 0, "a reassignment is under way, and may need them", "throttled"),
		{name: "the brokers' responses"},
	}
}
