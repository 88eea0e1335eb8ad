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
	if s.Scenario.Adapt {
		s.adaptLoad()
	}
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
	return s.beyondLimits(plan.Workloads.Active()...)
}

// beyondLimits is the refusal of workloads that need more than the user's settings allow, or nil.
func (s *Setup) beyondLimits(load ...workload.Configured) error {
	written, plan := s.settings.Written(), s.Scenario
	ownBatches := slices.ContainsFunc(plan.Topics, func(t scenario.Topic) bool { return t.More["max.message.bytes"] != "" })
	for _, n := range limits.Of(workload.DemandsOf(load)) {
		value, err := strconv.ParseInt(written[n.Setting], 10, 64)
		if err == nil && n.Exceeds(value) && (n.Setting != limits.Batch || !ownBatches) {
			return n.Refusal(value, "in "+s.Config)
		}
	}
	return nil
}

// adaptLoad leaves out what would make the run refuse the settings, or end without a verdict.
func (s *Setup) adaptLoad() {
	fixed := s.fixedCoordinators()
	for _, c := range s.Scenario.Workloads.Optional() {
		why := ""
		if err := s.beyondLimits(c); err != nil {
			why = err.Error()
		}
		for _, o := range fixed {
			if o.Kind == history.ObstacleGroupCoordinator || slices.Contains(c.Requires(), workload.Transactions) {
				why = o.What
			}
		}
		if why != "" {
			s.Scenario = s.Scenario.WithoutWorkloads(c.Name)
			s.Notes = append(s.Notes, fmt.Sprintf("the workload %s is left out: %s", c.Name, why))
		}
	}
	if len(fixed) > 0 || s.settings.Replication() == 1 {
		s.Scenario = s.Scenario.KeepingDisks()
		s.Notes = append(s.Notes, "no node loses its disk, as the settings give some topics one replica")
	}
	if hasRules(s.server) {
		s.called.Unexercised = s.unexercised()
	}
}
