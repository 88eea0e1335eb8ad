package search

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// configValues are those that sequences set. None makes a server delete or change a record: no two
// servers would do that at the same step. The workloads keyed and retention test that.
var configValues = map[string][]any{
	"cleanup.policy":        {"compact", "delete", "compact,delete"},
	"segment.ms":            {"1", "15"},
	"max.message.bytes":     {"2000", "200000"},
	"retention.ms":          {"-1", "86400001", "9223372036854775807"},
	"retention.bytes":       {"-1", "1000000000"},
	minISR:                  {"1"},
	"segment.bytes":         {"1048576"},
	"index.interval.bytes":  {"0", "100"},
	"delete.retention.ms":   {"86400001"},
	"min.compaction.lag.ms": {"86400001"},

	// Kafka's defaults, which tools write out when they copy a topic.
	"min.cleanable.dirty.ratio":      {"0.5"},
	"segment.index.bytes":            {"10485760"},
	"segment.jitter.ms":              {"0"},
	"unclean.leader.election.enable": {"false"},
}

// brokerConfigs are those that a sequence reads of a broker.
var brokerConfigs = []string{"transaction.max.timeout.ms"}

// isKnownConfig is false for the configs that views leave out. Each server has others.
func isKnownConfig(name string) bool {
	return configValues[name] != nil || slices.Contains(brokerConfigs, name)
}

// someConfigs never has both compaction and short segments, as only closed segments are compacted.
func someConfigs(a aim, counts ...int) []aim {
	pool := []string{"max.message.bytes", "max.message.bytes", "retention.ms", "retention.bytes", minISR, "segment.bytes",
		"index.interval.bytes", "delete.retention.ms", "min.compaction.lag.ms", "segment.ms", "segment.ms", "segment.ms",
		"min.cleanable.dirty.ratio", "segment.index.bytes", "segment.jitter.ms", "unclean.leader.election.enable"}
	var names []string
	for range oneOf(a.rand, counts...) {
		name := oneOf(a.rand, pool...)
		if name == "segment.ms" && a.compacts {
			name = "cleanup.policy"
		}
		if !slices.Contains(names, name) && !a.isPinned(name) {
			names = append(names, name)
			a.tag(name)
		}
	}
	if !a.step.is(kmsg.IncrementalAlterConfigs) {
		for _, c := range a.pinned() {
			names = append(names, c.name)
		}
	}
	return a.byItem(names...)
}

func (a *aim) isPinned(name string) bool {
	return slices.ContainsFunc(a.pinned(), func(c setting) bool { return c.name == name })
}

func configValue(a *aim) any {
	for _, c := range a.pinned() {
		if c.name == a.item {
			return c.value
		}
	}
	if a.fixed["Op"] == int(kmsg.IncrementalAlterConfigOpAppend) || a.fixed["Op"] == int(kmsg.IncrementalAlterConfigOpSubtract) {
		return "compact"
	}
	return oneOf(a.rand, configValues[a.item]...)
}

// oddConfigValues has null only where it has one meaning. In other requests Kafka refuses it,
// while the reference broker keeps taking it for the default, as its releases do.
func oddConfigValues(a *aim) []any {
	if a.step.is(kmsg.IncrementalAlterConfigs) {
		return []any{"nonsense", "-2", nil}
	}
	return []any{"nonsense", "-2"}
}

// changedConfigs gives each config its operation.
func changedConfigs(a aim) []aim {
	items := someConfigs(a, 1, 1, 2, 3)
	for i := range items {
		op := oneOf(a.rand, kmsg.IncrementalAlterConfigOpSet, kmsg.IncrementalAlterConfigOpSet, kmsg.IncrementalAlterConfigOpDelete)
		if items[i].item == "cleanup.policy" && a.rand.OneIn(3) {
			op = oneOf(a.rand, kmsg.IncrementalAlterConfigOpAppend, kmsg.IncrementalAlterConfigOpSubtract)
			a.tag(op.String())
		}
		if items[i].fixed = map[string]any{"Op": int(op)}; op == kmsg.IncrementalAlterConfigOpDelete {
			items[i].fixed["Value"] = skip{}
		}
	}
	return items
}

// newTopics lets some name their replicas themselves.
func newTopics(a aim) []aim {
	items := byTopic(a)
	for i := range items {
		if a.rand.OneIn(5) && !a.world.down || a.frail == oneReplica {
			a.tag("assigned")
			items[i].fixed = map[string]any{"NumPartitions": -1, "ReplicationFactor": -1}
		}
	}
	return items
}

func assignedPartitions(a aim) (items []aim) {
	if a.fixed["NumPartitions"] != -1 {
		return nil
	}
	for a.at.partition = range int32(a.rand.Between(1, 2)) {
		items = append(items, a)
	}
	return items
}

func grownTopics(a aim) []aim {
	items := byTopic(a)
	for i := range items {
		items[i].item = oneOf(a.rand, "", "", "assigned")
	}
	return items
}

func someReplicas(a *aim) any {
	if a.frail == oneReplica {
		return list{symbol{name: "broker", of: fmt.Sprint(oneOf(a.rand, 1, a.brokers, a.brokers))}}
	}
	replicas := list{}
	for _, i := range a.rand.Perm(a.brokers)[:a.replicas] {
		replicas = append(replicas, symbol{name: "broker", of: fmt.Sprint(i + 1)})
	}
	return replicas
}

// noBroker is an id that no cluster has.
const noBroker = 4242

func oddReplicas(a *aim) []any {
	first := symbol{name: "broker", of: "1"}
	others := someReplicas(a).(list)[1:] // so that the number of replicas is right
	return []any{list{}, list{first, first}, append(list{noBroker}, others...)}
}

// byNameOrID names a topic in one of the two ways.
func byNameOrID(first int16) func(aim) []aim {
	return func(a aim) []aim {
		items, byID := byTopic(a), a.version >= first && !a.server.noTopicIDs && a.rand.OneIn(3)
		for i := range items {
			if t := a.world.topic(items[i].at.topic); byID {
				items[i].fixed = map[string]any{"Topic": skip{}, "TopicID": symbol{name: "id", of: items[i].at.topic}}
				if len(t.oldIDs) > 0 && a.rand.OneIn(2) {
					items[i].fixed["TopicID"] = symbol{name: "oldId", of: items[i].at.topic}
				}
			}
		}
		return items
	}
}

func describedTopics(a aim) []aim {
	if a.oldest == 0 && a.version > 0 && a.rand.OneIn(8) {
		return nil
	}
	return byNameOrID(metadataByID)(a)
}

func describedResources(a aim) []aim {
	if a.fixed == nil && a.rand.OneIn(4) {
		a.step.at = 1
		a.fixed = map[string]any{"ResourceType": int(kmsg.ConfigResourceTypeBroker), "ResourceName": named("brokerName"), "ConfigNames": list{brokerConfigs[0]}}
		return []aim{a}
	}
	return byTopic(a)
}

func oddTopicNames(a *aim) []any {
	names := []any{named("bad/name"), named("tooLong"), ".."} // a lax server would keep "", and other sequences meet it
	if a.mayCreate("longest") {
		names = append(names, named("longest"))
	}
	for _, at := range a.livePlaces() {
		names = append(names, named(at.topic))
	}
	if a.world.topic("a.b").exists && a.mayCreate("a_b") {
		names = append(names, named("a_b")) // Kafka's metrics cannot tell them apart
	}
	return names
}

var topicRoles = map[string]role{
	"CreateTopics.Topics":    {each: newTopics},
	"CreateTopics.Topic":     {usual: topicName, odd: oddTopicNames},
	"CreateTopics.Partition": {usual: sharedRoles["Partition"].usual, odd: odd(7, -1)},
	"CreateTopics.Configs":   {each: func(a aim) []aim { return someConfigs(a, 0, 0, 1, 2) }},
	"NumPartitions":          {usual: among(1, 1, 2, 3), odd: odd(0, -2)},
	"ReplicationFactor":      {usual: func(a *aim) any { return a.replicas }, odd: func(a *aim) []any { return []any{0, -2, a.brokers + 1} }},
	"ReplicaAssignment":      {each: assignedPartitions},
	"Replicas":               {usual: someReplicas, odd: oddReplicas},
	"ValidateOnly":           {usual: among(skip{}, skip{}, skip{}, skip{}, skip{}, skip{}, skip{}, true)},

	"DeleteTopics.Topics": {each: byNameOrID(0)},
	"TopicNames": {usual: func(a *aim) any {
		names := list{}
		for _, item := range byTopic(*a) {
			names = append(names, named(item.at.topic))
		}
		return names
	}, odd: odd(list{named("none")})},

	"CreatePartitions.Topics": {each: grownTopics},
	"Count": {
		usual: func(a *aim) any { return a.missingPartition() + 1 },
		odd: func(a *aim) []any {
			return []any{a.missingPartition(), a.missingPartition() - 1, a.missingPartition() + 2}
		},
	},
	"Assignment": {each: func(a aim) []aim {
		if a.item == "" && a.frail != oneReplica || a.world.down {
			return nil
		}
		a.tag("assigned")
		return []aim{a}
	}},
	"ElectionType": {usual: among(skip{}, skip{}, 1)},

	"Metadata.Topics": {each: describedTopics},
	"Metadata.Topic":  {usual: topicName, odd: odd(named("none"), named("bad/name"), groupsTopic)},

	"Resources":                       {each: byTopic},
	"DescribeConfigs.Resources":       {each: describedResources},
	"ResourceType":                    {usual: among(int(kmsg.ConfigResourceTypeTopic))},
	"ResourceName":                    {usual: topicName, odd: odd(named("none"), named("bad/name"))},
	"ConfigNames":                     {usual: among(skip{}, list{"retention.ms"}, list{"cleanup.policy", "max.message.bytes", "no.such.config"})},
	"IncludeSynonyms":                 flag,
	"IncludeDocumentation":            {usual: among(skip{}, skip{}, skip{}, true)},
	"AlterConfigs.Configs":            {each: func(a aim) []aim { return someConfigs(a, 0, 1, 1, 2) }},
	"IncrementalAlterConfigs.Configs": {each: changedConfigs},
	"Name":                            {usual: func(a *aim) any { return a.item }, odd: odd("no.such.config")},
	"Value":                           {usual: configValue, odd: oddConfigValues},
}
