package profiles

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"soak/chaos/profiles/internal/configfile"
)

const (
	kafkaVoters    = "controller.quorum.voters"
	kafkaBootstrap = "controller.quorum.bootstrap.servers"
)

// countNodes finds the size of the user's cluster. Files that name more controllers than they
// describe are those of one host, and show no size.
func (l *Laid) countNodes() {
	brokers, controllers, named, whole := 0, 0, 0, true
	for _, n := range l.nodes {
		list := cmp.Or(n.Settings[kafkaVoters], n.Settings[kafkaBootstrap])
		// A variable may stand for several.
		hidden := strings.Contains(list, "$") || cmp.Or(n.Unresolved[kafkaVoters], n.Unresolved[kafkaBootstrap]) != nil
		if voters := strings.Count(list, "@"); voters > 0 && !hidden {
			l.Controllers = min(cmp.Or(l.Controllers, voters), voters)
		}
		named, whole = max(named, len(strings.Fields(strings.ReplaceAll(list, ",", " ")))), whole && n.Pools != nil && !hidden
		for _, p := range n.Pools {
			if p.Broker {
				brokers += p.Size
			}
			if p.Controller {
				controllers += p.Size
			}
			if p.Storage == configfile.Ephemeral && p.Size > 0 {
				l.Ephemeral = append(l.Ephemeral, p.Name)
			}
		}
	}
	if whole && named <= controllers {
		l.Brokers, l.Controllers = brokers, cmp.Or(l.Controllers, controllers)
	}
}

// Unshown lists what the files do not say about the user's cluster.
func (l *Laid) Unshown() (all []string) {
	if l.Brokers == 0 {
		all = append(all, "the number of brokers")
	}
	if l.Controllers == 0 {
		all = append(all, "the number of controllers")
	}
	unknown := func(p configfile.Pool) bool { return p.Storage == 0 }
	if slices.ContainsFunc(l.nodes, func(n configfile.Node) bool { return n.Pools == nil || slices.ContainsFunc(n.Pools, unknown) }) {
		all = append(all, "whether disks persist")
	}
	if l.hidesRacks() {
		all = append(all, "the rack of each node")
	}
	return all
}

// OfEachNode returns [Laid.Written], and the same with each node's own counts of replicas where
// these differ. The lowest minimum is tested, but the highest may stop writes. It is for before On.
func (l *Laid) OfEachNode() []map[string]string {
	all := []map[string]string{l.Written()}
	for _, n := range l.nodes {
		own := maps.Clone(all[0])
		for _, key := range l.spec.Copies {
			text, said := n.Settings[key]
			switch count, err := strconv.Atoi(text); {
			case key == l.spec.Replication && count >= l.Replication(): // it also leads the others' topics
			case !n.Broker() && key != l.spec.Replication && key != l.spec.MinISR:
			case !said:
				delete(own, key)
			case err == nil:
				own[key] = text
			}
		}
		if !slices.ContainsFunc(all, func(other map[string]string) bool { return maps.Equal(own, other) }) {
			all = append(all, own)
		}
	}
	return all
}
