package inspect

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"soak/history"
	"soak/internal/kafka/admin"
	"soak/internal/text/english"
	"soak/servers"
)

// kafkaDefaults are those of the settings that are judged in a file.
var kafkaDefaults = settings{unclean: "false", minISR: "1", newReplicas: "1", offsetCopies: "3", transCopies: "3", transMinISR: "2", cleaner: "true",
	orderlyStop: "true", shareCopies: "3", shareMinISR: "2", tierCopies: "3"}

func withDefaults(file map[string]string) settings {
	values := settings{}
	for name, value := range kafkaDefaults {
		values[name] = strings.ToLower(cmp.Or(file[name], value))
	}
	return values
}

// hasDefault reports whether a file lacks a setting, or spells out Kafka's default.
func hasDefault(file map[string]string, name string) bool {
	return file[name] == "" || file[name] == kafkaDefaults[name]
}

// yourTopic stands for the topics that have no settings of their own.
const yourTopic = "yours"

// harms word a finding for one setting of a file. They are in the order of the checks.
var harms = []struct {
	kinds, topic  string // findings, and the topic that they must name; "": any
	setting, harm string
	fix, scenario string
}{
	{"unclean-default", "", unclean, "can lose acknowledged records", "set it to false", "stale-replica"},
	{"one-replica", yourTopic, newReplicas, "leaves new topics one copy, which stops with its broker", "set it to 3", "rolling"},
	{"one-replica", offsetsTopic, offsetCopies, "leaves committed offsets one copy, and groups stop with its broker", "set it to 3", "groups"},
	{"one-replica", transTopic, transCopies, "leaves the state of transactions one copy, and they stop with its broker", "set it to 3", "transactions"},
	{"one-replica", shareTopic, shareCopies, "leaves the state of share groups one copy, and they stop with its broker", "set it to 3", "share-groups"},
	{"one-replica", tierTopic, tierCopies, "leaves one copy of where the remote segments are", "set it to 3", ""},
	{"min-isr-default", "", minISR, "can lose acknowledged records", "set it to 2, with three replicas", "last-replica"},
	{"min-isr-topics", transTopic, transMinISR, "can lose the outcome of transactions", "set it to 2, with three replicas", ""},
	{"min-isr-topics", shareTopic, shareMinISR, "can lose what share groups have acknowledged", "set it to 2, with three replicas", ""},
	{"none-to-spare two-replicas", yourTopic, minISR, "stops writes whenever a broker is unavailable", "have three replicas, and a minimum of 2", "rolling"},
	{"none-to-spare two-replicas", offsetsTopic, minISR, "stops offset commits whenever a broker is unavailable", "keep it below " + offsetCopies, "groups"},
	{"none-to-spare two-replicas", transTopic, transMinISR, "stops transactions whenever a broker is unavailable", "keep it below " + transCopies, "transactions"},
	{"none-to-spare two-replicas", shareTopic, shareMinISR, "stops share groups whenever a broker is unavailable", "keep it below " + shareCopies, "share-groups"},
	{"few-controllers", "", voters, "stops all elections when one fails", "run three controllers", ""},
	{"cleaner-off", "", cleaner, "lets committed offsets and other compacted topics fill the disk", "remove it", ""},
	{"abrupt-stops", "", orderlyStop, "makes each restart pause writes until the broker's session has timed out", "set it to true", "rolling"},
}

const voters = "controller.quorum.voters"

// topicSettingsOf are the settings that give a topic its replicas and its minimum.
var topicSettingsOf = map[string][]string{
	yourTopic:    {newReplicas, minISR},
	offsetsTopic: {offsetCopies, minISR},
	transTopic:   {transCopies, transMinISR},
	shareTopic:   {shareCopies, shareMinISR},
	tierTopic:    {tierCopies},
}

// hides reports whether a node lacks any of these settings, but may not have its default.
func (d Deployment) hides(file map[string]string, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		return file[name] == "" && slices.Contains(d.Unknown.Values, name)
	})
}

func (d Deployment) judgeFile(file map[string]string) (found []history.UnsafeSetting) {
	values := withDefaults(file)
	findings := clusterWith(values, d.Controllers).judge()
	for _, h := range harms {
		i := slices.IndexFunc(findings, func(f Finding) bool {
			return slices.Contains(strings.Fields(h.kinds), f.Kind) && (h.topic == "" || slices.Contains(f.Topics, h.topic))
		})
		needsBoth := strings.Contains(h.kinds, "none-to-spare")
		if i < 0 || d.hides(file, h.setting) {
			continue
		}
		if needsBoth && d.hides(file, topicSettingsOf[h.topic]...) {
			continue
		}
		u := history.UnsafeSetting{
			Kind: findings[i].Kind, Setting: h.setting + "=" + values[h.setting], Default: file[h.setting] == "", Harm: h.harm, Fix: h.fix, Scenario: h.scenario,
		}
		if h.setting == voters {
			u.Setting, u.Default = "a quorum of "+english.Count(d.Controllers, "controller"), false
		}
		found = append(found, u)
	}
	return found
}

// Deployment is what a user's files say about their cluster of Apache Kafka.
type Deployment struct {
	Nodes                []map[string]string // the settings of each
	Brokers, Controllers int                 // 0: unknown
	Ephemeral            []string            // the nodes whose data ends with their pods
	Shared               []string            // the nodes that have the same folder for their data
	ZooKeepers           int                 // the servers of its ensemble; 0: none, or unknown
	// Split and Unreachable say why the nodes do not form one cluster; "" if nothing shows that.
	Split, Unreachable string
	// Refusals say why an image starts no node, and Slips are misspelt names. Judge adds their kinds.
	Refusals, Slips []history.UnsafeSetting
	// Topics are those that the files ask for, by name. Their replicas have the name of the default.
	Topics map[string]map[string]string

	Folders                      []string // for data, as KEY=FOLDER, unless they are on a volume
	BrokerRacks, ControllerRacks []string // of each such node; nil: unknown

	BrokerSettings []map[string]string // each broker's own, to compare them
	Complete       bool                // each broker has Kafka's default for what it lacks
	Unknown        servers.Unknown
	UnknownClasses string // why it is not known whether the release has the classes that are named
}

// Judge applies the checks to each node, and adds what follows from their number, racks and
// storage.
func (d Deployment) Judge() (found []history.UnsafeSetting) {
	add := func(u history.UnsafeSetting) {
		if !slices.ContainsFunc(found, func(old history.UnsafeSetting) bool { return old.Setting == u.Setting && old.Harm == u.Harm }) {
			found = append(found, u)
		}
	}
	for _, u := range d.Refusals {
		u.Kind = imageRefuses
		add(u)
	}
	for _, u := range d.Slips {
		u.Kind = misspeltSetting
		add(u)
	}
	if len(d.Ephemeral) > 0 {
		add(history.UnsafeSetting{
			Kind: ephemeralStorage, Setting: "the ephemeral storage of " + strings.Join(d.Ephemeral, ", "),
			Harm: "loses a node's data with its pod", Fix: "use persistent volumes",
		})
	}
	for _, u := range slices.Concat(d.judgeMembership(), d.judgeFolders(), d.judgeZooKeeper(), d.judgeOffsetsRetention()) {
		add(u)
	}
	for _, file := range d.Nodes {
		for _, u := range slices.Concat(d.judgeFile(file), d.judgeRacks(file)) {
			add(u)
		}
		for _, s := range replicaCounts {
			if d.Unknown.Brokers != "" || d.hides(file, s.name) || s.optional && hasDefault(file, s.name) {
				continue
			}
			if n, _ := strconv.Atoi(cmp.Or(file[s.name], kafkaDefaults[s.name])); d.Brokers > 0 && n > d.Brokers {
				add(history.UnsafeSetting{
					Kind: "few-brokers", Setting: s.name + "=" + strconv.Itoa(n), Default: file[s.name] == "",
					Harm: "with " + english.Count(d.Brokers, "broker") + " " + s.unmet, Fix: "run " + english.Count(n, "broker"),
				})
			}
		}
	}
	return slices.Concat(found, d.judgeDifferences(found), d.judgeTopics())
}

// mostCopies bounds the cluster that is imagined for a file.
const mostCopies = 100

func clusterWith(values settings, controllers int) *cluster {
	c := &cluster{defaults: map[int32]settings{}, moving: map[history.TopicPartition]move{}}
	nodes := func(n int) (ids []int32) {
		for id := range int32(min(max(n, 1), mostCopies)) {
			ids = append(ids, id+1)
		}
		return ids
	}
	size := enoughReplicas
	for _, t := range []struct {
		name, copies string
		own          settings
	}{
		{offsetsTopic, offsetCopies, settings{cleanup: "compact"}},
		{transTopic, transCopies, settings{minISR: values[transMinISR], unclean: "false"}},
		{shareTopic, shareCopies, settings{minISR: values[shareMinISR], unclean: "false"}},
		{tierTopic, tierCopies, settings{minISR: "2", unclean: "false"}},
		{yourTopic, newReplicas, nil},
	} {
		n, _ := strconv.Atoi(values[t.copies])
		made := topic{name: t.name, settings: settings{minISR: values[minISR], unclean: values[unclean]}, own: map[string]bool{}}
		for name, value := range t.own {
			made.settings[name], made.own[name] = value, true
		}
		made.partitions = []partition{{leader: 1, replicas: nodes(n), isr: nodes(n)}}
		c.topics, size = append(c.topics, made), max(size, n)
	}
	for _, id := range nodes(size) {
		c.brokers, c.defaults[id] = append(c.brokers, Broker{ID: id}), values
	}
	if controllers > 0 {
		c.quorum = &admin.Quorum{Leader: 1, Voters: nodes(controllers)}
	}
	c.noteTargets()
	return c
}
