package profiles

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"soak/chaos/profiles/internal/configfile"
	"soak/history"
	"soak/internal/yamlfile"
)

// merge makes one set of settings of those of the user's nodes, as all nodes of a run get the same.
func (l *Laid) merge(nodes []configfile.Node) (map[string]string, error) {
	all := map[string]string{}
	for _, n := range nodes {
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
				return nil, &yamlfile.Error{File: l.File, Msg: key + ": " + err.Error(), Hint: "set the variable as your cluster has it, or write the value into the file"}
			}
		}
		if l.disputed(key, from, nodes) {
			l.differ(history.SettingDifference{Kind: history.SettingDisputed, Key: key, Tested: l.valueOn(key, from), Detail: from.Name})
		}
	}
	return all, nil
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
		return n.Broker() && n.Settings[key] != ""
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
	case value != "" && (key == l.spec.MinISR || key == l.spec.Replication):
		count, _ := strconv.Atoi(value) // what is no number comes first, and is refused later
		return count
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
	for _, name := range n.Topics {
		l.leave("safety settings of single topics", name)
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
	if !slices.Contains(l.Differences, d) {
		l.Differences = append(l.Differences, d)
	}
}
