package inspect

import (
	"fmt"
	"slices"
	"strings"

	"soak/internal/text/english"
)

// People paste printed commands unread. So a fix that would do harm now has none.

// Strimzi's operators revert what Kafka's tools change, and no answer shows that they are there.
const (
	strimziTopic   = " If Strimzi manages a topic, change its KafkaTopic instead, or the operator reverts this."
	strimziBrokers = " With Strimzi, change the Kafka resource instead."
)

// raiseMinISR is the fix that sets min.insync.replicas of these topics to 2.
func (c *cluster) raiseMinISR(topics []string, strimzi string, commands []string) (string, []string) {
	const fix = "Set it to 2."
	first := c.spareFirst(topics)
	alone, _ := c.partitionsWhere(func(t *topic, p *partition) bool {
		_, concerned := slices.BinarySearch(topics, t.name)
		return concerned && len(p.replicas) > 1 && len(p.isr) < 2
	})
	if len(alone) > 0 {
		first += fmt.Sprintf(" First get a second replica in sync for %s, or writes stop at once.", english.Count(len(alone), "partition"))
	}
	if first != "" {
		return fix + first + " Then inspect again for the command.", nil
	}
	return fix + strimzi, commands
}

// throttle limits a reassignment, in bytes a second for each broker: under half of a gigabit link.
// Without one, Kafka copies at full speed and starves its clients.
const throttle = "50000000"

// reassign completes a fix that moves replicas.
func (c *cluster) reassign(goal string) (fix string, commands []string) {
	const tool = "kafka-reassign-partitions.sh " + Server + " --reassignment-json-file " + File
	switch {
	case c.redpanda: // Kafka's throttle is not known to work there
		return goal + " Use rpk for it.", nil
	case len(c.brokers) < enoughReplicas:
		return goal, nil
	case len(c.moves().Partitions) == 0:
		return goal + " Inspect again once no reassignment is under way.", nil
	}
	return goal + " Soak writes the file for it. Check that the disks have room; brokers copy 50 MB/s at most." +
			" Repeat --verify until all is complete: that removes the throttle." +
			" If Strimzi manages a topic, its KafkaTopic must name the same number of replicas.",
		[]string{Self + " --reassignment " + File, tool + " --execute --throttle " + throttle, tool + " --verify"}
}

// replaceDisk is the fix for a failed log directory.
func (c *cluster) replaceDisk() (fix string, commands []string) {
	const copies = " It copies the records from the other replicas."
	onlyCopy, _ := c.partitionsWhere(func(_ *topic, p *partition) bool {
		return p.leader < 0 && slices.ContainsFunc(c.disks, func(d disk) bool { return d.failed && slices.Contains(p.replicas, d.broker) })
	})
	switch {
	case len(onlyCopy) > 0:
		return fmt.Sprintf("Repair the disk, or copy its files to a new one. Do not start with an empty disk: "+
			"this one may hold the only complete copy of %s.", english.Count(len(onlyCopy), "partition")), nil
	case !c.kraft:
		return "Replace the disk and restart the broker." + copies, nil
	}
	id := c.id
	if id == "" || strings.Trim(id, topicCharacters) != "" { // the server chose this text
		id = "CLUSTER_ID"
	}
	// With "=", because an id may begin with a dash.
	return "Stop the broker and replace the disk. Format it on the broker's machine: KRaft does not start with an unformatted one. Then start the broker." + copies,
		[]string{"kafka-storage.sh format --ignore-formatted --cluster-id=" + id + " --config /path/to/server.properties"}
}
