package inspect

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/history"
	"soak/internal/english"
)

const inTopicResource = " in the KafkaTopic "

// judgeTopics applies the rules to the topics that files ask for, as Strimzi's KafkaTopic does.
// What a topic inherits is a finding about the brokers.
func (d Deployment) judgeTopics() (found []history.UnsafeSetting) {
	if len(d.Nodes) == 0 {
		return nil
	}
	defaults := withDefaults(d.Nodes[0])
	concerned := map[history.UnsafeSetting][]string{}
	for _, name := range slices.Sorted(maps.Keys(d.Topics)) {
		for _, u := range d.judgeTopic(d.Topics[name], defaults) {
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
		add(kind, copies+" with a minimum of "+strconv.Itoa(least), "stops writes whenever a broker is away", "have three replicas, and a minimum of 2")
	}
	if own[newReplicas] != "" && d.Unknown.Brokers == "" && d.Brokers > 0 && replicas > d.Brokers {
		add("few-brokers", copies, "cannot be created on "+english.Count(d.Brokers, "broker"), "run "+english.Count(replicas, "broker"))
	}
	return found
}
