package launch

import (
	"maps"
	"path"
	"slices"
	"strings"

	"soak/chaos"
	"soak/chaos/scenario"
	"soak/history"
	"soak/internal/kafka/kafkarelease"
	"soak/run"
	"soak/servers"
	"soak/workloads/coordinator"
	"soak/workloads/workload"
)

// occasion is something that a run must have for some settings to take effect.
type occasion struct {
	lacks, scenario string
	keys            []string // patterns
	has             func(*scenario.Scenario) bool
}

// Not every release can run these.
const (
	sharesScenario = "share-groups"
	tieredScenario = "tiered"
)

const powerLossScenario = "last-replica"

// occasions are tried in order. A setting without any acts on each record or each failover.
var occasions = []occasion{
	{"no share groups", sharesScenario, []string{"group.share.*", "share.*"}, needing(workload.ShareGroups)},
	{"no streams groups", "", []string{"group.streams.*"}, never},
	{"no consumer groups", "groups", []string{"group.*", "offsets.*", "offset.metadata.*"}, needing(workload.Groups)},
	{"no transactions", "transactions", []string{"transaction.*", "transactional.*", "add.partitions.to.txn.*"}, needing(workload.Transactions)},
	{"no power loss", powerLossScenario, []string{"log.flush.interval.*", "log.flush.scheduler.*"}, injecting(chaos.PowerSwitch)},
	{"no orderly shutdown", "rolling", []string{"controlled.shutdown.*"}, stopsInOrder},
	{"no reassignment", "reassign", []string{"*.throttled.rate", "replication.quota.*"}, injecting(chaos.ReplicaMoves)},
	{"no move between disks", "", []string{"*alter.log.dirs.*"}, never},
	{"no failed log directory", "log-dirs", []string{"log.dir.failure.*"}, injecting(chaos.SecondLogDir)},
	{"no consumer in a rack", "", []string{"replica.selector.*"}, never},
	{"no tiered storage", tieredScenario, []string{"remote.*", "log.remote.*"}, (*scenario.Scenario).Tiered},
	{"no login", "", []string{"connection.failed.authentication.*"}, never},
	{"no reader of metrics", "", []string{"metric.*", "metrics.*", "kafka.metrics.*", "telemetry.*"}, never},
	{"no client with a quota", "", []string{"quota.*", "controller.quota.*"}, never},
	{"no topic that was created by its first use", "", []string{"auto.create.topics.enable", "num.partitions"},
		func(s *scenario.Scenario) bool { return s.Workloads.Autocreate.PerMinute > 0 }},
	{"no deletion of a topic", "takeover", []string{deletion}, func(s *scenario.Scenario) bool { return s.Workloads.Metadata.Rate > 0 }},
	{"no check of compacted topics", "", []string{"log.cleaner.*"}, func(s *scenario.Scenario) bool {
		return slices.ContainsFunc(s.Workloads.Active(), func(c workload.Configured) bool { return c.Name == "keyed" })
	}},
}

func never(*scenario.Scenario) bool { return false }

func needing(f workload.Feature) func(*scenario.Scenario) bool {
	return func(s *scenario.Scenario) bool { return slices.Contains(coordinator.Needs(s.Workloads.Active()), f) }
}

func injecting(need chaos.Need) func(*scenario.Scenario) bool {
	return func(s *scenario.Scenario) bool { return s.FaultsNeed(need) }
}

func stopsInOrder(s *scenario.Scenario) bool {
	return slices.ContainsFunc(s.FaultKinds(), func(kind string) bool {
		return chaos.Needs(kind, chaos.StopSignal) && chaos.KindOf(kind).Release != chaos.FirstRelease
	})
}

// unexercised lists the user's settings that can have no effect on the scenario.
func (s *Setup) unexercised() (found []history.Unexercised) {
	left := slices.Sorted(maps.Keys(s.settings.Taken))
	for _, o := range occasions {
		u := history.Unexercised{Lacks: o.lacks}
		left = slices.DeleteFunc(left, func(key string) bool {
			matches := slices.ContainsFunc(o.keys, func(pattern string) bool { is, _ := path.Match(pattern, key); return is })
			if matches {
				u.Keys = append(u.Keys, key)
			}
			return matches
		})
		if len(u.Keys) > 0 && !o.has(s.Scenario) {
			if s.whyCannotRun(o.scenario) == "" {
				u.Scenario = o.scenario
			}
			found = append(found, u)
		}
	}
	return found
}

// whyCannotRun is "" if a scenario surely suits the release and the settings.
func (s *Setup) whyCannotRun(name string) string {
	if name != sharesScenario && name != tieredScenario {
		return ""
	}
	version := s.releaseOf(s.plain, s.Image)
	if version == "" || !isKafka(s.plain) {
		return unknownRelease
	}
	if name == sharesScenario {
		if kafkarelease.Before(version, 4, 2) {
			return "it needs Kafka 4.2, and this is " + version
		}
		return ""
	}
	_, offered := s.plain.Extras[servers.ExtraTiered]
	_, ownJars := s.Set[setClasspath]
	switch {
	case strings.EqualFold(s.settings.Written()[tieredSwitch], "false"):
		return "your files turn tiered storage off"
	case s.Within.Image != "" && !ownJars:
		return "a pod cannot fetch its plugin"
	case !offered || run.RefuseOlder(s.plain, version, servers.ExtraTiered) != nil:
		return "Soak has no tiered storage for Kafka " + version
	}
	return ""
}

const unknownRelease = "neither the jars nor the image's tag show the release"

// hasRules reports whether the rules of `soak inspect` fit a server's settings: they are Kafka's.
func hasRules(p *servers.Profile) bool { return p.Settings.MinISR == "min.insync.replicas" }

// judgeSettings applies those rules to the user's file as it is written, before the run lowers
// anything to its number of nodes.
func (s *Setup) judgeSettings(p *servers.Profile) {
	if !hasRules(p) {
		return
	}
	r := judgeFiles(s.settings, s.buildsOf(p)).Shown()
	s.called.Unsafe, s.called.Rules = r.Unsafe, r.Rules
	for _, text := range r.ToCheck {
		s.Logf("settings: to check: %s", text)
	}
	if s.Within.Image != "" && !s.remote {
		s.called.Unsafe, s.called.Rules = s.Within.Unsafe, s.Within.Rules
	}
	for _, u := range s.called.Unsafe {
		// The run goes without the class, and must not hold for a file that starts no node.
		d := history.SettingDifference{Kind: history.SettingsLeftOut, Key: u.Setting, Detail: "it " + u.Harm, Decisive: true}
		if u.Kind == unusableClass && !slices.Contains(s.settings.Differences, d) {
			s.settings.Differences = append(s.settings.Differences, d)
		}
	}
	s.called.Unexercised = s.unexercised()
}

// fixedCoordinators are those that the user's file keeps from moving.
func (s *Setup) fixedCoordinators() (found []history.Obstacle) {
	if s.called == nil {
		return nil
	}
	for _, u := range s.called.Unsafe {
		kind, need := history.ObstacleGroupCoordinator, workload.Groups
		if u.Scenario == "transactions" {
			kind, need = history.ObstacleTxnCoordinator, workload.Transactions
		}
		if u.Kind == "one-replica" && (u.Scenario == "groups" || u.Scenario == "transactions") {
			found = append(found, history.Obstacle{Kind: kind, What: "no coordinator of " + string(need) + " can move, with " + u.Setting, Remedy: u.Fix})
		}
	}
	return found
}

// CalledFor lists the built-in scenarios that answer whether the user's settings are safe: the
// setup's own, those that show the harm of its unsafe settings, and those that exercise the rest.
// It is for after Place, and refuses a server whose settings no rule can find unsafe.
func (s *Setup) CalledFor() ([]string, error) {
	if s.settings == nil || !hasRules(s.server) {
		return nil, problem("soak has no rules for the settings of the profile "+s.Profile+", only for Kafka's", "soak run tests them in one scenario, and a gate file in several")
	}
	if !s.settings.HasBroker() {
		return nil, problem(s.Config+" has only the settings of controllers", "give the brokers' file too: --config BROKER --config CONTROLLER")
	}
	names := []string{s.Scenario.Name}
	s.leftOut = nil
	add := func(name string) {
		if why := s.whyCannotRun(name); why != "" {
			s.leaveOut(name, why)
		} else if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, u := range s.called.Unsafe {
		if u.Kind != "one-replica" || !u.Default { // else the run's topics have a replica on every broker
			add(u.Scenario)
		}
	}
	version := s.levelsOr(s.releaseOf(s.plain, s.Image))
	if version != "" && isKafka(s.plain) && kafkarelease.Before(version, 4, 1) {
		s.Logf("settings: Kafka %s has no eligible leader replicas by default, so last-replica tests a power loss", version)
		add(powerLossScenario)
	}
	for _, u := range s.called.Unexercised {
		add(occasions[slices.IndexFunc(occasions, func(o occasion) bool { return o.lacks == u.Lacks })].scenario)
		if u.Scenario == "" {
			s.Logf("settings: no built-in scenario exercises %s", strings.Join(u.Keys, ", "))
		}
	}
	if version == "" && !slices.Contains(names, powerLossScenario) {
		s.leaveOut(powerLossScenario, "it is for Kafka before 4.1, and "+unknownRelease)
	}
	if scenario.Administered(s.plain) && slices.Contains(s.called.Logged, "leader") {
		add("controllers")
	} else {
		s.leaveOut("controllers", "the profile does not show the active controller")
	}
	return names, nil
}

func (s *Setup) leaveOut(name, why string) {
	if text := name + " (" + why + ")"; !slices.Contains(s.leftOut, text) {
		s.leftOut = append(s.leftOut, text)
	}
}

// LeftOut names the scenarios that [Setup.CalledFor] could not list, each with the reason.
func (s *Setup) LeftOut() []string { return s.leftOut }
