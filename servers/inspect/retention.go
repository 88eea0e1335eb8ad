package inspect

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"soak/internal/text/english"
)

// These checks are about retention that deletes too early, or never.

const (
	retentionTime    = "retention.ms"
	retentionSize    = "retention.bytes"
	offsetsRetention = "offsets.retention.minutes"

	// farAhead is more than any wrong time zone explains.
	farAhead = 24 * time.Hour
	// mostDetails keeps a finding short on a large cluster. Its lists of names stay whole.
	mostDetails = 10
)

// limit is a topic's retention by time or by size; negative if it has none. If that is not known,
// or if the topic only compacts, applies is false.
func (t *topic) limit(name string) (n int64, applies bool) {
	n, err := strconv.ParseInt(t.settings[name], 10, 64)
	return n, err == nil && strings.Contains(t.settings[cleanup], "delete")
}

func (t *topic) deletesBy(name string) bool {
	n, applies := t.limit(name)
	return applies && n >= 0
}

// defaultRetention is a broker's, in milliseconds; -1 for ever. The finest unit that is set counts.
func defaultRetention(of settings) (ms int64, known bool) {
	text, unit := cmp.Or(of["log.retention.hours"], "168"), time.Hour
	if of["log.retention.ms"] != "" {
		text, unit = of["log.retention.ms"], time.Millisecond
	} else if of["log.retention.minutes"] != "" {
		text, unit = of["log.retention.minutes"], time.Minute
	}
	n, err := strconv.ParseInt(text, 10, 64)
	return max(n*unit.Milliseconds(), -1), err == nil
}

var (
	registryTopic = regexp.MustCompile(`^_+([\w.-]*[._-])?schemas([._-][\w.-]*)?$`)
	// connectTopic has the start of the name, and which of Connect's three topics it is.
	connectTopic = regexp.MustCompile(`^(.*[._-])(config|offset|status)(?:s|es)?(?:[._-](?:storage|topic))*$`)
	connectName  = regexp.MustCompile(`(^|[._-])(kafka)?connect([._-]|$)`)
	// usualConnectName begins with Connect's own name. "stripe-connect-status" may be anybody's.
	usualConnectName = regexp.MustCompile(`^_*((docker|kafka)[._-]?)?connect[._-]`)
	// managedTopic are those of MirrorMaker and of MSK Connect.
	managedTopic = regexp.MustCompile(`^(mm2-(configs|offsets|status)\..*\.internal|__amazon_msk_connect_(configs|offsets|status)_.*)$`)
)

// stateTopics are those in which Schema Registry or Connect keep their state. Users choose the
// names of Connect's, so they must begin with "connect", or come as a set.
func (c *cluster) stateTopics() map[string]bool {
	found, sets := map[string]bool{}, map[string]map[string]string{}
	for _, t := range c.topics {
		m := connectTopic.FindStringSubmatch(t.name)
		isNamedAsUsual := m != nil && usualConnectName.MatchString(m[1])
		if registryTopic.MatchString(t.name) || managedTopic.MatchString(t.name) || isNamedAsUsual {
			found[t.name] = true
		} else if m != nil {
			if sets[m[1]] == nil {
				sets[m[1]] = map[string]string{}
			}
			sets[m[1]][m[2]] = t.name
		}
	}
	for prefix, set := range sets {
		for _, name := range set {
			found[name] = len(set) == 3 || len(set) == 2 && connectName.MatchString(prefix)
		}
	}
	return found
}

func stateDeleted(c *cluster) *Finding {
	ofState := c.stateTopics()
	topics := c.where(func(t *topic) bool {
		return ofState[t.name] && (t.deletesBy(retentionTime) || t.deletesBy(retentionSize))
	})
	if len(topics) == 0 {
		return nil
	}
	return &Finding{
		Title:    have(len(topics), "topic", "of Schema Registry or Connect deletes", "of Schema Registry or Connect delete") + " old records",
		Why:      "Schemas, connectors or their offsets vanish with them. Nobody notices until that service restarts. Soak knows these topics by their names.",
		Fix:      "Compact it instead." + strimziTopic,
		Commands: alterTopic(topics[0], "--add-config "+cleanup+"=compact"),
		Topics:   topics,
	}
}

// offsetBelowStart prints no command: where a group goes on is its owner's decision.
func offsetBelowStart(c *cluster) *Finding {
	if len(c.overtaken) == 0 {
		return nil
	}
	f := &Finding{
		Why: "Records were deleted before the group had read them, unless only a transaction's marker is missing. Its consumers jump to where auto.offset.reset says: by default to the end, past all other records too.",
		Fix: "Reset its offsets with kafka-consumer-groups.sh --reset-offsets, or delete the group if nobody needs it. Keep records for longer than consumers stay away.",
	}
	groups, partitions := map[string]bool{}, map[string]bool{}
	for _, o := range c.overtaken {
		if !groups[o.group] && len(f.Details) < mostDetails {
			f.Details = append(f.Details, fmt.Sprintf("group %q has offset %d in %s, which starts at %d", o.group, o.committed, o.at, o.start))
		}
		groups[o.group], partitions[o.at.String()] = true, true
	}
	f.Title = have(len(groups), "group", "has", "have") + " a committed offset below the start of the log"
	f.Groups, f.Partitions = slices.Sorted(maps.Keys(groups)), slices.Sorted(maps.Keys(partitions))
	return f
}

// offsetsExpire looks at the topics that groups read, and at the brokers' default for all others.
func offsetsExpire(c *cluster) *Finding {
	f := &Finding{
		Title: "committed offsets expire before the records do",
		Why:   "A group that stays away for that long loses its place. It then skips records that are still there, or reads all of them again.",
		Fix:   "Raise " + offsetsRetention + " in server.properties of all brokers, to the longest pause of a group, or a year. Then restart them one by one.",
	}
	shortest := int64(-1) // in minutes; any broker may become a group's coordinator
	outlasts := func(ms, minutes int64) bool {
		const year = 365 * 24 * 60 // no setting keeps offsets for ever, and no group pauses so long
		return minutes < year && (ms < 0 || ms > minutes*time.Minute.Milliseconds())
	}
	for _, id := range slices.Sorted(maps.Keys(c.defaults)) {
		minutes, err := strconv.ParseInt(c.defaults[id][offsetsRetention], 10, 32)
		if err != nil {
			continue
		}
		if shortest < 0 || minutes < shortest {
			shortest = minutes
		}
		if ms, known := defaultRetention(c.defaults[id]); known && outlasts(ms, minutes) {
			f.Brokers = append(f.Brokers, id)
		}
	}
	f.Topics = c.where(func(t *topic) bool {
		ms, applies := t.limit(retentionTime)
		isRead := c.consumed[t.name] && !strings.HasSuffix(t.name, "-repartition") // Kafka Streams purges those
		return shortest >= 0 && isRead && applies && outlasts(ms, shortest)
	})
	if f.Topics == nil && f.Brokers == nil {
		return nil
	}
	f.Details = []string{fmt.Sprintf("%s=%d", offsetsRetention, shortest)}
	if f.Brokers != nil {
		f.Details = append(f.Details, "the default retention of records is longer on "+brokers(f.Brokers))
	}
	return f
}

func futureTimestamp(c *cluster) *Finding {
	f := &Finding{
		Why: "Retention by time waits for the newest timestamp of a segment. So that segment stays with all later ones, until the disk is full.",
		Fix: "Correct the producer's clock or unit of time, and refuse such records with message.timestamp.after.max.ms. " +
			"Set " + retentionSize + ", or delete the old records with kafka-delete-records.sh.",
	}
	f.Partitions, _ = c.partitionsWhere(func(t *topic, p *partition) bool {
		at, is := c.ahead[t.at(p.id)]
		if is && len(f.Details) < mostDetails {
			f.Details = append(f.Details, fmt.Sprintf("%s has a record of %s UTC", t.at(p.id), at.UTC().Format(time.DateTime)))
		}
		return is
	})
	if f.Partitions == nil {
		return nil
	}
	f.Title = "retention stands still in " + english.Count(len(f.Partitions), "partition") + " with a timestamp far ahead"
	return f
}
