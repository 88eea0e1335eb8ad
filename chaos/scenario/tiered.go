package scenario

import (
	"maps"
	"slices"
	"strings"

	"soak/workloads/workload"
)

// Configs of a topic.
const (
	remoteStorage  = "remote.storage.enable"
	segmentAge     = "segment.ms"
	localRetention = "local.retention.ms"
)

// tieredReaders is the workload that proves that segments are read remotely.
const tieredReaders = "tiered"

func (t Topic) tiered() bool { return strings.EqualFold(t.More[remoteStorage], "true") }

// Tiered reports whether a record topic uses tiered storage.
func (s *Scenario) Tiered() bool { return slices.ContainsFunc(s.Topics, Topic.tiered) }

// WithTieredTopics is the scenario whose busy topics leave the brokers' disks within seconds. A
// topic's own configs stay, and so does one that Kafka cannot tier, or that retention keeps short.
func (s *Scenario) WithTieredTopics() *Scenario {
	c := s.clone()
	for i := range c.Topics {
		t := &c.Topics[i]
		if t.Idle > 0 || t.RetentionWords() != "" || strings.Contains(t.More["cleanup.policy"], "compact") {
			continue
		}
		configs := map[string]string{remoteStorage: "true", segmentAge: "8000", localRetention: "1000"}
		maps.Copy(configs, t.More)
		t.More = configs
	}
	return c
}

// WithTieredReaders adds the workload tiered to a scenario with a tiered topic. Without it, a run
// could hold although no segment was ever read remotely.
func (s *Scenario) WithTieredReaders() *Scenario {
	if !s.Tiered() || s.ReadsTiers() {
		return s
	}
	return s.withLoad(tieredReaders + ": {}")
}

// ReadsTiers reports whether the scenario has the workload tiered.
func (s *Scenario) ReadsTiers() bool { return s.Workloads.has(tieredReaders) }

func (w Workloads) has(name string) bool {
	return slices.ContainsFunc(w.Active(), func(c workload.Configured) bool { return c.Name == name })
}

// withLoad adds those of some workloads that the scenario lacks. They are written as in a file.
func (s *Scenario) withLoad(workloads string) *Scenario {
	more, err := Parse("load.yaml", []byte("topics: [{name: t, configs: {"+remoteStorage+": \"true\"}}]\nworkloads: {"+workloads+"}"))
	if err != nil {
		panic("scenario: a built-in load does not parse: " + err.Error())
	}
	c := s.clone()
	for _, w := range more.Workloads.Active() {
		if !c.Workloads.has(w.Name) {
			c.Workloads = c.Workloads.With(w.Name, w.Settings)
		}
	}
	return c
}
