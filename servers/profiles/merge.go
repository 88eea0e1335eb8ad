package profiles

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"soak/history"
	"soak/internal/input/yamlfile"
	"soak/servers/profiles/internal/configfile"
)

// merge makes one set of settings of those of the user's nodes. The shape then gives each role
// some of its own.
func (l *Laid) merge(nodes []configfile.Node) (map[string]string, error) {
	all := map[string]string{}
	for _, n := range nodes {
		l.dropUnset(n)
		maps.Copy(all, n.Settings)
	}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		from := slices.MinFunc(l.deciders(key, nodes), func(a, b configfile.Node) int { return cmp.Compare(l.safety(key, a), l.safety(key, b)) })
		value, said := from.Settings[key]
		if said {
			all[key] = value
		}
		if l.refuses(key, all[key]) != "" || strings.HasPrefix(key, "config.providers") {
			continue
		}
		if !said {
			delete(all, key)
		}
		for _, n := range nodes {
			if err := n.Unresolved[key]; err != nil {
				hint := cmp.Or(n.UnsetHint, "set the variable as your cluster has it, or write the value into the file")
				return nil, &yamlfile.Error{File: l.File, Msg: key + ": " + err.Error(), Hint: hint}
			}
		}
		if l.disputed(key, from, l.sharing(key, from, nodes)) {
			l.differ(history.SettingDifference{Kind: history.SettingDisputed, Key: key, Tested: l.hidden(key, l.valueOn(key, from)), Detail: from.Name})
		}
	}
	return all, nil
}

// sharing are the nodes that get the same value of a setting as one of them.
func (l *Laid) sharing(key string, with configfile.Node, nodes []configfile.Node) []configfile.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n configfile.Node) bool { return l.plan.ByRole(key) && n.Broker() != with.Broker() })
}

// dropUnset removes the settings whose variables this machine lacks, as Compose only warns of them.
// Those that decide about safety stay, and are refused.
func (l *Laid) dropUnset(n configfile.Node) {
	for _, key := range slices.Sorted(maps.Keys(n.Unresolved)) {
		why, unset := errors.AsType[configfile.Unset](n.Unresolved[key])
		if unset && !l.counts(key) && key != l.spec.Unclean && l.refuses(key, "") == "" {
			delete(n.Settings, key)
			delete(n.Unresolved, key)
			l.differ(history.SettingDifference{Kind: history.SettingUnset, Key: key, Detail: why.Error()})
		}
	}
}

// counts reports whether a setting is a number of replicas.
func (l *Laid) counts(key string) bool {
	return key == l.spec.MinISR || key == l.spec.Replication || slices.Contains(l.spec.Copies, key)
}

// deciders are the nodes whose value of a setting can count in the user's cluster.
func (l *Laid) deciders(key string, nodes []configfile.Node) []configfile.Node {
	decides := func(n configfile.Node) bool {
		switch key {
		case l.spec.Unclean, l.spec.Session:
			// Controllers elect and fence. What a running broker reports may be a cluster-wide value.
			return n.Controller() || n.Live
		case l.spec.MinISR, l.spec.Replication:
			// The controller's minimum counts with eligible leader replicas, else the leader's.
			// Both create topics.
			return true
		}
		// Brokers create Kafka's own topics, whatever a controller's file says.
		return n.Broker() && (n.Settings[key] != "" || l.counts(key))
	}
	if some := slices.DeleteFunc(slices.Clone(nodes), func(n configfile.Node) bool { return !decides(n) }); len(some) > 0 {
		return some
	}
	return nodes
}

// safety orders nodes by their value of a setting. The least safe one is tested, as any node may
// lead. For other settings, the first node that has a value comes first.
func (l *Laid) safety(key string, n configfile.Node) int {
	value := l.valueOn(key, n)
	_, said := n.Settings[key]
	switch {
	case key == l.spec.Unclean && !strings.EqualFold(value, "false"):
		return -1
	case value != "" && l.counts(key):
		count, _ := strconv.Atoi(value) // what is no number comes first, and is refused later
		return 2 * count
	case key == l.spec.Replication:
		return 2*1 + 1 // the default is one replica; a node that says so comes first
	case !said:
		return math.MaxInt
	}
	return 0
}

// valueOn is a node's value, or the server's default where that is known.
func (l *Laid) valueOn(key string, n configfile.Node) string {
	if key == l.spec.Unclean {
		return cmp.Or(n.Settings[key], l.spec.Unsaid[key], "false")
	}
	return cmp.Or(n.Settings[key], l.spec.Unsaid[key])
}

// disputed reports whether a node differs from the one whose value is tested. It is usual for a
// node to lack the settings of another role, unless both roles decide.
func (l *Laid) disputed(key string, from configfile.Node, nodes []configfile.Node) bool {
	return slices.ContainsFunc(nodes, func(n configfile.Node) bool {
		counts := n.Settings[key] != "" || n.Broker() == from.Broker() || key == l.spec.Replication
		return counts && !strings.EqualFold(l.valueOn(key, n), l.valueOn(key, from))
	})
}

// noteGaps records what the user's files cannot say about their cluster.
func (l *Laid) noteGaps(nodes []configfile.Node) {
	controllers := slices.ContainsFunc(nodes, configfile.Node.Controller)
	for _, n := range nodes {
		if n.DynamicOnly {
			l.differ(history.SettingDifference{Kind: history.SettingsDynamicOnly})
		}
		for _, key := range judged(l.spec) {
			// A running broker reports the minimum that the controller has set for the cluster.
			if !controllers && (key != l.spec.MinISR || !n.Live) {
				l.differ(history.SettingDifference{Kind: history.SettingOfController, Key: key})
			}
		}
	}
}

// noteLeftOut records the variables and topic resources that become no settings.
func (l *Laid) noteLeftOut(n configfile.Node) {
	for _, t := range n.Topics {
		if len(t.Settings) > 0 || t.Replicas == "1" || t.Replicas == "2" {
			l.leave("safety settings of single topics", t.Name)
		}
	}
	for _, name := range n.Secrets {
		l.differ(history.SettingDifference{Kind: history.SettingUnset, Key: "the Secret " + name, Detail: "it may hold settings"})
	}
	for _, place := range n.Unread {
		l.leave("lines that are no settings", strings.TrimSuffix(place, ","))
	}
	for _, name := range n.Others {
		l.leave("variables that are no settings", name)
	}
	for _, s := range n.Strays {
		l.leave("variables without the image's prefix for settings", s.Variable)
		safety := slices.Contains([]string{l.spec.MinISR, l.spec.Unclean, l.spec.Replication}, s.Key)
		if safety && !strings.EqualFold(s.Value, l.valueOn(s.Key, n)) {
			l.differ(history.SettingDifference{Kind: history.SettingStray, Key: s.Variable, Meant: s.Right, Decisive: true})
		}
	}
}

func (l *Laid) differ(d history.SettingDifference) {
	d.Wanted, d.Tested, d.Detail = l.Hide(d.Wanted), l.Hide(d.Tested), l.Hide(d.Detail)
	if !slices.Contains(l.Differences, d) {
		l.Differences = append(l.Differences, d)
	}
}
