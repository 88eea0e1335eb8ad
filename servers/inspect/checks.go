package inspect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// The settings that are judged.
const (
	unclean       = "unclean.leader.election.enable"
	minISR        = "min.insync.replicas"
	cleanup       = "cleanup.policy"
	newReplicas   = "default.replication.factor"
	offsetCopies  = "offsets.topic.replication.factor"
	transCopies   = "transaction.state.log.replication.factor"
	transMinISR   = "transaction.state.log.min.isr"
	shareCopies   = "share.coordinator.state.topic.replication.factor"
	shareMinISR   = "share.coordinator.state.topic.min.isr"
	tierCopies    = "rlmm.config.remote.log.metadata.topic.replication.factor"
	throttledFrom = "leader.replication.throttled.replicas"
	throttledTo   = "follower.replication.throttled.replicas"
)

// The topics that Kafka itself cannot do without.
const (
	offsetsTopic = "__consumer_offsets"
	transTopic   = "__transaction_state"
	shareTopic   = "__share_group_state"
	tierTopic    = "__remote_log_metadata"
)

// replicaCounts are the settings by which topics are created, and their harm with too few brokers.
// Most clusters never create an optional one, so its default asks for no brokers.
var replicaCounts = []struct {
	name, topic, unmet string
	minISR             string // the setting for its minimum, if it has its own
	optional           bool
}{
	{newReplicas, "", "lets no topic be created with the default replicas", "", false},
	{offsetCopies, offsetsTopic, "lets no consumer group start", "", false},
	{transCopies, transTopic, "lets no transaction begin", transMinISR, false},
	{shareCopies, shareTopic, "lets no share group start", shareMinISR, true},
	{tierCopies, tierTopic, "lets no segment move to the remote store", "", true},
}

// check looks for one kind of finding. look returns nil if there is nothing to fix, or if what it
// needs is not known.
type check struct {
	kind   string
	effect Effect
	look   func(*cluster) *Finding
}

// checks are in the order of the report: the most dangerous first.
func checks() []check {
	return []check{
		{"no-leader", Now, noLeader},
		{"no-answer", Now, noAnswer},
		{wrongAddress, Now, sharedAddress},
		{"writes-refused", Now, writesRefused},
		{"disk-failed", Now, diskFailed},
		{"hanging-transactions", Now, hangingTransactions},
		{"under-replicated", Now, underReplicated},
		{"no-controller", Now, noController},
		{"controller-away", Now, controllerAway},

		{"unclean-default", Loss, uncleanDefault},
		{"unclean-topics", Loss, uncleanTopics},
		{"one-replica", Loss, oneReplica},
		{"min-isr-default", Loss, minISRDefault},
		{"min-isr-topics", Loss, minISRTopics},
		{"one-rack", Loss, oneRack},
		{"offsets-deleted", Loss, offsetsDeleted},
		{"state-deleted", Loss, stateDeleted},
		{"offset-below-start", Loss, offsetBelowStart},
		{"offsets-expire", Loss, offsetsExpire},
		{"new-topics", Loss, newTopics},
		{"brokers-differ", Loss, brokersDiffer},
		{"temporary-folder", Loss, temporaryFolder},
		{"old-features", Loss, oldFeatures},

		{"certificate-ends", Stop, certificateEnds},
		{"none-to-spare", Stop, noneToSpare},
		{"two-replicas", Stop, twoReplicas},
		{"rack-stops", Stop, rackStops},
		{"rack-quorum", Stop, rackQuorum},
		{"limits-differ", Stop, limitsDiffer},
		{"few-brokers", Stop, fewBrokers},
		{"few-controllers", Stop, fewControllers},
		{"disk-full", Stop, diskFull},
		{"future-timestamp", Stop, futureTimestamp},
		{"cleaner-off", Stop, cleanerOff},
		{"abrupt-stops", Stop, abruptStops},
		{"throttled", Stop, throttled},
	}
}

// judge runs all checks.
func (c *cluster) judge() []Finding {
	found := []Finding{}
	for _, check := range checks() {
		if f := check.look(c); f != nil {
			f.Kind, f.Effect = check.kind, check.effect
			found = append(found, *f)
		}
	}
	return found
}

// alterTopic is the command that changes the settings of a topic. There is none for a name that Kafka itself would
// refuse: a shell could read more than a name in it.
func alterTopic(topic, change string) []string {
	if strings.ContainsFunc(topic, func(r rune) bool { return !strings.ContainsRune(topicCharacters, r) }) {
		return nil
	}
	return []string{"kafka-configs.sh " + Server + " --alter --entity-type topics --entity-name " + topic + " " + change}
}

const topicCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"

// setDefault are the commands that give all brokers a value. One that was set for a single broker goes before it, and
// has to be removed.
func (c *cluster) setDefault(name, value string) []string {
	const alter = "kafka-configs.sh " + Server + " --alter --entity-type brokers "
	commands := []string{alter + "--entity-default --add-config " + name + "=" + value}
	for _, id := range slices.Sorted(maps.Keys(c.defaults)) {
		if c.pinned[id][name] && c.defaults[id][name] != value {
			commands = append(commands, fmt.Sprintf("%s--entity-name %d --delete-config %s", alter, id, name))
		}
	}
	return commands
}

// sorted puts ids in order, each once.
func sorted(list []int32) []int32 {
	slices.SortFunc(list, cmp.Compare[int32])
	return slices.Compact(list)
}
