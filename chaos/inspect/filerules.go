package inspect

import (
	"maps"
	"slices"
	"strings"

	"soak/history"
)

// This file says what each rule makes of a user's files.

// Rules that only files can break.
const (
	ephemeralStorage = "ephemeral-storage"
	unusableClass    = "unusable-class"
)

// Unknown says why files do not show something about their cluster; "" if they do.
type Unknown struct {
	Brokers, Controllers         string // how many
	BrokerRacks, ControllerRacks string
	Folders, Storage             string
	Settings, ControllerSettings string
	Values                       []string // settings from a missing variable or a hidden source
}

// Rules gives every rule an outcome. found is what [Deployment.Judge] has returned.
func (d Deployment) Rules(found []history.UnsafeSetting) (all history.RuleOutcomes) {
	kinds := []string{ephemeralStorage, unusableClass}
	for _, check := range checks() {
		kinds = append(kinds, check.kind)
	}
	inputs := d.inputs()
	for _, kind := range kinds {
		var reasons []string
		for _, u := range found {
			if u.Kind == kind || kind == "new-topics" && u.Kind == "one-replica" { // files have only new topics
				reasons = append(reasons, u.Brief())
			}
		}
		all = append(all, outcomeOf(kind, strings.Join(reasons, "; "), inputs))
	}
	return all
}

func (d Deployment) inputs() []ruleInput {
	const (
		ofControllers = " unclean-default min-isr-default one-replica new-topics none-to-spare two-replicas"
		ofComparison  = " brokers-differ limits-differ"
	)
	u := d.Unknown
	inputs := []ruleInput{
		{"the number of brokers", u.Brokers, "few-brokers" + ofComparison},
		{"the number of controllers", u.Controllers, "few-controllers"},
		{"the brokers' racks", u.BrokerRacks, "one-rack rack-stops"},
		{"the controllers' racks", u.ControllerRacks, "rack-quorum"},
		{"the data folders", u.Folders, "temporary-folder"},
		{"whether disks persist", u.Storage, ephemeralStorage},
		{"the settings", u.Settings, "min-isr-topics cleaner-off few-brokers rack-stops " + unusableClass + ofControllers + ofComparison},
		{"the controllers' settings", u.ControllerSettings, ofControllers},
		{"Kafka's classes", d.UnknownClasses, unusableClass},
	}
	if slices.Contains(u.Values, cleaner) {
		inputs = append(inputs, ruleInput{cleaner, "its variable is not set", "cleaner-off"})
	}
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
		if value == "" || strings.Contains(value, "${") || d.hides(own, name) {
			unset = true
		} else {
			all[value] = true
		}
	}
	return slices.Sorted(maps.Keys(all)), unset
}

// judgeDifferences finds settings in which brokers differ, unless a finding names them already.
func (d Deployment) judgeDifferences(known []history.UnsafeSetting) (found []history.UnsafeSetting) {
	for _, c := range comparisons {
		for _, name := range c.settings {
			values, _ := d.valuesOf(name)
			named := slices.ContainsFunc(known, func(u history.UnsafeSetting) bool { return strings.HasPrefix(u.Setting, name+"=") })
			if len(values) > 1 && !named {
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
