package launch

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"soak/chaos/scenario"
	"soak/history"
	"soak/workloads/limits"
	"soak/workloads/workload"
)

const deletion = "delete.topic.enable"

// switchedOff are the workloads that cannot work where a setting is false.
var switchedOff = []struct {
	setting   string
	workloads []string
}{
	{deletion, []string{"metadata", "recreate", "admin"}},
	{"log.cleaner.enable", []string{"keyed"}},
}

// fitLoad leaves out the workloads that the user's settings forbid, and refuses a load that is
// beyond their limits. The brokers would be accused of obeying them.
func (s *Setup) fitLoad() error {
	written, plan := s.settings.Written(), s.Scenario
	off := func(setting string) bool { return strings.EqualFold(written[setting], "false") }
	if off(deletion) && slices.Contains(plan.Situations, history.TopicRecreated) {
		return problem(fmt.Sprintf("the scenario %s deletes topics, and %s is false in %s", plan.Name, deletion, s.Config), "choose another scenario")
	}
	for _, c := range plan.Workloads.Active() {
		for _, o := range switchedOff {
			if !off(o.setting) || !slices.Contains(o.workloads, c.Name) {
				continue
			}
			s.Notes = append(s.Notes, fmt.Sprintf("the workload %s is left out, as %s is false", c.Name, o.setting))
			if plan.Workloads = plan.Workloads.Without(c.Name); c.Name == "metadata" {
				plan.Workloads.Metadata, plan.Minimums.MetaOps, plan.Minimums.MetaOverlaps = scenario.Metadata{}, 0, 0
			}
		}
	}
	ownBatches := slices.ContainsFunc(plan.Topics, func(t scenario.Topic) bool { return t.More["max.message.bytes"] != "" })
	for _, n := range limits.Of(workload.DemandsOf(plan.Workloads.Active())) {
		value, err := strconv.ParseInt(written[n.Setting], 10, 64)
		if err == nil && n.Exceeds(value) && (n.Setting != limits.Batch || !ownBatches) {
			return n.Refusal(value, "in "+s.Config)
		}
	}
	return nil
}
