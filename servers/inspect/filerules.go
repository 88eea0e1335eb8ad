package inspect

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/history"
)

// This file says what each rule makes of a user's files.

// Rules that only files can break.
const (
	ephemeralStorage = "ephemeral-storage"
	unusableClass    = "unusable-class"
	sharedFolder     = "shared-folder"
	splitCluster     = "split-cluster"
	imageRefuses     = "image-refuses"
	misspeltSetting  = "misspelt-setting"
)

// Rules gives every rule an outcome. found is what [Deployment.Judge] has returned.
func (d Deployment) Rules(found []history.UnsafeSetting) (all history.RuleOutcomes) {
	kinds := []string{ephemeralStorage, unusableClass, sharedFolder, splitCluster, imageRefuses, misspeltSetting}
	for _, check := range checks() {
		kinds = append(kinds, check.kind)
	}
	inputs := d.inputs()
	for _, kind := range kinds {
		var reasons []string
		for _, u := range found {
			ofDefault := u.Kind == "one-replica" && !strings.Contains(u.Setting, inTopicResource)
			if u.Kind == kind || kind == "new-topics" && ofDefault { // files have only new topics
				reasons = append(reasons, u.Brief())
			}
		}
		all = append(all, outcomeOf(kind, strings.Join(reasons, "; "), inputs))
	}
	return noteLossUnjudged(all)
}

// containerData is what the rules miss if a Compose service has no lasting volume.
const containerData = "whether data outlives its container"

// LossUnjudged is what the rules miss if none about replicas or elections could be judged.
const LossUnjudged = "whether acknowledged records can be lost"

// noteLossUnjudged gives that name to the first gap, so that each verdict lists it first.
func noteLossUnjudged(all history.RuleOutcomes) history.RuleOutcomes {
	var first int
	for i, r := range slices.Backward(all) {
		if slices.Contains([]string{"unclean-default", "min-isr-default", "one-replica"}, r.Kind) {
			if r.Outcome != history.RuleNotJudged {
				return all
			}
			first = i
		}
	}
	all[first].Missing = LossUnjudged
	return slices.Concat(all[first:first+1], all[:first], all[first+1:])
}

func (d Deployment) inputs() []ruleInput {
	const (
		ofControllers = " unclean-default min-isr-default one-replica new-topics none-to-spare two-replicas"
		ofReplicas    = " one-replica new-topics none-to-spare two-replicas few-brokers rack-stops"
		ofComparison  = " brokers-differ limits-differ"
		ofFiles       = unusableClass + " " + imageRefuses + " " + misspeltSetting
	)
	u := d.Unknown
	inputs := []ruleInput{
		{"the number of brokers", u.Brokers, "few-brokers" + ofComparison},
		{"the number of controllers", u.Controllers, "few-controllers"},
		{"whether the nodes form one cluster", u.Cluster, splitCluster},
		{"the advertised addresses", u.Addresses, wrongAddress},
		{"the brokers' racks", u.BrokerRacks, "one-rack rack-stops"},
		{"the controllers' racks", u.ControllerRacks, "rack-quorum"},
		{"the data folders", u.Folders, "temporary-folder"},
		{containerData, u.Volume, ephemeralStorage + " " + sharedFolder},
		{"whether disks persist", u.Storage, ephemeralStorage + " " + sharedFolder},
		{"the settings", u.Settings, "min-isr-topics cleaner-off abrupt-stops few-brokers rack-stops " + ofFiles + ofControllers + ofComparison},
		{"the controllers' settings", u.ControllerSettings, ofControllers},
		{"Kafka's classes", d.UnknownClasses, unusableClass},
	}
	var unseen []string
	var unseenKinds string
	for _, rule := range []struct{ setting, kinds string }{
		{unclean, " unclean-default"},
		{minISR, " min-isr-default none-to-spare two-replicas rack-stops"},
		{newReplicas, ofReplicas},
		{offsetCopies, ofReplicas},
		{transCopies, ofReplicas},
		{transMinISR, " min-isr-topics none-to-spare two-replicas rack-stops"},
		{cleaner, " cleaner-off"},
	} {
		isLacking := slices.ContainsFunc(d.Nodes, func(file map[string]string) bool { return file[rule.setting] == "" })
		if slices.Contains(u.Values, rule.setting) || (u.Defaults != "" && isLacking && rule.setting != cleaner) {
			unseen, unseenKinds = append(unseen, rule.setting), unseenKinds+rule.kinds+" brokers-differ"
		}
	}
	why := cmp.Or(u.Defaults, "its variable is not set")
	inputs = append(inputs, ruleInput{"the default of " + strings.Join(unseen, ", "), why, unseenKinds})
	for _, c := range comparisons {
		for _, name := range c.settings {
			if values, unset := d.valuesOf(name); unset && len(values) > 0 || slices.Contains(u.Values, name) {
				inputs = append(inputs, ruleInput{name, "the files do not show it for each broker", c.kind})
			}
		}
	}
	return append(inputs, ruleInput{
		name:       "the running cluster",
		whyMissing: "only soak inspect --bootstrap sees its health, feature levels, certificates and single topics",
	})
}

// comparisons are the rules by which brokers must agree.
var comparisons = []struct {
	kind, harm string
	settings   []string
}{
	{"brokers-differ", "makes a topic as safe as its present leader", safetySettings},
	{"limits-differ", "lets one leader refuse what another accepts", limitSettings},
}

// valuesOf returns the brokers' values of a setting, and whether one has a default that is unknown.
func (d Deployment) valuesOf(name string) (values []string, unset bool) {
	all := map[string]bool{}
	for _, own := range d.BrokerSettings {
		value, known := withDefaults(own)[name]
		if !known {
			value = strings.ToLower(own[name])
		}
		if d.Complete {
			value = effective(own, name, value)
		}
		if value == "" || strings.Contains(value, "${") || d.hides(own, name) {
			unset = true
		} else {
			all[value] = true
		}
	}
	return slices.Sorted(maps.Keys(all)), unset
}

// comparedDefaults are Kafka's for the settings that are only compared.
var comparedDefaults = settings{
	"log.cleanup.policy": "delete", "log.retention.bytes": "-1", offsetsRetention: "10080",
	"log.flush.interval.messages": "9223372036854775807", "log.flush.interval.ms": "none",
	"message.max.bytes": "1048588", "auto.create.topics.enable": "true", "replica.lag.time.max.ms": "30000",
	"controlled.shutdown.enable": "true", "log.message.timestamp.type": "createtime",
}

// effective is what a broker has if its file has this value. The three settings for the time of
// retention are one, which stands under the name of the first.
func effective(own settings, name, value string) string {
	switch name {
	case "log.retention.ms":
		if ms, known := defaultRetention(own); known {
			return strconv.FormatInt(ms, 10)
		}
		return ""
	case "log.retention.minutes", "log.retention.hours":
		return "see log.retention.ms"
	}
	return cmp.Or(value, comparedDefaults[name])
}

// judgeDifferences finds settings in which brokers differ, unless a finding names them already.
func (d Deployment) judgeDifferences(known []history.UnsafeSetting) (found []history.UnsafeSetting) {
	for _, c := range comparisons {
		for _, name := range c.settings {
			values, _ := d.valuesOf(name)
			named := slices.ContainsFunc(known, func(u history.UnsafeSetting) bool { return strings.HasPrefix(u.Setting, name+"=") })
			if len(values) > 1 && !named {
				if name == "log.retention.ms" && d.Complete {
					name += " (or .minutes, .hours)"
				}
				found = append(found, history.UnsafeSetting{
					Kind:    c.kind,
					Setting: "having brokers with " + name + " " + strings.Join(values, " and "),
					Harm:    c.harm,
					Fix:     "give all brokers the same value",
				})
			}
		}
	}
	return found
}
