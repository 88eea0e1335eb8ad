package inspect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"soak/internal/text/english"
)

// These checks are about acknowledged records that can be lost.

// inherits reports whether the brokers' default decides a setting of a topic. If the defaults could
// not be read, each topic answers for itself.
func (c *cluster) inherits(t *topic, name string) bool {
	return t.settings != nil && !t.own[name] && len(c.brokerValues(name)) > 0
}

const uncleanWhy = "A replica that lacks acknowledged records can become leader. These records are lost then."

// uncleanIgnored: KRaft controllers obey the setting since 3.9. Older ones never elect such a replica
// by themselves.
func (c *cluster) uncleanIgnored() bool { return c.quorum != nil && c.release.before(3, 9) }

func uncleanDefault(c *cluster) *Finding {
	on := c.brokerValues(unclean)["true"]
	if len(on) == 0 && c.controller[unclean] != "true" || c.uncleanIgnored() {
		return nil
	}
	topics := c.where(func(t *topic) bool { return t.replicas() > 1 && c.inherits(t, unclean) })
	return &Finding{
		Title:    "unclean elections are on by default" + c.scope(on, topics),
		Why:      uncleanWhy,
		Fix:      "Switch them off for all brokers." + strimziBrokers,
		Commands: c.setDefault(unclean, "false"),
		Brokers:  on, Topics: topics,
	}
}

func uncleanTopics(c *cluster) *Finding {
	topics := c.where(func(t *topic) bool {
		return t.replicas() > 1 && t.settings[unclean] == "true" && !c.inherits(t, unclean)
	})
	if len(topics) == 0 || c.uncleanIgnored() {
		return nil
	}
	return &Finding{
		Title:    "unclean elections are on for " + english.Count(len(topics), "topic"),
		Why:      uncleanWhy,
		Fix:      "Switch them off." + strimziTopic,
		Commands: alterTopic(topics[0], "--add-config "+unclean+"=false"),
		Topics:   topics,
	}
}

// scope says which brokers have a default, if not all do, and how many topics it decides for.
func (c *cluster) scope(on []int32, topics []string) string {
	s := ""
	if len(on) == 0 && c.controller != nil {
		s = " on the controller"
	} else if len(on) < len(c.defaults) {
		s = " on " + brokers(on)
	}
	if len(topics) > 0 {
		s += ", and " + have(len(topics), "topic", "inherits", "inherit") + " this"
	}
	return s
}

func oneReplica(c *cluster) *Finding {
	topics := c.where(func(t *topic) bool { return t.replicas() == 1 })
	if len(topics) == 0 {
		return nil
	}
	f := &Finding{
		Title:  have(len(topics), "topic", "has one replica", "have one replica"),
		Why:    "If its broker is unavailable, nobody can write or read. If its disk fails, the records are lost.",
		Topics: topics,
	}
	if c.mayDropMarkers() {
		f.Why += " In this release, a transaction that ends while that broker is unavailable can hang, or be torn (KAFKA-20734)."
	}
	f.Fix, f.Commands = c.moreReplicas()
	return f
}

// mayDropMarkers reports whether the cluster has transactions, and a release whose coordinators
// write no marker to a partition without a leader.
func (c *cluster) mayDropMarkers() bool {
	hasTransactions := len(c.where(func(t *topic) bool { return t.name == transTopic })) > 0
	return hasTransactions && c.release != release{} && !c.release.before(4, 3)
}

const minISRWhy = "While the other replicas are unavailable, the leader acknowledges records that only it has. If it fails then, they are lost."

func minISRDefault(c *cluster) *Finding {
	if n, known := c.defaultMinISR(); !known || n > 1 || len(c.brokers)+len(c.away()) < 2 {
		return nil
	}
	topics := c.where(func(t *topic) bool { return t.replicas() > 1 && c.inherits(t, minISR) })
	on := c.brokerValues(minISR)["1"]
	fix, commands := c.raiseMinISR(c.where(func(t *topic) bool { return !t.own[minISR] }), strimziBrokers, c.setDefault(minISR, "2"))
	return &Finding{
		Title:    minISR + " is 1 by default" + c.scope(on, topics),
		Why:      minISRWhy,
		Fix:      fix,
		Commands: commands,
		Brokers:  on, Topics: topics,
	}
}

func minISRTopics(c *cluster) *Finding {
	topics := c.where(func(t *topic) bool {
		n, known := c.minISR(t)
		return t.replicas() > 1 && known && n <= 1 && !c.inherits(t, minISR)
	})
	if len(topics) == 0 {
		return minISROfNewTopics(c)
	}
	fix, commands := c.raiseMinISR(topics, strimziTopic, alterTopic(topics[0], "--add-config "+minISR+"=2"))
	return &Finding{
		Title:    minISR + " is 1 for " + english.Count(len(topics), "topic"),
		Why:      minISRWhy,
		Fix:      fix,
		Commands: commands,
		Topics:   topics,
	}
}

// minISROfNewTopics looks at Kafka's own topics that do not exist yet.
func minISROfNewTopics(c *cluster) *Finding {
	f := &Finding{
		Title: "internal topics will get a " + minISR + " of 1",
		Why:   minISRWhy,
		Fix:   "Set this to 2 in server.properties of all brokers. Then restart them one by one.",
	}
	for _, s := range replicaCounts {
		on := c.brokerValues(s.minISR)["1"]
		if len(on) > 0 && !c.exists(s.topic) && len(c.brokerValues(s.name)["1"]) == 0 {
			f.Details, f.Brokers = append(f.Details, s.minISR+"=1"), sorted(append(f.Brokers, on...))
		}
	}
	if f.Details == nil {
		return nil
	}
	return f
}

// spareFirst warns of topics that need more replicas before min.insync.replicas can be 2.
func (c *cluster) spareFirst(topics []string) string {
	with := map[int]int{} // topics, by their replicas
	for _, t := range c.topics {
		if _, concerned := slices.BinarySearch(topics, t.name); concerned {
			with[t.replicas()]++
		}
	}
	warning := ""
	if with[1] > 0 && (c.release == release{} || c.release.before(3, 7)) {
		warning = fmt.Sprintf(" First give more replicas to %s with one, or their writes stop at once.", english.Count(with[1], "topic"))
	}
	if with[2] > 0 {
		warning += fmt.Sprintf(" First give a third replica to %s with two, or one broker unavailable will stop their writes.", english.Count(with[2], "topic"))
	}
	return warning
}

func oneRack(c *cluster) *Finding {
	racks := c.racks()
	places, _ := c.partitionsWhere(func(_ *topic, p *partition) bool { return len(p.replicas) > 1 && racks.same(p.replicas) })
	if len(places) == 0 {
		return nil
	}
	fix, commands := c.reassign("Move one replica of each to another rack.")
	return &Finding{
		Title:      have(len(places), "partition", "has all replicas in one rack", "have all replicas in one rack"),
		Why:        "If that rack fails, all copies fail together.",
		Fix:        fix,
		Commands:   commands,
		Partitions: places,
	}
}

func offsetsDeleted(c *cluster) *Finding {
	topics := c.where(func(t *topic) bool {
		policy, known := t.settings[cleanup]
		return (t.name == offsetsTopic || t.name == transTopic) && known && policy != "compact"
	})
	if len(topics) == 0 {
		return nil
	}
	return &Finding{
		Title:    have(len(topics), "internal topic", "deletes old records", "delete old records") + ": " + strings.Join(topics, ", "),
		Why:      "Committed offsets and open transactions vanish with them. Consumers then skip records or read them again.",
		Fix:      "Compact it instead." + strimziTopic,
		Commands: alterTopic(topics[0], "--add-config "+cleanup+"=compact"),
		Topics:   topics,
	}
}

// newTopics looks at the topics that do not exist yet.
func newTopics(c *cluster) *Finding {
	f := &Finding{
		Title: "new topics get one replica",
		Why:   "That is so for each topic whose creator does not ask for more. Its records have a single copy.",
		Fix:   "Set this to 3 in server.properties of all brokers and controllers. Then restart them one by one.",
	}
	for _, s := range replicaCounts {
		if on := c.brokerValues(s.name)["1"]; len(on) > 0 && !c.exists(s.topic) {
			f.Details, f.Brokers = append(f.Details, s.name+"=1"), append(f.Brokers, on...)
		}
	}
	if c.controller[newReplicas] == "1" && len(c.brokerValues(newReplicas)["1"]) == 0 {
		f.Details = append(f.Details, fmt.Sprintf("%s=1 on controller %d", newReplicas, c.quorum.Leader))
	}
	if len(f.Details) == 0 {
		return nil
	}
	f.Brokers = sorted(f.Brokers)
	if c.redpanda {
		f.Fix = "Set the default to 3 with rpk cluster config."
	}
	if len(c.brokers)+len(c.away()) < enoughReplicas { // nobody could create a topic then
		f.Fix = "First run three brokers. " + f.Fix
	}
	return f
}

// Settings by which brokers may treat the same topic differently.
var (
	safetySettings = []string{unclean, minISR, newReplicas, offsetCopies, transCopies, transMinISR, shareCopies, shareMinISR, tierCopies, "log.cleanup.policy",
		"log.retention.ms", "log.retention.minutes", "log.retention.hours", "log.retention.bytes", "offsets.retention.minutes",
		"log.flush.interval.messages", "log.flush.interval.ms"}
	limitSettings = []string{"message.max.bytes", "auto.create.topics.enable", "replica.lag.time.max.ms", "controlled.shutdown.enable",
		"log.message.timestamp.type"}
)

func brokersDiffer(c *cluster) *Finding {
	names := slices.DeleteFunc(slices.Clone(safetySettings), func(name string) bool {
		return name == unclean || name == minISR && minISRDefault(c) != nil // then the finding about the default names the brokers
	})
	return c.differ(names, "A topic without a value of its own is as safe as its present leader, and that changes.")
}

func limitsDiffer(c *cluster) *Finding {
	return c.differ(limitSettings, "What one leader accepts, the next one may refuse.")
}

func (c *cluster) differ(names []string, why string) *Finding {
	f := &Finding{Why: why}
	var differing []string
	for _, name := range names {
		values := c.brokerValues(name)
		if len(values) < 2 {
			continue
		}
		// The value that most brokers have comes first: the others are the odd ones.
		order := slices.SortedFunc(maps.Keys(values), func(a, b string) int {
			return cmp.Or(len(values[b])-len(values[a]), cmp.Compare(a, b))
		})
		var words []string
		for i, v := range order {
			words = append(words, fmt.Sprintf("%s on %s", cmp.Or(v, "nothing"), brokers(values[v])))
			if i > 0 {
				f.Brokers = append(f.Brokers, values[v]...)
			}
		}
		f.Details, differing = append(f.Details, name+": "+strings.Join(words, "; ")), append(differing, name)
	}
	if len(f.Details) == 0 {
		return nil
	}
	f.Title, f.Brokers = "brokers differ in "+english.Count(len(f.Details), "setting"), sorted(f.Brokers)
	f.Fix = fmt.Sprintf("Give all brokers the same values. This shows where those of broker %d come from: STATIC is its server.properties, DYNAMIC was set later.", f.Brokers[0])
	f.Commands = []string{fmt.Sprintf("kafka-configs.sh %s --describe --all --entity-type brokers --entity-name %d | grep -E '%s'", Server, f.Brokers[0], strings.Join(differing, "|"))}
	return f
}
