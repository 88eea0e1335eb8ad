package profiles

import (
	"fmt"
	"maps"
	"slices"

	"soak/history"
	"soak/internal/kafka/harmless"
	"soak/servers/profiles/internal/configfile"
	"soak/servers/profiles/internal/shape"
)

// This file keeps the values that are not known to be harmless out of what is printed or stored.
// Rules and a run's nodes get them as they are written.

const whyNotKept = "Soak stores only the values that it knows to be harmless"

// Hide takes those values out of a text. Call it after all judging, on whatever may quote a value.
func (l *Laid) Hide(text string) string { return l.screen.Hide(text) }

// screenOf leaves out passwords, as no message quotes them.
func screenOf(nodes []configfile.Node) harmless.Screen {
	var values []harmless.Masked
	for _, n := range nodes {
		for _, key := range slices.Sorted(maps.Keys(n.Masked)) {
			if !harmless.IsPassword(key) {
				values = append(values, n.Masked[key])
			}
		}
	}
	return harmless.NewScreen(values)
}

// hideMasked keeps the masked values of a run's nodes out of its stored settings and its logs.
func (l *Laid) hideMasked() {
	for i, n := range l.nodes {
		for key, masked := range n.Masked {
			text, isTaken := l.Taken[key]
			if isTaken && text == n.Settings[key] {
				l.Taken[key] = notKept
			}
			if _, isProvider := l.providers[key]; isProvider {
				l.providers[key] = masked.Shown
			}
			if !isTaken && !slices.Contains(l.shaped, key) {
				continue
			}
			for k, word := range masked.Tokens() {
				l.resolved[fmt.Sprint("secret:", key, ":", i, ":", k)] = word
			}
		}
	}
}

// rackAliases renames the racks that may not be shown, as a run's events name its racks. Nodes
// share an alias exactly if they share a rack.
func (l *Laid) rackAliases(racks []string) []string {
	aliases := slices.Clone(racks)
	for i, rack := range racks {
		first := slices.IndexFunc(l.nodes, func(n configfile.Node) bool {
			return n.Settings[kafkaRack] == rack && n.Masked[kafkaRack].Shown != ""
		})
		if first >= 0 {
			aliases[i] = fmt.Sprint("hidden-rack-", first+1)
		}
	}
	return aliases
}

// storedPlan is the plan without the masked values, and what a run from it would lack.
func (l *Laid) storedPlan() (stored shape.Plan, lacking history.SettingDifferences) {
	if l.nodes[0].Shape != "" {
		return l.plan, nil
	}
	nodes := slices.Clone(l.nodes)
	for i, n := range l.nodes {
		nodes[i].Settings = maps.Clone(n.Settings)
		for _, key := range slices.Sorted(maps.Keys(n.Masked)) {
			if !l.plan.Takes(key) && !shape.NamesListeners(key) {
				continue
			}
			nodes[i].Settings[key] = notKept
			d := history.SettingDifference{Kind: history.SettingUnset, Key: key, Detail: whyNotKept}
			if !slices.Contains(lacking, d) {
				lacking = append(lacking, d)
			}
		}
	}
	stored = l.plan
	if lacking != nil {
		without, _ := shape.Read(nodes) // lacking names the causes of what it goes without
		stored.Broker, stored.Controller, stored.Tuning = without.Broker, without.Controller, without.Tuning
	}
	return stored, lacking
}
