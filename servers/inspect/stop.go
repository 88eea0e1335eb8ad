package inspect

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/internal/text/english"
)

// These checks are about writes that can stop.

// spareless lists topics that need all their replicas for each write.
func (c *cluster) spareless(is func(replicas int) bool) []string {
	return c.where(func(t *topic) bool {
		n, known := c.minISR(t)
		return known && is(t.replicas()) && n >= t.replicas()
	})
}

func (c *cluster) sparelessWhy() string {
	return "If one broker is unavailable, even for a restart, " + c.refusedWrites() + "."
}

func noneToSpare(c *cluster) *Finding {
	topics := c.spareless(func(replicas int) bool { return replicas > 2 })
	if len(topics) == 0 {
		return nil
	}
	return &Finding{
		Title:    have(len(topics), "topic", "needs", "need") + " all replicas for each write",
		Why:      c.sparelessWhy(),
		Fix:      "Set " + minISR + " to 2." + strimziTopic,
		Commands: alterTopic(topics[0], "--add-config "+minISR+"=2"),
		Topics:   topics,
	}
}

func twoReplicas(c *cluster) *Finding {
	topics := c.spareless(func(replicas int) bool { return replicas == 2 })
	if len(topics) == 0 {
		return nil
	}
	f := &Finding{
		Title:  have(len(topics), "topic", "has", "have") + " two replicas, and each write needs both",
		Why:    c.sparelessWhy(),
		Topics: topics,
	}
	if c.redpanda {
		f.Why = "If one broker is unavailable, even for a restart, the other is no majority."
	}
	f.Fix, f.Commands = c.moreReplicas()
	return f
}

func fewControllers(c *cluster) *Finding {
	if c.quorum == nil || len(c.quorum.Voters) > 2 {
		return nil
	}
	f := &Finding{
		Title:   "there is only 1 controller",
		Why:     "While it is unavailable, no partition gets a new leader. Its disk has the only copy of the cluster's metadata.",
		Fix:     "Run three controllers.",
		Brokers: c.quorum.Voters,
	}
	if len(c.quorum.Voters) == 2 {
		f.Title, f.Why = "there are only 2 controllers", "While one of them is unavailable, no partition gets a new leader."
	}
	if observers := c.observing(); len(observers) > 0 {
		f.Title = strings.Replace(f.Title, "controller", "voting controller", 1)
		f.Details = []string{"observers, which have no vote: " + english.List(observers)}
		f.Fix = "Make each observer a voter, unless it is a broker that starts or stops. On its machine, run kafka-metadata-quorum.sh with its own settings file as --command-config, and add-controller."
		if len(c.quorum.Voters)+len(observers) < 3 {
			f.Fix += " Run three controllers in all."
		}
	}
	return f
}

// fewBrokers looks at the topics that do not exist yet, and cannot be created.
func fewBrokers(c *cluster) *Finding {
	nodes := c.away()
	for _, s := range c.silent {
		nodes = append(nodes, s.id)
	}
	size := len(c.brokers) + len(sorted(nodes))
	f := &Finding{
		Title: "new topics need more replicas than there are brokers",
		Why:   "Kafka does not create such a topic, not even its own.",
		Fix:   fmt.Sprintf("Run more brokers. Or set this to %d in server.properties of all nodes, and restart them.", size),
	}
	for _, s := range replicaCounts {
		values := c.brokerValues(s.name)
		for _, value := range slices.Sorted(maps.Keys(values)) {
			if n, _ := strconv.Atoi(value); n > size && !c.exists(s.topic) && !s.optional {
				f.Details = append(f.Details, fmt.Sprintf("%s=%d with %s %s", s.name, n, english.Count(size, "broker"), s.unmet))
				f.Brokers = sorted(append(f.Brokers, values[value]...))
			}
		}
	}
	if len(f.Details) == 0 {
		return nil
	}
	return f
}

// leastFree is the share of a disk, in percent, below which it counts as nearly full.
const leastFree = 10

func diskFull(c *cluster) *Finding {
	f := &Finding{
		Why: "A broker whose disk is full stops, with all its partitions.",
		Fix: "Add space, or move partitions to other brokers. A shorter retention helps too, but deletes records for good.",
	}
	for _, d := range c.disks {
		if !d.failed && d.total > 0 && d.usable >= 0 && d.usable*100/d.total < leastFree {
			f.Details = append(f.Details, fmt.Sprintf("broker %d: %s has %d %% left", d.broker, d.path, d.usable*100/d.total))
			f.Brokers = append(f.Brokers, d.broker)
		}
	}
	if len(f.Details) == 0 {
		return nil
	}
	f.Title, f.Brokers = have(len(f.Details), "disk", "is nearly full", "are nearly full"), sorted(f.Brokers)
	return f
}

func throttled(c *cluster) *Finding {
	if c.moving == nil || len(c.moving) > 0 {
		return nil // a reassignment may need it
	}
	topics := c.where(func(t *topic) bool { return t.settings[throttledFrom] != "" || t.settings[throttledTo] != "" })
	if len(topics) == 0 {
		return nil
	}
	return &Finding{
		Title:    have(len(topics), "topic", "has", "have") + " a throttle left from a reassignment",
		Why:      "Replicas that fell behind may never catch up.",
		Fix:      "Remove it." + strimziTopic,
		Commands: alterTopic(topics[0], "--delete-config "+throttledFrom+","+throttledTo),
		Topics:   topics,
	}
}
