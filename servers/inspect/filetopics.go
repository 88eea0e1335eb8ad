package inspect

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/history"
	"soak/internal/text/english"
)

const inTopicResource = " in the KafkaTopic "

// judgeTopics applies the rules to the topics that files ask for, as Strimzi's KafkaTopic does.
// What a topic inherits is a finding about the brokers.
func (d Deployment) judgeTopics() (found []history.UnsafeSetting) {
	if len(d.Nodes) == 0 {
		return nil
	}
	defaults := withDefaults(d.Nodes[0])
	deleting := d.judgeDeletion()
	concerned := map[history.UnsafeSetting][]string{}
	for _, name := range slices.Sorted(maps.Keys(d.Topics)) {
		for _, u := range slices.Concat(d.judgeTopic(d.Topics[name], defaults), deleting[name]) {
			if concerned[u] == nil {
				found = append(found, u)
			}
			concerned[u] = append(concerned[u], name)
		}
	}
	for i, u := range found {
		const shown = 5
		found[i].Setting += inTopicResource + english.Some(concerned[u], shown)
	}
	return found
}

// judgeDeletion finds the topics that hold state and delete it, by their names.
func (d Deployment) judgeDeletion() map[string][]history.UnsafeSetting {
	c, found := &cluster{}, map[string][]history.UnsafeSetting{}
	for name, own := range d.Topics {
		values := settings{}
		if d.Complete && len(d.BrokerSettings) > 0 {
			for _, key := range []string{cleanup, retentionTime, retentionSize} {
				values[key] = effective(d.BrokerSettings[0], "log."+key, d.BrokerSettings[0]["log."+key])
			}
		}
		maps.Copy(values, own)
		c.topics = append(c.topics, topic{name: name, settings: values})
	}
	for kind, f := range map[string]*Finding{"state-deleted": stateDeleted(c), "offsets-deleted": offsetsDeleted(c)} {
		if f == nil {
			continue
		}
		for _, name := range f.Topics {
			found[name] = []history.UnsafeSetting{{
				Kind: kind, Setting: "deleting old records", Harm: "loses schemas, connectors or offsets", Fix: "set " + cleanup + " to compact",
			}}
		}
	}
	return found
}

// expiringOffsets lists the brokers' values of offsets.retention.minutes that are shorter than
// their retention of records.
func (d Deployment) expiringOffsets() (minutes []int) {
	for _, own := range d.BrokerSettings {
		ofRecords := own["log.retention.ms"] + own["log.retention.minutes"] + own["log.retention.hours"]
		if !d.Complete && ofRecords == "" {
			continue
		}
		values := maps.Clone(own)
		values[offsetsRetention] = cmp.Or(own[offsetsRetention], comparedDefaults[offsetsRetention])
		if offsetsExpire(&cluster{defaults: map[int32]settings{1: values}}) != nil {
			n, _ := strconv.Atoi(values[offsetsRetention]) // the check has parsed it
			minutes = append(minutes, n)
		}
	}
	return minutes
}

// defaultOffsetMinutes is Kafka's week. It harms only a group that pauses for longer, so it is a
// remark and no finding, whether or not the file spells it out.
const defaultOffsetMinutes = 7 * 24 * 60

func (d Deployment) judgeOffsetsRetention() (found []history.UnsafeSetting) {
	for _, minutes := range d.expiringOffsets() {
		if minutes < defaultOffsetMinutes {
			found = append(found, history.UnsafeSetting{
				Kind: "offsets-expire", Setting: offsetsRetention + "=" + strconv.Itoa(minutes),
				Harm: "lets committed offsets expire before the records do", Fix: "raise it to the retention of records, or to a year",
			})
		}
	}
	return found
}

// Assumed lists what the rules take for granted about the cluster's clients.
func (d Deployment) Assumed() []string {
	minutes := d.expiringOffsets()
	if minutes == nil || slices.Min(minutes) < defaultOffsetMinutes {
		return nil
	}
	setting := offsetsRetention + "=" + strconv.Itoa(slices.Min(minutes))
	return []string{"no group pauses for longer than " + setting + ", after which its offsets expire before the records do"}
}

func (d Deployment) judgeTopic(own map[string]string, defaults settings) (found []history.UnsafeSetting) {
	add := func(kind, setting, harm, fix string) {
		found = append(found, history.UnsafeSetting{Kind: kind, Setting: setting, Harm: harm, Fix: fix})
	}
	replicas, _ := strconv.Atoi(cmp.Or(own[newReplicas], defaults[newReplicas]))
	least, _ := strconv.Atoi(cmp.Or(own[minISR], defaults[minISR]))
	copies := "replicas: " + strconv.Itoa(replicas)
	if strings.EqualFold(own[unclean], "true") {
		add("unclean-topics", unclean+": true", "can lose acknowledged records", "set it to false")
	}
	if own[newReplicas] == "1" {
		add("one-replica", copies, "leaves one copy, which stops with its broker", "set it to 3")
	}
	if own[minISR] == "1" && replicas > 1 {
		add("min-isr-topics", minISR+": 1", "can lose acknowledged records", "set it to 2, with three replicas")
	}
	if replicas > 1 && least >= replicas && own[newReplicas]+own[minISR] != "" {
		kind := "none-to-spare"
		if replicas == 2 {
			kind = "two-replicas"
		}
		add(kind, copies+" with a minimum of "+strconv.Itoa(least), "stops writes whenever a broker is unavailable", "have three replicas, and a minimum of 2")
	}
	if own[newReplicas] != "" && d.Unknown.Brokers == "" && d.Brokers > 0 && replicas > d.Brokers {
		add("few-brokers", copies, "cannot be created on "+english.Count(d.Brokers, "broker"), "run "+english.Count(replicas, "broker"))
	}
	return found
}
